// People, messages, events and errors in one line each.

import { APP_ID, type Client, type CommandError, type Event, type MessageItem } from "tertulia-client";
import { plainText, truncate, withoutControls } from "tertulia-client/text";
import { useClientValue, type ConversationRow } from "tertulia-react";

import { filesOf, kindOf, type ShownFile } from "../message/files";
import { typedPreview } from "../message/types";
import { useTexts, type Words } from "./context";
import { isolated } from "./direction";

const NAMES_MAX = 4;
const SUMMARY_CHARACTERS_MAX = 300;
/** Stands for a name that is on its way. */
const LOADING = "…";

/** Joins what is not empty or `false`. */
export const joined = (parts: unknown[], separator = ", ") => parts.filter(Boolean).join(separator);

/** Ids that are no ULID or UUID are made for people. */
export const unnamed = (t: Words, id: string) =>
  /^[\dA-Z-]{26,}$|^\d+$/i.test(id) ? t.unnamed(id.slice(-4).toLowerCase()) : id;

export function nameOf(client: Client, t: Words, id: string) {
  return id === APP_ID
    ? t.appName
    : withoutControls(client.nameOf(id) || (client.isNameLoading(id) ? LOADING : unnamed(t, id)));
}

export const senderOf = (client: Client, t: Words, id: string) =>
  id === client.userId ? t.you : nameOf(client, t, id);

export function useSender(id: string) {
  const t = useTexts();
  return useClientValue((client) => senderOf(client, t, id));
}

export function namesOf(client: Client, t: Words, ids: readonly string[]) {
  const shown = ids.length > NAMES_MAX ? ids.slice(0, NAMES_MAX - 1) : ids;
  const names = shown.map((id) => isolated(nameOf(client, t, id)));
  const last = ids.length > shown.length ? t.others(ids.length - shown.length) : (names.pop() ?? "");
  return names.length > 0 ? t.and(names.join(", "), last) : last;
}

export type Titled = Pick<
  ConversationRow,
  "id" | "title" | "subtitle" | "isTitleLoading" | "isNotes" | "isGroup" | "peerId" | "avatarUrl"
>;

export function titleOf(t: Words, { title, isTitleLoading, isNotes, isGroup, peerId }: Titled) {
  if (isNotes) return t.notes;
  if (title) return withoutControls(title);
  return isTitleLoading ? LOADING : peerId ? unnamed(t, peerId) : isGroup ? t.group : t.newChat;
}

/** The other person, if the back end has given the chat a title. */
export const subtitleOf = ({ subtitle }: Titled) => subtitle && withoutControls(subtitle);

export function typingText(client: Client, t: Words, { isGroup }: Titled, ids: readonly string[]) {
  if (ids.length === 0) return "";
  return isGroup ? t.typingInGroup(namesOf(client, t, ids), ids.length) : t.typing;
}

/** What stands in for a message that cannot be read. */
export function placeholderOf(t: Words, message: Partial<MessageItem>) {
  if (message.isDeleted) return message.event?.timer ? t.disappeared : t.deleted;
  if (message.decryptState === "key_missing") return t.keyMissing;
  if (message.decryptState === "failed") return t.cannotDecrypt;
  if (message.decryptState) return message.decryptState === "waiting" ? t.encrypted : "";
  return message.isEncrypted && !message.text ? t.encrypted : "";
}

/** A text without its markup, in one line. */
export const lineOf = (t: Words, text = "") => truncate(plainText(text, t.content), SUMMARY_CHARACTERS_MAX);

export function labelOf(t: Words, file: ShownFile) {
  const kind = kindOf(file);
  if (kind === "photo") return t.photo;
  if (kind !== "video" && kind !== "voice") return file.name;
  return joined([kind === "video" ? t.video : t.voiceMessage, file.duration_ms && t.format.length(file.duration_ms)]);
}

export function summaryOf(t: Words, message: Partial<MessageItem>) {
  const [file] = filesOf(message);
  return (
    placeholderOf(t, message) ||
    typedPreview(t.content, message) ||
    lineOf(t, message.text) ||
    (file ? labelOf(t, file) : t.message)
  );
}

/** The same for an event that has just arrived. */
export function summaryOfEvent(t: Words, { content, attachments, media, custom, app_data, ciphertext }: Event) {
  return summaryOf(t, {
    text: content,
    attachments: attachments?.map((file, index) => ({ ...file, ...media?.[index] })),
    custom,
    appData: app_data,
    isEncrypted: !!ciphertext,
  });
}

export function eventText(client: Client, t: Words, event: Event) {
  const { sender_id: sender, members = [], settings } = event;
  const person = (id: string) =>
    id === client.userId ? null : id === APP_ID ? t.theApp : isolated(nameOf(client, t, id));
  const who = person(sender);
  // A `left` event also lists the member who inherits the group, with the role of owner. That member stays.
  const heirs = event.kind === "left" ? members.filter(({ role }) => role === "owner") : [];
  const ids = members.filter((it) => !heirs.includes(it)).map((it) => it.user_id);
  const isOnly = (id: string) => ids.length === 1 && ids[0] === id;
  const whom = isOnly(client.userId) ? null : namesOf(client, t, ids);
  const roles = (some: typeof members) => some.map((it) => t.hasRole(person(it.user_id), it.role));
  if (event.merged) return t.merged(person(event.merged.into));
  switch (event.kind) {
    case "created":
    case "renamed":
      return t[event.kind](who, isolated(event.name ?? ""));
    case "joined":
      return isOnly(sender) ? t.joined(who) : t.added(who, whom);
    case "left":
      return [isOnly(sender) ? t.left(who) : t.removed(who, whom), ...roles(heirs)].join(". ");
    case "role_changed":
      return roles(members).join(". ");
    case "updated":
      if (!settings?.disappear_after_s) return t.timerOff(who);
      return t.timerOn(who, t.format.duration(settings.disappear_after_s), settings.disappear_from);
    default:
      return "";
  }
}

/** An error's own message is for developers, and never shown. */
export function errorText(t: Words, error: unknown) {
  const { code, detail, name, moderation } = (error ?? {}) as Partial<CommandError>;
  const known = new Map<unknown, string>(Object.entries(t.errors));
  if (!moderation) return known.get(name === "OutboxFull" ? "outbox_full" : (detail ?? code)) ?? t.errorHint;
  const { kind, until_ms: untilMs, reason = "" } = moderation;
  return joined(
    [known.get(kind) ?? t.errors.refused, untilMs && t.until(t.format.exact(untilMs)), isolated(reason)],
    " ",
  );
}
