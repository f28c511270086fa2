// Messages, events and errors in one line each: for the list, a quote, a notification, a screen reader.

import { setsTimer } from "../../model/disappear.js";
import { APP_ID } from "../../model/ids.js";
import { changesRecord, turnsEncryptionOn } from "../../model/timeline.js";
import { linksOf, parse, plainText, truncate, withoutControls } from "../../text/index.js";
import { fileKindOf, filesOf, isPhotoFile, typedPreview, webHostOf } from "../content.js";
import { placeOf, placeTitleOf } from "../places.js";
import { pollFormOf } from "../polls/format.js";
import { withBlock } from "../rows.js";
import { answerPreview, withoutLayout } from "./answers.js";
import { isolated, nameOf, namesOf, senderOf } from "./names.js";

/** @import { CommandError, Event, MessageItem } from "../../index.js" */
/** @import { Names } from "./names.js" */
/** @import { Words } from "./values.js" */
/** @typedef {Partial<MessageItem> & { isBlocked?: boolean }} Summarised */

const SUMMARY_CHARACTERS_MAX = 160;
const VOTERS_MAX = 200;

/**
 * What stands in for a message that cannot be read; empty for any other.
 * @param {Words} t
 * @param {Partial<MessageItem>} message
 */
export function placeholderOf(t, message) {
  if (message.isDeleted) return message.event?.timer ? t.disappeared : t.deleted;
  if (message.decryptState === "key_missing") return t.keyMissing;
  if (message.decryptState === "failed") return t.cannotDecrypt;
  if (message.decryptState) return message.decryptState === "waiting" ? t.encrypted : "";
  return message.isEncrypted && !message.text ? (t.noKeys ?? t.encrypted) : "";
}

/**
 * The line for a run of unreadable messages. With `offersRestore`, it has a button that opens the recovery dialog.
 * @param {Words} t
 * @param {import("../rows.js").UnreadableRun} run
 * @param {import("../recovery.js").RecoveryState} recovery
 */
export function unreadableLine(t, { count, isMine, wasSentAgain }, recovery) {
  const offersRestore = recovery === "locked";
  if (recovery === "awaited") return { text: `${t.unreadable(count)} ${t.keysAwaited}`, offersRestore };
  const asks = !offersRestore && !isMine && !wasSentAgain && recovery !== "unknown";
  return { text: asks ? `${t.unreadable(count)} ${t.askToResend(count)}` : t.unreadable(count), offersRestore };
}

/**
 * Who cannot read one of the user's messages; empty if all can.
 * @param {Names} client
 * @param {Words} t
 * @param {Partial<MessageItem>} message
 */
export function unreadableByText(client, t, { unreadableBy: ids = [], isDeleted }) {
  return ids.length > 0 ? t[isDeleted ? "disappearedUnread" : "unreadableBy"](namesOf(client, t, ids), ids.length) : "";
}

/**
 * @param {Words} t
 * @param {import("../content.js").ShownFile} file
 */
export function fileLabelOf(t, file) {
  if (isPhotoFile(file)) return t.photo;
  const kind = fileKindOf(file);
  if (kind !== "video" && kind !== "voice") return file.name;
  const label = kind === "video" ? t.video : t.voiceMessage;
  return file.duration_ms ? `${label}, ${t.format.length(file.duration_ms)}` : label;
}

/**
 * A message without its markup, cut to a preview's length.
 * @param {Words} t
 * @param {Summarised} message
 */
export function summaryOf(t, message) {
  const [[file], poll, place] = [filesOf(message), pollFormOf(message), placeOf(message)];
  const text =
    (message.isBlocked && t.blockedMessage) ||
    placeholderOf(t, message) ||
    typedPreview(t.content, message) ||
    (poll && `📊 ${poll.question}`) ||
    (place && `📍 ${placeTitleOf(t, place)}`) ||
    (message.isMarkdown ? plainText(withoutLayout(message.text ?? "")) : plainText(message.text ?? "", t.content)) ||
    answerPreview(t, message) ||
    withoutControls(message.link?.title ?? "") ||
    (file ? fileLabelOf(t, file) : t.message);
  const start = truncate(text, SUMMARY_CHARACTERS_MAX);
  return start === text ? text : `${start}…`;
}

/**
 * The summary of a message that has just arrived, as it is now. For an encrypted one, wait for `encryption.decrypt(event)` first.
 * @param {import("../../index.js").Client} client
 * @param {Words} t
 * @param {Event} event
 */
export function summaryOfEvent(client, t, event) {
  const conversation = client.conversation(event.conversation_id);
  const current = conversation?.log.find(event.id) ?? event;
  const message = conversation && client.excerpt(conversation, [current]).find((it) => it.type === "message");
  return summaryOf(t, message ? withBlock(message, client, conversation) : { event, isDeleted: true });
}

/**
 * The line below a poll's question, and what else the user must know about it.
 * @param {Words} t
 * @param {import("../polls/index.js").Poll} poll
 */
export function pollTexts(t, { multiple, isClosed, voterCount, isProvisional, isLate, isReset, hasPlainVotes }) {
  const state = isClosed ? t.pollClosed : multiple ? t.chooseSeveral : t.chooseOne;
  const notes = [
    isProvisional && t.provisionalResult,
    isLate && t.lateVote,
    isReset && t.pollReset,
    hasPlainVotes && t.plainVotes,
  ];
  return { status: `${state} · ${t.voters(voterCount)}`, note: notes.filter(Boolean).join(" ") };
}

/**
 * Who has chosen an option.
 * @param {Names} client
 * @param {Words} t
 * @param {import("../polls/count.js").PollOption} option
 */
export const votersText = (client, t, { voters }) =>
  voters.length === 1 ? isolated(senderOf(client, t, voters[0])) : namesOf(client, t, voters, VOTERS_MAX);

/**
 * The two lines of the bar with a pinned message, and the message's first link to a site.
 * @param {Words} t
 * @param {import("../pins.js").PinnedBar} bar
 */
export const pinnedTexts = (t, { message, number, count }) => ({
  title: count > 1 ? `${t.pinned} · ${t.position(number, count)}` : t.pinned,
  link: message?.text && !message.isBlocked ? linksOf(parse(message.text, t.content)).find(webHostOf) : undefined,
  text: message ? summaryOf(t, message) : t.earlierMessage,
});

/**
 * What precedes the summary of a conversation's newest message, or stands in for it.
 * @param {Names} client
 * @param {Words} t
 * @param {Pick<import("../conversations.js").ConversationRow, "preview" | "isGroup">} chat
 */
export function previewLeadOf(client, t, { preview, isGroup }) {
  if (!preview) return "";
  if (preview.type !== "message") return preview.type === "line" ? eventText(client, t, preview.event) : t.saving;
  return preview.fromApp || (isGroup && !preview.mine) ? `${isolated(nameOf(client, t, preview.sender))}: ` : "";
}

/**
 * What happened to a group.
 * @param {Names} client
 * @param {Words} t
 * @param {Event} event
 */
export function eventText(client, t, event) {
  const { sender_id: sender, members = [], settings } = event;
  const person = (/** @type {string} */ id) =>
    id === client.userId ? null : id === APP_ID ? t.theApp : isolated(nameOf(client, t, id));
  const who = person(sender);
  // A `left` event also lists the member who inherits the group, with the role of owner. That member stays.
  const heirs = event.kind === "left" ? members.filter(({ role }) => role === "owner") : [];
  const ids = members.filter((it) => !heirs.includes(it)).map((it) => it.user_id);
  const isOnly = (/** @type {string} */ id, among = ids) => among.length === 1 && among[0] === id;
  const whom = () => (isOnly(client.userId) ? null : namesOf(client, t, ids));
  const roles = (/** @type {typeof members} */ some) => some.map((it) => t.hasRole(person(it.user_id), it.role));
  if (event.merged) return t.merged(person(event.merged.into));
  switch (event.kind) {
    case "created": {
      const [created, added] = [t.created(who, isolated(event.name ?? "")), ids.filter((id) => id !== sender)];
      if (!t.createdWith || added.length === 0) return created;
      return t.createdWith(created, namesOf(client, t, added), isOnly(client.userId, added));
    }
    case "renamed":
      return t.renamed(who, isolated(event.name ?? ""));
    case "joined":
      return isOnly(sender) ? t.joined(who) : t.added(who, whom());
    case "left":
      return [isOnly(sender) ? t.left(who) : t.removed(who, whom()), ...roles(heirs)].join(". ");
    case "role_changed":
      return roles(members).join(". ");
    case "updated": {
      if (changesRecord(event)) return (settings?.keeps_record ? t.recordOn : t.recordOff) ?? "";
      const timer = settings?.disappear_after_s
        ? t.timerOn(who, t.format.duration(settings.disappear_after_s), settings.disappear_from)
        : t.timerOff(who);
      if (!turnsEncryptionOn(event)) return timer;
      return setsTimer(event) ? `${t.encryptionOn(who)}. ${timer}` : t.encryptionOn(who);
    }
    default:
      return "";
  }
}

/**
 * The text of a row of the type `line`, which may stand for a run of joins and leaves.
 * @param {Names} client
 * @param {Words} t
 * @param {{ event: Event, events?: Event[] }} row
 */
export function lineText(client, t, { event, events }) {
  if (!events) return eventText(client, t, event);
  // Only each person's last change is still true.
  const last = new Map(events.flatMap(({ kind, members = [] }) => members.map((it) => [it.user_id, kind])));
  const sentence = (/** @type {"joined" | "left"} */ kind) => {
    const ids = [...last.keys()].filter((id) => last.get(id) === kind);
    if (ids.length <= 1) return ids.map((id) => t[kind](isolated(nameOf(client, t, id))));
    return (kind === "joined" ? t.severalJoined : t.severalLeft)(namesOf(client, t, ids), ids.length);
  };
  return [sentence("joined"), sentence("left")].flat().join(". ");
}

/**
 * Why something was refused. An error's own message is for developers, and never shown.
 * @param {Words} t
 * @param {unknown} error or the `reason` of something that was not sent
 */
export function errorText(t, error) {
  const { code, detail, name, moderation } = /** @type {Partial<CommandError>} */ (error ?? {});
  /** @type {Map<unknown, string | undefined>} */
  const known = new Map(Object.entries(t.errors));
  if (!moderation) return known.get(name === "OutboxFull" ? "outbox_full" : detail) ?? known.get(code) ?? t.errorHint;
  const { kind, until_ms: untilMs, reason = "", conversation_id: conversationId } = moderation;
  const what = (kind === "sanctioned" && conversationId && t.sanctionedHere) || (known.get(kind) ?? t.errors.refused);
  return [what, untilMs && t.until(t.format.exact(untilMs)), isolated(reason)].filter(Boolean).join(" ");
}

/**
 * Why not all of a chat's messages notify, for a mark in the list. Empty if they do.
 * @param {{ muted: string, notifyMarks: Record<"mentions" | "nothing", string> }} t
 * @param {{ isMuted: boolean, notify?: import("../../index.js").NotifyChoice }} chat
 */
export function quietText(t, { isMuted, notify = "all" }) {
  if (isMuted && notify !== "nothing") return t.muted;
  return notify === "all" ? "" : t.notifyMarks[notify];
}
