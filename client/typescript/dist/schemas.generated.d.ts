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
export type ClientEventKind = "message" | "edit" | "delete" | "reaction" | "created" | "renamed" | "joined" | "left" | "role_changed" | "updated" | "unknown";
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
/** The app's own JSON object: up to 4,096 bytes, nested up to 8 deep. */
export type Custom = {
    [key: string]: unknown;
};
/**
 * Whether messages may be, or must be, end-to-end encrypted.
 */
export type EncryptionPolicy = "unset" | "never" | "allowed" | "required";
/**
 * The error codes of this release. A later server may send others.
 */
export type ErrorCode = "bad_frame" | "bad_request" | "unknown_type" | "not_expected" | "unauthorized" | "token_expired" | "client_outdated" | "not_found" | "conflict" | "blocked" | "forbidden" | "no_change" | "limit_reached" | "rate_limited" | "overloaded" | "unavailable" | "internal";
export type ErrorReply = {
    code: string;
    /** An English explanation for developers. Do not show it to users or parse it. */
    message: string;
    /** Whether the same command may succeed later. */
    retryable: boolean;
    /** How long to wait before a retry. If absent, use backoff. */
    retry_after_ms?: number;
    /** With `forbidden`, if moderation stopped the command. */
    moderation?: Moderation;
    /** With `unauthorized`, if the `installation` of a `hello` is signed out. No token helps: stop, and make a new installation for the next sign-in. */
    installation_ended?: boolean;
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
    kind: ClientEventKind;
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
export type ExcerptPart = {
    text: string;
    /** Whether this part matches the query and should be highlighted. */
    found: boolean;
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
export type FoundMessage = {
    conversation_id: string;
    message_id: string;
    seq: number;
    sender_id: string;
    created_at_ms: number;
    /** The text around the first match. Its parts are plain text. */
    excerpt: ExcerptPart[];
};
/**
 * What a new member of a group can read.
 */
export type HistoryAccess = "joined" | "all";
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
/** Why moderation stopped a command. */
export type Moderation = {
    kind: ModerationKind;
    /** A text for the user, from a moderator or the app. */
    reason?: string;
    /** When the sanction, or the limit for new users, ends. */
    until_ms?: number;
    /** The one conversation in which the sanction holds. */
    conversation_id?: string;
};
/**
 * `sanctioned`: the user may not write. `banned`: the user may not sign in. `held`: the message waits for a moderator, and is sent if they release it. `new_user`: new users may not do this. `refused`: the content is not allowed; clients treat unknown kinds as this.
 */
export type ModerationKind = "sanctioned" | "banned" | "held" | "new_user" | "refused";
/** A new invitation. Anyone with the code may join until it expires. */
export type NewInvitation = {
    /** 16 to 128 unguessable bytes, generated by the client. */
    code: string;
    expires_at_ms: number;
};
/**
 * Which messages notify.
 */
export type Notify = "unset" | "all" | "mentions" | "nothing";
/** A vote of the session's user. */
export type OwnVote = {
    message_id: string;
    emoji: string;
};
/** A pinned message. */
export type Pin = {
    message_id: string;
    message_seq: number;
};
/** Pinned messages of a room: those pinned last, up to 24 KiB. */
export type PinnedMessages = {
    events: Event[];
    /** They include the events up to this one. */
    last_seq: number;
};
/** The state of a poll whose votes the server counts. An option's votes are the count of its reaction. */
export type PollState = {
    /** How many users have a vote. */
    voters: number;
    closed: boolean;
    /** Whether an edit has voided votes. */
    was_reset: boolean;
};
export type PresenceState = {
    user_id: string;
    /** Whether the user has a session. Stays `true` for 5 s after the last one ends. */
    online: boolean;
    /** When the user's last session ended, if known. Absent while the user is online. */
    last_seen_ms?: number;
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
    who_adds_me?: WhoAddsMe;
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
export type ReactionChange = "add" | "remove";
/** How many members reacted to a message with one emoji. */
export type Reactions = {
    emoji: string;
    count: number;
    /** Whether the reader is one of them. */
    mine: boolean;
};
export type Readability = "unreadable" | "sent_again" | "readable";
export type Receipt = {
    conversation_id: string;
    user_id: string;
    delivered_seq: number;
    read_seq: number;
    /** The `message_no` at `read_seq`, from which `unread` is counted. */
    read_message_no: number;
};
/** A summary of a thread's replies, carried by its first message. Deleted replies are counted too. */
export type Replies = {
    count: number;
    last_id: string;
    last_seq: number;
    last_sender_id: string;
    last_at_ms: number;
};
export type ReportReason = "spam" | "scam" | "harassment" | "hate" | "violence" | "sexual" | "child_safety" | "self_harm" | "impersonation" | "illegal" | "other";
/**
 * A member's role.
 */
export type RoleName = "member" | "admin" | "owner";
/**
 * The signed-in users who may watch a group without joining it.
 */
export type RoomAudience = "nobody" | "granted" | "team" | "users";
/** A link to download a file. */
export type RoomFile = {
    /** The attachment's `key`. */
    key: string;
    url: string;
    expires_at_ms?: number;
};
/** A room's newest messages. They replace all that the client has of the room. */
export type RoomPage = {
    conversation_id: string;
    name: string;
    settings: ConversationSettings;
    /** At most 50 messages from the last 5,000 events, without deleted ones. They are as in `history`, but no reaction has `mine`. */
    events: Event[];
    /** Whether there may be earlier messages. */
    has_more: boolean;
    last_seq: number;
    /** The pinned messages that are not among `events`. */
    pinned?: PinnedMessages;
    /** The senders' names and pictures. */
    users?: Profile[];
    /** Those of `users` who are the room's hosts. */
    hosts?: string[];
    /** Links to the events' files, if the room has `visitors`. */
    files?: RoomFile[];
    /** The number of sessions that watch the room. */
    viewers: number;
};
/** What has happened in a room since its last push. */
export type RoomUpdate = {
    conversation_id: string;
    /** In order, the user's own too. Skip those up to the page's `last_seq`. There is no gap, except for the votes in `totals`. */
    events?: Event[];
    /** If `room:watch` asked for them: what the last vote for each option has left. Apply them among `events`, in order of `seq`. */
    totals?: VoteTotal[];
    /** If `room:watch` asked for `totals`: the user's votes in the polls of the page before. */
    own_votes?: OwnVote[];
    /** The messages that `events` have pinned. */
    pinned?: PinnedMessages;
    /** The senders' names and pictures. */
    users?: Profile[];
    /** Those of `users` who are the room's hosts. */
    hosts?: string[];
    /** Links to the events' files, if the room has `visitors`. */
    files?: RoomFile[];
    /** The back end's signals. */
    signals?: Signal[];
    /** More of the messages that the back end is writing. Apply them before `events`. */
    deltas?: StreamDelta[];
    /** The number of sessions that watch the room. */
    viewers: number;
    /** The number of new hearts. */
    hearts: number;
};
export type ScheduledMessage = {
    conversation_id: string;
    send_at_ms: number;
    /** The error, if sending failed at the scheduled time. */
    failed?: string;
    /** The message, in a form that can be scheduled again. */
    message: SendMessage;
    /** The message's `media`. Put it back into `message` to schedule the message again. */
    media?: (Media | null)[];
    /** The message's `link`. Put it back into `message` to schedule the message again. */
    link?: Link;
};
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
/** The limits that a client must observe. The names include the units. */
export type SessionLimits = {
    frame_bytes: number;
    frame_envelopes: number;
    content_bytes: number;
    ciphertext_bytes: number;
    temp_id_bytes: number;
    /** The maximum number of unanswered commands. Further ones get `overloaded`. */
    commands_in_flight: number;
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
export type SignOutScope = "this" | "others" | "everywhere";
export type Signal = {
    conversation_id: string;
    sender_id: string;
    /** Chosen by the app. */
    name: string;
    /** The app's own JSON. */
    data?: Custom;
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
/** What the server accepts as attachments. */
export type UploadRules = {
    /** The largest file. */
    max_bytes: number;
    /** Media types, and patterns such as `image/*`. */
    content_types: string[];
};
/** The count of a poll's option, and the poll's state, after the vote at `seq`. */
export type VoteTotal = {
    seq: number;
    message_id: string;
    emoji: string;
    count: number;
    poll: PollState;
};
export type Welcome = {
    /** The signed-in user. */
    user: Profile;
    session_id: string;
    /** The mailbox's current `rev`. If it differs from the client's, call `sync`. If not, nothing was missed outside large groups. */
    rev: number;
    /** Whether the user is in a large group. Its messages do not change `rev`, so call `sync` even if `rev` is unchanged. */
    in_large_group: boolean;
    /** The server sends a WebSocket ping this often, and closes a session that is silent for twice as long. */
    ping_interval_ms: number;
    /** The number of slots, for `history:batch`. */
    slots?: number;
    limits: SessionLimits;
    /** The time until the token expires. */
    token_expires_in_ms?: number;
    /** `false` if only the back end opens direct conversations; otherwise absent. */
    users_open_direct?: boolean;
    /** `false` if only the back end creates groups; otherwise absent. */
    users_create_groups?: boolean;
    /** The cluster's level when the session began. A server refuses fields and commands of a higher level. */
    level?: number;
    /** What the server accepts as attachments. Absent if it stores none. */
    uploads?: UploadRules;
    /** `false` if the cluster's policy for encryption is `never`; otherwise absent. */
    users_require_encryption?: boolean;
    /** The policy of conversations that have none of their own. */
    encryption?: EncryptionPolicy;
    /** The fields of their profile that this user cannot change: any of `name`, `avatar_url` and `custom`. */
    locked_profile_fields?: string[];
    /** The server's time. Run the timers of disappearing messages by it, because a device's clock can be wrong. */
    now_ms?: number;
};
/**
 * Who may add a user to groups. Blocked users never may, and the app's back end always may.
 */
export type WhoAddsMe = "everybody" | "contacts" | "nobody";
