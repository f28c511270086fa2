// What can be done with a message, and who has read it.

import { infoOf } from "../model/rights.js";
import {
  closePoll,
  deleteMessage,
  hasReacted,
  isolated,
  mayForward,
  messageActions,
  namesOf,
  reactionChoices,
  readBy,
  togglePin,
  toggleReaction,
} from "../tertulia-client/views/index.js";
import { attempt } from "../ui/announce.js";
import { confirmed } from "../ui/dialog.js";
import { button, h } from "../ui/dom.js";
import { setting } from "../ui/fields.js";
import * as icons from "../ui/icons.js";
import { choosing, menuEntries, menuEntry, menuItem, openMenu } from "../ui/menu.js";
import { nameOf } from "../words/names.js";
import { contentRules, format, t, words } from "../words/texts.js";
import { openEmojiPicker } from "./compose/emoji.js";
import { openPalette } from "./palette.js";

const QUICK_REACTIONS = ["👍", "❤️", "😂", "😮", "😢", "🙏"];

/**
 * @param {Surroundings} surroundings
 * @param {MessageRow} item
 * @param {Element} anchor
 */
export function openMessageMenu(surroundings, item, anchor) {
  const { app, conversation, isThread } = surroundings;
  const { client } = app;
  const { event, answer, text = "" } = item;
  if (item.isDeleted || item.isStreaming) return;
  const composer = surroundings.composer?.focusTarget() ? surroundings.composer : undefined;
  const pin = () => togglePin(client, conversation, item);
  const forward = (/** @type {ChatEvent} */ event) => {
    const chosen = (/** @type {Conversation} */ to) => attempt(client.forward(to, event));
    openPalette(app, { choose: { title: t.web.forwardTo, allows: (to) => mayForward(client, item, to), chosen } });
  };
  const toThread = (/** @type {ChatEvent} */ event) =>
    app.go(conversation, { view: "thread", messageId: event.thread ?? event.id });
  const showReactors = async (/** @type {ChatEvent} */ event) =>
    (await import("./people/reactors-dialog.js")).openReactorsDialog(client, conversation, event);
  const askToClose = () =>
    confirmed({ title: t.closePollTitle, text: t.closePollHint, action: t.closePoll }, () =>
      attempt(closePoll(client, conversation, item)),
    );
  const readers = readBy(client, conversation, item);
  const may = messageActions(client, infoOf(client, conversation), item, {
    ...contentRules,
    canWrite: Boolean(composer),
  });
  const copy = may.copy && navigator.clipboard && menuEntry("copy", "copy", () => navigator.clipboard.writeText(text));
  const edit = may.edit && menuEntry("edit", "pencil", () => composer?.edit(item), { testid: "menu-edit" });
  const remove =
    may.delete &&
    menuEntry("delete", "trash", () => askToDelete(surroundings, item), { isDanger: true, testid: "menu-delete" });
  const entriesOf = (/** @type {ChatEvent} */ event) => [
    may.reply && menuEntry("reply", "reply", () => composer?.reply(item), { testid: "menu-reply" }),
    may.reply && !isThread && menuEntry("replyInThread", "bubble", () => toThread(event), { testid: "menu-thread" }),
    !surroundings.composer &&
      menuEntry("showInChat", "eye", () => app.go(conversation, { view: "at", seq: event.seq })),
    copy,
    may.regenerate &&
      answer && {
        id: "regenerate",
        label: t.answer.regenerate,
        icon: "refresh",
        run: () => client.answers.retry(conversation, answer),
      },
    may.whoReacted && menuEntry("whoReacted", "smile", () => showReactors(event)),
    may.forward && menuEntry("forward", "forward", () => forward(event)),
    may.pin && menuEntry(item.isPinned ? "unpin" : "pin", "pin", pin),
    edit,
    may.closePoll && menuEntry("closePoll", "lock", askToClose),
    remove,
    may.ban && menuEntry("ban", "shield", () => askToBan(surroundings, item.sender), { isDanger: true }),
    may.block && blockItem(client, item.sender),
    may.report &&
      reportItem(client, { conversation_id: conversation.id, message_id: event.id }, () =>
        app.encryption?.disclosure(event),
      ),
  ];
  // An app's entries may rely on the message's event.
  const entries = event
    ? menuEntries(app, { type: "message", conversation, message: item }, entriesOf(event))
    : [copy, edit, remove].flatMap((it) => it || []);
  if (entries.length === 0 && !may.react) return;
  openMenu(
    anchor,
    t.message,
    may.react && reactionBar(surroundings, item, anchor),
    ...entries.map(menuItem),
    readers.length > 0 &&
      h(
        "p",
        { class: "menu-note", role: "menuitem", "aria-disabled": "true" },
        words.readBy(namesOf(client, words, readers)),
      ),
  );
}

/**
 * @param {Surroundings} surroundings
 * @param {MessageRow} item
 * @param {Element} anchor
 */
export function openReactionMenu(surroundings, item, anchor) {
  openMenu(anchor, t.web.react, reactionBar(surroundings, item, anchor));
}

/**
 * @param {Client} client
 * @param {import("../tertulia-client/index.js").ReportTarget} target
 * @param {() => Promise<object | null> | undefined} [disclose] what proves the content of an encrypted message
 */
export function reportItem(client, target, disclose) {
  const open = async () => {
    const disclosure = await disclose?.();
    (await import("./report-dialog.js")).openReportDialog(client, {
      ...target,
      ...(disclosure && { disclosure }),
    });
  };
  return menuEntry("report", "flag", open, { isDanger: true, testid: "menu-report" });
}

/**
 * @param {Surroundings} surroundings
 * @param {MessageRow} item
 * @param {Element} anchor
 */
function reactionBar(surroundings, item, anchor) {
  const react = (/** @type {string} */ emoji) =>
    attempt(toggleReaction(surroundings.app.client, surroundings.conversation, item, emoji));
  const reactions = reactionChoices(surroundings.conversation, surroundings.app.options.reactions);
  if (reactions?.length === 0) return null;
  const quick = (reactions ?? QUICK_REACTIONS).map((emoji) => {
    const properties = {
      class: "emoji",
      role: "menuitemcheckbox",
      "aria-checked": String(hasReacted(item, emoji)),
      testid: "react",
    };
    return button({ ...properties, onclick: choosing(() => react(emoji)) }, emoji);
  });
  const onclick = choosing(() => openEmojiPicker(anchor, react));
  const other = button(
    { class: "emoji", role: "menuitem", "aria-label": t.moreReactions, title: t.moreReactions, onclick },
    icons.smile(),
  );
  return h("div", { class: "reaction-bar", role: "group", "aria-label": t.web.react }, ...quick, !reactions && other);
}

/**
 * @param {Surroundings} surroundings
 * @param {MessageRow} message
 */
function askToDelete({ app, conversation }, message) {
  confirmed({ title: t.deleteTitle, text: t.deleteHint, action: t.delete }, () =>
    attempt(deleteMessage(app.client, conversation, message)),
  );
}

/**
 * @param {Client} client
 * @param {string} userId
 */
export function blockItem(client, userId) {
  const name = isolated(nameOf(client, userId));
  if (client.blocks.has(userId)) return menuEntry("unblock", "block", () => client.setBlocked(userId, false));
  const question = { title: format(t.blockTitle, { name }), text: t.blockHint, action: t.block };
  const ask = () => confirmed(question, () => attempt(client.setBlocked(userId, true)));
  return menuEntry("block", "block", ask, { isDanger: true, testid: "menu-block" });
}

/**
 * @param {Surroundings} surroundings
 * @param {string} userId
 */
function askToBan({ app: { client }, conversation }, userId) {
  const question = { title: words.banTitle(isolated(nameOf(client, userId))), text: t.roomBanHint, action: t.ban };
  const removes = h("input", { type: "checkbox", role: "switch", class: "switch", testid: "ban-removes" });
  const more = !conversation.settings.keeps_record && setting(t.removeMessages, removes);
  confirmed({ ...question, more }, () =>
    attempt(client.groups.ban(conversation, [userId], { removeMessages: removes.checked })),
  );
}
