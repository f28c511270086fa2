// What Eve puts into her requests. She knows the id of every conversation, message and device, every user's id but Hal's,
// and each invitation and receipt that she has ever seen.

import { newAddress, newUlid, pseudonym } from "./ids.mjs";

/** @import { Occasion } from "./others.mjs" */
/** @import { World } from "./world.mjs" */

export class Choices {
  /** @type {Occasion} */
  occasion = {};
  /** Her next choices are all about the occasion. */
  isTempted = false;
  /** By key, with their receipts. */
  attachments = new Map();
  /** The conversation and `temp_id` of what she has scheduled. */
  schedule = [];
  /** Her last upload, until she completes it. */
  upload;
  #model;
  #random;

  /** @param {World} world */
  constructor({ model, random }) {
    this.#model = model;
    this.#random = random;
    this.id = model.eve.id;
    this.claims = model.eve.claims;
  }

  chance(percent) {
    return this.#random.chance(percent);
  }

  pick(...items) {
    return this.#random.pick(items);
  }

  oneOf(...makers) {
    return this.pick(...makers)();
  }

  /** The occasion's, or one of those that `isLikely`, or any. */
  #choose(ofOccasion, items, isLikely = () => true) {
    if (items.includes(ofOccasion) && (this.isTempted || this.chance(25))) return ofOccasion;
    const likely = items.filter(isLikely);
    return this.#random.pick(likely.length > 0 && this.chance(70) ? likely : items);
  }

  /** A text by which the test can tell where her words arrive. */
  words() {
    return this.#model.secret({ what: "Eve's words", isForEve: () => true, saidAtStep: this.#model.step });
  }

  person() {
    return this.#choose(
      this.occasion.person,
      this.#model.people.filter((it) => it.name !== "hal" || it.wasKnown),
    );
  }

  user() {
    const { id } = this.person();
    return this.isTempted ? id : this.pick(id, id, id, id, id, id, pseudonym(id), pseudonym(id), newAddress());
  }

  device() {
    const { id, deviceId } = this.chance(25) ? this.#model.eve : this.person();
    return { user_id: id, device_id: deviceId };
  }

  conversation(test = () => true) {
    const { conversation, message } = this.occasion;
    const all = [...this.#model.conversations.values()].filter(test);
    return this.#choose(
      conversation ?? message?.conversation,
      all,
      (it) => it.everMembers.has(this.id) || it.grantEndsMs,
    );
  }

  group() {
    const ruled =
      this.#model.conversations.values().some((it) => it.isRuledByEve) && !this.isTempted && this.chance(40);
    return this.conversation((it) => !it.pair && (it.isRuledByEve || !ruled));
  }

  room() {
    return this.isTempted || this.chance(70) ? this.conversation((it) => it.name === "room") : this.conversation();
  }

  message() {
    const isLikely = this.pick(
      (it) => it.senderId === this.id,
      (it) => it.conversation.everMembers.has(this.id),
    );
    return this.#choose(this.occasion.message, [...this.#model.messages.values()], isLikely);
  }

  attachment() {
    const { message, conversation } = this.occasion;
    const messagesOf = ({ key }) => this.#model.files.get(key)?.messages ?? [];
    const all = [...this.attachments.values()];
    const ofOccasion = all.find((it) =>
      messagesOf(it).some((of) => of === message || of.conversation === conversation),
    );
    const invented = {
      key: `attachments/${newUlid()}/${newUlid()}/a.txt`,
      name: "a.txt",
      content_type: "text/plain",
      size_bytes: 1,
    };
    return this.#choose(ofOccasion, all) ?? invented;
  }

  /** A group, with an invitation to it or to another. */
  invitation() {
    const { id, invitations } = this.group();
    const all = [...this.#model.conversations.values().flatMap((it) => it.invitations.keys())];
    return {
      conversation_id: id,
      code: this.pick(...(invitations.size > 0 ? invitations.keys() : [...all, undefined])),
    };
  }

  scheduled() {
    return this.pick(...this.schedule, undefined);
  }
}
