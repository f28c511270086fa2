// A conversation: its members, and its log as far as the role may see it.

import { avatar } from "../../elements/ui/avatar.js";
import { fill, h } from "../../elements/ui/dom.js";
import * as icons from "../../elements/ui/icons.js";
import { conversationPath } from "../model/api.js";
import { hrefOf } from "../model/places.js";
import { failureText } from "../words/failures.js";
import { counted, dateAndTime, plain } from "../words/labels.js";
import { eventRow, peopleIn } from "./events.js";
import { reasonGate } from "./forms.js";
import { action, heading, note, nothing, paged, sheet, userRow } from "./parts.js";

const PAGE = 50;

export async function conversationScreen(/** @type {Desk} */ desk, /** @type {string} */ id) {
  /** @type {{ kind: string, name?: string, members: number, created_at_ms: number }} */
  let info;
  try {
    info = await desk.api.get(conversationPath(id));
  } catch (error) {
    return h("div", { class: "screen" }, heading(null, "Conversation"), note(icons.warning, failureText(error)));
  }
  const title = info.name ?? "Direct conversation";
  const picture = avatar(id, title);
  picture.classList.add("group");
  const facts = [
    h("code", {}, id),
    h("span", {}, `${counted(info.members, "member")} · since ${dateAndTime(info.created_at_ms)}`),
    desk.isAdmin && h("a", { href: hrefOf("audit", "", { conversation: id }) }, "Audit log"),
  ];
  return h(
    "div",
    { class: "screen" },
    heading(picture, title, ...facts),
    h("div", { class: "columns uneven" }, sheet("Log", log(desk, id)), sheet("Members", members(desk, id).element)),
  );
}

function members(/** @type {Desk} */ desk, /** @type {string} */ id) {
  async function read(/** @type {string | undefined} */ after) {
    /** @type {{ members: { user_id: string, role: string }[], has_more: boolean }} */
    const { members, has_more } = await desk.api.get(`${conversationPath(id)}/members`, { after, limit: 25 });
    await desk.names.learn(members.map((member) => member.user_id));
    const rows = members.map(({ user_id, role }) => userRow(desk, user_id, plain(role)));
    return { rows, next: has_more ? members.at(-1)?.user_id : undefined };
  }
  return paged(read, { empty: () => nothing("Everybody has left.") });
}

function log(/** @type {Desk} */ desk, /** @type {string} */ id) {
  const text = desk.isAdmin
    ? "You will see what the members wrote. Your name and your reason go into the audit log first."
    : "Your role sees who wrote and when, but not what. Your name and your reason go into the audit log first.";
  const gate = reasonGate({ text, action: "Open the log" }, async (reason) => {
    async function read(/** @type {number | undefined} */ before_seq) {
      /** @type {{ events: ChatEvent[], has_more: boolean }} */
      const page = await desk.api.get(`${conversationPath(id)}/messages`, { before_seq, limit: PAGE }, reason);
      await desk.names.learn(peopleIn(page.events));
      const options = { reason, hasText: desk.isAdmin, mayRemove: desk.isAdmin };
      const rows = page.events.flatMap((event) => eventRow(desk, event, options) ?? []);
      return { rows, next: page.has_more ? page.events[0]?.seq : undefined };
    }
    const events = paged(read, {
      empty: () => nothing("Nothing is written here."),
      more: "Show earlier",
      upwards: true,
    });
    const why = note(icons.eye, "Recorded with your reason: ", h("q", { dir: "auto" }, reason));
    fill(
      element,
      why,
      events.element,
      h("div", { class: "more" }, action(icons.down, "Show the newest", events.reload)),
    );
    element.focus();
  });
  const element = h("div", { class: "section", tabindex: -1 }, gate);
  return element;
}
