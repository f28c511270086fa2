// What the user is writing in one conversation or thread. It lives outside React, so a key press renders only the field.

import type { Client, Conversation, MessageItem, NewFile } from "tertulia-client";
import { type View, select } from "tertulia-client/views";

import { type Suggestion, mentionsOf, suggestionsFor, typedMention } from "./mentions.ts";
import { utf8Bytes } from "./words.ts";

export type ComposerFile = NewFile & { uri?: string; size?: number };

export interface ComposerState {
  text: string;
  replyTo: MessageItem | null;
  editing: MessageItem | null;
  files: ComposerFile[];
  suggestions: Suggestion[];
  canSend: boolean;
  /** `code` is `too_long`, `too_many_files`, `outbox_full`, or that of a `CommandError`. */
  error: { code: string; message: string } | null;
}

export interface ComposerActions {
  setText(text: string): void;
  /** For mentions. Without it, the cursor is taken to be at the end. */
  setCursor(index: number): void;
  reply(message: MessageItem): void;
  edit(message: MessageItem): void;
  /** Ends an edit, which brings the draft back, or else a reply. */
  cancel(): void;
  addFiles(files: ComposerFile[]): void;
  removeFile(file: ComposerFile): void;
  mention(suggestion: Suggestion): void;
  /** Resolves with whether the outbox has it. If not, the text and the files are back, with an `error`. */
  send(): Promise<boolean>;
}

interface Input {
  text: string;
  /** The message that it replies to, or that is being edited. */
  target: MessageItem | null;
  files: ComposerFile[];
  picked: string[];
}

const CONTENT_BYTES_MAX = 16_384;
const DRAFT_BYTES_MAX = 4_096;
const FILES_MAX = 10;
const SAVE_MS = 800;

const emptyInput = (): Input => ({ text: "", target: null, files: [], picked: [] });

export class ComposerModel {
  readonly view: View<ComposerState>;
  isWatched = false;
  #client;
  #id;
  #thread;
  #draft = emptyInput();
  #edit: Input | null = null;
  #cursor = Infinity;
  #error: ComposerState["error"] = null;
  /** The client's draft as last seen. While the field still has it, another device's draft may replace it. */
  #saved = "";
  #timer: ReturnType<typeof setTimeout> | undefined;

  constructor(client: Client, id: string, thread?: string) {
    this.#client = client;
    this.#id = id;
    this.#thread = thread;
    this.view = select(
      client,
      (expireAt) => this.#state(expireAt),
      (isWatched) => {
        this.isWatched = isWatched;
        if (this.#timer && (!isWatched || client.isInBackground)) this.#save();
        if (!isWatched) this.#tellTyping(false);
      },
    );
  }

  readonly actions: ComposerActions = {
    setText: (text) => {
      // Phones report the new cursor before or after the text. One at the end stays there in both cases.
      if (this.#cursor >= this.#input.text.length) this.#cursor = Infinity;
      this.#input.text = text;
      this.#tellTyping(!this.#edit && text.trim() !== "");
      this.#timer ??= setTimeout(() => this.#save(), SAVE_MS);
      this.#show();
    },
    setCursor: (index) => {
      this.#cursor = index;
      this.view.refresh();
    },
    reply: (message) => {
      this.#edit = null;
      this.#draft.target = message;
      this.#show();
    },
    edit: (message) => {
      this.#edit = { text: message.text ?? "", target: message, files: [], picked: message.event?.mentions ?? [] };
      this.#cursor = Infinity;
      this.#show();
    },
    cancel: () => {
      if (this.#edit) this.#edit = null;
      else this.#draft.target = null;
      this.#show();
    },
    addFiles: (files) => {
      const all = [...this.#draft.files, ...files];
      this.#draft.files = all.slice(0, FILES_MAX);
      this.#show(
        all.length > FILES_MAX ? { code: "too_many_files", message: `a message has at most ${FILES_MAX} files` } : null,
      );
    },
    removeFile: (file) => {
      const shown = this.view.getSnapshot().files;
      const index = shown.includes(file)
        ? shown.indexOf(file)
        : this.#draft.files.findIndex((it) => it.source === file.source);
      this.#draft.files = this.#draft.files.filter((_, at) => at !== index);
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
    send: () => this.#send(),
  };

  /** The conversation was deleted. */
  clear(conversationId: string): void {
    if (conversationId !== this.#id) return;
    this.#draft = emptyInput();
    this.#edit = null;
    this.#show();
  }

  get #input() {
    return this.#edit ?? this.#draft;
  }

  get #conversation() {
    return this.#client.conversation(this.#id);
  }

  #show(error: ComposerState["error"] = null) {
    this.#error = error;
    this.view.refresh();
  }

  #tellTyping(isTyping: boolean) {
    if (this.#conversation) this.#client.typing.tell(this.#conversation, isTyping);
  }

  #state(expireAt: (atMs: number) => void): ComposerState {
    const conversation = this.#conversation;
    const kept = (!this.#thread && conversation?.kept.draft) || "";
    if (this.#draft.text === this.#saved) this.#draft.text = kept;
    this.#saved = kept;
    if (goesAtMs(conversation, this.#draft.target) <= Date.now()) this.#draft.target = null;
    if (goesAtMs(conversation, this.#edit?.target) <= Date.now()) this.#edit = null;

    const { text, target, files } = this.#input;
    expireAt(goesAtMs(conversation, target));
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

  #save() {
    clearTimeout(this.#timer);
    this.#timer = undefined;
    const conversation = this.#conversation;
    if (!conversation || this.#thread) return;
    // Other devices must not offer the beginning of a long draft as if it were all.
    const draft = utf8Bytes(this.#draft.text) <= DRAFT_BYTES_MAX ? this.#draft.text : "";
    // The client keeps an encrypted conversation's draft on the device. The option `encryption` refuses it: it stays in memory.
    if (draft !== conversation.kept.draft) this.#client.keep(conversation, { draft }).catch(() => {});
    this.#saved = conversation.kept.draft;
  }

  async #send() {
    const conversation = this.#conversation;
    if (!conversation || !this.view.getSnapshot().canSend) return false;
    const [input, edited] = [this.#input, this.#edit?.target];
    const text = input.text.trim();
    if (utf8Bytes(text) > CONTENT_BYTES_MAX) {
      this.#show({ code: "too_long", message: `a message has at most ${CONTENT_BYTES_MAX} bytes` });
      return false;
    }
    // Emptied first, so that a second tap sends nothing and the user can go on typing.
    if (edited) this.#edit = null;
    else this.#draft = emptyInput();
    this.#show();
    try {
      const content = { content: text || undefined, ...mentionsOf(this.#client, conversation, text, input.picked) };
      if (!edited?.event) {
        const files = input.files.length > 0 && { files: input.files };
        await this.#client.send(conversation, {
          ...content,
          ...files,
          reply_to: input.target?.event?.id,
          thread: this.#thread,
        });
      } else if (text !== (edited.text ?? "")) {
        await this.#client.edit(conversation, edited.event, content);
      }
      return true;
    } catch (thrown) {
      if (conversation.isDeleted) return false;
      if (edited) this.#edit = input;
      else this.#draft = joined(input, this.#draft);
      const { name, code = "failed", message } = thrown as Error & { code?: string };
      this.#show({ code: name === "OutboxFull" ? "outbox_full" : code, message });
      return false;
    } finally {
      this.#save();
    }
  }
}

function joined(failed: Input, since: Input): Input {
  return {
    text: [failed.text, since.text].filter(Boolean).join("\n"),
    target: failed.target ?? since.target,
    files: [...failed.files, ...since.files],
    picked: [...failed.picked, ...since.picked],
  };
}

/** From when a message cannot be quoted or edited: it is unsent, deleted, cleared or has disappeared. */
function goesAtMs(conversation: Conversation | null, message: MessageItem | null | undefined): number {
  if (!message) return Infinity;
  if (!conversation || !message.event) return 0;
  const { id, seq, deleted_at_ms, disappears_at_ms } = conversation.log.find(message.event.id) ?? message.event;
  const isDeleted =
    deleted_at_ms !== undefined || conversation.log.events.some((it) => it.kind === "delete" && it.message_id === id);
  return isDeleted || seq <= conversation.goneSeq ? 0 : (disappears_at_ms ?? Infinity);
}
