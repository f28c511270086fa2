/**
 * the app's own: a JSON object of up to 4 KiB
 */
export type Custom = {
    [name: string]: unknown;
};
export type Profile = {
    user_id: string;
    name?: string | undefined;
    avatar_url?: string | undefined;
    /**
     * in one's own only
     */
    shares_presence?: boolean | undefined;
    /**
     * to groups; in one's own only
     */
    who_adds_me?: "everybody" | "contacts" | "nobody" | undefined;
    custom?: Custom | undefined;
    /**
     * the account that this one was merged into
     */
    merged_into?: string | undefined;
    /**
     * the accounts that were merged into this one; in one's own only
     */
    former_ids?: string[] | undefined;
};
/**
 * A file that is elsewhere.
 */
export type Attachment = {
    key: string;
    name: string;
    content_type: string;
    size_bytes: number;
    width?: number | undefined;
    height?: number | undefined;
    duration_ms?: number | undefined;
    /**
     * a ThumbHash in base64. Timeline items have it here, and events in `placeholders`
     */
    placeholder?: string | undefined;
    /**
     * sent again in an edit, or to forward the file
     */
    receipt?: string | undefined;
};
export type Reaction = {
    emoji: string;
    count: number;
    mine: boolean;
};
export type Role = "member" | "admin" | "owner";
/**
 * What a message says: `content`, or the five fields of an encrypted one, or attachments alone.
 */
export type Content = {
    content?: string | undefined;
    /**
     * opaque, as are the next four: passed through as they are
     */
    ciphertext?: string | undefined;
    nonce?: string | undefined;
    tag?: string | undefined;
    key_version?: string | undefined;
    algorithm?: string | undefined;
    attachments?: Attachment[] | undefined;
    /**
     * one for each attachment
     */
    placeholders?: (string | null)[] | undefined;
    /**
     * ids of users
     */
    mentions?: string[] | undefined;
    /**
     * id of an event
     */
    reply_to?: string | undefined;
    mentions_all?: boolean | undefined;
    /**
     * id of the message that it belongs under
     */
    thread?: string | undefined;
    forwarded_from?: {
        sender_id: string;
        created_at_ms: number;
    } | undefined;
    custom?: Custom | undefined;
};
/**
 * What every event has, whatever its kind, and what some kinds have.
 */
export type EventFields = {
    id: string;
    conversation_id: string;
    /**
     * place in the conversation, contiguous from 1
     */
    seq: number;
    /**
     * messages so far, this one included
     */
    message_no: number;
    /**
     * a later server may know more
     */
    kind: "message" | "edit" | "delete" | "reaction" | "created" | "renamed" | "joined" | "left" | "role_changed" | "updated" | "unknown";
    sender_id: string;
    created_at_ms: number;
    temp_id: string;
    /**
     * the server made it in its sender's name, so it marks nothing as read
     */
    on_behalf?: boolean | undefined;
    /**
     * a message that is never unread, and must cause no notification
     */
    silent?: boolean | undefined;
    /**
     * of a joining: the new members can read from this event on
     */
    first_seq?: number | undefined;
    /**
     * of a leaving: the app has deleted the conversation
     */
    deleted?: boolean | undefined;
    edited_at_ms?: number | undefined;
    deleted_at_ms?: number | undefined;
    reactions?: Reaction[] | undefined;
    /**
     * of an edit, a deletion, a reaction: the message that it is about
     */
    message_id?: string | undefined;
    message_seq?: number | undefined;
    emoji?: string | undefined;
    change?: "add" | "remove" | undefined;
    /**
     * of a group
     */
    name?: string | undefined;
    members?: {
        user_id: string;
        role: Role;
    }[] | undefined;
    became_large?: boolean | undefined;
    /**
     * of a reply in a thread: that of its first message
     */
    thread_seq?: number | undefined;
    /**
     * of the first message of a thread
     */
    replies?: {
        count: number;
        last_id: string;
        last_seq: number;
        last_sender_id: string;
        last_at_ms: number;
    } | undefined;
    /**
     * of an update: all of them, as they are now
     */
    settings?: Settings | undefined;
    /**
     * of an update
     */
    changed?: string[] | undefined;
    /**
     * of a change that a merge of accounts has made
     */
    merged?: {
        from: string;
        into: string;
        joined_seq: number;
    } | undefined;
    /**
     * of a disappearing message and its edits
     */
    timer?: {
        after_s: number;
        from: "sending" | "reading";
    } | undefined;
    /**
     * set by this client: when it goes from this device, at the latest
     */
    disappears_at_ms?: number | undefined;
    /**
     * set by this client: its timer has not started
     */
    waits_for_reading?: boolean | undefined;
};
export type Event = EventFields & Content;
/**
 * One conversation in the mailbox.
 */
export type Row = {
    conversation_id: string;
    kind: "direct" | "group" | "large_group";
    peer_id?: string | undefined;
    name?: string | undefined;
    joined_seq: number;
    left_seq?: number | undefined;
    last_seq: number;
    last_event_id: string;
    last_at_ms: number;
    last_message_no: number;
    read_seq: number;
    unread: number;
    others_delivered_seq: number;
    others_read_seq: number;
    settings_seq?: number | undefined;
    kept?: Kept | undefined;
    /**
     * all events up to this one were deleted
     */
    deleted_seq?: number | undefined;
    preview?: RowPreview | undefined;
};
export type RowPreview = {
    last_message?: Event | undefined;
    type?: string | undefined;
    picture_url?: string | undefined;
    key?: string | undefined;
    closed?: boolean | undefined;
    unread_visible: number;
    unread_mentions: number;
};
export type Signal = {
    conversation_id: string;
    sender_id: string;
    name: string;
    data?: Custom;
};
export type StreamDelta = {
    conversation_id: string;
    sender_id: string;
    temp_id: string;
    /**
     * in Unicode code points
     */
    offset: number;
    text: string;
    thread?: string | undefined;
    /**
     * 0 if it was cancelled
     */
    expires_in_ms: number;
};
/**
 * A conversation's own fields, which all members share.
 */
export type Settings = {
    /**
     * the event that changed them last
     */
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
     * members can read, and do nothing else
     */
    closed: boolean;
    /**
     * for members
     */
    closed_reason: string;
    /**
     * the seconds that a plain member must wait between messages
     */
    slow_mode_s: number;
    /**
     * what new members can read
     */
    history: "joined" | "all";
    /**
     * the app's key of a pair's further direct conversation
     */
    key?: string | undefined;
    /**
     * of a direct conversation that a merge has closed
     */
    continued_in?: {
        conversation_id: string;
        user_ids: string[];
    } | undefined;
};
export type ConversationChange = {
    name?: string | undefined;
    settings?: Partial<Omit<Settings, "type" | "seq" | "pinned" | "invitations" | "continued_in" | "key" | "closed" | "closed_reason">> | undefined;
    /**
     * id of a message
     */
    pin?: string | undefined;
    unpin?: string | undefined;
    invite?: {
        code: string;
        expires_at_ms: number;
    } | undefined;
    /**
     * id of an invitation
     */
    withdraw?: string | undefined;
};
/**
 * How the user keeps a conversation: the same on all of the user's devices.
 */
export type Kept = {
    version: number;
    threads_read: ThreadMark[];
    pinned: boolean;
    archived: boolean;
    /**
     * hidden until there is an event after this one
     */
    hidden_seq: number;
    /**
     * the user has cleared the events up to this one
     */
    cleared_seq: number;
    marked_unread: boolean;
    muted_until_ms: number;
    draft: string;
    custom: Custom;
};
export type KeptChange = Partial<Omit<Kept, "version" | "threads_read">>;
export type ThreadMark = {
    thread_seq: number;
    read_seq: number;
};
export type Member = {
    user_id: string;
    role: Role;
    joined_seq: number;
    delivered_seq: number;
    read_seq: number;
};
export type Receipt = {
    conversation_id: string;
    user_id: string;
    delivered_seq: number;
    read_seq: number;
    read_message_no: number;
};
export type PresenceState = {
    user_id: string;
    online: boolean;
    last_seen_ms?: number | undefined;
};
export type Welcome = {
    user: Profile;
    session_id: string;
    rev: number;
    in_large_group: boolean;
    ping_interval_ms: number;
    slots?: number | undefined;
    level?: number | undefined;
    users_open_direct?: boolean | undefined;
    users_create_groups?: boolean | undefined;
    token_expires_in_ms?: number | undefined;
    limits: {
        frame_bytes: number;
        frame_envelopes: number;
        content_bytes: number;
        ciphertext_bytes: number;
        temp_id_bytes: number;
        commands_in_flight: number;
    };
};
export type HistoryPage = {
    events: Event[];
    last_seq: number;
    has_more?: boolean | undefined;
};
export type Session = {
    sign_in_id: string;
    platform?: string;
    version?: string;
    since_ms: number;
    connected: boolean;
    current: boolean;
};
export type SignOut = "this" | "others" | "everywhere" | Session;
/**
 * A message (`conversation_id` and `message_id`), a user (`user_id`) or a conversation (`conversation_id` alone).
 */
export type ReportTarget = {
    conversation_id?: string;
    message_id?: string;
    user_id?: string | number;
};
export type ReportReason = "spam" | "scam" | "harassment" | "hate" | "violence" | "sexual" | "child_safety" | "self_harm" | "impersonation" | "illegal" | "other";
/**
 * Why a command failed.
 */
export type Refusal = {
    code: string;
    /**
     * for developers
     */
    message: string;
    retryable: boolean;
    retry_after_ms?: number | undefined;
    moderation?: Moderation | undefined;
};
/**
 * Why moderation stopped a command. A `held` message is sent if a moderator releases it. Treat other kinds as `refused`.
 */
export type Moderation = {
    kind: "sanctioned" | "banned" | "refused" | "held" | "new_user";
    /**
     * for the user
     */
    reason?: string | undefined;
    until_ms?: number | undefined;
    /**
     * the one conversation in which a sanction holds
     */
    conversation_id?: string | undefined;
};
