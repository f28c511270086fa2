// Syncs a draft between the text field and the storage. The field is saved shortly after a key press, and another
// device may change the stored text meanwhile.

import { joinDrafts } from "../../model/fields.js";

/** @import { Client, Conversation, MessageItem } from "../../index.js" */

/**
 * @typedef {object} Input
 * @property {string} text
 * @property {MessageItem | null} target the message that it replies to, or that is being edited
 * @property {string} [storedTarget] the id of the message that it replied to before a restart, until that is loaded
 * @property {import("./types.js").ComposerFile[]} files
 * @property {string[]} picked the ids of chosen suggestions
 */

/** @returns {Input} */
export const emptyInput = () => ({ text: "", target: null, files: [], picked: [] });

export const targetIdOf = (/** @type {Input} */ { target, storedTarget }) => target?.event?.id ?? storedTarget;

/**
 * Merges an input that could not be sent with what the user has typed since.
 * @param {Input} failed
 * @param {Input} since
 * @returns {Input}
 */
export function joined(failed, since) {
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
  /** @type {string | null} the stored text as last read; `null` before the first read */
  #stored = null;

  constructor(/** @type {Client} */ client, thread = "") {
    this.#client = client;
    this.#thread = thread;
  }

  /** Applies a change of the stored text to the input. */
  load(/** @type {Conversation} */ conversation) {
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

  /**
   * @param {Conversation} conversation
   * @param {Input[]} waiting what was sent and is not in the outbox yet, so that it survives a restart as a draft
   */
  save(conversation, waiting) {
    this.load(conversation);
    const isLocal = this.#thread !== "" || conversation.isOnlyWatched;
    const input = waiting.reduceRight((later, it) => joined(it, later), this.input);
    const [{ text, picked }, replyTo] = [input, targetIdOf(input)];
    const details = {
      ...(isLocal && { text }),
      ...(replyTo && { replyTo }),
      ...(picked.length > 0 && { mentions: picked }),
    };
    const hasDetails = text !== "" && Object.keys(details).length > 0;
    // The option `encryption` refuses to store the text of an encrypted conversation: it stays in memory.
    const ignore = () => {};
    if (!isLocal && text !== conversation.kept.draft) this.#client.keep(conversation, { draft: text }).catch(ignore);
    this.#client.keepDraftDetails(conversation, this.#thread, hasDetails ? details : undefined).catch(ignore);
    this.#stored = this.#storedText(conversation);
  }

  #storedText(/** @type {Conversation} */ { kept, draftDetails }) {
    return joinDrafts(this.#thread ? "" : kept.draft, draftDetails[this.#thread]?.text ?? "");
  }
}

/**
 * The field after the stored text has changed. If the user has typed meanwhile, it has both.
 * @param {string} before
 * @param {string} typed
 * @param {string} stored
 */
function merged(before, typed, stored) {
  if (typed === before) return stored;
  // The client puts another device's text above this device's.
  const theirs = before && stored.endsWith(`\n${before}`) ? stored.slice(0, -before.length - 1) : stored;
  if (typed.includes(theirs)) return typed;
  return theirs.includes(typed) ? theirs : `${theirs}\n${typed}`;
}
