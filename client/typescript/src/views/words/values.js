// The arguments of the texts that have any. Each text is in ICU MessageFormat, and these functions give the values that it can use.

/** @typedef {string | null} Person a name, or `null` for the user */
/** @typedef {"week" | "day" | "hour" | "minute" | "second"} Unit */

const count = (/** @type {number} */ count) => ({ count });
/** Spanish chooses its article by the hour. */
const time = (/** @type {string} */ time) => ({ time, hour: parseInt(time) || 0 });
const actor = (/** @type {Person} */ who) => ({ who: who ?? "", whoIsMe: String(who === null) });
const named = (/** @type {Person} */ who, /** @type {string} */ name) => ({ ...actor(who), name });
const pair = (/** @type {Person} */ who, /** @type {Person} */ whom) => ({
  ...actor(who),
  whom: whom ?? "",
  whomIsMe: String(whom === null),
});
const people = (/** @type {string} */ names, /** @type {number} */ count) => ({ names, count });

export const TEXT_VALUES = {
  unnamed: (/** @type {string} */ id) => ({ id }),
  and: (/** @type {string} */ first, /** @type {string} */ last) => ({
    first,
    last,
    lastSound: /^h?[ií](?![aeo])/i.test(last) ? "i" : "other",
  }),
  others: count,
  duration: (/** @type {number} */ count, /** @type {Unit} */ unit) => ({ count, unit }),
  unread: count,
  lastSeenToday: time,
  lastSeenOn: (/** @type {string} */ date) => ({ date }),
  typingInGroup: people,
  members: count,
  viewers: count,
  guests: count,
  replies: count,
  inThread: count,
  unreadable: count,
  askToResend: count,
  unreadableBy: people,
  leftOut: people,
  disappearedUnread: people,
  delayed: time,
  position: (/** @type {number} */ number, /** @type {number} */ count) => ({ number, count }),
  reaction: (/** @type {string} */ emoji, /** @type {number} */ count) => ({ emoji, count }),
  voters: count,
  votes: count,
  pollOption: (/** @type {number} */ number) => ({ number }),
  readBy: (/** @type {string} */ names) => ({ names }),
  replyingTo: actor,
  remove: (/** @type {string} */ name) => ({ name }),
  removeReaction: (/** @type {string} */ name) => ({ name }),
  openSite: (/** @type {string} */ name) => ({ name }),
  slowMode: (/** @type {string} */ duration) => ({ duration }),
  created: named,
  renamed: named,
  joined: actor,
  left: actor,
  severalJoined: people,
  severalLeft: people,
  added: pair,
  removed: pair,
  hasRole: (/** @type {Person} */ who, /** @type {import("../../index.js").Role} */ role) => ({ ...actor(who), role }),
  timerOn: (/** @type {Person} */ who, /** @type {string} */ duration, /** @type {"sending" | "reading"} */ from) => ({
    ...actor(who),
    duration,
    from,
  }),
  timerOff: actor,
  encryptionOn: actor,
  merged: actor,
  awaitsApproval: people,
  approvedBy: actor,
  deniedBy: actor,
  sources: count,
  blockTitle: (/** @type {string} */ name) => ({ name }),
  banTitle: (/** @type {string} */ name) => ({ name }),
  until: (/** @type {string} */ time) => ({ time }),
};

/** @typedef {{ [Key in keyof typeof TEXT_VALUES]: (...values: Parameters<(typeof TEXT_VALUES)[Key]>) => string }} Sentences */
/**
 * @typedef {"you" | "appName" | "theApp" | "notes" | "group" | "newChat" | "typing" | "message" | "photo" | "video" | "voiceMessage"
 *   | "deleted" | "disappeared" | "encrypted" | "keyMissing" | "cannotDecrypt" | "blockedMessage" | "saving" | "errorHint"
 *   | "earlierMessage" | "keysAwaited" | "pinned" | "place" | "pollClosed" | "chooseOne" | "chooseSeveral" | "provisionalResult" | "lateVote" | "pollReset" | "plainVotes"
 *   | "nameRefused" | "pictureRefused" | "profileSanctioned" | "joinForbidden" | "joinGone" | "notifyLimit"} Label
 */
/**
 * The texts of one language, with its formats and the rules for content. An interface may add the optional texts.
 * @typedef {Sentences & Record<Label, string> & {
 *   errors: Record<string, string | undefined> & { refused: string },
 *   answer: Record<"title" | "thinking" | "stopped" | "failed" | "interrupted" | "approvalRequest" | "needsYourApproval" | "needsApprovalAgain" | "approvalExpired", string> & { approvalEnded?: string },
 *   readOnly: { not_opened: string },
 *   format: ReturnType<typeof import("./formats.js").formatsOf>,
 *   content: import("../content.js").ContentRules,
 *   createdWith?: (created: string, names: string, isOnlyMe: boolean) => string,
 *   sanctionedHere?: string,
 *   noKeys?: string,
 *   recordOn?: string,
 *   recordOff?: string,
 * }} Words
 */
