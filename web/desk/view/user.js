// A user: sanctions, reports, conversations, sessions and devices. Nothing here is what they wrote.

import { avatar } from "../../elements/ui/avatar.js";
import { button, h } from "../../elements/ui/dom.js";
import * as icons from "../../elements/ui/icons.js";
import { userPath } from "../model/api.js";
import { hrefOf } from "../model/places.js";
import { SANCTIONS, counted, dateAndTime, plain, platformName } from "../words/labels.js";
import { lift, removeMany, sanction, signOut } from "./measures.js";
import { action, heading, loaded, nothing, paged, sheet, tag, time, titles } from "./parts.js";
import { reportList } from "./report-list.js";

const PAGE = 20;

export async function userScreen(/** @type {Desk} */ desk, /** @type {string} */ user) {
  await desk.names.learn([user]);
  const name = desk.names.of(user);
  const marks = h("span", { class: "facts" });
  const [imposed, signIns, phones] = [sanctions(desk, user, marks), sessions(desk, user), devices(desk, user)];
  const removed = removals(desk, user);
  const signedOut = () => [signIns, phones].forEach((list) => list.reload());
  const reports = (/** @type {string} */ state) =>
    reportList(desk, { state, user_id: user, order: "newest" }, () => nothing("None.")).element;
  const actions = h(
    "div",
    { class: "actions" },
    desk.moderates && action(icons.block, "Sanction", () => sanction(desk, { user }, imposed.reload)),
    desk.moderates && action(icons.trash, "Remove messages", () => removeMany(desk, { user }, removed.reload)),
    action(icons.signOut, "Sign out everywhere", () => signOut(desk, user, "", signedOut)),
    desk.isAdmin && h("a", { class: "secondary", href: hrefOf("audit", "", { user }) }, icons.file(), "Audit log"),
  );
  const left = [
    sheet("Sanctions", imposed.element),
    sheet("Open reports", reports("open")),
    sheet("Resolved reports", reports("resolved")),
    sheet("Removals", removed.element),
  ];
  const right = [
    sheet("Conversations", conversations(desk, user).element),
    sheet("Sessions", signIns.element),
    sheet("Devices", phones.element),
  ];
  return h(
    "div",
    { class: "screen" },
    heading(avatar(user, name), name, h("code", {}, user), marks),
    actions,
    h("div", { class: "columns" }, h("div", { class: "stack" }, ...left), h("div", { class: "stack" }, ...right)),
  );
}

/** A list that is read at once. */
function listed(/** @type {string} */ empty, /** @type {(reload: () => void) => Promise<HTMLElement[]>} */ read) {
  return loaded(async (reload) => {
    const rows = await read(reload);
    return [rows.length ? h("ul", { class: "rows" }, ...rows.map((row) => h("li", {}, row))) : nothing(empty)];
  });
}

/** `marks` gets a tag for each kind that is in force. */
function sanctions(/** @type {Desk} */ desk, /** @type {string} */ user, /** @type {HTMLElement} */ marks) {
  return listed("None.", async (reload) => {
    /** @type {[{ disabled: boolean }, { sanctions: Sanction[] }]} */
    const [profile, { sanctions }] = await Promise.all([
      desk.api.get(userPath(user)).catch((error) => (error.code === "not_found" ? {} : Promise.reject(error))),
      desk.api.get(`${userPath(user)}/sanctions`),
    ]);
    const inForce = new Set(sanctions.filter((it) => it.active).map(markOf));
    if (profile.disabled) inForce.add("Disabled by the app");
    marks.replaceChildren(...[...inForce].map((text) => tag(text, "bad")));
    return sanctions.map((it) => sanctionRow(it, desk.moderates && (() => lift(desk, user, it.sanction_id, reload))));
  });
}

function markOf(/** @type {Sanction} */ { kind, conversation_id }) {
  return `${SANCTIONS[kind] ?? plain(kind)}${conversation_id ? " in a conversation" : ""}`;
}

function sanctionRow(/** @type {Sanction} */ it, /** @type {false | (() => void)} */ onclick) {
  const { kind, conversation_id, reason, active, until_ms, lifted_at_ms } = it;
  let end = "Until it is lifted";
  if (lifted_at_ms) end = `Lifted ${dateAndTime(lifted_at_ms)}`;
  else if (until_ms && until_ms < 8e15) end = `${active ? "Until" : "Ended"} ${dateAndTime(until_ms)}`;
  const where = conversation_id && h("a", { href: hrefOf("conversations", conversation_id) }, "in one conversation");
  const title = h("p", {}, h("strong", {}, SANCTIONS[kind] ?? plain(kind)), " ", where);
  return h(
    "div",
    { class: "row" },
    h("div", { class: "lines" }, title, h("p", {}, reason), h("small", {}, end)),
    active ? tag("In force", "bad") : tag("Over"),
    active && onclick && button({ class: "secondary", onclick }, "Lift"),
  );
}

function removals(/** @type {Desk} */ desk, /** @type {string} */ user) {
  return listed("None.", async (reload) => {
    /** @type {{ removals: Removal[] }} */
    const { removals } = await desk.api.get(`${userPath(user)}/removals`);
    return removals.map(({ removed, conversation_id, created_at_ms, finished_at_ms }) =>
      h(
        "div",
        { class: "row" },
        titles(
          `${counted(removed, "message")} removed`,
          conversation_id ? "In one conversation · " : "Everywhere · ",
          time(created_at_ms),
        ),
        finished_at_ms ? tag("Done") : tag("Running", "marked"),
        !finished_at_ms && button({ class: "secondary", onclick: reload }, "Refresh"),
      ),
    );
  });
}

function conversations(/** @type {Desk} */ desk, /** @type {string} */ user) {
  async function read(/** @type {string | undefined} */ cursor) {
    /** @type {{ conversations: ConversationRow[], pagination: { next_cursor?: string } }} */
    const page = await desk.api.get(`${userPath(user)}/conversations`, { cursor, limit: PAGE });
    await desk.names.learn(page.conversations.map((row) => row.peer_id));
    const rows = page.conversations.map(({ conversation_id, peer_id, name, last_at_ms, left_seq }) => {
      const title = peer_id ? desk.names.of(peer_id) : (name ?? "Group");
      const picture = avatar(peer_id ?? conversation_id, title);
      picture.classList.toggle("group", !peer_id);
      const lines = titles(title, peer_id ? "Direct · " : "Group · ", time(last_at_ms));
      const href = hrefOf("conversations", conversation_id);
      return h("a", { class: "row", href }, picture, lines, !!left_seq && tag("Left"));
    });
    return { rows, next: page.pagination.next_cursor };
  }
  return paged(read, { empty: () => nothing("None.") });
}

function sessions(/** @type {Desk} */ desk, /** @type {string} */ user) {
  return listed("No session is connected or receives notifications.", async (reload) => {
    /** @type {{ sessions: UserSession[] }} */
    const { sessions } = await desk.api.get(`${userPath(user)}/sessions`);
    return sessions.map(({ sign_in_id, platform, version = "", since_ms, connected }) =>
      h(
        "div",
        { class: "row" },
        titles(`${platformName(platform)} ${version}`, "Signed in ", time(since_ms)),
        connected && tag("Online", "good"),
        button({ class: "secondary", onclick: () => signOut(desk, user, sign_in_id, reload) }, "End"),
      ),
    );
  });
}

function devices(/** @type {Desk} */ desk, /** @type {string} */ user) {
  return listed("No device receives notifications.", async () => {
    /** @type {{ devices: Device[] }} */
    const { devices } = await desk.api.get(`${userPath(user)}/devices`);
    return devices.map(({ platform, app_version, registered_at }) =>
      h(
        "div",
        { class: "row" },
        titles(`${platformName(platform)} ${app_version}`, "Registered ", time(registered_at)),
      ),
    );
  });
}
