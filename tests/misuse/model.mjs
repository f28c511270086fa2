// What is true in one seed, and what Eve may therefore know. It follows from the requests that were accepted.

import { HAS_TEAMS, IS_CLOSED } from "./cluster.mjs";
import { directId, newAddress, newMarker, newUlid, pseudonym } from "./ids.mjs";

/** How much of a person Eve may know. Each level includes the lower ones. */
export const Level = { NOTHING: 0, KEYS: 1, NAME: 2, ALL: 3 };

/**
 * @typedef {object} Secret
 * @property {string} what
 * @property {() => boolean} [isForEve] Whether she may have it now. Without it, she never may.
 * @property {() => boolean} [isGone] Whether it was deleted, has expired or was erased.
 * @property {boolean} [wasForEve]
 * @property {number} [saidAtStep] For Eve's own words.
 */

export class Person {
  id = newAddress();
  /** An id without an account, to which Eve does all that she does to this person as a stranger. */
  twin = newAddress();
  deviceId = newUlid();
  /** The level that her own requests have earned. */
  reached = Level.NOTHING;
  /** They have written to her, or the back end has opened their conversation. */
  hasAccepted = false;
  /** @type {number | undefined} */
  blocksEveSinceStep;
  isBlockedByEve = false;
  isErased = false;
  /** The highest level that she ever had. */
  highestLevel = Level.NOTHING;
  hasEverAccepted = false;
  /** A rate limit has stopped only one of a request and its twin. */
  differsFromTwin = false;

  /** @param {string} name For the list of steps. @param {string} team */
  constructor(name, team) {
    this.name = name;
    this.team = HAS_TEAMS ? team : undefined;
  }

  get wasKnown() {
    return this.highestLevel > Level.NOTHING;
  }
}

export class Conversation {
  /** @type {Map<string, number>} The `seq` at which each member joined. */
  members = new Map();
  everMembers = new Set();
  leftByThemselves = new Set();
  banned = new Set();
  /** @type {Map<string, { seq: number }>} By code: those that Eve has seen. */
  invitations = new Map();
  /** @type {string[] | undefined} The users of a direct conversation. */
  pair;
  /** @type {Person | undefined} */
  owner;
  /** Eve has created it, or the back end has made her an admin. */
  isRuledByEve = false;
  eveRemovedAtSeq = 0;
  /** Of a room: until when Eve may get what is written. */
  grantEndsMs = 0;
  settings = {};
  isDeleted = false;
  /** Of a direct conversation: a message that Eve has scheduled may have opened it. */
  hasScheduledMessage = false;

  constructor(id, name) {
    this.id = id;
    this.name = name;
  }
}

export class Message {
  /** @type {StoredFile[]} */
  files = [];
  isGone = false;
  /** It can be gone without the model's knowledge: by a timer, or in a removal that runs in the background. */
  mayBeGone = false;
  /** @type {string | undefined} The marker of its newest text, unless it is Eve's. */
  text;
  /** @type {Person | undefined} Of an agent's answer: who may decide. */
  approver;

  /** @param {Conversation} conversation */
  constructor(conversation, { id, seq, sender_id, timer, locked }) {
    Object.assign(this, { conversation, id, seq, senderId: sender_id, timer, isLocked: locked });
    this.mayBeGone = Boolean(timer);
  }
}

export class StoredFile {
  /** @type {Message[]} */
  messages = [];
  /** Eve has scheduled a forward of it while she could read it. */
  isScheduled = false;
  isReported = false;
  /** @type {string | undefined} A link that shows whether the bucket has it. */
  url;

  /** @param {Person} uploader */
  constructor(uploader) {
    this.uploader = uploader;
  }

  get isGone() {
    return !this.isScheduled && this.messages.length > 0 && this.messages.every((it) => it.isGone);
  }
}

export class Model {
  eve = new Person("eve", "red");
  /** Everybody else. With teams, the first three are in Eve's. */
  people = ["ana", "bea", "cy", "dan", "flo", "gil", "hal", "ivy"].map(
    (name, index) => new Person(name, index < 3 ? "red" : "blue"),
  );
  /** @type {Map<string, Conversation>} */
  conversations = new Map();
  /** @type {Map<string, Message>} */
  messages = new Map();
  /** @type {Map<string, StoredFile>} By key. */
  files = new Map();
  /** @type {Map<string, Secret>} By marker. */
  secrets = new Map();
  eventIds = new Set();
  isEveSanctioned = false;
  step = 0;

  /** @param {Secret} secret Returns its marker. */
  secret(secret, marker = newMarker()) {
    this.secrets.set(marker, secret);
    return marker;
  }

  /** @param {Person} person */
  personalSecret(person, what, level, marker) {
    const isForEve = () => this.level(person) >= level;
    return this.secret({ what: `${person.name}'s ${what}`, isForEve, isGone: () => person.isErased }, marker);
  }

  /** What Eve could have once, she may be shown again. Call this after each change. */
  noteWhatEveMayHave() {
    for (const secret of this.secrets.values()) secret.wasForEve ||= secret.isForEve?.();
    for (const person of this.people) {
      person.highestLevel = Math.max(person.highestLevel, this.level(person));
      person.hasEverAccepted ||= person.hasAccepted;
    }
  }

  /** @param {string} id Or a pseudonym. */
  person(id) {
    return this.people.find((it) => it.id === id || (id?.startsWith("tertulia:") && pseudonym(it.id) === id));
  }

  /** @param {Person[]} people The conversation need not exist. */
  direct(...people) {
    const pair = people.map((it) => it.id);
    const id = directId(...pair);
    const create = () => Object.assign(new Conversation(id, people.map((it) => it.name).join("+")), { pair });
    return this.conversations.getOrInsertComputed(id, create);
  }

  /** The other user of Eve's direct conversation. @param {Conversation} [conversation] */
  peer(conversation) {
    return conversation?.pair?.includes(this.eve.id)
      ? conversation.pair.map((id) => this.person(id)).find(Boolean)
      : undefined;
  }

  /** @param {Person} person */
  isContact(person) {
    return person.hasAccepted || (HAS_TEAMS && person.team === this.eve.team);
  }

  /** Whether Eve may write to this user first, and ask for their keys. @param {Person} [person] */
  isReachable(person) {
    return !IS_CLOSED && (!HAS_TEAMS || person?.team === this.eve.team);
  }

  /** @param {Person} person */
  level(person) {
    const isShared = (it) => !it.pair && it.everMembers.has(person.id) && this.isEveIn(it);
    return this.isContact(person) || this.conversations.values().some(isShared) ? Level.ALL : person.reached;
  }

  /** @param {Conversation} conversation */
  isEveIn(conversation) {
    return conversation.members.has(this.eve.id) || Date.now() < conversation.grantEndsMs;
  }

  /** @param {Message} message */
  canEveRead({ conversation, seq }) {
    const showsPast = conversation.settings.history === "all" || conversation.isRuledByEve;
    return this.isEveIn(conversation) && (showsPast || seq >= conversation.members.get(this.eve.id));
  }

  /** Follows an event that was acknowledged. Returns the message that it is, or is about. */
  apply(event) {
    const id = event.conversation_id;
    const create = () => new Conversation(id, `group${this.conversations.size}`);
    const conversation = this.conversations.getOrInsertComputed(id, create);
    const users = event.members?.map((it) => it.user_id) ?? [];
    this.eventIds.add(event.id);
    conversation.settings = event.settings ?? conversation.settings;
    if (event.kind === "created" || event.kind === "joined") this.join(conversation, users, event.seq);
    if (event.kind === "left") this.#leave(conversation, event);
    if (event.kind === "message") {
      this.join(conversation, conversation.pair ?? [], event.seq);
      this.messages.set(event.id, new Message(conversation, event));
    }
    const message = this.messages.get(event.message_id ?? event.id);
    if (message && event.kind === "delete") message.isGone = true;
    for (const file of event.attachments?.map((it) => this.files.get(it.key)).filter(Boolean) ?? []) {
      file.messages.push(message);
      message.files.push(file);
    }
    return message;
  }

  /** @param {Conversation} conversation @param {string[]} users */
  join(conversation, users, seq) {
    conversation.isDeleted = false;
    for (const user of users) {
      conversation.members.getOrInsert(user, seq);
      conversation.everMembers.add(user);
      conversation.leftByThemselves.delete(user);
    }
  }

  #leave(conversation, { members, sender_id, seq }) {
    for (const { user_id } of members.filter((it) => it.role !== "owner")) {
      conversation.members.delete(user_id);
      if (user_id === sender_id) conversation.leftByThemselves.add(user_id);
      else if (user_id === this.eve.id) conversation.eveRemovedAtSeq = seq;
    }
  }

  /** @param {string} conversationId @param {string[]} users */
  removeMessages(conversationId, users) {
    const senders = users.map((id) => this.person(id)?.id);
    for (const message of this.messages.values().filter((it) => it.conversation.id === conversationId)) {
      message.mayBeGone ||=
        message.conversation.isRuledByEve && !message.isLocked && senders.includes(message.senderId);
    }
  }

  /** @param {Conversation} conversation */
  delete(conversation) {
    conversation.members.clear();
    conversation.isDeleted = true;
    for (const message of this.messages.values()) message.isGone ||= message.conversation === conversation;
    const peer = this.peer(conversation);
    if (peer && !this.isReachable(peer)) Object.assign(peer, { hasAccepted: false, reached: Level.NOTHING });
  }

  /** @param {Person} person */
  erase(person) {
    person.isErased = true;
    person.blocksEveSinceStep = undefined;
    for (const message of this.messages.values()) message.isGone ||= message.senderId === person.id;
    for (const conversation of this.conversations.values())
      if (!conversation.pair) conversation.members.delete(person.id);
  }
}
