// An event of a log or of evidence. Text is shown as it was typed: no formatting can hide a part, and no link is live.

import { withoutControls } from "../../elements/tertulia-client/text/index.js";
import { eventText, isolated } from "../../elements/tertulia-client/views/index.js";
import { avatar } from "../../elements/ui/avatar.js";
import { button, h, iconButton } from "../../elements/ui/dom.js";
import * as icons from "../../elements/ui/icons.js";
import { words } from "../../elements/words/texts.js";
import { conversationPath } from "../model/api.js";
import { PICTURES } from "../model/encrypted-files.js";
import { failureText } from "../words/failures.js";
import { dateAndTime } from "../words/labels.js";
import { removeOne } from "./measures.js";
import { tag, time, toast, userLink } from "./parts.js";

/**
 * @typedef {object} Options
 * @property {string} reason why the reader looks
 * @property {boolean} hasText whether the server sends this reader content
 * @property {boolean} [mayRemove]
 * @property {string} [mark] what makes this message the subject of a report
 * @property {(index: number) => Promise<string>} [fileUrl] by default, only admins can open files
 */

export const peopleIn = (/** @type {ChatEvent[]} */ events) =>
  events.flatMap(({ sender_id, members = [] }) => [sender_id, ...members.slice(0, 4).map((it) => it.user_id)]);

/** Returns `null` for an event that shows in its message, such as a reaction. */
export function eventRow(/** @type {Desk} */ desk, /** @type {ChatEvent} */ event, /** @type {Options} */ options) {
  if (event.kind === "message" || options.mark) return messageRow(desk, event, options);
  const nameOf = (/** @type {string} */ id) => isolated(desk.names.of(id));
  /** @type {Record<string, string>} */
  const others = { delete: "deleted a message", updated: "changed the settings" };
  const deed = others[event.kind];
  const text = deed ? `${nameOf(event.sender_id)} ${deed}` : eventText({ userId: "", nameOf }, words, event);
  const by = event.kind === "role_changed" && ` · by ${nameOf(event.sender_id)}`;
  return text ? h("p", { class: "happened" }, text, by, " · ", when(event)) : null;
}

const when = (/** @type {ChatEvent} */ { created_at_ms }) => time(created_at_ms, dateAndTime(created_at_ms));

function messageRow(/** @type {Desk} */ desk, /** @type {ChatEvent} */ event, /** @type {Options} */ options) {
  const { sender_id, content, attachments = [] } = event;
  const { reason, hasText, mayRemove, mark } = options;
  const filePath = `${conversationPath(event.conversation_id)}/messages/${event.seq}/attachments`;
  const ofLog = async (/** @type {number} */ index) => (await desk.api.get(`${filePath}/${index}`, {}, reason)).url;
  const fileUrl = options.fileUrl ?? (desk.isAdmin ? ofLog : undefined);
  const facts = h(
    "p",
    { class: "facts" },
    userLink(desk, sender_id),
    h("small", {}, when(event), !!event.edited_at_ms && " · edited", !!event.thread && " · in a thread"),
    mark && tag(mark, "bad"),
  );
  let absent = hasText ? "No text" : "Text hidden";
  if (event.deleted_at_ms) absent = "Deleted";
  else if (event.ciphertext) absent = "Encrypted";
  const body = [
    content ? h("p", { class: "text" }, content) : !attachments.length && h("p", { class: "absent" }, absent),
    ...attachments.map((file, index) => fileRow(file, fileUrl && (() => fileUrl(index)))),
    event.link &&
      h(
        "p",
        { class: "text" },
        ["Link card:", event.link.title, event.link.description, event.link.url].filter(Boolean).join("\n"),
      ),
    event.parts && h("details", {}, h("summary", {}, "Tool calls and data"), h("p", { class: "text" }, event.parts)),
    event.custom && h("p", { class: "text quiet" }, h("code", {}, JSON.stringify(event.custom))),
  ];
  const onclick = () => removeOne(desk, event, reason, () => remove.replaceWith(h("span", {}, tag("Removed"))));
  const remove = iconButton("Remove this message", icons.trash, { onclick });
  return h(
    "div",
    { class: mark ? "said reported" : "said", testid: "message" },
    avatar(sender_id, desk.names.of(sender_id)),
    h("div", { class: "lines" }, facts, ...body),
    mayRemove && !event.deleted_at_ms && remove,
  );
}

/** A file is fetched only on request: each look is recorded, and a picture may be one that nobody wants to see. */
function fileRow(/** @type {Attachment} */ file, /** @type {(() => Promise<string>) | undefined} */ urlOf) {
  const name = withoutControls(file.name);
  const isPicture = PICTURES.includes(file.content_type);
  async function onclick() {
    try {
      const url = await /** @type {() => Promise<string>} */ (urlOf)();
      const onerror = () => toast("The file is no longer stored.");
      const link = { href: url, target: "_blank", rel: "noopener noreferrer", download: name };
      const shown = h("a", link, isPicture ? h("img", { src: url, alt: name, onerror }) : "Download");
      open.remove();
      (isPicture ? element : label).append(shown);
      shown.focus();
    } catch (error) {
      toast(failureText(error));
    }
  }
  const open = button({ class: "link", onclick }, isPicture ? "Show" : "Get a link");
  const size = h("small", {}, words.format.size(file.size_bytes));
  const label = h("p", { class: "file" }, icons.file(), h("bdi", {}, name), size, urlOf && open);
  const element = h("div", {}, label);
  return element;
}
