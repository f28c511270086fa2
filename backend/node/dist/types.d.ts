/**
 * the app's own id. `42` and `"42"` are the same user; responses have the text
 */
export type UserId = string | number | bigint;
/**
 * the app's own id of a team; responses have the text
 */
export type TeamId = string | number | bigint;
export type AnswerOptions = import("./answers/answer.js").AnswerOptions;
export type AnswerRun = import("./answers/answer.js").AnswerRun;
export type Attachment = schemas.FileAttachment;
export type AuditEntry = schemas.AuditEntry;
export type AuditPage = schemas.AuditList;
export type Conversation = schemas.ConversationInfo;
export type ConversationChange = schemas.ConversationChange;
export type ConversationRow = schemas.ConversationRow;
export type Custom = schemas.Custom;
export type Device = schemas.Device;
export type Event = schemas.Event;
export type HistoryPage = schemas.HistoryPage;
export type KeptChange = schemas.KeptChange;
export type ListedSanction = schemas.ListedSanction;
export type Member = schemas.Member;
export type Ban = schemas.Ban;
export type ConversationSummary = schemas.ConversationSummary;
export type Preview = schemas.ConversationPreview;
export type Profile = schemas.Profile;
export type Removal = schemas.Removal;
export type ReportDetails = schemas.ReportDetails;
export type ReportEvidence = schemas.ReportEvidence;
export type ReportOutcome = schemas.ReportOutcome;
export type ReportSummary = schemas.ReportSummary;
export type Role = schemas.RoleName;
export type Sanction = schemas.Sanction;
export type Session = schemas.ListedSession;
export type Settings = schemas.ConversationSettings;
export type User = schemas.AppUser;
export type UserExport = schemas.UserExport;
export type Erasure = Omit<schemas.Erasure, "state"> & {
    state: "running" | "done";
};
export type UserMerge = Omit<schemas.UserMerge, "state"> & {
    state: "running" | "done" | "failed";
};
export type NewSanction = Omit<schemas.NewSanction, "temp_id"> & {
    temp_id?: string;
};
export type ClientOptions = {
    /**
     * of a router or its balancer
     */
    url: string;
    apiKey: string;
    /**
     * requests per call at most; 5
     */
    attempts?: number | undefined;
    /**
     * for each request; 20,000
     */
    timeoutMs?: number | undefined;
    /**
     * for a call with its retries; 60,000
     */
    deadlineMs?: number | undefined;
    /**
     * for a proxy or a private certificate authority
     */
    fetch?: ((url: string, init: any) => Promise<{
        ok: boolean;
        status: number;
        text(): Promise<string>;
        headers: {
            get(name: string): string | null;
        };
    }>) | undefined;
};
export type SignerOptions = {
    secret?: string | Uint8Array<ArrayBufferLike> | undefined;
    privateKey?: string | Uint8Array<ArrayBufferLike> | undefined;
    kid?: string | undefined;
    issuer?: string | undefined;
    /**
     * `tertulia`; `null` leaves the claim out
     */
    audience?: string | null | undefined;
    /**
     * 3,600
     */
    lifetimeS?: number | undefined;
};
export type TokenOptions = {
    /**
     * the display name
     */
    name?: string | undefined;
    team?: TeamId | undefined;
    /**
     * tokens with the same one are one session
     */
    sid?: string | undefined;
    lifetimeS?: number | undefined;
    /**
     * adds claims, and replaces any but `sub`
     */
    claims?: Record<string, unknown> | undefined;
};
export type ChangeOptions = {
    /**
     * who acts; without it, the app
     */
    as_user?: UserId | undefined;
    /**
     * calls with the same one make one change; without it, a call makes one up for its retries
     */
    temp_id?: string | undefined;
};
/**
 * A message has `content`, the five fields of an encrypted message, or attachments.
 */
export type Content = Omit<schemas.MessageContent, "mentions"> & Pick<schemas.SendMessage, "thread">;
export type EventFields = Omit<Event, keyof Content>;
export type Recipient = {
    to: UserId;
    conversation_id?: undefined;
} | {
    conversation_id: string;
    to?: undefined;
};
export type NewMessage = Recipient & Content & ChangeOptions & SendOptions;
export type SendOptions = Omit<schemas.SendMessage, keyof Content | keyof Recipient | "temp_id" | "mentions"> & {
    mentions?: readonly UserId[];
};
export type FeedRecord = {
    timestamp: number;
    team?: string;
} & ({
    type: `message.${"created" | "edited" | "deleted"}` | `conversation.${"created" | "updated" | "deleted"}` | `member.${"joined" | "left" | "role_changed"}` | "reaction.changed" | "event.hidden";
    data: Event;
} | {
    type: "message.expired";
    data: {
        conversation_id: string;
        message_id: string;
        message_seq: number;
    };
} | {
    type: "conversation.trimmed";
    data: {
        conversation_id: string;
        floor_seq: number;
    };
} | {
    type: "user.erased";
    data: {
        pseudonym: string;
        started_at_ms: number;
    };
} | {
    type: "user.merged";
    data: {
        user_id: string;
        into: string;
        started_at_ms: number;
    };
} | {
    type: "reset";
    data: Record<string, never>;
});
export type FeedOptions = {
    /**
     * continue from what `save` was given
     */
    cursor?: string | null | undefined;
    /**
     * called, and awaited, when all records so far were handled
     */
    save?: ((cursor: string) => unknown) | undefined;
    types?: readonly ("message.deleted" | "message.created" | "message.edited" | "conversation.deleted" | "conversation.created" | "conversation.updated" | "member.joined" | "member.left" | "member.role_changed" | "reaction.changed" | "event.hidden" | "message.expired" | "conversation.trimmed" | "user.erased" | "user.merged")[] | undefined;
    /**
     * without a cursor: begin at this time instead of at the oldest event
     */
    since_ms?: number | undefined;
    /**
     * this consumer's index, and the number of consumers
     */
    share?: readonly [number, number] | undefined;
    /**
     * false ends the feed once it has caught up
     */
    follow?: boolean | undefined;
    /**
     * the length of a long poll, 1 to 10
     */
    wait_s?: number | undefined;
    /**
     * an `AbortSignal` that ends the wait for records
     */
    signal?: {
        readonly aborted: boolean;
    } | undefined;
};
/**
 * A line of a team's export. A `file` has the arguments of `attachmentLink`.
 */
export type TeamRecord = {
    type: "user";
    data: User;
} | {
    type: "conversation";
    data: ConversationSummary & {
        settings: Settings | null;
    };
} | {
    type: "member";
    data: Member & {
        conversation_id: string;
    };
} | {
    type: "ban";
    data: Ban & {
        conversation_id: string;
    };
} | {
    type: "event";
    data: Event;
} | {
    type: "file";
    data: Attachment & {
        conversation_id: string;
        seq: number;
        index: number;
    };
};
/**
 * How many accounts one call has erased, and how many conversations it has deleted.
 */
export type TeamErasure = {
    users: number;
    conversations: number;
};
/**
 * Sent only to receivers that list it, so `Webhook` lacks it: call `verify<Webhook | ProfileWebhook>`.
 */
export type ProfileWebhook = {
    id: string;
    timestampMs: number;
    team?: string;
    type: "user.updated";
    data: Profile;
};
export type ScreenedMessage = {
    user_id: string;
    conversation_id: string;
    event_id?: string;
    rule: string;
};
/**
 * Sent only if `webhooks.events` lists them, so `Webhook` lacks them: call `verify<Webhook | ModerationWebhook>`.
 */
export type ModerationWebhook = {
    id: string;
    timestampMs: number;
    team?: string;
} & ({
    type: "sanction.imposed" | "sanction.lifted";
    data: Sanction & {
        user_id: string;
    };
} | {
    type: "message.refused" | "message.masked";
    data: ScreenedMessage;
});
/**
 * `message` is the first of a run of unread messages, and `unread` the user's count in the conversation.
 */
export type UnreadMessage = {
    user_id: string;
    conversation_id: string;
    unread: number;
    message: Event;
};
/**
 * Sent only to receivers that list them, so `Webhook` lacks them: call `verify<Webhook | ConversationWebhook>`.
 */
export type ConversationWebhook = {
    id: string;
    timestampMs: number;
    team?: string;
} & ({
    type: "message.edited" | "message.deleted" | "reaction.changed";
    data: Event & {
        message_id: string;
    };
} | {
    type: "conversation.created" | "conversation.updated" | "conversation.deleted";
    data: Event;
} | {
    type: "member.joined" | "member.left" | "member.role_changed";
    data: Event;
} | {
    type: "message.unread";
    data: UnreadMessage;
});
export type MessageCheckFields = {
    conversation_id: string;
    sender_id: string;
    temp_id: string;
    new_user: boolean;
    /**
     * for an edit
     */
    message_id?: string | undefined;
    /**
     * for a scheduled message
     */
    send_at_ms?: number | undefined;
};
/**
 * What the moderation hook is asked about: the fields of a send, and a few more.
 */
export type MessageCheck = MessageCheckFields & Omit<schemas.SendMessage, keyof MessageCheckFields>;
export type ProfileCheck = {
    user_id: string;
    name?: string;
    avatar_url?: string;
    custom?: Custom;
};
export type ConversationCheck = {
    user_id: string;
    conversation_id: string;
    name?: string;
    description?: string;
    picture_url?: string;
    custom?: Custom;
};
/**
 * What the moderation hook gets with `moderation.hook.names`: call `verify<HookRequest>`.
 */
export type HookRequest = {
    id: string;
    timestampMs: number;
} & ({
    type: "message.check";
    data: MessageCheck;
} | {
    type: "profile.check";
    data: ProfileCheck;
} | {
    type: "conversation.check";
    data: ConversationCheck;
});
/**
 * The moderation hook's answer, as JSON.
 */
export type Verdict = {
    action: "allow";
} | {
    action: "mask";
    content: string;
} | {
    action: "hold" | "refuse";
    reason?: string;
};
export type RequestHeaders = Record<string, string | string[] | undefined> | {
    get(name: string): string | null;
};
/**
 * `id` is the same in every retry: skip ids that you have handled. Later versions may add types.
 */
export type Webhook = {
    id: string;
    timestampMs: number;
    team?: string;
} & ({
    type: "message.created";
    data: Event;
} | {
    type: "user.first_seen";
    data: {
        user_id: string;
        name: string | null;
    };
} | {
    type: "user.exported";
    data: {
        user_id: string;
        started_at_ms: number;
    };
} | {
    type: "user.erased";
    data: {
        pseudonym: string;
        started_at_ms: number;
    };
} | {
    type: "user.merged";
    data: {
        user_id: string;
        into: string;
        started_at_ms: number;
    };
} | {
    type: "delivery.failed";
    data: {
        user_id: string;
        conversation_id: string;
        event_id: string;
        reason: string;
    };
} | {
    type: "report.created" | "report.resolved" | "message.held";
    data: ReportSummary;
} | {
    type: "messages.removed";
    data: Removal;
});
import type * as schemas from "./schemas.generated.js";
