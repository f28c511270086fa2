/**
 * The reactions that users may add. Votes in polls are always allowed.
 */
export type AllowedReactions = "unset" | "any" | "emoji" | "listed";
/** More of an answer's parts, and the place that its message will have. */
export type AnswerDelta = {
    question_id: string;
    /** As in the message's `answer`. */
    index: number;
    /** As in the message's `answer`. */
    after?: number;
    /** The number of Unicode code points before `parts`. */
    parts_offset: number;
    parts: string;
};
/** Marks a message as an answer to the message in its `reply_to`. */
export type AnswerInfo = {
    /** Counts the sender's messages for this question, from 0. */
    index: number;
    /** The `index` of the message that this one continues. Without it, the answer begins anew. */
    after?: number;
    /** The answer covers what the asker has written up to this time: the question, its edits, and later messages. */
    asked_at_ms: number;
    status: AnswerStatus;
    /** Up to 16 decisions that the answer waits for. */
    approvals?: Approval[];
    /** Who has last asked for another attempt, by `answer:retry`. */
    retried_by?: string;
};
/**
 * Why a message of an answer ends.
 */
export type AnswerStatus = "continued" | "waiting" | "done" | "stopped" | "failed" | "interrupted";
/** Orders an answer among the others for the same person. */
export type AnswerTurn = {
    /** The question's sender. */
    asker_id: string;
    /** Whether the answer gives way to a claim with a later `asked_at_ms`. */
    yields: boolean;
    /** How far the writer has read the log. The claim is `outdated` if the asker or the sender may have written since. */
    read_seq?: number;
};
/** More of an answer's message. `text` and `parts` may repeat what was sent, but not change it. */
export type AnswerWrite = {
    question_id: string;
    /** As in the message's `answer`. */
    index: number;
    /** As in the message's `answer`. */
    after?: number;
    /** As in the message's `answer`. */
    asked_at_ms: number;
    /** The first message of the thread that the message will reply in. */
    thread?: string;
    /** A random id of this run of the model: 1 to 64 bytes. */
    writer: string;
    /** True until a request of this writer has succeeded. After a failover, running writers go before new ones. */
    claim: boolean;
    /** The number of Unicode code points before `text`. */
    offset: number;
    text: string;
    /** The number of Unicode code points before `parts`. */
    parts_offset: number;
    parts: string;
    /** With it, the sender writes one answer at a time for each asker and thread. */
    turn?: AnswerTurn;
};
/** A user, as the app's back end sees them. */
export type AppUser = {
    user_id: string;
    name?: string;
    avatar_url?: string;
    shares_presence: boolean;
    /** Whether the user is barred from signing in. */
    disabled: boolean;
    /** Who may add the user to groups. Absent for `everybody`. */
    who_adds_me?: string;
    custom?: Custom;
    /** The account that this one was merged into. */
    merged_into?: string;
    /** The accounts that were merged into this one. */
    former_ids?: string[];
    app_data?: Custom;
    team?: string;
    /** Whether the account is declared to belong to no team. */
    teamless?: boolean;
    bot?: boolean;
};
/** A request for a decision. */
export type Approval = {
    /** Unique in its message: 1 to 128 bytes. */
    id: string;
    /** The 1 to 50 users who may decide. */
    approvers: string[];
    /** No decision is accepted from then on. 0 has expired. The asker can end the request earlier, by writing again. */
    expires_at_ms: number;
    /** Set once, by `answer:decide`. */
    decision?: ApprovalDecision;
};
export type ApprovalDecision = {
    user_id: string;
    approved: boolean;
};
/**
 * What an audience may do. Each right includes those before it.
 */
export type AudienceRight = "read" | "react" | "write";
export type AuditEntry = {
    seq: number;
    at_ms: number;
    /** `operator:NAME`, `console`, `api_key:NAME`, `staff:NAME` or `cluster`. */
    actor: string;
    /** The actor's address or host. */
    from: string | null;
    on_behalf_of: string | null;
    action: string;
    user_id: string | null;
    conversation_id: string | null;
    detail: string | null;
    reason: string | null;
    /** `begun`, `ok`, `denied`, `failed` or `abandoned`. */
    outcome: string;
};
export type AuditList = {
    /** The newest first. */
    entries: AuditEntry[];
    /** Absent at the beginning of the log. With a filter, a page before that can be short or empty. */
    next_before_seq?: number;
};
/** A user who can neither join a group nor be added to it. */
export type Ban = {
    user_id: string;
    /** An id of 26 zeros means the app. */
    created_by: string;
    created_at_ms: number;
    /** Whether only the back end can lift it. */
    locked?: boolean;
};
/** The direct conversation that continues a closed one. It may not have begun yet. */
export type Continuation = {
    conversation_id: string;
    /** Its two users, who are also the members of the closed one. */
    user_ids: string[];
};
/** The changes of one update, which are applied atomically. */
export type ConversationChange = {
    /** 1 to 128 bytes. On its own, the same as `conversation:rename`. Needs the role in `who_changes`. */
    name?: string;
    /** Any of the settings; the others stay. Needs the role in `who_changes`. Some settings need more. */
    settings?: SettingsChange;
    /** A message of this conversation to pin. Needs the role in `who_changes`. A deleted message stays pinned until it is unpinned. One that disappears or expires is unpinned, without an event. */
    pin?: string;
    /** A message to unpin. Needs the role in `who_changes`. */
    unpin?: string;
    /** A new invitation. Needs the role in `who_adds`. */
    invite?: NewInvitation;
    /** The `id` of an invitation to withdraw. Needs the role in `who_adds`, and `admin` for another member's. */
    withdraw?: string;
};
/** A conversation as one of its members sees it. */
export type ConversationInfo = {
    conversation_id: string;
    kind: ConversationKind;
    /** The other user of a direct conversation. */
    peer_id?: string;
    /** The group's name. */
    name?: string;
    created_by: string;
    created_at_ms: number;
    /** The number of members. */
    members: number;
    /** The user's own role. */
    role: RoleName;
    /** The `seq` of the newest event. */
    last_seq: number;
    /** All settings. Absent until they are first changed. */
    settings?: ConversationSettings;
};
export type ConversationKind = "direct" | "group" | "large_group";
/** What a list shows of a conversation, at the time of the read. */
export type ConversationPreview = {
    /** The newest message up to the row's `last_seq` that the user may read, as `history` returns it. It may be deleted. */
    last_message?: Event;
    /** From the conversation's settings. */
    type?: string;
    /** From the conversation's settings. */
    picture_url?: string;
    /** From the conversation's settings. */
    picture_from_app?: boolean;
    /** From the conversation's settings. */
    key?: string;
    /** From the conversation's settings. */
    closed?: boolean;
    /** The row's `unread`, without messages that were deleted, have disappeared or have expired. In a group, also without those of users whom the user blocks. */
    unread_visible: number;
    /** How many of `unread_visible` mention the user, or all members. */
    unread_mentions: number;
    /** From the conversation's settings. */
    title?: string;
    /** From the conversation's settings. */
    hidden_until_message?: boolean;
    /** From the conversation's settings. */
    encrypted?: boolean;
    /** From the conversation's settings. */
    encryption?: EncryptionPolicy;
    /** From the conversation's settings. */
    encryption_on?: boolean;
};
/** One row of the conversation list. */
export type ConversationRow = {
    conversation_id: string;
    kind: ConversationKind;
    /** The other user of a direct conversation. */
    peer_id?: string;
    /** The group's name. */
    name?: string;
    /** The first event that the user may read. After rejoining, the new `joined` event, or its `first_seq`. A merge of accounts can lower it. */
    joined_seq: number;
    /** The event that ended the user's membership. Absent while the user is a member. */
    left_seq?: number;
    /** The event that deleted the conversation. Drop all events up to it, and the conversation while it equals `left_seq`. It stays if the two users start the conversation again. */
    deleted_seq?: number;
    /** The `seq` of the newest event. */
    last_seq: number;
    /** The `id` of the newest event. */
    last_event_id: string;
    /** The time of the newest event. */
    last_at_ms: number;
    /** The `message_no` of the newest event. */
    last_message_no: number;
    /** Events up to here count as read. After joining it starts at the `joined` event. */
    read_seq: number;
    /** Other users' messages after `read_seq`, including deleted ones; 0 after leaving. */
    unread: number;
    /** The highest `delivered_seq` in the other members' receipts to this user; 0 in a large group. */
    others_delivered_seq: number;
    /** The highest `read_seq` in those receipts. */
    others_read_seq: number;
    /** The `seq` of the conversation's settings, if it has any. If the client's copy is older, call `conversation:get`. */
    settings_seq?: number;
    /** The user's own state of the conversation. Absent until it is first changed. */
    kept?: Kept;
    /** With `previews`. Absent if the user has left, the conversation's owner did not answer, or the page is full. */
    preview?: ConversationPreview;
    /** The user follows this room, and is no member. With `left_seq` that has ended: do not list it. */
    follows?: boolean;
};
/** A conversation's settings, shared by all members. */
export type ConversationSettings = {
    /** The event that last changed the settings. Of two copies, the one with the higher `seq` is newer. */
    seq: number;
    /** The pinned messages, in pinning order. Messages before the user's `joined_seq` stay unreadable. */
    pinned: Pin[];
    /** The group's invitations, without their codes. */
    invitations: Invitation[];
    /** Whether `disappear_from` has ever been `reading` in this conversation. */
    had_read_timers?: boolean;
    /** Set if a merge of accounts has closed this direct conversation: the one that continues it. */
    continued_in?: Continuation;
    /** The key with which the back end has opened this direct conversation. Address it by its id, and not by `to`. */
    key?: string;
    /** Whether the back end has set `picture_url`. Any other picture is shown only if its host is listed. */
    picture_from_app?: boolean;
    /** The group's description: up to 2,048 bytes, which may have line breaks. Set by members or the back end, only in groups. */
    description: string;
    /** The picture: an http or https URL of up to 2,048 bytes; empty for none. Set by members or the back end; in a direct conversation, by the back end. Scope there: `app-data:write`. */
    picture_url: string;
    /** The lowest role that may send and edit. `admin` makes an announcement group; members can still react. Set by admins or the back end, only in groups. */
    who_writes: RoleName;
    /** The lowest role that may add and invite members. Set by admins or the back end, only in groups. */
    who_adds: RoleName;
    /** The lowest role that may change the name, pins and settings. Set by admins or the back end, only in groups. */
    who_changes: RoleName;
    /** The lowest role that may use `mentions_all`. Set by admins or the back end, only in groups. */
    who_mentions_all: RoleName;
    /** Whether every user may join, or with teams everybody in the group's team, including removed members. A group's id is no secret. Set by admins or the back end, only in groups. */
    open: boolean;
    /** The app's own data. Set by members or the back end. */
    custom: Custom;
    /** New messages disappear after this many seconds, at most a year. 0: they stay. Set by members or the back end. */
    disappear_after_s: number;
    /** What starts the time of `disappear_after_s`. In a large group or a room it is always the sending. Set by members or the back end. */
    disappear_from: TimerStart;
    /** The server keeps events for this many days, at most 36,500. 0: as long as the cluster does. Set by the back end. */
    retention_days: number;
    /** The server keeps this many of the newest messages. 0: as many as the cluster does. Set by the back end. */
    retention_messages: number;
    /** What the conversation is to the app, such as `match` or `order`. Set by the back end. */
    type: string;
    /** Members of a closed conversation can only read. Set by the back end. */
    closed: boolean;
    /** The text that members see while it is closed. Set by the back end. */
    closed_reason: string;
    /** The seconds that a member who is no admin must wait between messages, at most 21,600. An early message gets `rate_limited`. Set by admins or the back end, only in groups. */
    slow_mode_s: number;
    /** What those who join from now on can read: the events since they joined, or all. Set by admins or the back end, only in groups. */
    history: HistoryAccess;
    /** What a direct conversation is about: one line of up to 128 bytes. Set by the back end, only in direct conversations. Scope: `app-data:write`. */
    title?: string;
    /** The back end's own data. Set by the back end. Scope: `app-data:write`. */
    app_data?: Custom;
    /** Whether users can change no setting and no name. They can still pin. Set by the back end. Scope: `app-data:write`. */
    locked?: boolean;
    /** Whether lists leave the conversation out while it has no message. Set by the back end. Scope: `app-data:write`. */
    hidden_until_message?: boolean;
    /** Whether the server refuses users' plain text, files and drafts. It cannot be turned off, and limits a group to 500 members. A user who creates a group may set it too. Set by the back end. Scope: `encryption:write`. */
    encrypted?: boolean;
    /** The policy for end-to-end encryption, in place of the cluster's. `required` also sets `encrypted`. Set by the back end. Scope: `encryption:write`. */
    encryption?: EncryptionPolicy;
    /** Whether the members' devices encrypt. The server then refuses their plain text, but not the back end's. Only the back end turns it off. Set by members or the back end. Scope: `encryption:write`. */
    encryption_on?: boolean;
    /** Whether the group belongs to the app: nobody becomes its owner, and it can be joined while it is empty. It cannot be turned off. A group that the back end creates without `as_user` has it, unless it is given as `false`. Set by the back end, only in groups. Scope: `ownership:write`. */
    app_owned?: boolean;
    /** The team that the conversation belongs to: up to 128 bytes. By default it is that of the first user who is named. It is set only once. Set by the back end. Scope: `teams:write`. */
    team?: string;
    /** Who may watch the group without joining it, which makes it a room. It needs `history: all`, and sets `encryption: never`. Set by the back end, only in groups. Scope: `rooms:write`. */
    audience?: RoomAudience;
    /** What the audience may do. Set by the back end, only in groups. Scope: `rooms:write`. */
    audience_may?: AudienceRight;
    /** The messages, edits and reactions a second that the whole audience may send: 1 to 200, by default 20. Votes do not count. Set by the back end, only in groups. Scope: `rooms:write`. */
    audience_rate?: number;
    /** Whether a room admits people without an account, by a token that names it. Set by the back end, only in groups. Scope: `rooms:write`. */
    visitors?: boolean;
    /** Whether a message makes its sender a follower of the room. Set by the back end, only in groups. Scope: `rooms:write`. */
    writers_follow?: boolean;
    /** Whether a message makes followers of those whom it mentions, so that they are notified. Set by the back end, only in groups. Scope: `rooms:write`. */
    mentioned_follow?: boolean;
    /** The user whose personal data the whole conversation is: their export has its messages, and their erasure deletes it. An id of 26 zeros means nobody. Set by the back end. Scope: `ownership:write`. */
    belongs_to?: string;
    /** The reactions that users may add: one `emoji`, those `listed`, or `any` text, which only the back end or the cluster allows. It leaves existing ones alone. Set by admins or the back end; in a direct conversation, by the back end. */
    reactions?: AllowedReactions;
    /** Up to 64 reactions, for `reactions: listed`. An empty list turns reactions off. Set by admins or the back end; in a direct conversation, by the back end. */
    reaction_list?: string[];
    /** Declares that the conversation belongs to no team. With teams, it needs this or a `team`. Set by the back end. Scope: `teams:write`. */
    teamless?: boolean;
    /** Lets the audience `users` react and write in a cluster with teams. Users of different teams then see each other's names. Set by the back end, only in groups. Scope: `teams:write`. */
    spans_teams?: boolean;
    /** The set of rooms that this one is in, such as a course: up to 128 bytes. A grant for the set admits to all of them. Set by the back end, only in groups. Scope: `rooms:write`. */
    room_set?: string;
    /** Whether users can neither delete nor edit messages, nor set timers. It turns a timer off. Erasure, retention and the back end still remove messages. Set by the back end. Scope: `ownership:write`. */
    keeps_record?: boolean;
    /** Which messages notify the members who have not chosen. `unset` means `all`, but `mentions` in a large group. It changes to `all` when the group becomes large. Set by the back end, only in groups. */
    notify?: Notify;
};
/** A conversation in the list of all. */
export type ConversationSummary = {
    conversation_id: string;
    kind: ConversationKind;
    /** The group's name. */
    name?: string;
    /** The two users of a direct conversation. */
    user_ids?: string[];
    /** The conversation's `type` setting: the app's category for it, such as `match` or `order`. */
    type?: string;
    /** The app's key that distinguishes this direct conversation from others between the same two users. */
    key?: string;
    team?: string;
    /** Whether the conversation is declared to belong to no team. */
    teamless?: boolean;
    /** Whether the conversation is closed (its `closed` setting). */
    closed: boolean;
    /** The number of members. */
    members: number;
    created_by: string;
    created_at_ms: number;
    /** The `seq` of the newest event. */
    last_seq: number;
    /** The time of the newest event. */
    last_at_ms: number;
};
/** The app's own JSON object: up to 4,096 bytes, nested up to 8 deep. */
export type Custom = {
    [key: string]: unknown;
};
export type Device = {
    provider?: PushProvider;
    app?: string;
    sandbox?: boolean;
    /** In lower case, such as `es-mx`. */
    language?: string;
    events?: boolean;
    withdraw?: boolean;
    draws?: boolean;
    device_id: string;
    platform: DevicePlatform;
    app_version: string;
    /** Unix time in milliseconds. */
    registered_at: number;
};
export type DevicePlatform = "ios" | "android" | "web";
/** The content of an encrypted message, and the key that opens its commitment. It reveals no other message. */
export type Disclosure = {
    /** The message's franking key: 32 bytes in base64 without padding. */
    key: string;
    /** The text. It is empty if the message has only files. */
    content: string;
    /** The message's encrypted files. */
    files: EncryptedFile[];
};
/** Describes an encrypted file, and has its key. The stored object is the encrypted thumbnail, if there is one, followed by the encrypted file. */
export type EncryptedFile = {
    /** The `key` of the attachment that holds it. */
    attachment_key: string;
    /** The AES-256-GCM key: 32 bytes in base64 without padding. */
    secret: string;
    name: string;
    file: EncryptedPart;
    thumbnail: EncryptedPart | null;
    duration_ms: number | null;
};
/** An encrypted file's bytes, or its thumbnail. */
export type EncryptedPart = {
    content_type: string;
    /** The size before encryption. */
    size_bytes: number;
    /** SHA-256 of the ciphertext, in base64 without padding. */
    sha256: string;
    width: number | null;
    height: number | null;
};
/**
 * Whether messages may be, or must be, end-to-end encrypted.
 */
export type EncryptionPolicy = "unset" | "never" | "allowed" | "required";
/** The erasure of a user. Once it is done, its report. */
export type Erasure = {
    /** The id under which others see the user from now on. */
    pseudonym: string;
    /** `running` or `done`. */
    state: PersonalJobState;
    percent: number;
    started_at_ms: number;
    ended_at_ms?: number;
    /** Why the last attempt ended early. Another follows. */
    problem?: string;
    /** How many things were removed so far, by place. */
    removed: {
        [key: string]: number;
    };
    /** Whether the erasure is repeated by itself after a restore. That needs a bucket. */
    survives_restore: boolean;
};
/** An event in a conversation. Its `kind` determines which fields are present. */
export type Event = {
    /** Unique in the cluster. */
    id: string;
    conversation_id: string;
    /** The position in the conversation, contiguous from 1. */
    seq: number;
    /** The number of messages so far, including this one. Only the kind `message` counts, here and in `unread`. */
    message_no: number;
    kind: string;
    /** 26 zeros for the app itself. */
    sender_id: string;
    /** The server's clock at the commit, or the original time of an imported event. */
    created_at_ms: number;
    /** As chosen by the sender. It begins with U+0001 in an imported event, and with U+0002 in one of an erasure, a merge or a removal. */
    temp_id: string;
    /** Plain text: 1 to 16,384 bytes. */
    content?: string;
    /** Encrypted content, stored and relayed unchanged: 1 to 32,768 bytes. */
    ciphertext?: string;
    /** Required with `ciphertext`: 1 to 256 bytes. */
    nonce?: string;
    /** Required with `ciphertext`: 1 to 256 bytes. */
    tag?: string;
    /** Required with `ciphertext`: 1 to 256 bytes. */
    key_version?: string;
    /** Required with `ciphertext`: 1 to 256 bytes. */
    algorithm?: string;
    /** The event that this message quotes or answers. The server does not check it. */
    reply_to?: string;
    /** Up to 10 files. */
    attachments?: FileAttachment[];
    /** For each attachment, a base64 ThumbHash of up to 64 bytes to show while it loads, or null. */
    placeholders?: (string | null)[];
    /** Up to 50 users to notify. */
    mentions?: string[];
    /** Mentions every member. Needs the role in `who_mentions_all`; in a large group, at least `admin`. */
    mentions_all?: boolean;
    /** Marks a forward. In an event, `sender_id` is always the event's own sender. The server does not check the time. */
    forwarded_from?: ForwardedFrom;
    /** The app's own data, stored and delivered unchanged. */
    custom?: Custom;
    /** Data that only the app's back end can write. An edit without it keeps it. */
    app_data?: Custom;
    /** For each attachment, what a player needs to know about it, or null. Not with `ciphertext`. */
    media?: (Media | null)[];
    /** A card for a link. The server never fetches the page. Not with `ciphertext`. */
    link?: Link;
    /** Whether users can neither edit nor delete the message. Only the back end sets it, and an edit keeps it. */
    locked?: boolean;
    /** Whether `content` is full Markdown, as a model writes it. Only the back end sets it. */
    markdown?: boolean;
    /** An answer's tool calls, sources and other data, as up to 32,768 bytes of JSON lines. The server does not read them. */
    parts?: string;
    /** Set in an agent's answer, which needs no `content`. Only the back end sends it. An edit removes it, and `parts`. */
    answer?: AnswerInfo;
    /** In `history`: when the message was last edited. It has its newest content. */
    edited_at_ms?: number;
    /** In `history`: when the message was deleted, disappeared or expired. It has no content. */
    deleted_at_ms?: number;
    /** In `history`: the message's reactions. */
    reactions?: Reactions[];
    /** The message that an edit, a deletion or a reaction refers to. */
    message_id?: string;
    /** The `seq` of the message in `message_id`. */
    message_seq?: number;
    /** The emoji of a reaction. */
    emoji?: string;
    /** Whether a reaction was added or removed. */
    change?: ReactionChange;
    /** The name of a group that was created or renamed. */
    name?: string;
    /** The users affected by a membership change. */
    members?: MemberRole[];
    /** Whether this event made the group a large one. */
    became_large?: boolean;
    /** For a reply in a thread: the `id` of the thread's first message. */
    thread?: string;
    /** For a reply in a thread: the `seq` of the thread's first message. */
    thread_seq?: number;
    /** In `history`, on a thread's first message: its replies, including deleted ones. */
    replies?: Replies;
    /** For an update, and a creation with settings: all settings after the change. */
    settings?: ConversationSettings;
    /** For an update: the names of the changed settings, `name` if the name changed, and `opened` if the back end opens a direct conversation. */
    changed?: string[];
    /** For a disappearing message and its edits: when their content disappears. */
    timer?: Timer;
    /** For a change that a merge of two accounts has made. */
    merged?: Merged;
    /** Whether the server made the event in its sender's name: on schedule, after a review, or for the back end. It does not move the sender's `read_seq`. */
    on_behalf?: boolean;
    /** Whether the message is silent: it has the `message_no` of the one before, and is never unread. */
    silent?: boolean;
    /** For `joined`: the first event that the new members may read, if they may read the past. */
    first_seq?: number;
    /** For `left`: the conversation is deleted. All memberships end, and devices drop what they have of it. */
    deleted?: boolean;
    /** Whether there were messages after the command's `seen_seq`. The event does not move its sender's `read_seq`. */
    keeps_unread?: boolean;
    /** For a vote or a poll's close: the poll's state after it. In `history` also on a poll, from its first vote on. */
    poll?: PollState;
    /** With `poll`, for a reaction: the count of its emoji after it. */
    count?: number;
};
/** The description of a file attached to a message. The file itself is stored elsewhere. */
export type FileAttachment = {
    /** The file's storage key. */
    key: string;
    /** The file's display name. */
    name: string;
    /** A media type: `image/jpeg`. */
    content_type: string;
    size_bytes: number;
    /** For an image or a video, in pixels. */
    width?: number;
    /** For an image or a video, in pixels. */
    height?: number;
    /** For a video or a recording. */
    duration_ms?: number;
    /** From the response that completed the upload, or from the message that is forwarded. */
    receipt?: string;
};
/** Who has forwarded a message, and the time of the original as they claim it. */
export type ForwardedFrom = {
    sender_id: string;
    created_at_ms: number;
};
/**
 * The result of checking a disclosure against a stored message.
 */
export type Franking = "verified" | "uncommitted" | "mismatch";
/**
 * What a new member of a group can read.
 */
export type HistoryAccess = "joined" | "all";
export type HistoryPage = {
    conversation_id: string;
    /** Ascending by `seq`, without gaps. A page also ends at about 512 KiB of content. */
    events: Event[];
    /** Whether there are later events (with `after_seq`) or earlier ones (otherwise). */
    has_more: boolean;
    /** The conversation's newest `seq`. The messages include all changes up to it. */
    last_seq: number;
};
/** An invitation, as members see it. Its code is not stored. */
export type Invitation = {
    /** Derived from the code, which is not stored. */
    id: string;
    /** The invitation is valid while this user may add members. An id of 26 zeros means the app. */
    created_by: string;
    expires_at_ms: number;
    /** The event that made it. It admits nobody who was removed after that. 0 if the event is not known. */
    seq?: number;
};
/** A user's own state of a conversation. */
export type Kept = {
    /** Grows with each change. Of two copies, the one with the higher `version` is newer. */
    version: number;
    /** The read marks of threads, highest first. */
    threads_read: ThreadMark[];
    /** Messages that the user cannot decrypt, and the user's own that others cannot. Absent if there are none. */
    unreadable?: UnreadableRange[];
    /** The group's setting `notify`. Absent if it is `unset`. */
    default_notify?: Notify;
    pinned: boolean;
    archived: boolean;
    /** Hides the conversation until it has an event after this one. 0: not hidden. */
    hidden_seq: number;
    marked_unread: boolean;
    /** No notifications until this time, except for mentions. 0: not muted. */
    muted_until_ms: number;
    /** Unsent text of up to 4,096 bytes. The server can read it: keep drafts of encrypted conversations on the device. */
    draft: string;
    /** The app's own data. */
    custom: Custom;
    /** Clears the history up to this event, and marks it as read, with a receipt. It only grows. */
    cleared_seq: number;
    /** Which messages notify the user, and count for the badge. `unset` follows the group's default. */
    notify?: Notify;
};
/** A change to the user's own state of a conversation. Omitted fields keep their values. */
export type KeptChange = {
    pinned?: boolean;
    archived?: boolean;
    /** Hides the conversation until it has an event after this one. 0: not hidden. */
    hidden_seq?: number;
    marked_unread?: boolean;
    /** No notifications until this time, except for mentions. 0: not muted. */
    muted_until_ms?: number;
    /** Unsent text of up to 4,096 bytes. The server can read it: keep drafts of encrypted conversations on the device. */
    draft?: string;
    /** The app's own data. */
    custom?: Custom;
    /** Clears the history up to this event, and marks it as read, with a receipt. It only grows. */
    cleared_seq?: number;
    /** Which messages notify the user, and count for the badge. `unset` follows the group's default. */
    notify?: Notify;
};
/** A card for a link. */
export type Link = {
    /** An http or https URL of up to 2,048 bytes. Show its host, because the sender chooses the other fields freely. */
    url: string;
    /** One line of 1 to 256 bytes. */
    title: string;
    /** Up to 1,024 bytes. */
    description?: string;
    /** The index of the attachment that is the card's picture. */
    picture?: number;
};
/** A sanction, and whether it is in force now. */
export type ListedSanction = {
    sanction_id: string;
    kind: SanctionKind;
    /** The one conversation in which it holds. Absent if it holds everywhere. */
    conversation_id?: string;
    /** Shown to the user, unless the kind is `shadow`. */
    reason: string;
    imposed_at_ms: number;
    /** When it ends by itself. Absent if it lasts until it is lifted. */
    until_ms?: number;
    lifted_at_ms?: number;
    active: boolean;
};
/** A sign-in that is connected, receives push notifications, or is the caller's own. */
export type ListedSession = {
    /** Stays the same across connections, unlike the `session_id` of `welcome`. */
    sign_in_id: string;
    /** From `hello`, or from the push registration. Absent for a caller that only uses REST. */
    platform?: string;
    /** From the same source as `platform`. */
    version?: string;
    /** When the user signed in, as the token says; if it does not, when the client connected or registered. */
    since_ms: number;
    /** Whether it has an open socket. */
    connected: boolean;
    /** Whether it is the caller's own. */
    current: boolean;
};
/** What a player needs to know about an attachment. */
export type Media = {
    /** Base64 of up to 64 levels from 0 to 255. It makes the file a voice message. */
    waveform?: string;
    /** The index of the video whose thumbnail this picture is. */
    thumbnail_of?: number;
};
/** A member and their watermarks. Others' watermarks are 0 in a large group, and between users with a block. */
export type Member = {
    user_id: string;
    role: RoleName;
    /** The event with which this member joined. */
    joined_seq: number;
    /** A watermark. It can lag behind `dm:receipt`: keep the maximum. Other members' are 0 in a large group and across a block. */
    delivered_seq: number;
    /** A watermark, with the same rules as `delivered_seq`. */
    read_seq: number;
};
export type MemberRole = {
    user_id: string;
    role: RoleName;
};
/** The user `into` takes the place of the user `from`. */
export type Merged = {
    from: string;
    into: string;
    /** The first event that `into` may read. */
    joined_seq: number;
};
/** What a message says: `content`, or the five fields of an encrypted one, or attachments alone. */
export type MessageContent = {
    /** Plain text: 1 to 16,384 bytes. */
    content?: string;
    /** Encrypted content, stored and relayed unchanged: 1 to 32,768 bytes. */
    ciphertext?: string;
    /** Required with `ciphertext`: 1 to 256 bytes. */
    nonce?: string;
    /** Required with `ciphertext`: 1 to 256 bytes. */
    tag?: string;
    /** Required with `ciphertext`: 1 to 256 bytes. */
    key_version?: string;
    /** Required with `ciphertext`: 1 to 256 bytes. */
    algorithm?: string;
    /** The event that this message quotes or answers. The server does not check it. */
    reply_to?: string;
    /** Up to 10 files. */
    attachments?: FileAttachment[];
    /** For each attachment, a base64 ThumbHash of up to 64 bytes to show while it loads, or null. */
    placeholders?: (string | null)[];
    /** Up to 50 users to notify. */
    mentions?: string[];
    /** Mentions every member. Needs the role in `who_mentions_all`; in a large group, at least `admin`. */
    mentions_all?: boolean;
    /** Marks a forward. In an event, `sender_id` is always the event's own sender. The server does not check the time. */
    forwarded_from?: ForwardedFrom;
    /** The app's own data, stored and delivered unchanged. */
    custom?: Custom;
    /** Data that only the app's back end can write. An edit without it keeps it. */
    app_data?: Custom;
    /** For each attachment, what a player needs to know about it, or null. Not with `ciphertext`. */
    media?: (Media | null)[];
    /** A card for a link. The server never fetches the page. Not with `ciphertext`. */
    link?: Link;
    /** Whether users can neither edit nor delete the message. Only the back end sets it, and an edit keeps it. */
    locked?: boolean;
    /** Whether `content` is full Markdown, as a model writes it. Only the back end sets it. */
    markdown?: boolean;
    /** An answer's tool calls, sources and other data, as up to 32,768 bytes of JSON lines. The server does not read them. */
    parts?: string;
    /** Set in an agent's answer, which needs no `content`. Only the back end sends it. An edit removes it, and `parts`. */
    answer?: AnswerInfo;
};
/** A new invitation. Anyone with the code may join until it expires. */
export type NewInvitation = {
    /** 16 to 128 unguessable bytes, generated by the client. */
    code: string;
    expires_at_ms: number;
};
/** A sanction to impose. */
export type NewSanction = {
    /** An idempotency key. Choose it once, and send the same one with every retry. */
    temp_id: string;
    kind: SanctionKind;
    /** Confines `write` or `shadow` to this conversation. */
    conversation_id?: string;
    /** Shown to the user, except for a shadow sanction. */
    reason: string;
    /** When it ends, as Unix time in milliseconds. Without it, it lasts until it is lifted. */
    until_ms?: number;
};
/**
 * Which messages notify.
 */
export type Notify = "unset" | "all" | "mentions" | "nothing";
/**
 * Only exports expire. An erasure is retried until it is done, and so is a merge once it is committed.
 */
export type PersonalJobState = "running" | "done" | "failed" | "expired";
/** A pinned message. */
export type Pin = {
    message_id: string;
    message_seq: number;
};
/** The state of a poll whose votes the server counts. An option's votes are the count of its reaction. */
export type PollState = {
    /** How many users have a vote. */
    voters: number;
    closed: boolean;
    /** Whether an edit has voided votes. */
    was_reset: boolean;
};
export type Profile = {
    user_id: string;
    name?: string;
    avatar_url?: string;
    /** Whether the back end has set `avatar_url`. Any other picture is shown only if its host is listed. */
    avatar_from_app?: boolean;
    /** Whether others can see that the user is online or typing. Only in the user's own profile. */
    shares_presence?: boolean;
    /** Who may add the user to groups. Only in the user's own profile. */
    who_adds_me?: string;
    /** The app's own data. Somebody whom the user has not answered yet does not get it. */
    custom?: Custom;
    /** The account that this one was merged into. This user's messages count as that one's. */
    merged_into?: string;
    /** The accounts that were merged into this one. Only in the user's own profile. */
    former_ids?: string[];
    /** Data that only the app's back end can write, such as a badge. It is shown like `custom`. */
    app_data?: Custom;
    /** The user's team. Only in the user's own profile. */
    team?: string;
    /** Whether the back end has marked the account as a bot. */
    bot?: boolean;
    /** Whether the account is disabled, so that nobody reads messages to it. */
    disabled?: boolean;
    /** With teams: whether the user is outside the reader's team. */
    external?: boolean;
};
/**
 * The service through which a device is notified.
 */
export type PushProvider = "fcm" | "apns" | "expo" | "webhook" | "webpush";
export type ReactionChange = "add" | "remove";
/** How many members reacted to a message with one emoji. */
export type Reactions = {
    emoji: string;
    count: number;
    /** Whether the reader is one of them. */
    mine?: boolean;
};
export type Readability = "unreadable" | "sent_again" | "readable";
/** The deletion of a user's messages in bulk. */
export type Removal = {
    removal_id: string;
    user_id: string;
    /** `null`: all conversations that the user is or was a member of. */
    conversation_id: string | null;
    /** Messages sent from this time until `created_at_ms` are deleted. */
    since_ms: number;
    created_at_ms: number;
    /** `null` while it runs. */
    finished_at_ms: number | null;
    /** The number of messages deleted so far. */
    removed: number;
};
/** A summary of a thread's replies, carried by its first message. Deleted replies are counted too. */
export type Replies = {
    count: number;
    last_id: string;
    last_seq: number;
    last_sender_id: string;
    last_at_ms: number;
};
/** A report with its text and its evidence. */
export type ReportDetails = {
    report_id: string;
    kind: ReportKind;
    state: ReportState;
    /** `null` for a held message. */
    reporter_id: string | null;
    /** The reported user, or the sender of the message. `null` for a report of a group. */
    user_id: string | null;
    conversation_id: string | null;
    /** The reported message. For a held one: the event that it became, once it is released and committed. */
    message_id: string | null;
    /** `null` for a held message. */
    reason: string | null;
    /** For a held message: the list or the hook that held it. */
    rule: string | null;
    /** False if the server cannot vouch for the content of the reported message: it was deleted before the report, or it is encrypted and no disclosure matches it. */
    verified: boolean;
    created_at_ms: number;
    resolution: Resolution | null;
    /** The reporter's words. They are dropped with the evidence. */
    comment: string | null;
    /** The note that was given when the report was resolved. */
    note: string | null;
    /** `null` once the evidence has been deleted. */
    evidence: ReportEvidence | null;
};
/** What the server saw when the report was filed. Later edits and deletions do not change it. */
export type ReportEvidence = {
    /** The reported message, or the held message or edit. A held one has the report's id, and `seq` 0. */
    message: Event | null;
    /** The messages around it, or the conversation's newest, in order of `seq`. */
    context: Event[];
    /** What the reporter says that the encrypted message contains. */
    disclosure: Disclosure | null;
    /** The result of checking the disclosure. */
    franking: Franking | null;
    user_name: string | null;
    user_avatar_url: string | null;
    group_name: string | null;
    group_description: string | null;
};
export type ReportKind = "message" | "user" | "conversation" | "held";
export type ReportOutcome = "actioned" | "dismissed" | "released" | "discarded";
export type ReportState = "open" | "resolved";
/** A report without anything that users wrote. */
export type ReportSummary = {
    report_id: string;
    kind: ReportKind;
    state: ReportState;
    /** `null` for a held message. */
    reporter_id: string | null;
    /** The reported user, or the sender of the message. `null` for a report of a group. */
    user_id: string | null;
    conversation_id: string | null;
    /** The reported message. For a held one: the event that it became, once it is released and committed. */
    message_id: string | null;
    /** `null` for a held message. */
    reason: string | null;
    /** For a held message: the list or the hook that held it. */
    rule: string | null;
    /** False if the server cannot vouch for the content of the reported message: it was deleted before the report, or it is encrypted and no disclosure matches it. */
    verified: boolean;
    created_at_ms: number;
    resolution: Resolution | null;
};
/** How a report ended. */
export type Resolution = {
    outcome: ReportOutcome;
    /** The API key or the member of staff, as the audit log names them. */
    resolved_by: string;
    resolved_at_ms: number;
    /** When the evidence is dropped. */
    evidence_until_ms: number;
    /** For a released message that could not be sent any more: the error that its sender would have got. */
    failed: string | null;
};
/**
 * A member's role.
 */
export type RoleName = "member" | "admin" | "owner";
/**
 * The signed-in users who may watch a group without joining it.
 */
export type RoomAudience = "nobody" | "granted" | "team" | "users";
/** A sanction. It is in force unless it is lifted, or `until_ms` has come. */
export type Sanction = {
    sanction_id: string;
    kind: SanctionKind;
    /** The one conversation in which it holds. Absent if it holds everywhere. */
    conversation_id?: string;
    /** Shown to the user, unless the kind is `shadow`. */
    reason: string;
    imposed_at_ms: number;
    /** When it ends by itself. Absent if it lasts until it is lifted. */
    until_ms?: number;
    lifted_at_ms?: number;
};
/**
 * What a sanction bars. `write`: writing, in one conversation or everywhere. `sign_in`: every use. `shadow`: the user writes as before and is not notified, and nobody else receives it.
 */
export type SanctionKind = "write" | "sign_in" | "shadow";
/** `dm:send`: sends a message. Give exactly one of `conversation_id` and `to`. Give either `content` or the five encryption fields; a message with attachments may have neither. */
export type SendMessage = {
    /** Give exactly one of this and `to`. */
    conversation_id?: string;
    /** The other user of a direct conversation, which the first message creates. */
    to?: string;
    /** The idempotency key. The client chooses it once per message and keeps it across retries. It holds as long as the message is kept, and at least for the cluster's retry window. */
    temp_id: string;
    /** Plain text: 1 to 16,384 bytes. */
    content?: string;
    /** Encrypted content, stored and relayed unchanged: 1 to 32,768 bytes. */
    ciphertext?: string;
    /** Required with `ciphertext`: 1 to 256 bytes. */
    nonce?: string;
    /** Required with `ciphertext`: 1 to 256 bytes. */
    tag?: string;
    /** Required with `ciphertext`: 1 to 256 bytes. */
    key_version?: string;
    /** Required with `ciphertext`: 1 to 256 bytes. */
    algorithm?: string;
    /** The event that this message quotes or answers. The server does not check it. */
    reply_to?: string;
    /** Up to 10 files. */
    attachments?: FileAttachment[];
    /** For each attachment, a base64 ThumbHash of up to 64 bytes to show while it loads, or null. */
    placeholders?: (string | null)[];
    /** Up to 50 users to notify. */
    mentions?: string[];
    /** Mentions every member. Needs the role in `who_mentions_all`; in a large group, at least `admin`. */
    mentions_all?: boolean;
    /** Marks a forward. In an event, `sender_id` is always the event's own sender. The server does not check the time. */
    forwarded_from?: ForwardedFrom;
    /** The app's own data, stored and delivered unchanged. */
    custom?: Custom;
    /** Data that only the app's back end can write. An edit without it keeps it. */
    app_data?: Custom;
    /** For each attachment, what a player needs to know about it, or null. Not with `ciphertext`. */
    media?: (Media | null)[];
    /** A card for a link. The server never fetches the page. Not with `ciphertext`. */
    link?: Link;
    /** Whether users can neither edit nor delete the message. Only the back end sets it, and an edit keeps it. */
    locked?: boolean;
    /** Whether `content` is full Markdown, as a model writes it. Only the back end sets it. */
    markdown?: boolean;
    /** An answer's tool calls, sources and other data, as up to 32,768 bytes of JSON lines. The server does not read them. */
    parts?: string;
    /** Set in an agent's answer, which needs no `content`. Only the back end sends it. An edit removes it, and `parts`. */
    answer?: AnswerInfo;
    /** The first message of the thread that this message replies in. Ignored in an edit. */
    thread?: string;
    /** Send only if this is still the newest `message_no`, 0 if there is no message; otherwise `conflict`. The retry of a send that succeeded still succeeds. Not for an edit. */
    if_last_message_no?: number;
    /** Only for the back end: the message causes no notification, and takes no `message_no`. Ignored in an edit. */
    silent?: boolean;
    /** The last event that the user has seen. Later messages stay unread. Without it, writing marks all earlier messages as read. A retry may have another value. Ignored for the back end and in a scheduled message. */
    seen_seq?: number;
};
/** A change to a conversation's settings. Omitted fields keep their values. */
export type SettingsChange = {
    /** The group's description: up to 2,048 bytes, which may have line breaks. Set by members or the back end, only in groups. */
    description?: string;
    /** The picture: an http or https URL of up to 2,048 bytes; empty for none. Set by members or the back end; in a direct conversation, by the back end. Scope there: `app-data:write`. */
    picture_url?: string;
    /** The lowest role that may send and edit. `admin` makes an announcement group; members can still react. Set by admins or the back end, only in groups. */
    who_writes?: RoleName;
    /** The lowest role that may add and invite members. Set by admins or the back end, only in groups. */
    who_adds?: RoleName;
    /** The lowest role that may change the name, pins and settings. Set by admins or the back end, only in groups. */
    who_changes?: RoleName;
    /** The lowest role that may use `mentions_all`. Set by admins or the back end, only in groups. */
    who_mentions_all?: RoleName;
    /** Whether every user may join, or with teams everybody in the group's team, including removed members. A group's id is no secret. Set by admins or the back end, only in groups. */
    open?: boolean;
    /** The app's own data. Set by members or the back end. */
    custom?: Custom;
    /** New messages disappear after this many seconds, at most a year. 0: they stay. Set by members or the back end. */
    disappear_after_s?: number;
    /** What starts the time of `disappear_after_s`. In a large group or a room it is always the sending. Set by members or the back end. */
    disappear_from?: TimerStart;
    /** The server keeps events for this many days, at most 36,500. 0: as long as the cluster does. Set by the back end. */
    retention_days?: number;
    /** The server keeps this many of the newest messages. 0: as many as the cluster does. Set by the back end. */
    retention_messages?: number;
    /** What the conversation is to the app, such as `match` or `order`. Set by the back end. */
    type?: string;
    /** Members of a closed conversation can only read. Set by the back end. */
    closed?: boolean;
    /** The text that members see while it is closed. Set by the back end. */
    closed_reason?: string;
    /** The seconds that a member who is no admin must wait between messages, at most 21,600. An early message gets `rate_limited`. Set by admins or the back end, only in groups. */
    slow_mode_s?: number;
    /** What those who join from now on can read: the events since they joined, or all. Set by admins or the back end, only in groups. */
    history?: HistoryAccess;
    /** What a direct conversation is about: one line of up to 128 bytes. Set by the back end, only in direct conversations. Scope: `app-data:write`. */
    title?: string;
    /** The back end's own data. Set by the back end. Scope: `app-data:write`. */
    app_data?: Custom;
    /** Whether users can change no setting and no name. They can still pin. Set by the back end. Scope: `app-data:write`. */
    locked?: boolean;
    /** Whether lists leave the conversation out while it has no message. Set by the back end. Scope: `app-data:write`. */
    hidden_until_message?: boolean;
    /** Whether the server refuses users' plain text, files and drafts. It cannot be turned off, and limits a group to 500 members. A user who creates a group may set it too. Set by the back end. Scope: `encryption:write`. */
    encrypted?: boolean;
    /** The policy for end-to-end encryption, in place of the cluster's. `required` also sets `encrypted`. Set by the back end. Scope: `encryption:write`. */
    encryption?: EncryptionPolicy;
    /** Whether the members' devices encrypt. The server then refuses their plain text, but not the back end's. Only the back end turns it off. Set by members or the back end. Scope: `encryption:write`. */
    encryption_on?: boolean;
    /** Whether the group belongs to the app: nobody becomes its owner, and it can be joined while it is empty. It cannot be turned off. A group that the back end creates without `as_user` has it, unless it is given as `false`. Set by the back end, only in groups. Scope: `ownership:write`. */
    app_owned?: boolean;
    /** The team that the conversation belongs to: up to 128 bytes. By default it is that of the first user who is named. It is set only once. Set by the back end. Scope: `teams:write`. */
    team?: string;
    /** Who may watch the group without joining it, which makes it a room. It needs `history: all`, and sets `encryption: never`. Set by the back end, only in groups. Scope: `rooms:write`. */
    audience?: RoomAudience;
    /** What the audience may do. Set by the back end, only in groups. Scope: `rooms:write`. */
    audience_may?: AudienceRight;
    /** The messages, edits and reactions a second that the whole audience may send: 1 to 200, by default 20. Votes do not count. Set by the back end, only in groups. Scope: `rooms:write`. */
    audience_rate?: number;
    /** Whether a room admits people without an account, by a token that names it. Set by the back end, only in groups. Scope: `rooms:write`. */
    visitors?: boolean;
    /** Whether a message makes its sender a follower of the room. Set by the back end, only in groups. Scope: `rooms:write`. */
    writers_follow?: boolean;
    /** Whether a message makes followers of those whom it mentions, so that they are notified. Set by the back end, only in groups. Scope: `rooms:write`. */
    mentioned_follow?: boolean;
    /** The user whose personal data the whole conversation is: their export has its messages, and their erasure deletes it. An id of 26 zeros means nobody. Set by the back end. Scope: `ownership:write`. */
    belongs_to?: string;
    /** The reactions that users may add: one `emoji`, those `listed`, or `any` text, which only the back end or the cluster allows. It leaves existing ones alone. Set by admins or the back end; in a direct conversation, by the back end. */
    reactions?: AllowedReactions;
    /** Up to 64 reactions, for `reactions: listed`. An empty list turns reactions off. Set by admins or the back end; in a direct conversation, by the back end. */
    reaction_list?: string[];
    /** Declares that the conversation belongs to no team. With teams, it needs this or a `team`. Set by the back end. Scope: `teams:write`. */
    teamless?: boolean;
    /** Lets the audience `users` react and write in a cluster with teams. Users of different teams then see each other's names. Set by the back end, only in groups. Scope: `teams:write`. */
    spans_teams?: boolean;
    /** The set of rooms that this one is in, such as a course: up to 128 bytes. A grant for the set admits to all of them. Set by the back end, only in groups. Scope: `rooms:write`. */
    room_set?: string;
    /** Whether users can neither delete nor edit messages, nor set timers. It turns a timer off. Erasure, retention and the back end still remove messages. Set by the back end. Scope: `ownership:write`. */
    keeps_record?: boolean;
    /** Which messages notify the members who have not chosen. `unset` means `all`, but `mentions` in a large group. It changes to `all` when the group becomes large. Set by the back end, only in groups. */
    notify?: Notify;
};
/** A part of a message that is being written. */
export type StreamDelta = {
    conversation_id: string;
    sender_id: string;
    /** The `temp_id` that the message will have. */
    temp_id: string;
    /** The number of Unicode code points before `text`. */
    offset: number;
    text: string;
    /** The stream expires after this time unless another delta follows. 0 if it was cancelled. */
    expires_in_ms: number;
    /** The first message of the thread that the message will reply in. */
    thread?: string;
    /** As in the message. */
    markdown?: boolean;
    /** Set in an agent's answer. */
    answer?: AnswerDelta;
};
/** The user has read a thread up to `read_seq`. */
export type ThreadMark = {
    /** The `seq` of the thread's first message. */
    thread_seq: number;
    /** The thread is read up to this event. */
    read_seq: number;
};
/** When a message disappears. The conversation's owner gives it to a message that is sent while the conversation has a timer, and to that message's edits. It never changes. */
export type Timer = {
    /** The seconds until the message disappears. */
    after_s: number;
    /** What starts the timer. */
    from: TimerStart;
};
/**
 * What starts a timer.
 */
export type TimerStart = "sending" | "reading";
/** A sender's encrypted messages that a reader cannot decrypt. */
export type UnreadableRange = {
    reader_id: string;
    sender_id: string;
    /** The first of the messages. */
    from_seq: number;
    /** The last of them. */
    to_seq: number;
    state: Readability;
};
/** The export of a user's data. */
export type UserExport = {
    state: PersonalJobState;
    percent: number;
    started_at_ms: number;
    ended_at_ms?: number;
    /** Why it has failed, or why the last attempt ended early. */
    problem?: string;
    expires_at_ms?: number;
    /** Empty unless it is `done`. */
    parts: UserExportPart[];
};
/** A ZIP file, or an uploaded file that is too large for one. */
export type UserExportPart = {
    name: string;
    size_bytes: number;
    /** Needs no key, and lasts five minutes. */
    url: string;
};
/** The merge of a user into another. */
export type UserMerge = {
    into: string;
    /** `running`, `done` or `failed`. One that has failed has changed nothing. */
    state: PersonalJobState;
    /** Whether it has passed its checks, and can no longer fail. */
    committed: boolean;
    percent: number;
    started_at_ms: number;
    ended_at_ms?: number;
    /** Why it has failed, or why the last attempt ended early. */
    problem?: string;
    /** How many things were handed over so far, by kind. */
    moved: {
        [key: string]: number;
    };
};
/**
 * What a writer must do next: go on, commit what it has as `stopped`, or leave the message to another writer. Only a writer with `turn` gets the last three. After `busy` it claims again later, and after `outdated` it reads the log first. `replaced` is like `stopping`, but the asker has written again.
 */
export type WriterState = "writing" | "stopping" | "taken" | "busy" | "outdated" | "replaced";
