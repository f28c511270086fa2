// What can be done with a message, and who has read it.

import { isPinned, may } from "../model/rights.js";
import { isEditable, readersOf } from "../tertulia-client/index.js";
import { attempt } from "../ui/announce.js";
import { confirmed } from "../ui/dialog.js";
import { button, h } from "../ui/dom.js";
import * as icons from "../ui/icons.js";
import { choosing, menuItem, openMenu } from "../ui/menu.js";
import { namesText } from "../words/summaries.js";
import { openEmojiPicker } from "./emoji.js";
import { openPalette } from "./palette.js";

const QUICK_REACTIONS = ["👍", "❤️", "😂", "😮", "😢", "🙏"];

/**
 * @param {Surroundings} surroundings
 * @param {MessageItem} item
 * @param {Element} anchor
 */
export function openMessageMenu(surroundings, item, anchor) {
  const { app, conversation, isThread } = surroundings;
  const { client } = app;
  const { event, mine, text } = item;
  if (!event || item.isDeleted) return;
  const composer = surroundings.composer?.focusTarget() ? surroundings.composer : undefined;
  const pinned = isPinned(conversation, event);
  const pin = () => attempt(client.update(conversation, pinned ? { unpin: event.id } : { pin: event.id }));
  const forward = () =>
    openPalette(app, { choose: { title: "Forward to…", chosen: (to) => attempt(client.forward(to, event)) } });
  const toThread = () => app.go(conversation, { kind: "thread", id: event.thread ?? event.id });
  const showReactors = async () =>
    (await import("./reactors-dialog.js")).openReactorsDialog(client, conversation, event);
  const readers = mine && conversation.members ? readersOf(event, conversation.members, client.userId) : [];
  openMenu(
    anchor,
    "Message",
    conversation.isActive && reactionBar(surroundings, item, anchor),
    composer && menuItem("Reply", icons.reply, () => composer.reply(event), { testid: "menu-reply" }),
    composer && !isThread && menuItem("Reply in a thread", icons.bubble, toThread, { testid: "menu-thread" }),
    !surroundings.composer &&
      menuItem("Show in the conversation", icons.eye, () => app.go(conversation, { kind: "at", seq: event.seq })),
    text &&
      navigator.clipboard &&
      menuItem("Copy text", icons.copy, () => attempt(navigator.clipboard.writeText(text))),
    client.features.hasAppRules &&
      conversation.isMember &&
      item.reactions.length > 0 &&
      menuItem("Who reacted", icons.smile, () => attempt(showReactors())),
    !item.isEncrypted && menuItem("Forward", icons.forward, forward),
    may(conversation, "pin") && menuItem(pinned ? "Unpin" : "Pin", icons.pin, pin),
    composer &&
      (isEditable(event, client.userId, client.user.former_ids) || (mine && item.decryptState === "decrypted")) &&
      menuItem("Edit", icons.pencil, () => composer.edit(event), { testid: "menu-edit" }),
    (mine ? conversation.isActive : conversation.mayAs("admin")) &&
      menuItem("Delete", icons.trash, () => askToErase(surroundings, event), { danger: true, testid: "menu-delete" }),
    !mine &&
      !item.fromApp &&
      reportItem(client, "Report this message", { conversation_id: conversation.id, message_id: event.id }, () =>
        app.encryption?.device.disclosure(event),
      ),
    readers.length > 0 &&
      h(
        "p",
        { class: "menu-note", role: "menuitem", "aria-disabled": "true" },
        `Read by ${namesText(client, readers)}`,
      ),
  );
}

/**
 * @param {Surroundings} surroundings
 * @param {MessageItem} item
 * @param {Element} anchor
 */
export function openReactionMenu(surroundings, item, anchor) {
  openMenu(anchor, "React", reactionBar(surroundings, item, anchor));
}

/**
 * @param {Client} client
 * @param {string} title
 * @param {import("../tertulia-client/index.js").ReportTarget} target
 * @param {() => Promise<object | null> | undefined} [disclose] what proves the content of an encrypted message
 */
export function reportItem(client, title, target, disclose) {
  const open = async () => {
    const disclosure = await disclose?.();
    (await import("./report-dialog.js")).openReportDialog(client, title, {
      ...target,
      ...(disclosure && { disclosure }),
    });
  };
  return menuItem(title, icons.flag, () => attempt(open()), { danger: true, testid: "menu-report" });
}

/**
 * Adds a reaction, or takes back one's own.
 * @param {Surroundings} surroundings
 * @param {MessageItem} item
 * @param {string} emoji
 */
export function toggleReaction({ app, conversation }, item, emoji) {
  if (item.event)
    attempt(app.client.react(conversation, item.event, emoji, hasReacted(item, emoji) ? "remove" : "add"));
}

/**
 * @param {MessageItem} item
 * @param {string} emoji
 */
function hasReacted({ reactions }, emoji) {
  return reactions.some((reaction) => reaction.emoji === emoji && reaction.mine);
}

/**
 * @param {Surroundings} surroundings
 * @param {MessageItem} item
 * @param {Element} anchor
 */
function reactionBar(surroundings, item, anchor) {
  const react = (/** @type {string} */ emoji) => toggleReaction(surroundings, item, emoji);
  const quick = QUICK_REACTIONS.map((emoji) => {
    const properties = {
      class: "emoji",
      role: "menuitemcheckbox",
      "aria-checked": String(hasReacted(item, emoji)),
      testid: "react",
    };
    return button({ ...properties, onclick: choosing(() => react(emoji)) }, emoji);
  });
  const onclick = choosing(() => openEmojiPicker(surroundings.app, anchor, react));
  const other = button(
    { class: "emoji", role: "menuitem", "aria-label": "Another emoji", title: "Another emoji", onclick },
    icons.smile(),
  );
  return h("div", { class: "reaction-bar", role: "group", "aria-label": "React" }, ...quick, other);
}

/**
 * @param {Surroundings} surroundings
 * @param {ChatEvent} message
 */
function askToErase({ app, conversation }, message) {
  const words = {
    title: "Delete this message?",
    text: "It disappears for everybody, and cannot be restored.",
    action: "Delete",
  };
  confirmed(words, () => attempt(app.client.erase(conversation, message)));
}
