export namespace TEXT_VALUES {
    export function unnamed(id: string): {
        id: string;
    };
    export function and(first: string, last: string): {
        first: string;
        last: string;
        lastSound: string;
    };
    export { count as others };
    export function duration(count: number, unit: Unit): {
        count: number;
        unit: Unit;
    };
    export { count as unread };
    export { time as lastSeenToday };
    export function lastSeenOn(date: string): {
        date: string;
    };
    export { people as typingInGroup };
    export { count as members };
    export { count as viewers };
    export { count as guests };
    export { count as replies };
    export { count as inThread };
    export { count as unreadable };
    export { count as askToResend };
    export { people as unreadableBy };
    export { people as leftOut };
    export { people as disappearedUnread };
    export { time as delayed };
    export function position(number: number, count: number): {
        number: number;
        count: number;
    };
    export function reaction(emoji: string, count: number): {
        emoji: string;
        count: number;
    };
    export { count as voters };
    export { count as votes };
    export function pollOption(number: number): {
        number: number;
    };
    export function readBy(names: string): {
        names: string;
    };
    export { actor as replyingTo };
    export function remove(name: string): {
        name: string;
    };
    export function removeReaction(name: string): {
        name: string;
    };
    export function openSite(name: string): {
        name: string;
    };
    export function slowMode(duration: string): {
        duration: string;
    };
    export { named as created };
    export { named as renamed };
    export { actor as joined };
    export { actor as left };
    export { people as severalJoined };
    export { people as severalLeft };
    export { pair as added };
    export { pair as removed };
    export function hasRole(who: Person, role: import("../../index.js").Role): {
        role: import("../../schemas.generated.js").RoleName;
        who: string;
        whoIsMe: string;
    };
    export function timerOn(who: Person, duration: string, from: "sending" | "reading"): {
        duration: string;
        from: "sending" | "reading";
        who: string;
        whoIsMe: string;
    };
    export { actor as timerOff };
    export { actor as encryptionOn };
    export { actor as merged };
    export { people as awaitsApproval };
    export { actor as approvedBy };
    export { actor as deniedBy };
    export { count as sources };
    export function blockTitle(name: string): {
        name: string;
    };
    export function banTitle(name: string): {
        name: string;
    };
    export function until(time: string): {
        time: string;
    };
}
/**
 * a name, or `null` for the user
 */
export type Person = string | null;
export type Unit = "week" | "day" | "hour" | "minute" | "second";
export type Sentences = { [Key in keyof typeof TEXT_VALUES]: (...values: Parameters<(typeof TEXT_VALUES)[Key]>) => string; };
export type Label = "you" | "appName" | "theApp" | "notes" | "group" | "newChat" | "typing" | "message" | "photo" | "video" | "voiceMessage" | "deleted" | "disappeared" | "encrypted" | "keyMissing" | "cannotDecrypt" | "blockedMessage" | "saving" | "errorHint" | "earlierMessage" | "keysAwaited" | "pinned" | "place" | "pollClosed" | "chooseOne" | "chooseSeveral" | "provisionalResult" | "lateVote" | "pollReset" | "plainVotes" | "nameRefused" | "pictureRefused" | "profileSanctioned" | "joinForbidden" | "joinGone" | "notifyLimit";
/**
 * The texts of one language, with its formats and the rules for content. An interface may add the optional texts.
 */
export type Words = Sentences & Record<Label, string> & {
    errors: Record<string, string | undefined> & {
        refused: string;
    };
    answer: Record<"title" | "thinking" | "stopped" | "failed" | "interrupted" | "approvalRequest" | "needsYourApproval" | "needsApprovalAgain" | "approvalExpired", string> & {
        approvalEnded?: string;
    };
    readOnly: {
        not_opened: string;
    };
    format: ReturnType<typeof import("./formats.js").formatsOf>;
    content: import("../content.js").ContentRules;
    createdWith?: (created: string, names: string, isOnlyMe: boolean) => string;
    sanctionedHere?: string;
    noKeys?: string;
    recordOn?: string;
    recordOff?: string;
};
/** @typedef {string | null} Person a name, or `null` for the user */
/** @typedef {"week" | "day" | "hour" | "minute" | "second"} Unit */
declare function count(count: number): {
    count: number;
};
/** Spanish chooses its article by the hour. */
declare function time(time: string): {
    time: string;
    hour: number;
};
declare function people(names: string, count: number): {
    names: string;
    count: number;
};
declare function actor(who: Person): {
    who: string;
    whoIsMe: string;
};
declare function named(who: Person, name: string): {
    name: string;
    who: string;
    whoIsMe: string;
};
declare function pair(who: Person, whom: Person): {
    whom: string;
    whomIsMe: string;
    who: string;
    whoIsMe: string;
};
export {};
