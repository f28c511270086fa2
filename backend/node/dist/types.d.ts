/**
 * the app's own id. `42` and `"42"` are the same user; responses have the text
 */
export type UserId = string | number | bigint;
export type Role = "member" | "admin" | "owner";
/**
 * the app's own data
 */
export type Custom = Record<string, unknown>;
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
export type Attachment = {
    key: string;
    name: string;
    content_type: string;
    size_bytes: number;
    width?: number | undefined;
    height?: number | undefined;
    duration_ms?: number | undefined;
    receipt?: string | undefined;
};
/**
 * A message has `content`, the five fields of an encrypted message, or attachments.
 */
export type Content = {
    content?: string | undefined;
    ciphertext?: string | undefined;
    nonce?: string | undefined;
    tag?: string | undefined;
    key_version?: string | undefined;
    algorithm?: string | undefined;
    attachments?: Attachment[] | undefined;
    /**
     * A base64 ThumbHash for each attachment, to show while it loads.
     */
    placeholders?: (string | null)[] | undefined;
    mentions_all?: boolean | undefined;
    /**
     * the id of a message
     */
    reply_to?: string | undefined;
    /**
     * the id of the thread's first message
     */
    thread?: string | undefined;
    forwarded_from?: {
        sender_id: string;
        created_at_ms: number;
    } | undefined;
    custom?: Custom | undefined;
};
export type Recipient = {
    to: UserId;
    conversation_id?: undefined;
} | {
    conversation_id: string;
    to?: undefined;
};
export type NewMessage = Recipient & Content & ChangeOptions & SendOptions;
export type SendOptions = {
    mentions?: readonly UserId[];
    silent?: boolean;
    if_last_message_no?: number;
};
export type EventFields = {
    id: string;
    conversation_id: string;
    seq: number;
    message_no: number;
    /**
     * `message`, or a change to messages, members or settings
     */
    kind: string;
    sender_id: string;
    created_at_ms: number;
    temp_id: string;
    mentions?: string[] | undefined;
    thread_seq?: number | undefined;
    replies?: {
        count: number;
        last_id: string;
        last_seq: number;
        last_sender_id: string;
        last_at_ms: number;
    } | undefined;
    edited_at_ms?: number | undefined;
    deleted_at_ms?: number | undefined;
    /**
     * of a disappearing message and its edits
     */
    timer?: {
        after_s: number;
        from: "sending" | "reading";
    } | undefined;
    reactions?: {
        emoji: string;
        count: number;
    }[] | undefined;
    message_id?: string | undefined;
    message_seq?: number | undefined;
    emoji?: string | undefined;
    change?: "add" | "remove" | undefined;
    name?: string | undefined;
    members?: {
        user_id: string;
        role: Role;
    }[] | undefined;
    became_large?: boolean | undefined;
    on_behalf?: boolean | undefined;
    silent?: boolean | undefined;
    /**
     * the first event that those who join can read
     */
    first_seq?: number | undefined;
    /**
     * the conversation ends with this event
     */
    deleted?: boolean | undefined;
    settings?: Settings | undefined;
    changed?: string[] | undefined;
};
export type Event = EventFields & Content;
export type HistoryPage = {
    conversation_id: string;
    events: Event[];
    has_more: boolean;
    last_seq: number;
};
export type FeedRecord = {
    timestamp: number;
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
    types?: readonly ("message.created" | "message.edited" | "message.deleted" | "conversation.created" | "conversation.deleted" | "conversation.updated" | "member.joined" | "member.left" | "member.role_changed" | "reaction.changed" | "event.hidden" | "message.expired" | "conversation.trimmed" | "user.erased" | "user.merged")[] | undefined;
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
export type Settings = {
    seq: number;
    pinned: {
        message_id: string;
        message_seq: number;
    }[];
    invitations: {
        id: string;
        created_by: string;
        expires_at_ms: number;
    }[];
    description: string;
    picture_url: string;
    who_writes: Role;
    who_adds: Role;
    who_changes: Role;
    who_mentions_all: Role;
    open: boolean;
    custom: Custom;
    /**
     * new messages disappear after so many seconds; 0: they stay
     */
    disappear_after_s: number;
    disappear_from: "sending" | "reading";
    /**
     * how long the server keeps events; 0: as long as the cluster does
     */
    retention_days: number;
    /**
     * how many of the newest messages it keeps; 0: as many as the cluster does
     */
    retention_messages: number;
    /**
     * what the conversation is to the app
     */
    type: string;
    /**
     * members can only read
     */
    closed: boolean;
    closed_reason: string;
    /**
     * the wait between a member's messages
     */
    slow_mode_s: number;
    /**
     * what newcomers can read
     */
    history: "joined" | "all";
    /**
     * of a direct conversation that was opened with one
     */
    key?: string | undefined;
};
export type KeptChange = Partial<{
    pinned: boolean;
    archived: boolean;
    hidden_seq: number;
    cleared_seq: number;
    marked_unread: boolean;
    muted_until_ms: number;
    draft: string;
    custom: Custom;
}>;
export type Preview = Partial<Pick<Settings, "type" | "picture_url" | "key" | "closed">> & {
    last_message?: Event;
    unread_visible: number;
    unread_mentions: number;
};
export type ConversationChange = {
    name?: string | undefined;
    settings?: Partial<Omit<Settings, "key" | "seq" | "pinned" | "invitations">> | undefined;
    /**
     * the id of a message
     */
    pin?: string | undefined;
    unpin?: string | undefined;
    invite?: {
        code: string;
        expires_at_ms: number;
    } | undefined;
    /**
     * the id of an invitation
     */
    withdraw?: string | undefined;
};
export type Conversation = {
    conversation_id: string;
    kind: "direct" | "group" | "large_group";
    created_by: string;
    created_at_ms: number;
    members: number;
    role: Role;
    last_seq: number;
    name?: string | undefined;
    peer_id?: string | undefined;
    settings?: Settings | undefined;
};
/**
 * A conversation in a user's list. `left_seq` is there if the user has left it.
 */
export type ConversationRow = Pick<Conversation, "conversation_id" | "kind" | "last_seq" | "name" | "peer_id"> & {
    last_at_ms: number;
    unread: number;
    left_seq?: number;
    deleted_seq?: number;
    preview?: Preview;
};
export type Device = {
    device_id: string;
    platform: string;
    app_version: string;
    registered_at: number;
    provider?: string | undefined;
    app?: string | undefined;
    sandbox?: boolean | undefined;
    language?: string | undefined;
    events?: boolean | undefined;
    withdraw?: boolean | undefined;
};
export type Member = {
    user_id: string;
    role: Role;
    joined_seq: number;
    delivered_seq: number;
    read_seq: number;
};
export type User = {
    user_id: string;
    shares_presence: boolean;
    disabled: boolean;
    name?: string | undefined;
    avatar_url?: string | undefined;
    who_adds_me?: string | undefined;
    custom?: Custom | undefined;
    merged_into?: string | undefined;
    former_ids?: string[] | undefined;
};
export type UserMerge = {
    into: string;
    state: "running" | "done" | "failed";
    committed: boolean;
    percent: number;
    started_at_ms: number;
    ended_at_ms?: number | undefined;
    problem?: string | undefined;
    moved: Record<string, number>;
};
export type UserExport = {
    state: "running" | "done" | "failed" | "expired";
    percent: number;
    started_at_ms: number;
    ended_at_ms?: number | undefined;
    expires_at_ms?: number | undefined;
    problem?: string | undefined;
    parts: {
        name: string;
        size_bytes: number;
        url: string;
    }[];
};
export type Erasure = {
    pseudonym: string;
    state: "running" | "done";
    percent: number;
    started_at_ms: number;
    ended_at_ms?: number | undefined;
    problem?: string | undefined;
    removed: Record<string, number>;
    survives_restore: boolean;
};
export type Session = {
    sign_in_id: string;
    since_ms: number;
    connected: boolean;
    platform?: string;
    version?: string;
};
export type AuditEntry = {
    seq: number;
    at_ms: number;
    actor: string;
    from: string | null;
    on_behalf_of: string | null;
    action: string;
    user_id: string | null;
    conversation_id: string | null;
    detail: string | null;
    reason: string | null;
    outcome: string;
};
export type AuditPage = {
    entries: AuditEntry[];
    next_before_seq?: number;
};
export type ReportOutcome = "actioned" | "dismissed" | "released" | "discarded";
export type ReportSummary = {
    report_id: string;
    kind: "message" | "user" | "conversation" | "held";
    state: "open" | "resolved";
    reporter_id: string | null;
    /**
     * the reported user, or the sender of the message
     */
    user_id: string | null;
    conversation_id: string | null;
    message_id: string | null;
    reason: string | null;
    /**
     * what held the message
     */
    rule: string | null;
    verified: boolean;
    created_at_ms: number;
    resolution: {
        outcome: ReportOutcome;
        resolved_by: string;
        resolved_at_ms: number;
        evidence_until_ms: number;
        failed: string | null;
    } | null;
};
export type ReportEvidence = {
    message: Event | null;
    context: Event[];
    disclosure: {
        key: string;
        content: string;
        files: object[];
    } | null;
    franking: "verified" | "uncommitted" | "mismatch" | null;
    user_name: string | null;
    user_avatar_url: string | null;
    group_name: string | null;
    group_description: string | null;
};
export type ReportDetails = ReportSummary & {
    comment: string | null;
    note: string | null;
    evidence: ReportEvidence | null;
};
export type Removal = {
    removal_id: string;
    user_id: string;
    conversation_id: string | null;
    since_ms: number;
    created_at_ms: number;
    finished_at_ms: number | null;
    removed: number;
};
export type NewSanction = {
    kind: "write" | "sign_in" | "shadow";
    /**
     * what the user is told, unless shadowed
     */
    reason: string;
    /**
     * confines `write` or `shadow` to one conversation
     */
    conversation_id?: string | undefined;
    /**
     * without it, the sanction lasts until it is lifted
     */
    until_ms?: number | undefined;
    temp_id?: string | undefined;
};
export type Sanction = Omit<NewSanction, "temp_id"> & {
    sanction_id: string;
    imposed_at_ms: number;
    lifted_at_ms?: number;
};
export type ListedSanction = Sanction & {
    active: boolean;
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
/**
 * What the moderation hook is asked about: the fields of a send, and these.
 */
export type MessageCheck = {
    conversation_id: string;
    sender_id: string;
    temp_id: string;
    new_user: boolean;
    content?: string | undefined;
    ciphertext?: string | undefined;
    attachments?: Attachment[] | undefined;
    custom?: Custom | undefined;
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
