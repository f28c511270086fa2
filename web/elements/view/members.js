// A group's members: who they are, their roles, and adding and removing them.

import { infoOf } from "../model/rights.js";
import { mayWriteTo, roleChoices } from "../tertulia-client/views/index.js";
import { attempt } from "../ui/announce.js";
import { avatar, setAvatar } from "../ui/avatar.js";
import { KeyedList, h, iconButton, redraw, setText } from "../ui/dom.js";
import * as icons from "../ui/icons.js";
import { menuEntries, menuEntry, menuItem, openMenu } from "../ui/menu.js";
import { nameOf, pictureOf } from "../words/names.js";
import { format, t } from "../words/texts.js";
import { marksState, marksView } from "./people/marks.js";
import { blockItem } from "./message-menu.js";
import { PeopleInput } from "./people-input.js";

/** @typedef {import("../tertulia-client/index.js").Member} Member */

/** The highest first. */
const ROLES = ["owner", "admin", "member"];
/** The server pushes nothing about who is online in a group. */
const ONLINE_REFRESH_MS = 20_000;
const rankOf = (/** @type {Member} */ member) => ROLES.indexOf(member.role);

/**
 * @param {App} app
 * @param {Conversation} group
 */
export function membersSection(app, group) {
  const { client } = app;
  const people = new PeopleInput(app, {
    label: t.addPeople,
    testid: "add-member",
    isIn: (id) => group.members?.has(id) ?? false,
  });
  const onsubmit = (/** @type {Event} */ event) => {
    event.preventDefault();
    const userIds = people.take();
    if (!userIds?.length) return;
    people.clear();
    attempt(client.groups.add(group, userIds));
  };
  const add = h(
    "form",
    { class: "form add-people", onsubmit },
    people.element,
    h("button", { class: "secondary", testid: "add-submit" }, t.add),
  );
  const count = h("h3", { class: "eyebrow", testid: "member-count" });
  const list = h("ul", { class: "members" });
  const more = h("small");
  /** @type {string[]} */
  let online = [];
  let wasAsked = false;
  const rows = new KeyedList(
    list,
    (/** @type {Member} */ it) => it.user_id,
    (it) => row(app, group, it.user_id, () => online.includes(it.user_id)),
  );
  const mayAsk = () => client.state === "online" && group.kind === "group" && group.exists && group.isActive;
  const askWhoIsOnline = async () => {
    wasAsked = mayAsk();
    online = wasAsked ? await client.presence.in(group).catch(() => []) : [];
    render();
  };
  const timer = setInterval(() => document.hidden || askWhoIsOnline(), ONLINE_REFRESH_MS);
  const render = () => {
    if (wasAsked !== mayAsk()) askWhoIsOnline();
    const name = (/** @type {Member} */ member) => nameOf(client, member.user_id);
    const members = [...(group.members?.values() ?? [])].sort(
      (a, b) => rankOf(a) - rankOf(b) || name(a).localeCompare(name(b)),
    );
    const unlisted = (group.memberCount ?? 0) - members.length;
    add.hidden = !infoOf(client, group).may.add;
    setText(count, group.memberCount === null ? t.web.members : format(t.members, { count: group.memberCount }));
    rows.show(members);
    setText(more, group.hasMoreMembers && unlisted > 0 ? format(t.others, { count: unlisted }) : "");
  };
  return { element: h("div", { class: "section" }, count, list, more, add), render, close: () => clearInterval(timer) };
}

/**
 * @param {App} app
 * @param {Conversation} group
 * @param {string} id
 * @param {() => boolean} isOnline
 */
function row(app, group, id, isOnline) {
  const { client } = app;
  const [picture, name, role] = [avatar(), h("span", { testid: "member-name" }), h("small")];
  const marks = h("span", { class: "person-marks" });
  const more = iconButton("", icons.more, {
    testid: "member-menu",
    onclick: () => openMemberMenu(app, group, id, more),
  });
  const update = (/** @type {Member} */ member) => {
    const text = nameOf(client, id);
    setAvatar(picture, id, text, { isOnline: isOnline(), pictureUrl: pictureOf(client, id) });
    setText(name, id === client.userId ? `${text} (${t.you})` : text);
    setText(role, [isOnline() && t.online, member.role !== "member" && t[member.role]].filter(Boolean).join(" · "));
    redraw(marks, marksState(client, group, id), () => marksView(client, group, id));
    more.ariaLabel = `${t.options}: ${text}`;
    more.hidden = id === client.userId;
  };
  return {
    element: h("li", { testid: "member" }, picture, h("span", { class: "titles" }, name), marks, role, more),
    update,
  };
}

/**
 * @param {App} app
 * @param {Conversation} group
 * @param {string} id
 * @param {Element} anchor
 */
function openMemberMenu(app, group, id, anchor) {
  const { client, go } = app;
  const present = group.members?.get(id)?.role;
  const others = roleChoices(group, present, { client, userId: id });
  const mayRemove = group.mayAs(present === "member" ? "admin" : "owner");
  const remove = () => attempt(client.groups.remove(group, [id]));
  const entries = menuEntries(app, { type: "member", conversation: group, userId: id }, [
    mayWriteTo(client, id) && menuEntry("writeTo", "bubble", () => go(client.direct(id))),
    ...others.map(({ role, label }) => menuEntry(label, "shield", () => client.groups.setRole(group, id, role))),
    mayRemove && menuEntry("removeMember", "trash", remove, { isDanger: true, testid: "remove-member" }),
    blockItem(client, id),
  ]);
  openMenu(anchor, nameOf(client, id), ...entries.map(menuItem));
}
