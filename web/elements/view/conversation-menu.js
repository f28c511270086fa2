// What can be done with a conversation as a whole: from the list, and from its own bar.

import { infoOf } from "../model/rights.js";
import { offersEncryption } from "../model/session.js";
import {
  MUTE_SECONDS,
  NOTIFY_CHOICES,
  conversationActions,
  leaveHintOf,
  markAsRead,
  mutedUntilMs,
  removeConversation,
} from "../tertulia-client/views/index.js";
import { attempt } from "../ui/announce.js";
import { confirmed } from "../ui/dialog.js";
import { menuEntries, menuEntry, menuItem, openMenu } from "../ui/menu.js";
import { titleOf } from "../words/names.js";
import { t, words } from "../words/texts.js";
import { blockItem, reportItem } from "./message-menu.js";

/**
 * How the user keeps it. Only the user sees that.
 * @param {App} app
 * @param {Conversation} conversation
 * @param {Element} anchor
 */
function keepItems({ client, go }, conversation, anchor) {
  if (conversation.isOnlyWatched) return [];
  const { isPinned: pinned, isArchived: archived, isMuted: muted, notify = "all" } = infoOf(client, conversation);
  const keep = (/** @type {import("../tertulia-client/index.js").KeptChange} */ change) => () =>
    attempt(client.keep(conversation, change));
  const markUnread = () => {
    if (client.shown === conversation) go(null);
    keep({ marked_unread: true })();
  };
  const muteFor = (/** @type {number} */ seconds) => ({
    id: String(seconds),
    label: seconds === Infinity ? t.muteAlways : words.format.duration(seconds),
    run: () => client.keep(conversation, { muted_until_ms: mutedUntilMs(seconds, client) }),
  });
  const mute = () => openMenu(anchor, t.mute, ...MUTE_SECONDS.map(muteFor).map(menuItem));
  const choiceItem = (/** @type {typeof notify} */ id) => {
    const item = menuItem({
      id,
      label: t.notifyChoices[id],
      icon: id === notify ? "check" : "",
      run: keep({ notify: id }),
    });
    return Object.assign(item, { role: "menuitemradio", ariaChecked: String(id === notify) });
  };
  const chooseNotify = () => openMenu(anchor, t.notify, ...NOTIFY_CHOICES.map(choiceItem));
  const remove = () =>
    confirmed({ title: t.deleteChatTitle, text: t.clearHint, action: t.delete }, () => {
      if (client.shown === conversation) go(null);
      attempt(removeConversation(client, conversation));
    });
  const allowed = conversationActions(client, conversation);
  return [
    menuEntry(pinned ? "unpin" : "pin", "pin", keep({ pinned: !pinned }), { testid: "menu-pin" }),
    muted ? menuEntry("unmute", "bell", keep({ muted_until_ms: 0 })) : menuEntry("mute", "bellOff", mute),
    menuEntry("notify", "bell", chooseNotify, { detail: t.notifyChoices[notify] }),
    allowed.markRead
      ? menuEntry("markRead", "eye", () => markAsRead(client, conversation))
      : menuEntry("markUnread", "eye", markUnread),
    menuEntry(archived ? "unarchive" : "archive", "archive", keep({ archived: !archived }), { testid: "menu-archive" }),
    allowed.unfollow && menuEntry("unfollow", "signOut", () => client.rooms?.unfollow(conversation.id)),
    allowed.remove && menuEntry("deleteChat", "trash", remove, { isDanger: true }),
  ];
}

/**
 * @param {App} app
 * @param {Conversation} conversation
 * @param {Element} anchor
 */
export function openKeepMenu(app, conversation, anchor) {
  const entries = menuEntries(app, { type: "conversation", conversation }, keepItems(app, conversation, anchor));
  openMenu(anchor, titleOf(app.client, conversation), ...entries.map(menuItem));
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
  const allowed = conversationActions(client, conversation);
  const isInGroup = conversation.isGroup && conversation.isMember && !conversation.isInAudience;
  const openTimer = async () => (await import("./timer-dialog.js")).openTimerDialog(app, conversation);
  const clear = () =>
    confirmed({ title: t.clearTitle, text: t.clearHint, action: t.clear }, () => attempt(client.clear(conversation)));
  const leave = () =>
    confirmed({ title: t.leaveTitle, text: t[leaveHintOf(client, conversation)], action: t.leave }, () =>
      attempt(client.groups.leave(conversation)),
    );
  const encrypt = async () => (await import("./encryption/encryption-dialog.js")).askToEncrypt(app, conversation);
  const entries = menuEntries(app, { type: "details", conversation }, [
    isInGroup &&
      menuEntry("details", "people", () => go(conversation, { view: "details" }), { testid: "menu-members" }),
    conversation.exists &&
      infoOf(client, conversation).may.setTimer &&
      menuEntry("timer", "timer", openTimer, { testid: "menu-timer" }),
    offersEncryption(app) && infoOf(client, conversation).mayEncrypt && menuEntry("encrypt", "lock", encrypt),
    ...keepItems(app, conversation, anchor),
    allowed.clear && menuEntry("clear", "trash", clear, { isDanger: true, testid: "menu-clear" }),
    allowed.leave && menuEntry("leave", "signOut", leave, { isDanger: true, testid: "menu-leave" }),
    allowed.block && peerId && blockItem(client, peerId),
    allowed.report && reportItem(client, peerId ? { user_id: peerId } : { conversation_id: conversation.id }),
  ]);
  openMenu(anchor, title, ...entries.map(menuItem));
}
