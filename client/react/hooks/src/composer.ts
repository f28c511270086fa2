// What the user is writing in one conversation or thread. It lives outside React, so a key press renders only the field.

import type { Client, Content, Conversation, MessageItem, NewMessage } from "tertulia-client";
import { linksOf, parse } from "tertulia-client/text";
import { type View, messageOf, select } from "tertulia-client/views";

import type { ComposerActions, ComposerError, ComposerExtras, ComposerFile, ComposerState } from "./composer-types.ts";
import { isDeleted } from "./deleted.ts";
import { Draft, type Input, emptyInput, joined, targetIdOf } from "./draft.ts";
import { mentionsOf, suggestionsFor, typedMention } from "./mentions.ts";
import { utf8Bytes } from "./words.ts";

const CONTENT_BYTES_MAX = 16_384;
const FILES_MAX = 10;
const SAVE_MS = 800;
const TOO_MANY_FILES = { code: "too_many_files", message: `a message has at most ${FILES_MAX} files` };

export class ComposerModel {
  readonly view: View<ComposerState>;
  isWatched = false;
  #client;
  #id;
  #thread;
  #draft;
  #edit: Input | null = null;
  #cursor = Infinity;
  #error: ComposerError | null = null;
  #timer: ReturnType<typeof setTimeout> | undefined;
  /** The draft could not be saved, because the client did not have the conversation yet. */
  #awaitsConversation = false;

  constructor(client: Client, id: string, thread?: string) {
    this.#client = client;
    this.#id = id;
    this.#thread = thread;
    this.#draft = new Draft(client, thread);
    this.view = select(
      client,
      (expireAt) => this.#state(expireAt),
      (isWatched) => {
        this.isWatched = isWatched;
        if (this.#awaitsConversation || (this.#timer && (!isWatched || client.isInBackground))) this.#save();
        if (!isWatched) this.#sendTyping(false);
      },
    );
  }

  readonly actions: ComposerActions = {
    setText: (text) => {
      // Phones report the new cursor before or after the new text. Either way, a cursor at the end stays at the end.
      if (this.#cursor >= this.#input.text.length) this.#cursor = Infinity;
      this.#input.text = text;
      this.#sendTyping(!this.#edit && text.trim() !== "");
      this.#changed();
    },
    setCursor: (index) => {
      this.#cursor = index;
      this.view.refresh();
    },
    reply: (message) => {
      this.#edit = null;
      this.#setReply(message);
    },
    edit: (message) => {
      this.#edit = { text: message.text ?? "", target: message, files: [], picked: message.event?.mentions ?? [] };
      this.#cursor = Infinity;
      this.#show();
    },
    cancel: () => {
      if (!this.#edit) return this.#setReply(null);
      this.#edit = null;
      this.#show();
    },
    addFiles: (files) => {
      const { input } = this.#draft;
      const refusals = files.map((file) => this.#refusalOf(file));
      const all = [...input.files, ...files.filter((_, index) => !refusals[index])];
      input.files = all.slice(0, FILES_MAX);
      this.#show(refusals.find(Boolean) ?? (all.length > FILES_MAX ? TOO_MANY_FILES : null));
    },
    removeFile: (file) => {
      const shown = this.view.getSnapshot().files;
      const { input } = this.#draft;
      const index = shown.includes(file)
        ? shown.indexOf(file)
        : input.files.findIndex((it) => it.source === file.source);
      input.files = input.files.filter((_, at) => at !== index);
      this.#show();
    },
    mention: ({ userId, name }) => {
      const { text, picked } = this.#input;
      const typed = typedMention(text, this.#cursor);
      if (typed === undefined) return;
      const start = `${text.slice(0, Math.min(this.#cursor, text.length) - typed.length)}${name} `;
      if (userId) this.#input.picked = [...picked, userId];
      this.actions.setText(start + text.slice(this.#cursor).replace(/^ /, ""));
      this.actions.setCursor(start.length);
    },
    // Read only these two fields, because a button's listener is passed an event as `extras`.
    send: (extras?: ComposerExtras) => this.#send({ link: extras?.link, custom: extras?.custom }),
    sendApart: (content) => this.#sendApart(content),
  };

  /** Discards the draft of a deleted conversation. */
  clear(conversationId: string): void {
    if (conversationId !== this.#id) return;
    this.#draft = new Draft(this.#client, this.#thread);
    this.#edit = null;
    this.#show();
  }

  get #input() {
    return this.#edit ?? this.#draft.input;
  }

  get #conversation() {
    return this.#client.conversation(this.#id);
  }

  #show(error: ComposerError | null = null) {
    this.#error = error;
    this.view.refresh();
  }

  #changed() {
    this.#timer ??= setTimeout(() => this.#save(), SAVE_MS);
    this.#show();
  }

  #setReply(target: MessageItem | null) {
    Object.assign(this.#draft.input, { target, storedTarget: undefined });
    this.#changed();
  }

  #refusalOf(file: ComposerFile): ComposerError | null {
    try {
      this.#client.files?.check(file);
      return null;
    } catch (thrown) {
      return { ...errorOf(thrown), fileName: file.name };
    }
  }

  #sendTyping(isTyping: boolean) {
    if (this.#conversation) this.#client.typing.tell(this.#conversation, isTyping);
  }

  #state(expireAt: (atMs: number) => void): ComposerState {
    const conversation = this.#conversation;
    if (conversation) this.#draft.load(conversation);
    const draft = this.#draft.input;
    const targetId = conversation && targetIdOf(draft);
    const found = targetId && messageOf(this.#client, conversation, targetId, () => this.view.refresh());
    if (found && found.event !== draft.target?.event) Object.assign(draft, { target: found, storedTarget: undefined });
    if (this.#goesAtMs(draft.target) <= Date.now()) draft.target = null;
    if (this.#goesAtMs(this.#edit?.target) <= Date.now()) this.#edit = null;

    const { text, target, files } = this.#input;
    expireAt(this.#goesAtMs(target));
    const editing = this.#edit && target;
    const typed = typedMention(text, this.#cursor);
    return {
      text,
      replyTo: editing ? null : target,
      editing,
      files,
      suggestions: conversation && typed !== undefined ? suggestionsFor(this.#client, conversation, typed) : [],
      canSend: Boolean(conversation?.isActive && (text.trim() || files.length || editing?.attachments.length)),
      error: this.#error,
    };
  }

  /** The time from which a message cannot be quoted or edited, because it is unsent, deleted, cleared or expired. */
  #goesAtMs(message: MessageItem | null | undefined): number {
    const conversation = this.#conversation;
    if (!message) return Infinity;
    if (!conversation || !message.event) return 0;
    const event = conversation.log.find(message.event.id) ?? message.event;
    const isGone = event.deleted_at_ms !== undefined || isDeleted(this.#client, conversation, event);
    return isGone ? 0 : (event.disappears_at_ms ?? Infinity);
  }

  #save() {
    clearTimeout(this.#timer);
    this.#timer = undefined;
    this.#awaitsConversation = !this.#conversation;
    if (this.#conversation) this.#draft.save(this.#conversation);
  }

  async #send({ link, custom }: ComposerExtras) {
    const conversation = this.#conversation;
    const { canSend, editing: edited } = this.view.getSnapshot();
    if (!conversation || !(canSend || (link && !edited && conversation.isActive))) return false;
    const input = this.#input;
    const text = input.text.trim();
    const tooLong = { code: "too_long", message: `a message has at most ${CONTENT_BYTES_MAX} bytes` };
    const error =
      utf8Bytes(text) > CONTENT_BYTES_MAX ? tooLong : input.files.map((it) => this.#refusalOf(it)).find(Boolean);
    if (error) {
      this.#show(error);
      return false;
    }
    // Clear the input first, so that a second tap sends nothing and the user can keep typing.
    if (edited) this.#edit = null;
    else this.#draft.input = emptyInput();
    const write = async () => {
      const mentions = mentionsOf(this.#client, conversation, text, input.picked);
      const content = { content: text || undefined, ...mentions, ...(custom && { custom }) };
      if (!edited?.event) {
        const files = input.files.length > 0 && { files: input.files };
        const place = { reply_to: targetIdOf(input), thread: this.#thread };
        await this.#client.send(conversation, { ...content, ...files, ...(link && { link }), ...place });
      } else if (custom || text !== (edited.text ?? "")) {
        await this.#client.edit(conversation, edited.event, { ...withoutRemovedLink(edited, text), ...content });
      }
    };
    return this.#attempt(conversation, write, () => {
      if (edited) this.#edit = input;
      else this.#draft.input = joined(input, this.#draft.input);
    });
  }

  async #sendApart(content: NewMessage) {
    const conversation = this.#conversation;
    if (!conversation?.isActive) return false;
    this.view.getSnapshot();
    const { target, storedTarget } = this.#draft.input;
    const place = { reply_to: targetIdOf(this.#draft.input), thread: this.#thread };
    Object.assign(this.#draft.input, { target: null, storedTarget: undefined });
    const write = () => this.#client.send(conversation, { ...place, ...content });
    return this.#attempt(conversation, write, () => {
      if (!this.#draft.input.target) Object.assign(this.#draft.input, { target, storedTarget });
    });
  }

  /** Resolves with whether the message was queued in the outbox. */
  async #attempt(conversation: Conversation, write: () => Promise<unknown>, undo: () => void) {
    this.#show();
    try {
      await write();
      return true;
    } catch (thrown) {
      if (conversation.isDeleted) return false;
      undo();
      this.#show(errorOf(thrown));
      return false;
    } finally {
      this.#save();
    }
  }
}

function errorOf(thrown: unknown): ComposerError {
  const { name, code = "failed", message, detail, fileName } = thrown as Error & Partial<ComposerError>;
  const more = { ...(detail && { detail }), ...(code === "empty_file" && { fileName }) };
  return { code: name === "OutboxFull" ? "outbox_full" : code, message, ...more };
}

/** An edit that takes an address out of the text removes its card too, and the card's picture, which is the last file. */
function withoutRemovedLink({ link, text: before = "", attachments }: MessageItem, text: string): Content {
  const bare = (url = "") => url.replace(/^https?:\/\/(www\.)?|\/$/gi, "");
  const hasAddress = (text: string) => linksOf(parse(text)).some((url) => bare(url) === bare(link?.url));
  if (!link || !hasAddress(before) || hasAddress(text)) return {};
  const files = link.picture === attachments.length - 1 ? attachments.slice(0, -1) : attachments;
  return { link: undefined, attachments: files.length > 0 ? files : undefined };
}
