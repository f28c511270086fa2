// What can be done with a conversation as a whole: from the list, and from its own bar.

import { isMuted } from "../model/listing.js";
import { may } from "../model/rights.js";
import { attempt } from "../ui/announce.js";
import { confirmed } from "../ui/dialog.js";
import * as icons from "../ui/icons.js";
import { menuItem, openMenu } from "../ui/menu.js";
import { isolated, titleOf } from "../words/names.js";
import { reportItem } from "./message-menu.js";

/** The end of the year 9999. */
const FOR_EVER_MS = 253_402_300_799_000;

/**
 * How the user keeps it. Only the user sees that.
 * @param {App} app
 * @param {Conversation} conversation
 */
function keepItems({ client, go }, conversation) {
  const { pinned, archived, marked_unread: isMarked } = conversation.kept;
  const muted = isMuted(conversation);
  const keep = (/** @type {import("../tertulia-client/index.js").KeptChange} */ change) => () =>
    attempt(client.keep(conversation, change));
  const markUnread = () => {
    if (client.shown === conversation) go(null);
    keep({ marked_unread: !isMarked })();
  };
  return [
    menuItem(pinned ? "Unpin" : "Pin to the top", icons.pin, keep({ pinned: !pinned }), { testid: "menu-pin" }),
    menuItem(
      muted ? "Unmute" : "Mute",
      muted ? icons.bell : icons.bellOff,
      keep({ muted_until_ms: muted ? 0 : FOR_EVER_MS }),
    ),
    conversation.unread === 0 && menuItem(isMarked ? "Mark as read" : "Mark as unread", icons.eye, markUnread),
    menuItem(archived ? "Unarchive" : "Archive", icons.archive, keep({ archived: !archived }), {
      testid: "menu-archive",
    }),
  ];
}

/**
 * @param {App} app
 * @param {Conversation} conversation
 * @param {Element} anchor
 */
export function openKeepMenu(app, conversation, anchor) {
  openMenu(anchor, titleOf(app.client, conversation), ...keepItems(app, conversation));
}

/**
 * @param {App} app
 * @param {Conversation} conversation
 * @param {Element} anchor
 */
export function openConversationMenu(app, conversation, anchor) {
  const { client, go } = app;
  const { peerId } = conversation;
  const title = titleOf(client, conversation);
  const isInGroup = conversation.isGroup && conversation.isMember;
  const openTimer = async () => (await import("./timer-dialog.js")).openTimerDialog(app, conversation);
  openMenu(
    anchor,
    title,
    isInGroup &&
      menuItem("Members and settings", icons.people, () => go(conversation, { kind: "details" }), {
        testid: "menu-members",
      }),
    conversation.exists &&
      may(conversation, "who_changes") &&
      menuItem("Disappearing messages", icons.timer, () => attempt(openTimer()), {
        testid: "menu-timer",
      }),
    ...keepItems(app, conversation),
    client.features.hasAppRules &&
      conversation.log.knownSeq > conversation.goneSeq &&
      menuItem("Clear the history", icons.trash, () => askToClear(client, conversation), {
        danger: true,
        testid: "menu-clear",
      }),
    isInGroup &&
      conversation.isActive &&
      menuItem("Leave the group", icons.signOut, () => askToLeave(client, conversation), {
        danger: true,
        testid: "menu-leave",
      }),
    peerId && !conversation.isNotes && blockItem(client, peerId, isolated(title)),
    peerId && !conversation.isNotes && reportItem(client, `Report ${isolated(title)}`, { user_id: peerId }),
    conversation.isGroup && reportItem(client, "Report this group", { conversation_id: conversation.id }),
  );
}

/**
 * @param {Client} client
 * @param {string} userId
 * @param {string} name
 */
function blockItem(client, userId, name) {
  if (client.blocks.has(userId))
    return menuItem(`Unblock ${name}`, icons.block, () => attempt(client.setBlocked(userId, false)));
  const text =
    "Neither of you can write to the other here, or see when the other is online. Groups that you share stay as they are.";
  const ask = () =>
    confirmed({ title: `Block ${name}?`, text, action: "Block" }, () => attempt(client.setBlocked(userId, true)));
  return menuItem(`Block ${name}`, icons.block, ask, { danger: true, testid: "menu-block" });
}

/**
 * @param {Client} client
 * @param {Conversation} conversation
 */
function askToLeave(client, conversation) {
  const title = `Leave “${isolated(titleOf(client, conversation))}”?`;
  const text = "You will get no more of its messages. To come back, you need to be added or invited.";
  confirmed({ title, text, action: "Leave" }, () => attempt(client.groups.leave(conversation)));
}

/**
 * @param {Client} client
 * @param {Conversation} conversation
 */
function askToClear(client, conversation) {
  const text =
    "All its messages so far are removed from your devices, and cannot be restored. Other members keep them.";
  confirmed({ title: "Clear the history?", text, action: "Clear" }, () => attempt(client.clear(conversation)));
}
