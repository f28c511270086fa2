// What can be done with a message, and who has read it.

import { withType } from "../model/content.js";
import { infoOf } from "../model/rights.js";
import { isEditable, readersOf } from "../tertulia-client/index.js";
import { attempt } from "../ui/announce.js";
import { confirmed } from "../ui/dialog.js";
import { button, h } from "../ui/dom.js";
import * as icons from "../ui/icons.js";
import { choosing, menuEntries, menuEntry, menuItem, openMenu } from "../ui/menu.js";
import { namesText } from "../words/summaries.js";
import { format, t } from "../words/texts.js";
import { openEmojiPicker } from "./emoji.js";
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
  const { event, mine, text } = item;
  if (!event || item.isDeleted) return;
  const composer = surroundings.composer?.focusTarget() ? surroundings.composer : undefined;
  const pinned = item.isPinned;
  const pin = () => attempt(client.update(conversation, pinned ? { unpin: event.id } : { pin: event.id }));
  const forward = () =>
    openPalette(app, { choose: { title: t.web.forwardTo, chosen: (to) => attempt(client.forward(to, event)) } });
  const toThread = () => app.go(conversation, { view: "thread", messageId: event.thread ?? event.id });
  const showReactors = async () =>
    (await import("./reactors-dialog.js")).openReactorsDialog(client, conversation, event);
  const readers = mine && conversation.members ? readersOf(event, conversation.members, client.userId) : [];
  const mayEdit =
    isEditable(event, client.userId, client.user.former_ids) || (mine && item.decryptState === "decrypted");
  const entries = menuEntries(app, { type: "message", conversation, message: item }, [
    composer && menuEntry("reply", "reply", () => composer.reply(event), { testid: "menu-reply" }),
    composer && !isThread && menuEntry("replyInThread", "bubble", toThread, { testid: "menu-thread" }),
    !surroundings.composer &&
      menuEntry("showInChat", "eye", () => app.go(conversation, { view: "at", seq: event.seq })),
    !!text && navigator.clipboard && menuEntry("copy", "copy", () => navigator.clipboard.writeText(text)),
    client.features.hasAppRules &&
      conversation.isMember &&
      item.reactions.length > 0 &&
      menuEntry("whoReacted", "smile", showReactors),
    !item.isEncrypted && menuEntry("forward", "forward", forward),
    infoOf(client, conversation).may.pin && menuEntry(pinned ? "unpin" : "pin", "pin", pin),
    composer &&
      mayEdit &&
      !withType(item, () => true) &&
      menuEntry("edit", "pencil", () => composer.edit(event), { testid: "menu-edit" }),
    (mine ? conversation.isActive : conversation.mayAs("admin")) &&
      menuEntry("delete", "trash", () => askToErase(surroundings, event), { isDanger: true, testid: "menu-delete" }),
    !mine &&
      !item.fromApp &&
      reportItem(client, { conversation_id: conversation.id, message_id: event.id }, () =>
        app.encryption?.disclosure(event),
      ),
  ]);
  openMenu(
    anchor,
    t.message,
    conversation.isActive && reactionBar(surroundings, item, anchor),
    ...entries.map(menuItem),
    readers.length > 0 &&
      h(
        "p",
        { class: "menu-note", role: "menuitem", "aria-disabled": "true" },
        format(t.readBy, { names: namesText(client, readers) }),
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
 * Adds a reaction, or takes back one's own.
 * @param {Surroundings} surroundings
 * @param {MessageRow} item
 * @param {string} emoji
 */
export function toggleReaction({ app, conversation }, item, emoji) {
  if (item.event)
    attempt(app.client.react(conversation, item.event, emoji, hasReacted(item, emoji) ? "remove" : "add"));
}

/**
 * @param {MessageRow} item
 * @param {string} emoji
 */
function hasReacted({ reactions }, emoji) {
  return reactions.some((reaction) => reaction.emoji === emoji && reaction.mine);
}

/**
 * @param {Surroundings} surroundings
 * @param {MessageRow} item
 * @param {Element} anchor
 */
function reactionBar(surroundings, item, anchor) {
  const react = (/** @type {string} */ emoji) => toggleReaction(surroundings, item, emoji);
  const { reactions } = surroundings.app.options;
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
 * @param {ChatEvent} message
 */
function askToErase({ app, conversation }, message) {
  const words = {
    title: t.deleteTitle,
    text: t.deleteHint,
    action: t.delete,
  };
  confirmed(words, () => attempt(app.client.erase(conversation, message)));
}
