// Syncs a draft between the text field and the storage. The field is saved shortly after a key press, and another
// device may change the stored text meanwhile.

import type { Client, Conversation, MessageItem } from "tertulia-client";

import type { ComposerFile } from "./composer-types.ts";

export interface Input {
  text: string;
  /** The message that it replies to, or that is being edited. */
  target: MessageItem | null;
  /** The id of the message that it replied to before a restart, until that is loaded. */
  storedTarget?: string;
  files: ComposerFile[];
  picked: string[];
}

export const emptyInput = (): Input => ({ text: "", target: null, files: [], picked: [] });

export const targetIdOf = ({ target, storedTarget }: Input) => target?.event?.id ?? storedTarget;

/** Merges an input that could not be sent with what the user has typed since. */
export function joined(failed: Input, since: Input): Input {
  return {
    text: [failed.text, since.text].filter(Boolean).join("\n"),
    target: failed.target ?? since.target,
    storedTarget: failed.storedTarget,
    files: [...failed.files, ...since.files],
    picked: [...failed.picked, ...since.picked],
  };
}

export class Draft {
  input = emptyInput();
  #client;
  #thread;
  /** The stored text as last read; `null` before the first read. */
  #stored: string | null = null;

  constructor(client: Client, thread = "") {
    this.#client = client;
    this.#thread = thread;
  }

  /** Applies a change of the stored text to the input. */
  load(conversation: Conversation): void {
    const [{ input }, before, stored] = [this, this.#stored ?? "", this.#storedText(conversation)];
    const details = conversation.draftDetails[this.#thread];
    if (this.#stored === null && stored) {
      if (!input.target) input.storedTarget = details?.replyTo;
      input.picked = [...(details?.mentions ?? []), ...input.picked];
    }
    this.#stored = stored;
    if (stored === before) return;
    // Another device has sent or removed the draft.
    if (!stored && input.text === before) this.input = { ...emptyInput(), files: input.files };
    else input.text = merged(before, input.text, stored);
  }

  save(conversation: Conversation): void {
    this.load(conversation);
    const { text, picked } = this.input;
    const replyTo = targetIdOf(this.input);
    const details = {
      ...(this.#thread && { text }),
      ...(replyTo && { replyTo }),
      ...(picked.length > 0 && { mentions: picked }),
    };
    const hasDetails = text !== "" && Object.keys(details).length > 0;
    // The option `encryption` refuses to store the text of an encrypted conversation: it stays in memory.
    const ignore = () => {};
    if (!this.#thread && text !== this.#stored) this.#client.keep(conversation, { draft: text }).catch(ignore);
    this.#client.keepDraftDetails(conversation, this.#thread, hasDetails ? details : undefined).catch(ignore);
    this.#stored = this.#storedText(conversation);
  }

  #storedText({ kept, draftDetails }: Conversation) {
    return this.#thread ? (draftDetails[this.#thread]?.text ?? "") : kept.draft;
  }
}

/** The field after the stored text has changed. If the user has typed meanwhile, it has both. */
function merged(before: string, typed: string, stored: string): string {
  if (typed === before) return stored;
  // The client puts another device's text above this device's.
  const theirs = before && stored.endsWith(`\n${before}`) ? stored.slice(0, -before.length - 1) : stored;
  if (typed.includes(theirs)) return typed;
  return theirs.includes(typed) ? theirs : `${theirs}\n${typed}`;
}
