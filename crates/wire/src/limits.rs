//! Hard limits of both protocols, as constants checked against each other at compile time.

macro_rules! client_limits {
    ($( $(#[$doc:meta])* $name:ident: $type:ty = $value:expr; )*) => {
        $( $(#[$doc])* pub const $name: $type = $value; )*

        /// Every limit that a client can meet. `scripts/generate` copies them and their comments to the manual.
        pub const CLIENT_LIMITS: &[(&str, u64)] = &[$( (stringify!($name), $name as u64), )*];
    };
}

client_limits! {
    /// Largest client frame, before and after decoding. A larger one closes the session with 1009.
    CLIENT_FRAME_BYTES: usize = 64 * 1024;
    /// Largest frame that a client must be able to read: a full page of history with every byte escaped.
    SERVER_FRAME_BYTES: usize = 4 * 1024 * 1024;
    /// Most envelopes in one frame, from a client or to one.
    CLIENT_FRAME_ENVELOPES: usize = 64;
    /// Longest plain message text, in bytes of UTF-8.
    CONTENT_BYTES: usize = 16 * 1024;
    /// Longest ciphertext, in bytes.
    CIPHERTEXT_BYTES: usize = 32 * 1024;
    /// Longest `nonce`, `tag`, `key_version` and `algorithm`, in bytes each.
    CRYPTO_FIELD_BYTES: usize = 256;
    /// Longest `temp_id`, in bytes. At least 1.
    TEMP_ID_BYTES: usize = 64;
    /// Longest name of a user or a group, in bytes of UTF-8.
    NAME_BYTES: usize = 128;
    /// Longest `type` of a conversation, in bytes.
    CONVERSATION_TYPE_BYTES: usize = 64;
    /// Longest `closed_reason`, in bytes.
    CLOSED_REASON_BYTES: usize = 1024;
    /// Longest wait of slow mode, in seconds.
    SLOW_MODE_S_MAX: u32 = 21_600;
    /// Longest token, in bytes.
    TOKEN_BYTES: usize = 16 * 1024;
    /// Longest client platform or version text in `hello`, in bytes.
    CLIENT_INFO_BYTES: usize = 64;
    /// Most events in one page of `history`.
    HISTORY_PAGE_MAX: u32 = 200;
    /// Default number of events in one page of `history`.
    HISTORY_PAGE_DEFAULT: u32 = 50;
    /// Most conversations in one `history:batch`.
    HISTORY_BATCH_MAX: usize = 100;
    /// Most rows in one page of `sync`, not counting large groups.
    SYNC_PAGE_MAX: u32 = 200;
    /// Default number of rows in one page of `sync`.
    SYNC_PAGE_DEFAULT: u32 = 100;
    /// Most rows in one `conversation:previews`.
    PREVIEWS_MAX: u32 = 50;
    /// Default number of rows in one `conversation:previews`.
    PREVIEWS_DEFAULT: u32 = 20;
    /// A page of `conversation:previews` ends before it exceeds this size as JSON. It has at least one row.
    PREVIEW_PAGE_BYTES: usize = 18 * 1024;
    /// The length to which `conversation:previews` cuts a message's text.
    PREVIEW_TEXT_BYTES: usize = 160;
    /// Most users in one `profile:get` or `profile:sync`.
    PROFILES_MAX: usize = 100;
    /// Longest emoji of a reaction, in bytes of UTF-8.
    EMOJI_BYTES: usize = 64;
    /// Most reactions of one user to one message.
    REACTIONS_PER_USER_MAX: u32 = 16;
    /// Most different emojis of all reactions to one message, and in a conversation's `reaction_list`. Votes do not count.
    REACTIONS_PER_MESSAGE_MAX: u32 = 64;
    /// Most options of a poll.
    POLL_OPTIONS_MAX: usize = 12;
    /// Most attachments of one message.
    ATTACHMENTS_MAX: usize = 10;
    /// Longest `key` of an attachment.
    ATTACHMENT_KEY_BYTES: usize = 512;
    /// Longest `name` of an attachment.
    ATTACHMENT_NAME_BYTES: usize = 255;
    /// Longest `content_type` of an attachment.
    CONTENT_TYPE_BYTES: usize = 127;
    /// Longest `receipt` and `ticket` of an attachment, in bytes.
    ATTACHMENT_RECEIPT_BYTES: usize = 256;
    /// Longest placeholder of an attachment, in bytes.
    PLACEHOLDER_BYTES: usize = 64;
    /// Most levels of a voice message's waveform, one byte each.
    WAVEFORM_BYTES: usize = 64;
    /// Longest `url` of a link card.
    LINK_URL_BYTES: usize = 2048;
    /// Longest `title` of a link card.
    LINK_TITLE_BYTES: usize = 256;
    /// Longest `description` of a link card.
    LINK_DESCRIPTION_BYTES: usize = 1024;
    /// Most users that one message mentions.
    MENTIONS_MAX: usize = 50;
    /// Most users that one command adds to a group or removes from it.
    GROUP_CHANGE_USERS_MAX: usize = 1000;
    /// Most members of a group.
    GROUP_MEMBERS_MAX: u64 = 100_000;
    /// Most members of a group who are notified of all its messages.
    GROUP_LISTENERS_MAX: u64 = 10_000;
    /// Most members of an encrypted group. A message's key may have to go to all their devices.
    ENCRYPTED_MEMBERS_MAX: u64 = 500;
    /// Most members in one page.
    MEMBERS_PAGE_MAX: u32 = 500;
    /// Default number of members in one page.
    MEMBERS_PAGE_DEFAULT: u32 = 100;
    /// Most users in one page of blocks.
    BLOCKS_PAGE_MAX: u32 = 500;
    /// Default number of users in one page of blocks.
    BLOCKS_PAGE_DEFAULT: u32 = 100;
    /// How many of a group's newest events have their receipts pushed to their senders.
    RECEIPT_EVENTS: usize = 32;
    /// Most users whose presence one session has subscribed to.
    PRESENCE_USERS_MAX: usize = 200;
    /// How long a `dm:typing` lasts unless it is repeated, in milliseconds.
    TYPING_EXPIRES_MS: u64 = 6000;
    /// Longest `name` of a signal.
    SIGNAL_NAME_BYTES: usize = 64;
    /// Largest `data` of a signal, as JSON without spaces. A WebRTC offer must fit. It may be nested as deep as
    /// `custom`.
    SIGNAL_DATA_BYTES: usize = 16 * 1024;
    /// Most `user_ids` of a signal.
    SIGNAL_USERS_MAX: usize = 50;
    /// How long a stream lasts after its last `stream:append`, in milliseconds.
    STREAM_EXPIRES_MS: u64 = 15_000;
    /// Most open streams of users in one conversation. The back end may have as many, and as many answers.
    STREAMS_MAX: usize = 16;
    /// Most open streams of one user in one conversation.
    STREAMS_PER_USER_MAX: usize = 4;
    /// Longest `parts` of one message of an answer, in bytes.
    PARTS_BYTES: usize = 32 * 1024;
    /// Most approvals that an answer waits for at once.
    APPROVALS_MAX: usize = 16;
    /// Most users who may decide one approval.
    APPROVERS_MAX: usize = 50;
    /// Longest id of an approval, in bytes.
    APPROVAL_ID_BYTES: usize = 128;
    /// Longest URL of an avatar, in bytes.
    AVATAR_URL_BYTES: usize = 2048;
    /// A team's id.
    TEAM_BYTES: usize = 128;
    /// Most devices of one user that get notifications. One more replaces the one that was registered first.
    DEVICES_MAX: usize = 20;
    /// Longest push token or Web Push subscription.
    DEVICE_TOKEN_BYTES: usize = 4096;
    /// Longest version of an app, in bytes.
    APP_VERSION_BYTES: usize = 64;
    /// Most devices with keys of one user.
    KEY_DEVICES_MAX: usize = 20;
    /// Longest public key and signature, in bytes each.
    KEY_BYTES: usize = 1024;
    /// Longest id of a one-time or fallback key, in bytes.
    KEY_ID_BYTES: usize = 128;
    /// Most one-time keys of one device that nobody has claimed yet.
    ONE_TIME_KEYS_MAX: usize = 100;
    /// Most users in one query for devices.
    KEYS_QUERY_USERS_MAX: usize = 100;
    /// Most devices in one claim of keys.
    KEYS_CLAIM_DEVICES_MAX: usize = 100;
    /// Most messages to devices in one request.
    DEVICE_MESSAGES_MAX: usize = 100;
    /// Longest body of a message to a device, in bytes.
    DEVICE_MESSAGE_BYTES: usize = 8 * 1024;
    /// Most messages that wait for one device to acknowledge them.
    DEVICE_QUEUE_MAX: usize = 1000;
    /// Most messages from one other user that wait for one device.
    DEVICE_QUEUE_OF_ONE_MAX: usize = 200;
    /// Most messages in one page of a device's queue.
    DEVICE_QUEUE_PAGE_MAX: u32 = 100;
    /// Default number of messages in one page of a device's queue.
    DEVICE_QUEUE_PAGE_DEFAULT: u32 = 50;
    /// Longest header of a backup of keys, in bytes.
    BACKUP_HEADER_BYTES: usize = 4096;
    /// Longest entry of a key backup.
    BACKUP_ENTRY_BYTES: usize = 4096;
    /// Longest id of a backup entry.
    BACKUP_ENTRY_ID_BYTES: usize = 128;
    /// Most backup entries in one request.
    BACKUP_ENTRIES_AT_ONCE_MAX: usize = 100;
    /// Most entries in one user's key backup, including emptied ones.
    BACKUP_ENTRIES_MAX: usize = 100_000;
    /// Most entries in one page of a key backup.
    BACKUP_PAGE_MAX: u32 = 200;
    /// Default number of entries in one page of a key backup.
    BACKUP_PAGE_DEFAULT: u32 = 100;
    /// Largest `custom`, as JSON without spaces.
    CUSTOM_BYTES: usize = 4096;
    /// Deepest nesting of objects and lists in a `custom`.
    CUSTOM_DEPTH_MAX: usize = 8;
    /// Longest description of a group, in bytes of UTF-8.
    DESCRIPTION_BYTES: usize = 2048;
    /// Longest key of a direct conversation, in bytes of UTF-8.
    DIRECT_KEY_BYTES: usize = 128;
    /// Longest draft, in bytes of UTF-8.
    DRAFT_BYTES: usize = 4096;
    /// Most pinned messages of a conversation.
    PINS_MAX: usize = 50;
    /// Most invitations of a group that have not expired.
    INVITATIONS_MAX: usize = 20;
    /// Most users who are banned from a group.
    BANS_MAX: usize = 10_000;
    /// Shortest code of an invitation.
    INVITATION_CODE_BYTES_MIN: usize = 16;
    /// Longest code of an invitation.
    INVITATION_CODE_BYTES: usize = 128;
    /// Most threads in a `thread:list`, and most read marks in a conversation's `threads_read`.
    THREADS_MAX: usize = 50;
    /// Most ranges in a kept state's `unreadable`. Above it the oldest are dropped.
    UNREADABLE_MAX: usize = 64;
    /// Most of these for one reader and one sender. Above it the oldest are joined.
    UNREADABLE_OF_PAIR_MAX: usize = 8;
    /// How many of the newest events `thread:list` scans for replies.
    THREADS_EVENTS_MAX: u32 = 10_000;
    /// Most pending and failed scheduled messages of one user.
    SCHEDULED_MAX: u32 = 100;
    /// Largest total content of a user's scheduled messages.
    SCHEDULED_BYTES: u32 = 524_288;
    /// How far ahead a message may be scheduled.
    SCHEDULED_DAYS_MAX: u32 = 366;
    /// Longest comment of a reporter, and longest note of a moderator.
    REPORT_COMMENT_BYTES: usize = 2_000;
    /// Most open reports of one reporter, and most messages of one sender that are held for review.
    REPORTS_OPEN_MAX: u32 = 100;
    /// The longest search text.
    SEARCH_TEXT_BYTES: usize = 256;
    /// Results of a search that names no `limit`.
    SEARCH_PAGE_DEFAULT: u32 = 20;
    /// The largest page of search results.
    SEARCH_PAGE_MAX: u32 = 50;
    /// The most recent conversations that a search in all of them covers.
    SEARCH_CONVERSATIONS_MAX: u32 = 2000;
}

/// Longest text of an error reply, in bytes, without the `…` that marks a cut.
pub const ERROR_MESSAGE_BYTES: usize = 300;
/// A page of history stops growing here, in bytes of bodies, so that a reply stays well below a cluster frame.
pub const HISTORY_PAGE_BYTES: usize = 512 * 1024;
/// The most devices with keys that a user can ever have had. Ids of removed devices are not reused.
pub const KEY_DEVICES_EVER_MAX: usize = 1000;
/// Largest frame between two processes of the cluster, in bytes.
pub const CLUSTER_FRAME_BYTES: usize = 8 * 1024 * 1024;

const _: () =
    assert!(CONTENT_BYTES < CLIENT_FRAME_BYTES / 2, "a message must fit into a frame even where JSON escapes it");
const _: () = assert!(CIPHERTEXT_BYTES * 4 / 3 < CLIENT_FRAME_BYTES, "a ciphertext must fit into a frame as base64");
const _: () = assert!(HISTORY_PAGE_BYTES * 4 < CLUSTER_FRAME_BYTES, "a page must fit into a cluster frame");
const _: () =
    assert!(HISTORY_PAGE_BYTES * 6 < SERVER_FRAME_BYTES, "a page must fit into a frame where JSON escapes it");
const _: () = assert!(
    DEVICE_QUEUE_PAGE_MAX as usize * DEVICE_MESSAGE_BYTES * 2 < CLUSTER_FRAME_BYTES
        && BACKUP_PAGE_MAX as usize * BACKUP_ENTRY_BYTES * 2 < CLUSTER_FRAME_BYTES
        && KEYS_QUERY_USERS_MAX * KEY_DEVICES_MAX * (4 * KEY_BYTES) / 2 < CLUSTER_FRAME_BYTES,
    "what is asked of one owner must fit into a cluster frame"
);
const _: () = assert!(2 * STREAMS_MAX * CONTENT_BYTES <= HISTORY_PAGE_BYTES, "a list of streams must fit into a page");
const _: () = assert!(TOKEN_BYTES < CLIENT_FRAME_BYTES, "a hello must fit into a frame");
const _: () = assert!(
    SYNC_PAGE_MAX as usize * (2 * DRAFT_BYTES + CUSTOM_BYTES + 80 * THREADS_MAX + 2048) < SERVER_FRAME_BYTES,
    "a page of rows must fit into a frame with all that is kept"
);
