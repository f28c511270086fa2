// A group's name and description, its members, its invitations, and who may do what.

import { infoOf } from "../model/rights.js";
import { isolated, mayOpenGroup } from "../tertulia-client/views/index.js";
import { attempt, toast } from "../ui/announce.js";
import { button, h, redraw, setText } from "../ui/dom.js";
import { field, select, setting } from "../ui/fields.js";
import * as icons from "../ui/icons.js";
import { nameOf } from "../words/names.js";
import { format, t, words } from "../words/texts.js";
import { nameInput } from "./group-dialog.js";
import { membersSection } from "./members.js";
import { panelFrame } from "./panel.js";

const INVITATION_MS = 7 * 86_400_000;
/** 2,048 bytes in any script. */
const DESCRIPTION_MAX = 680;
const SLOW_MODE_S = [0, 10, 30, 60, 300, 900, 3_600, 21_600];
const RIGHTS = /** @type {const} */ (["who_writes", "who_adds", "who_changes", "who_mentions_all"]);

/**
 * @param {App} app
 * @param {Conversation} group
 * @returns {import("./panel.js").Panel}
 */
export function detailsPanel(app, group) {
  const members = membersSection(app, group);
  const sections = [
    aboutSection(app, group),
    members,
    ...[invitationsSection, rulesSection, rightsSection].map((section) => section(app, group)),
  ];
  const body = h("div", { class: "panel-body" }, ...sections.map(({ element }) => element));
  const { element, heading } = panelFrame(app, group, t.details, body);
  return {
    element,
    render: () => sections.forEach(({ render }) => render()),
    focusTarget: () => heading,
    close: members.close,
  };
}

/**
 * Returns what shows a new value of the server in a control. Until there is one, what the user has entered stays.
 * @param {{ value: string }} control
 * @param {() => string} valueOf
 */
function following(control, valueOf) {
  /** @type {string | undefined} */
  let shown;
  return () => valueOf() === shown || (control.value = shown = valueOf());
}

/**
 * @param {App} app
 * @param {Conversation} group
 */
function aboutSection({ client }, group) {
  const name = nameInput("rename-name");
  const description = h("textarea", { rows: 2, maxlength: DESCRIPTION_MAX, dir: "auto" });
  const onsubmit = (/** @type {Event} */ event) => {
    event.preventDefault();
    const [newName, text] = [name.value.trim(), description.value.trim()];
    if (newName !== group.name) attempt(client.groups.rename(group, newName));
    if (text !== group.settings.description) attempt(client.update(group, { settings: { description: text } }));
  };
  const save = h("button", { class: "secondary", testid: "rename-submit" }, t.save);
  const form = h(
    "form",
    { class: "form", onsubmit },
    field(t.groupName, name),
    field(t.web.description, description),
    save,
  );
  const text = h("p", { class: "description", dir: "auto" });
  const updates = [following(name, () => group.name ?? ""), following(description, () => group.settings.description)];
  const element = h("div", { class: "section" }, form, text);
  const render = () => {
    form.hidden = !infoOf(client, group).may.change;
    text.hidden = !form.hidden;
    element.hidden = form.hidden && !group.settings.description;
    setText(text, group.settings.description);
    for (const update of updates) update();
  };
  return { element, render };
}

/**
 * @param {App} app
 * @param {Conversation} group
 */
function invitationsSection({ client, options }, group) {
  const link = h("input", {
    type: "text",
    readonly: true,
    dir: "ltr",
    testid: "invitation-link",
    onfocus: () => link.select(),
  });
  const made = field(t.web.inviteHint, link);
  const invite = async () => {
    const code = await client.groups.invite(group, client.clock.now() + INVITATION_MS);
    link.value = options.inviteLink?.({ id: group.id, view: "join", code }) ?? "";
    made.hidden = false;
    link.focus();
    navigator.clipboard?.writeText(link.value).then(
      () => toast(t.copied),
      () => {},
    );
  };
  made.hidden = true;
  const list = h("ul", { class: "members" });
  const create = button({ class: "secondary", onclick: () => attempt(invite()) }, icons.link(), t.web.invite);
  const element = h("div", { class: "section" }, h("h3", { class: "eyebrow" }, t.web.invitations), create, made, list);
  const render = () => {
    element.hidden = !options.inviteLink || !infoOf(client, group).may.add;
    const open = group.settings.invitations.filter((it) => it.expires_at_ms > client.clock.now());
    redraw(
      list,
      open.map(({ id, created_by: by }) => [id, client.nameOf(by)]),
      () =>
        open.map(({ id, created_by: by, expires_at_ms: untilMs }) => {
          const lines = [
            h("span", {}, format(t.web.invitedBy, { name: isolated(nameOf(client, by)) })),
            h("small", {}, format(t.until, { time: words.format.exact(untilMs) })),
          ];
          const withdraw = button(
            { class: "link", onclick: () => attempt(client.update(group, { withdraw: id })) },
            t.web.withdraw,
          );
          return h(
            "li",
            {},
            h("span", { class: "titles" }, ...lines),
            (by === client.userId || group.mayAs("admin")) && withdraw,
          );
        }),
    );
  };
  return { element, render };
}

/**
 * @param {App} app
 * @param {Conversation} group
 */
function rightsSection({ client }, group) {
  const roles = { member: t.web.everybody, admin: t.web.admins, owner: t.web.owners };
  const rows = RIGHTS.map((right) => {
    const control = select(roles, group.settings[right], (role) =>
      attempt(client.update(group, { settings: { [right]: role } })),
    );
    return { element: setting(t.web.rights[right], control), update: following(control, () => group.settings[right]) };
  });
  const element = h(
    "div",
    { class: "section" },
    h("h3", { class: "eyebrow" }, t.web.whoMay),
    ...rows.map((row) => row.element),
  );
  const render = () => {
    element.hidden = !group.mayAs("admin") || !infoOf(client, group).may.change;
    for (const { update } of rows) update();
  };
  return { element, render };
}

/**
 * Every member sees these; admins change them.
 * @param {App} app
 * @param {Conversation} group
 */
function rulesSection({ client }, group) {
  const past = select({ joined: t.newMessages, all: t.web.allMessages }, group.settings.history, (history) =>
    attempt(client.update(group, { settings: { history } })),
  );
  const pace = select({}, "", (seconds) =>
    attempt(client.update(group, { settings: { slow_mode_s: Number(seconds) } })),
  );
  const open = select({ false: t.byInvitation, true: t.wholeTeam }, String(group.settings.open), (value) =>
    attempt(client.update(group, { settings: { open: value === "true" } })),
  );
  const openRow = setting(t.whoJoins, open);
  const updates = [
    following(open, () => String(group.settings.open)),
    following(past, () => group.settings.history),
    following(pace, () => String(group.settings.slow_mode_s)),
  ];
  const pastRow = setting(t.web.history, past);
  const element = h(
    "div",
    { class: "section" },
    h("h3", { class: "eyebrow" }, t.web.rules),
    openRow,
    pastRow,
    setting(t.web.slowMode, pace),
  );
  const render = () => {
    const times = [...new Set([...SLOW_MODE_S, group.settings.slow_mode_s])].sort((a, b) => a - b);
    redraw(pace, times, () =>
      times.map((value) => h("option", { value }, value > 0 ? words.format.duration(value) : t.off)),
    );
    openRow.hidden = !mayOpenGroup(client, infoOf(client, group));
    pastRow.hidden = group.isRoom;
    past.disabled = pace.disabled = !group.mayAs("admin") || !infoOf(client, group).may.change;
    for (const update of updates) update();
  };
  return { element, render };
}
