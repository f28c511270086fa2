// What arrives: rows and events, whatever way they came, and what they mean to each part.
//
// Rules it keeps (docs/reference/protocol.md): the log is ordered by `seq` only; an event already held is dropped, a hole is
// filled from `history`; an own event with a pending `temp_id` is as good as its ack; a conversation that nobody knew is
// looked up in `sync`; who was away and is back begins a new window.

import { isReading, reopens } from "../model/conversation.js";
import { directConversationId, isDirectId } from "../model/ids.js";
import { outlasts } from "../model/summary.js";
import { report } from "./patience.js";

/** @typedef {import("../model/conversation.js").Conversation} Conversation */
/** @typedef {import("../protocol.js").Event} Event */
/** @typedef {import("../protocol.js").Receipt} Receipt */

/**
 * @typedef {object} IntakeParts
 * @property {string} me the user's id
 * @property {import("./clock.js").Clock} clock
 * @property {import("./conversations.js").Conversations} conversations
 * @property {import("./outbox.js").Outbox} outbox
 * @property {import("./history.js").History} history
 * @property {import("./inbox.js").Inbox} inbox
 * @property {import("./marker.js").Marker} marker
 * @property {import("./members.js").Members} members
 * @property {import("./names.js").Names} names
 * @property {import("./presence.js").Presence} presence
 * @property {import("./typing.js").Typing} typing
 * @property {import("./sender.js").Sender} sender
 * @property {import("./settings.js").SettingsLoader} settings
 * @property {import("./streams.js").Streams} streams
 * @property {(id: string, deletion: { seq: number, isReopened: boolean }) => void} deleted
 * @property {(conversation: Conversation) => void} unfollowed
 * @property {(event: Event) => void} took handles it as a push
 * @property {(item: import("./outbox.js").Outgoing, event: Event) => void} committed
 * @property {() => Conversation | null} shown
 * @property {(conversation: Conversation) => void} touched
 */

const EARLY_EVENTS_MAX = 20;
const EARLY_RECEIPTS_MAX = 200;

/**
 * Whether the server may show more of a direct conversation's peer after this event: it is the first message of its sender,
 * or the back end has opened the conversation.
 * @param {Conversation} conversation
 * @param {Event} event
 */
function isIntroduction({ log }, { changed, kind, sender_id, seq }) {
  if (kind !== "message") return changed?.includes("opened");
  return !log.events.some((it) => it.seq < seq && it.kind === "message" && it.sender_id === sender_id);
}

export class Intake {
  #parts;
  /** @type {WeakMap<Conversation, Event[]>} the newest pushes of rooms without a row. A new follower's can overtake their row */
  #early = new WeakMap();
  /** @type {Receipt[]} the newest of unknown conversations. A row that is on its way may be older than they are */
  #earlyReceipts = [];

  /** @param {IntakeParts} parts */
  constructor(parts) {
    this.#parts = parts;
  }

  /**
   * A row of the mailbox. Returns whether it fits what is held; where it does not, nothing is changed.
   * @param {import("../protocol.js").Row} row
   * @param {number} [blocks] the `digest` of the block list when the row was requested
   */
  row(row, blocks) {
    const { conversations, deleted, marker, me, names, shown, touched } = this.#parts;
    if (row.deleted_seq) deleted(row.conversation_id, { seq: row.deleted_seq, isReopened: row.last_seq > row.deleted_seq });
    if (row.last_seq <= conversations.deletedSeqOf(row.conversation_id)) return true;
    const conversation = conversations.ensure(row.conversation_id);
    if (row.left_seq && (row.follows || conversation.isOnlyWatched)) {
      this.#parts.unfollowed(conversation);
      return true;
    }
    if (conversation.isOnlyWatched) conversation.setOnlyWatched(false);
    if (conversation.log.contradicts(row.last_seq, row.last_event_id)) return false;
    // A stranger's name may have been withheld.
    if (row.peer_id && !conversation.peerId) names.heardFrom(row.peer_id);
    const { summary } = conversation;
    conversation.applyRow(row);
    if (conversation.summary) Object.assign(conversation.summary, { atMs: this.#parts.clock.now(), blocks });
    // It is shown until its successor has been fetched.
    if (!row.preview && summary && outlasts(summary, row)) conversation.summary = summary;
    const newest = row.preview?.last_message;
    names.prefetch(row.peer_id);
    names.prefetch(newest?.sender_id);
    if (newest && newest.sender_id !== me && newest.seq > conversation.readSeq) marker.delivered(conversation, newest.seq);
    touched(conversation);
    // Nobody looks at others: their newest events are fetched for the list, the rest once they are shown.
    if (conversation === shown()) this.look(conversation);
    const early = this.#early.get(conversation) ?? [];
    this.#early.delete(conversation);
    for (const event of early) if (event.seq > row.last_seq) this.#parts.took(event);
    const isIts = (/** @type {Receipt} */ it) => it.conversation_id === row.conversation_id;
    const receipts = this.#earlyReceipts.filter(isIts);
    this.#earlyReceipts = this.#earlyReceipts.filter((it) => !isIts(it));
    for (const receipt of receipts) this.receipt(receipt);
    return true;
  }

  receipt(/** @type {Receipt} */ receipt) {
    const { conversations, inbox, touched } = this.#parts;
    const conversation = conversations.get(receipt.conversation_id);
    if (!conversation) return void (this.#earlyReceipts = [...this.#earlyReceipts, receipt].slice(-EARLY_RECEIPTS_MAX));
    const wasStale = conversation.isCountStale;
    conversation.applyReceipt(receipt);
    if (conversation.isCountStale && !wasStale) void inbox.syncUntil(() => !conversation.isCountStale);
    touched(conversation);
  }

  /** A restored server reuses positions for other events. */
  reset() {
    this.#earlyReceipts = [];
  }

  /**
   * A live event: pushed, or acknowledged. Returns those that became visible by it.
   * @param {Event} event
   */
  take(event) {
    const { conversations, deleted, history, inbox, me, names, outbox, touched } = this.#parts;
    const id = event.conversation_id;
    if (event.deleted) deleted(id, { seq: event.seq, isReopened: false });
    else if (reopens(event)) deleted(id, { seq: event.seq - 1, isReopened: true });
    if (event.seq <= conversations.deletedSeqOf(id)) {
      outbox.dropSettled(id, event.seq);
      return [];
    }
    const conversation = conversations.ensure(event.conversation_id);
    const isBack = event.kind === "joined" && event.members?.some((member) => member.user_id === me);
    if (conversation.isOnlyWatched && !isBack) {
      // The room's own pushes bring it.
      this.#early.set(conversation, [...(this.#early.get(conversation) ?? []), event].slice(-EARLY_EVENTS_MAX));
      outbox.dropSettled(id, conversation.room && conversation.isMember ? conversation.log.lastSeq : event.seq);
      return [];
    }
    if (conversation.isOnlyWatched) conversation.setOnlyWatched(false);
    if (!conversation.exists) this.#meet(conversation, event);
    names.heardFrom(event.sender_id);
    if (event.merged) names.renew(event.merged.from);
    if (isBack && event.seq > conversation.log.lastSeq + 1) conversation.beginAt(event.first_seq ?? event.seq);
    if (isBack && event.first_seq) conversation.beginsAtSeq = 1;
    // Its row tells what has changed meanwhile.
    if (isBack && conversation.exists) inbox.sync();
    const fresh = conversation.log.add(event);
    this.absorb(conversation, fresh);
    touched(conversation);
    if (conversation.log.hasGap) history.repair(conversation);
    // A later event overtook it and began the window, as a quick answer does with the ack of a first message.
    if (event.seq < conversation.log.firstSeq) history.loadOlder(conversation);
    return fresh;
  }

  /**
   * Events that became the newest of a window.
   * @param {Conversation} conversation
   * @param {Event[]} events
   */
  absorb(conversation, events) {
    const { history, marker, me, members, names, outbox, presence, sender, shown, streams, touched, typing } = this.#parts;
    const isNew = !conversation.exists && events.length > 0;
    let [arrivedSeq, answeredSeq] = [0, 0];
    for (const event of events) {
      conversation.applyEvent(event);
      const mine = event.sender_id === me;
      const item = mine && outbox.remove(event.temp_id);
      if (item) this.#parts.committed(item, event);
      const { peerId } = conversation;
      const isNews = event.seq > conversation.sinceSeq && !(mine && event.kind === "message");
      if (peerId && (isNew || (isNews && !presence.isShared(peerId))) && isIntroduction(conversation, event)) {
        names.renew(peerId);
        if (!isNew) presence.refresh(peerId);
      }
      if (event.kind === "updated" || event.kind === "role_changed" || event.kind === "left") sender.release(conversation.id);
      if (event.changed?.includes("closed") && conversation.peerId) presence.refresh(conversation.peerId);
      if (event.kind !== "message") continue;
      names.prefetch(event.sender_id);
      streams.end(event);
      typing.ended(conversation.id, event.sender_id);
      if (!mine) arrivedSeq = event.seq;
      else if (isReading(event) && conversation.answers(event)) answeredSeq = event.seq;
    }
    outbox.dropSettled(conversation.id, conversation.log.lastSeq);
    // A message that a moderator has released may be in an older page.
    for (const { state, data } of outbox.of(conversation.id)) {
      const isIt = (/** @type {Event} */ it) => it.temp_id === data.temp_id && it.sender_id === me;
      if (state === "failed" && conversation.log.events.some(isIt)) outbox.remove(data.temp_id);
    }
    if (arrivedSeq > conversation.readSeq) marker.delivered(conversation, arrivedSeq);
    // Its row counts all before it as read, and nobody is told by that.
    if (answeredSeq > conversation.told.readSeq) marker.read(conversation, answeredSeq);
    touched(conversation);
    if (events.length > 0) history.preview([conversation]);
    history.recount(conversation, events).catch((error) => report("history", error));
    if (isNew && conversation === shown()) members.load(conversation);
    if (isNew && conversation.peerId) presence.refresh(conversation.peerId);
  }

  /** Fetches whatever somebody who looks at a conversation needs. */
  look(/** @type {Conversation} */ conversation) {
    const { history, members, settings } = this.#parts;
    if (conversation.isOnlyWatched) return;
    settings.want(conversation);
    if (conversation.log.hasGap) history.repair(conversation);
    history.fill(conversation);
    members.load(conversation);
  }

  /**
   * @param {Conversation} conversation
   * @param {Event} event
   */
  #meet(conversation, event) {
    const { inbox, me } = this.#parts;
    // Of the two users of a direct conversation the sender may be the other; if not, the row will tell.
    const isDirect = directConversationId(event.sender_id, me) === event.conversation_id;
    if (isDirect && !conversation.peerId) conversation.setPeer(event.sender_id);
    inbox.syncUntil(() => !isDirectId(conversation.id) || conversation.peerId !== null || conversation.isDeleted);
  }
}
