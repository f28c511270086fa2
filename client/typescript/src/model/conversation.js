// One conversation as this client knows it: what its row says, what its events changed since, and its log. Pure.
//
// A row and the events come by different ways and in any order. What both tell (name, membership) is taken from
// whichever speaks of the higher `seq`; what only grows (watermarks) is merged by the maximum.

import { defaultKept, defaultSettings, joinDrafts, keptAfter } from "./fields.js";
import { APP_ID, directConversationId, isDirectId } from "./ids.js";
import { Log } from "./log.js";
import { hasRead, progressOf } from "./progress.js";
import { hasContent, withoutContent } from "./revise.js";
import { applyPreview, isCounted, unreadCounts } from "./summary.js";

/** @typedef {import("../protocol.js").Event} Event */
/** @typedef {import("../protocol.js").Member} Member */
/** @typedef {import("../protocol.js").Role} Role */
/** @typedef {{ has(userId: string): boolean, digest: number }} BlockedUsers */
/** @typedef {"all" | "mentions" | "nothing"} NotifyChoice */

/**
 * What is kept of a conversation. Its members are not: they are asked for when somebody looks.
 * @typedef {object} ConversationSnapshot
 * @property {string} id
 * @property {{ asOf: number, log: import("./log.js").LogSnapshot }} parts
 * @property {Pick<Conversation, Exclude<typeof KEPT[number], "follows" | "copies" | "markedSeq">> & Partial<Pick<Conversation, "follows" | "copies" | "markedSeq">>} fields
 */

const GROUP_KINDS = ["created", "renamed", "joined", "left", "role_changed"];
const ROLES = { member: 0, admin: 1, owner: 2 };
const KEPT = /** @type {const} */ ([
  ...["kind", "peerId", "name", "joinedSeq", "leftSeq", "lastAtMs", "exists"],
  ...["readNo", "newestNo", "readSeq", "markedSeq", "others", "told", "role", "follows"],
  ...["settings", "settingsSeq", "keptByServer", "beginsAtSeq", "deletedSeq", "sinceSeq", "summary", "copies"],
]);

/** Whether an event is about the group itself: shown as a line, not as a message. */
export function isGroupEvent(/** @type {Event} */ event) {
  return GROUP_KINDS.includes(event.kind);
}

/** Whether a direct conversation that was deleted begins again with this event. */
export function reopens(/** @type {Event} */ event) {
  return event.kind === "joined" && event.sender_id === APP_ID && !event.merged && isDirectId(event.conversation_id);
}

/** Whether an event marks those before it as read by its sender. */
export function isReading(/** @type {Event} */ event) {
  return !event.on_behalf && !event.keeps_unread;
}

export class Conversation {
  #me;
  #cluster;
  #blocks;
  /** The `seq` as of which name and membership are known. */
  #knownAsOf = 0;
  /** The `seq` as of which `members` is known. */
  #membersAsOf = 0;
  /** A follower's row from before this event is outdated. */
  #becameMemberSeq = 0;
  /** How many messages are not unread: those up to `readSeq`, and the user's own later ones. */
  #readCount = 0;
  /** @type {number | null} `lastAtMs` from before the rows that brought no message, such as one for a reaction */
  #earlierAtMs = null;

  /**
   * @param {string} id
   * @param {string} me the user's own id
   * @param {{ encryption: import("../protocol.js").EncryptionPolicy }} [cluster] its features, which a `welcome` can change
   * @param {BlockedUsers} [blocks]
   */
  constructor(id, me, cluster, blocks) {
    this.id = id;
    this.#me = me;
    this.#cluster = cluster;
    this.#blocks = blocks;
    this.log = new Log(me);
    /** @type {"direct" | "group" | "large_group" | null} `null` while nothing has told */
    this.kind = null;
    /** @type {string | null} the other user of a direct conversation */
    this.peerId = null;
    /** @type {string | null} of a group */
    this.name = null;
    this.joinedSeq = 1;
    /** The server has no event before this one for the user: what was there may have expired. */
    this.beginsAtSeq = 1;
    /** @type {number | null} the event that ended one's membership; `null` for a member */
    this.leftSeq = null;
    /** The app has deleted all events up to this one. */
    this.deletedSeq = 0;
    /** The newest event when this client first heard of the conversation; 0 until then. */
    this.sinceSeq = 0;
    /** @type {import("./summary.js").Summary | null} from the last row, if that had a preview */
    this.summary = null;
    /** @type {import("./copies.js").Copy[]} pinned and quoted messages, for when the window does not have them */
    this.copies = [];
    this.lastAtMs = 0;
    /** Whether the server has told of it: a direct conversation begins with its first message. */
    this.exists = false;
    /** `message_no` of the newest message. */
    this.newestNo = 0;
    this.readSeq = 0;
    /** Whether `unread` may include the user's own messages, because another device has moved the mark outside the window. */
    this.isCountStale = false;
    /** The farthest watermarks of the others. */
    this.others = { deliveredSeq: 0, readSeq: 0 };
    /** Up to here all events are this user's own, or told to be read. */
    this.settledSeq = 0;
    /** How far this device has marked it as read. `readSeq` also follows the user's other devices. */
    this.markedSeq = 0;
    /** What the server was told of this user's own watermarks. */
    this.told = { deliveredSeq: 0, readSeq: 0 };
    /** @type {Map<string, Member> | null} of a group that was looked at, by user id; `null` while not asked */
    this.members = null;
    /** @type {number | null} */
    this.memberCount = null;
    this.hasMoreMembers = false;
    /** @type {Role | null} one's own, of a group that was looked at */
    this.role = null;
    /** What all members share: pins, description, who may do what. */
    this.settings = defaultSettings();
    /** The latest change of the settings that a row told of: while `settings.seq` is below it, they are fetched. */
    this.settingsSeq = 0;
    this.keptByServer = defaultKept();
    /** @type {import("./fields.js").Keeping | null} what the server does not have of `kept` yet */
    this.keeping = null;
    /** Text of the draft that only this device has: it is secret, too long, or met another device's. `kept` includes it. */
    this.localDraft = "";
    /** @type {Record<string, import("./fields.js").DraftDetails | undefined>} by thread; that of the conversation is at "" */
    this.draftDetails = {};
    this.loadingOlder = false;
    this.repairing = false;
    /** @type {Event[]} messages from notifications, shown until the log has them */
    this.notified = [];
    /** How many views draw its messages. While there are any, its window is not trimmed. */
    this.viewers = 0;
    /** @type {number | null} unread messages begin after this `message_no`; `null` where none were when it was shown */
    this.unreadFromNo = null;
    /** Whether the user follows this room, and is not its member. */
    this.follows = false;
    /** Whether it is a room that the user has no row of. Its log is then the room's window, and nothing of it is stored. */
    this.isOnlyWatched = false;
    /** @type {import("../rooms/open-room.js").OpenRoom | null} while a view watches it */
    this.room = null;
  }

  /** Its time in the list until its newest events are known. Only a message is sure to move it. */
  get placeAtMs() {
    return this.#earlierAtMs ?? this.lastAtMs;
  }

  get isGroup() {
    return this.kind === "group" || this.kind === "large_group";
  }

  /** Whether it is a group with an audience. */
  get isRoom() {
    return this.isInAudience || (this.settings.audience ?? "nobody") !== "nobody";
  }

  /** Whether the user watches or follows it, and so has no role. */
  get isInAudience() {
    return this.follows || this.isOnlyWatched;
  }

  /** A direct conversation with oneself. */
  get isNotes() {
    return this.peerId === this.#me;
  }

  /** The user whom a message names in `to`. `null` also where one has a direct conversation from a merge: that would name another. */
  get to() {
    return this.peerId && directConversationId(this.#me, this.peerId) === this.id ? this.peerId : null;
  }

  /** Also true in a room's audience, while the access lasts. */
  get isMember() {
    return this.leftSeq === null;
  }

  /** The client has forgotten it. If the pair meets again, that is another object. */
  get isDeleted() {
    return this.leftSeq === this.deletedSeq;
  }

  /** Whether the user can do more than read: is a member, and the app has not closed it. */
  get isActive() {
    return this.isMember && !this.settings.closed;
  }

  /** The seconds that this user must wait between messages. */
  get slowModeS() {
    return this.mayAs("admin") ? 0 : this.settings.slow_mode_s;
  }

  /**
   * Its own policy for encryption, or else the cluster's.
   * @returns {import("../protocol.js").EncryptionPolicy}
   */
  get encryptionPolicy() {
    const { encrypted, encryption = "unset" } = this.settings;
    if (encrypted) return "required";
    if (this.isRoom) return "never";
    return encryption === "unset" ? (this.#cluster?.encryption ?? "unset") : encryption;
  }

  /** Whether the server takes encrypted messages here. */
  get acceptsCiphertext() {
    const { encryption_on: isOn = false, locked } = this.settings;
    if (this.encryptionPolicy === "allowed") return isOn || (isDirectId(this.id) && !locked);
    return this.encryptionPolicy !== "never";
  }

  /** Whether its settings or the policy say that users write only encrypted here. */
  get refusesPlaintext() {
    const policy = this.encryptionPolicy;
    return policy === "required" || (policy !== "never" && this.settings.encryption_on === true);
  }

  /** Events up to this one were cleared or deleted. */
  get goneSeq() {
    return Math.max(this.deletedSeq, this.kept.cleared_seq);
  }

  get hasStaleSettings() {
    return this.isMember && this.settings.seq < this.settingsSeq;
  }

  /** `message_no` up to which this user has read. */
  get readNo() {
    const next = this.log.events[Math.max(0, this.readSeq + 1 - this.log.firstSeq)];
    return Math.min(this.#readCount, next ? next.message_no - Number(isCounted(next)) : Infinity);
  }

  set readNo(messageNo) {
    this.#readCount = messageNo;
  }

  /** How many messages are not read. */
  get unread() {
    return this.isMember ? Math.max(0, this.newestNo - this.#readCount) : 0;
  }

  /** The same, without those that were deleted or have expired, and in a group without those by blocked users. */
  get unreadVisible() {
    return unreadCounts(this, this.#me).visible;
  }

  /** How many of `unreadVisible` mention the user, or all members. */
  get unreadMentions() {
    return unreadCounts(this, this.#me).mentions;
  }

  /** Whether the counts leave out an event, because this is a group and the user blocks its sender. */
  ignores(/** @type {Event} */ event) {
    return this.isGroup && Boolean(this.#blocks?.has(event.sender_id));
  }

  /** Whether `summary` was counted with another block list. */
  get haveBlocksChanged() {
    return this.isGroup && (this.summary?.blocks ?? 0) !== (this.#blocks?.digest ?? 0);
  }

  /**
   * Which messages notify the user: their own choice, or else the default. `client.keep` sets it.
   * @returns {NotifyChoice}
   */
  get notify() {
    const { notify = "unset", default_notify: byDefault = "unset" } = this.kept;
    if (notify !== "unset") return notify;
    if (this.follows) return "all";
    if (byDefault !== "unset") return byDefault;
    return this.kind === "large_group" ? "mentions" : "all";
  }

  /**
   * What it adds to the app's badge.
   * @param {number} nowMs the server's time: `client.clock.now()`
   */
  badgeAt(nowMs) {
    if (this.isHidden || this.isMutedAt(nowMs) || this.notify === "nothing") return 0;
    return this.notify === "mentions" ? this.unreadMentions : this.unreadVisible;
  }

  /** How this user keeps it, with changes that are still on their way. */
  get kept() {
    const { keptByServer: stored, localDraft } = this;
    const kept = localDraft ? { ...stored, draft: joinDrafts(stored.draft, localDraft) } : stored;
    return this.keeping ? keptAfter(kept, this.keeping) : kept;
  }

  /** @param {number} nowMs the server's time: `client.clock.now()` */
  isMutedAt(nowMs) {
    return this.kept.muted_until_ms > nowMs;
  }

  /** Whether the user hid it and nothing has come since, or the back end hides it and the user has no draft in it. */
  get isHidden() {
    const { hidden_seq, draft } = this.kept;
    return hidden_seq >= Math.max(1, this.log.knownSeq) || (this.awaitsFirstMessage && !draft);
  }

  /** Whether it has `hidden_until_message` and no message. Until its settings are known, an empty one counts too. */
  get awaitsFirstMessage() {
    const { settings, summary, log } = this;
    if (!settings.hidden_until_message && (summary || !this.hasStaleSettings || this.isGroup)) return false;
    // `message_no` goes on after a deletion.
    const isEmptyAgain = this.deletedSeq > 0 && !summary?.message && !log.events.some((it) => it.kind === "message");
    return this.notified.length === 0 && (this.newestNo === 0 || isEmptyAgain);
  }

  /** Whether there are events before the window that this user may read. */
  get hasOlder() {
    if (this.isOnlyWatched) return this.room?.hasEarlier ?? false;
    return this.log.firstSeq > Math.max(this.beginsAtSeq, this.joinedSeq, this.goneSeq + 1);
  }

  /** Whether one's role in the group is this one, or above it. No role counts in a closed group. */
  mayAs(/** @type {Role} */ role) {
    return this.isActive && this.isGroup && !this.isInAudience && ROLES[this.role ?? "member"] >= ROLES[role];
  }

  /** How far one's own message of this `seq` has come. */
  progress(/** @type {number} */ seq) {
    const progress = progressOf(seq, this.others);
    if (progress === "read" || this.kind !== "group" || !this.members) return progress;
    return [...this.members.values()].some((it) => it.user_id !== this.#me && hasRead(it, seq)) ? "read" : progress;
  }

  /** The other side is known to be this user. */
  setPeer(/** @type {string} */ userId) {
    this.peerId = userId;
    this.kind = "direct";
  }

  /** A log of which nothing is held: the rest is fetched when somebody looks. */
  forgetEvents() {
    const { knownSeq } = this.log;
    this.log = new Log(this.#me);
    this.log.heardOf(knownSeq);
    this.members = null;
  }

  /** Out and in again: what lies before cannot be read, and what is held does not touch it. */
  beginAt(/** @type {number} */ joinedSeq) {
    this.forgetEvents();
    this.joinedSeq = joinedSeq;
  }

  /** The user can read from this event on. */
  readsFrom(/** @type {number} */ seq) {
    if (seq < this.joinedSeq) this.beginsAtSeq = 1;
    this.joinedSeq = seq;
  }

  /** Drops what the user has cleared, and counts it as read. Returns whether that has emptied the window. */
  dropCleared() {
    const { goneSeq: seq, log } = this;
    if (seq === 0) return false;
    const last = seq >= log.knownSeq ? { seq, message_no: this.newestNo } : log.events[seq - log.firstSeq];
    if (last && seq > this.deletedSeq) this.readUpTo(last);
    log.change((it) => (it.kind === "edit" && (it.message_seq ?? 0) <= seq && hasContent(it) ? withoutContent(it) : it));
    const isEmptied = log.last !== null && log.lastSeq <= seq;
    if (isEmptied && log.hasGap) this.forgetEvents();
    else log.trim(Math.max(0, log.lastSeq - seq));
    return isEmptied;
  }

  /** The server knows nothing of our cursor: what is held is of another life. */
  reset() {
    this.log = new Log(this.#me);
    this.exists = this.follows = this.isOnlyWatched = false;
    this.joinedSeq = this.beginsAtSeq = 1;
    this.leftSeq = null;
    this.#knownAsOf = this.#membersAsOf = this.#becameMemberSeq = 0;
    this.deletedSeq = this.sinceSeq = 0;
    this.summary = null;
    this.copies = [];
    delete this.keeping?.change.cleared_seq;
    this.settings = defaultSettings();
    this.settingsSeq = 0;
    this.keptByServer = defaultKept();
    this.readNo = this.newestNo = this.readSeq = this.markedSeq = 0;
    this.others = { deliveredSeq: 0, readSeq: 0 };
    this.told = { deliveredSeq: 0, readSeq: 0 };
    this.members = null;
  }

  /** Drops its row and its events. The name and the settings stay, so that a screen does not flicker. */
  setOnlyWatched(/** @type {boolean} */ isOnlyWatched) {
    const { settings } = this;
    this.reset();
    Object.assign(this, { isOnlyWatched, settings, kind: "group", role: null, memberCount: null, notified: [] });
  }

  applyRow(/** @type {import("../protocol.js").Row} */ row) {
    if (!this.exists || row.last_message_no > this.newestNo) this.#earlierAtMs = null;
    else if (row.last_at_ms > this.lastAtMs) this.#earlierAtMs ??= this.lastAtMs;
    this.exists = true;
    this.sinceSeq ||= row.last_seq;
    this.kind = row.kind;
    this.follows = row.follows === true && row.last_seq >= this.#becameMemberSeq;
    this.peerId = row.peer_id ?? null;
    if (row.last_seq >= this.#knownAsOf) {
      this.#knownAsOf = row.last_seq;
      this.name = row.name ?? null;
      this.leftSeq = row.left_seq ?? null;
      // A merge of accounts lowers it, and so does joining a group that shows its history.
      this.readsFrom(row.joined_seq);
    }
    // Of who has left, what is held stays as it is.
    if (this.isMember && row.joined_seq > this.log.lastSeq + 1) this.beginAt(row.joined_seq);
    this.joinedSeq = Math.max(this.joinedSeq, row.joined_seq);
    // After leaving and joining again, the server sends no changes of what came before.
    if (this.isMember) this.log.trim(this.log.lastSeq + 1 - this.joinedSeq);
    this.lastAtMs = Math.max(this.lastAtMs, row.last_at_ms);
    this.log.heardOf(row.last_seq);
    this.newestNo = Math.max(this.newestNo, row.last_message_no);
    this.#readCount = Math.max(this.#readCount, row.last_message_no - row.unread);
    this.readSeq = Math.max(this.readSeq, row.read_seq);
    if (row.read_seq === this.readSeq) this.isCountStale = false;
    this.#raiseOthers(row.others_delivered_seq, row.others_read_seq);
    this.settingsSeq = Math.max(this.settingsSeq, row.settings_seq ?? 0);
    this.applyKept(row.kept);
    applyPreview(this, row);
  }

  applyKept(/** @type {import("../protocol.js").Kept | undefined} */ kept) {
    if (kept && kept.version > this.keptByServer.version) this.keptByServer = { ...defaultKept(), ...kept };
  }

  applySettings(/** @type {import("../protocol.js").Settings | undefined} */ settings) {
    if (settings && settings.seq >= this.settings.seq) this.settings = { ...defaultSettings(), ...settings };
  }

  /** Unpins held messages that have disappeared or expired, as the server does without an event. Returns whether there were any. */
  dropExpiredPins() {
    const hasExpired = (/** @type {string} */ id) =>
      this.log.find(id)?.deleted_at_ms !== undefined &&
      !this.log.events.some((event) => event.kind === "delete" && event.message_id === id);
    const pinned = this.settings.pinned.filter((pin) => pin.message_seq > this.goneSeq && !hasExpired(pin.message_id));
    if (pinned.length === this.settings.pinned.length) return false;
    this.settings = { ...this.settings, pinned };
    return true;
  }

  /** Whether an event of one's own may follow something of others that nobody was told to be read. */
  answers(/** @type {Event} */ { seq }) {
    const follows = seq > Math.max(this.settledSeq, this.told.readSeq) + 1;
    this.settledSeq = Math.max(this.settledSeq, seq);
    return follows;
  }

  /** An event that became the newest of the window. */
  applyEvent(/** @type {Event} */ event) {
    this.exists = true;
    this.sinceSeq ||= event.seq;
    const wasCounted = event.message_no <= Math.max(this.newestNo, this.#readCount);
    this.newestNo = Math.max(this.newestNo, event.message_no);
    if (event.kind === "message") {
      if (event.created_at_ms >= this.lastAtMs) [this.lastAtMs, this.#earlierAtMs] = [event.created_at_ms, null];
      if (event.sender_id !== this.#me || event.silent) return;
      if (isReading(event)) this.readUpTo(event);
      else if (!wasCounted) this.#readCount++;
      // The mark may have moved since its row counted it.
      else this.#recount();
      return;
    }
    // The server counts events of any kind as reading.
    if (event.sender_id === this.#me && isReading(event)) this.readUpTo(event);
    this.applySettings(event.settings);
    if (!isGroupEvent(event) && event.name === undefined && !event.became_large) return;
    this.kind ??= isDirectId(this.id) ? "direct" : "group";
    if (event.became_large) this.kind = "large_group";
    if (event.seq > this.#knownAsOf) this.#applyToGroup(event);
    if (this.members && event.seq > this.#membersAsOf) this.#applyToMembers(event, this.members);
  }

  /** A `dm:receipt`. */
  applyReceipt(/** @type {import("../protocol.js").Receipt} */ receipt) {
    if (receipt.user_id === this.#me) {
      const hasMoved = receipt.read_seq > this.readSeq;
      this.readUpTo({ seq: receipt.read_seq, message_no: receipt.read_message_no });
      if (hasMoved) this.isCountStale = this.unread > 0 && !this.#firstUnread;
      return;
    }
    this.#raiseOthers(receipt.delivered_seq, receipt.read_seq);
    this.#raiseMember(receipt);
  }

  /** The marks in a list of members. `others` covers every message, so it leaves out members who joined after this user. */
  applyMarks(/** @type {Member[]} */ members) {
    for (const it of members) {
      if (it.user_id === this.#me || it.read_seq <= it.joined_seq) continue;
      if (it.joined_seq <= this.joinedSeq) this.#raiseOthers(it.delivered_seq, it.read_seq);
      this.#raiseMember(it);
    }
  }

  #raiseMember(/** @type {Pick<Member, "user_id" | "delivered_seq" | "read_seq">} */ { user_id, delivered_seq, read_seq }) {
    const member = this.members?.get(user_id);
    if (!member) return;
    member.delivered_seq = Math.max(member.delivered_seq, delivered_seq);
    member.read_seq = Math.max(member.read_seq, read_seq);
  }

  /** The event after the read mark, if it is held. */
  get #firstUnread() {
    return this.log.events[this.readSeq + 1 - this.log.firstSeq];
  }

  #recount() {
    const next = this.#firstUnread;
    if (next) this.readUpTo({ seq: this.readSeq, message_no: next.message_no - Number(isCounted(next)) });
  }

  readUpTo(/** @type {Pick<Event, "seq" | "message_no">} */ event) {
    const isOwn = (/** @type {Event} */ it) =>
      isCounted(it) && it.sender_id === this.#me && it.message_no > event.message_no && it.message_no <= this.newestNo;
    const later = this.log.events.slice(Math.max(0, event.seq + 1 - this.log.firstSeq));
    this.#readCount = Math.max(this.#readCount, event.message_no + later.filter(isOwn).length);
    this.readSeq = Math.max(this.readSeq, event.seq);
  }

  /**
   * Members as they were at `asOf` or later.
   * @param {Member[]} members
   * @param {boolean} hasMore
   * @param {number} asOf
   */
  setMembers(members, hasMore, asOf) {
    this.members = new Map(members.map((member) => [member.user_id, member]));
    this.hasMoreMembers = hasMore;
    this.#membersAsOf = asOf;
    this.memberCount ??= members.length;
    this.role = this.members.get(this.#me)?.role ?? this.role;
    if (this.kind === "group") this.applyMarks(members);
  }

  /**
   * What is kept of it, with so many of its newest events.
   * @param {number} events
   * @returns {ConversationSnapshot}
   */
  snapshot(events) {
    const fields = Object.fromEntries(KEPT.map((name) => [name, this[name]]));
    fields.readNo = this.#readCount;
    const parts = { asOf: this.#knownAsOf, log: this.log.snapshot(events) };
    return /** @type {ConversationSnapshot} */ ({ id: this.id, parts, fields });
  }

  restore(/** @type {ConversationSnapshot} */ { parts, fields }) {
    Object.assign(this, { sinceSeq: 1, markedSeq: fields.readSeq }, fields);
    // What an earlier version has kept lacks the newer settings.
    this.settings = { ...defaultSettings(), ...this.settings };
    this.keptByServer = { ...defaultKept(), ...this.keptByServer };
    this.#knownAsOf = parts.asOf;
    this.log = Log.restore(this.#me, parts.log);
  }

  #raiseOthers(deliveredSeq = 0, readSeq = 0) {
    this.others.deliveredSeq = Math.max(this.others.deliveredSeq, deliveredSeq, readSeq);
    this.others.readSeq = Math.max(this.others.readSeq, readSeq);
  }

  #applyToGroup(/** @type {Event} */ event) {
    this.#knownAsOf = event.seq;
    this.name = event.name ?? this.name;
    const mine = event.members?.find((member) => member.user_id === this.#me);
    if (!mine) return;
    if (event.kind === "created" || event.kind === "joined") this.leftSeq = null;
    if (event.kind === "joined") [this.follows, this.#becameMemberSeq] = [false, event.seq];
    if (event.first_seq) this.readsFrom(event.first_seq);
    if (event.first_seq || reopens(event)) this.readUpTo(event);
    if (event.kind === "left" && mine.role !== "owner") this.leftSeq = event.seq;
  }

  /**
   * @param {Event} event
   * @param {Map<string, Member>} members
   */
  #applyToMembers(event, members) {
    this.#membersAsOf = event.seq;
    for (const { user_id: id, role } of event.members ?? []) {
      const member = members.get(id);
      const leaves = event.kind === "left" && role !== "owner";
      if (leaves) {
        if (members.delete(id)) this.#count(-1);
      } else if (member) {
        member.role = role;
      } else if (event.kind === "created" || event.kind === "joined") {
        members.set(id, { user_id: id, role, joined_seq: event.seq, delivered_seq: 0, read_seq: 0 });
        this.#count(1);
      }
      if (id === this.#me) this.role = leaves ? null : role;
    }
  }

  #count(/** @type {number} */ change) {
    if (this.memberCount !== null) this.memberCount += change;
  }
}
