// The shapes of the native protocol (docs/reference/protocol.md), as types only: field names and units are those of the wire.

/** @typedef {{ [name: string]: unknown }} Custom the app's own: a JSON object of up to 4 KiB */

/**
 * @typedef {object} Profile
 * @property {string} user_id
 * @property {string} [name]
 * @property {string} [avatar_url]
 * @property {boolean} [shares_presence] in one's own only
 * @property {"everybody" | "contacts" | "nobody"} [who_adds_me] to groups; in one's own only
 * @property {Custom} [custom]
 * @property {string} [merged_into] the account that this one was merged into
 * @property {string[]} [former_ids] the accounts that were merged into this one; in one's own only
 */

/**
 * A file that is elsewhere.
 * @typedef {object} Attachment
 * @property {string} key
 * @property {string} name
 * @property {string} content_type
 * @property {number} size_bytes
 * @property {number} [width]
 * @property {number} [height]
 * @property {number} [duration_ms]
 * @property {string} [placeholder] a ThumbHash in base64. Timeline items have it here, and events in `placeholders`
 * @property {string} [receipt] sent again in an edit, or to forward the file
 */

/**
 * @typedef {object} Reaction
 * @property {string} emoji
 * @property {number} count
 * @property {boolean} mine
 */

/** @typedef {"member" | "admin" | "owner"} Role */

/**
 * What a message says: `content`, or the five fields of an encrypted one, or attachments alone.
 * @typedef {object} Content
 * @property {string} [content]
 * @property {string} [ciphertext] opaque, as are the next four: passed through as they are
 * @property {string} [nonce]
 * @property {string} [tag]
 * @property {string} [key_version]
 * @property {string} [algorithm]
 * @property {Attachment[]} [attachments]
 * @property {(string | null)[]} [placeholders] one for each attachment
 * @property {string[]} [mentions] ids of users
 * @property {string} [reply_to] id of an event
 * @property {boolean} [mentions_all]
 * @property {string} [thread] id of the message that it belongs under
 * @property {{ sender_id: string, created_at_ms: number }} [forwarded_from]
 * @property {Custom} [custom]
 */

/**
 * What every event has, whatever its kind, and what some kinds have.
 * @typedef {object} EventFields
 * @property {string} id
 * @property {string} conversation_id
 * @property {number} seq place in the conversation, contiguous from 1
 * @property {number} message_no messages so far, this one included
 * @property {"message" | "edit" | "delete" | "reaction" | "created" | "renamed" | "joined" | "left" | "role_changed"
 *   | "updated" | "unknown"} kind a later server may know more
 * @property {string} sender_id
 * @property {number} created_at_ms
 * @property {string} temp_id
 * @property {boolean} [on_behalf] the server made it in its sender's name, so it marks nothing as read
 * @property {boolean} [silent] a message that is never unread, and must cause no notification
 * @property {number} [first_seq] of a joining: the new members can read from this event on
 * @property {boolean} [deleted] of a leaving: the app has deleted the conversation
 * @property {number} [edited_at_ms]
 * @property {number} [deleted_at_ms]
 * @property {Reaction[]} [reactions]
 * @property {string} [message_id] of an edit, a deletion, a reaction: the message that it is about
 * @property {number} [message_seq]
 * @property {string} [emoji]
 * @property {"add" | "remove"} [change]
 * @property {string} [name] of a group
 * @property {{ user_id: string, role: Role }[]} [members]
 * @property {boolean} [became_large]
 * @property {number} [thread_seq] of a reply in a thread: that of its first message
 * @property {{ count: number, last_id: string, last_seq: number, last_sender_id: string, last_at_ms: number }} [replies]
 *   of the first message of a thread
 * @property {Settings} [settings] of an update: all of them, as they are now
 * @property {string[]} [changed] of an update
 * @property {{ from: string, into: string, joined_seq: number }} [merged] of a change that a merge of accounts has made
 * @property {{ after_s: number, from: "sending" | "reading" }} [timer] of a disappearing message and its edits
 * @property {number} [disappears_at_ms] set by this client: when it goes from this device, at the latest
 * @property {boolean} [waits_for_reading] set by this client: its timer has not started
 */

/** @typedef {EventFields & Content} Event */

/**
 * One conversation in the mailbox.
 * @typedef {object} Row
 * @property {string} conversation_id
 * @property {"direct" | "group" | "large_group"} kind
 * @property {string} [peer_id]
 * @property {string} [name]
 * @property {number} joined_seq
 * @property {number} [left_seq]
 * @property {number} last_seq
 * @property {string} last_event_id
 * @property {number} last_at_ms
 * @property {number} last_message_no
 * @property {number} read_seq
 * @property {number} unread
 * @property {number} others_delivered_seq
 * @property {number} others_read_seq
 * @property {number} [settings_seq]
 * @property {Kept} [kept]
 * @property {number} [deleted_seq] all events up to this one were deleted
 * @property {RowPreview} [preview]
 */

/**
 * @typedef {object} RowPreview
 * @property {Event} [last_message]
 * @property {string} [type]
 * @property {string} [picture_url]
 * @property {string} [key]
 * @property {boolean} [closed]
 * @property {number} unread_visible
 * @property {number} unread_mentions
 */

/** @typedef {{ conversation_id: string, sender_id: string, name: string, data?: Custom }} Signal */

/**
 * @typedef {object} StreamDelta
 * @property {string} conversation_id
 * @property {string} sender_id
 * @property {string} temp_id
 * @property {number} offset in Unicode code points
 * @property {string} text
 * @property {string} [thread]
 * @property {number} expires_in_ms 0 if it was cancelled
 */

/**
 * A conversation's own fields, which all members share.
 * @typedef {object} Settings
 * @property {number} seq the event that changed them last
 * @property {{ message_id: string, message_seq: number }[]} pinned
 * @property {{ id: string, created_by: string, expires_at_ms: number }[]} invitations
 * @property {string} description
 * @property {string} picture_url
 * @property {Role} who_writes
 * @property {Role} who_adds
 * @property {Role} who_changes
 * @property {Role} who_mentions_all
 * @property {boolean} open
 * @property {Custom} custom
 * @property {number} disappear_after_s new messages disappear after so many seconds; 0: they stay
 * @property {"sending" | "reading"} disappear_from
 * @property {number} retention_days how long the server keeps events; 0: as long as the cluster does
 * @property {number} retention_messages how many of the newest messages it keeps; 0: as many as the cluster does
 * @property {string} type what the conversation is to the app
 * @property {boolean} closed members can read, and do nothing else
 * @property {string} closed_reason for members
 * @property {number} slow_mode_s the seconds that a plain member must wait between messages
 * @property {"joined" | "all"} history what new members can read
 * @property {string} [key] the app's key of a pair's further direct conversation
 * @property {{ conversation_id: string, user_ids: string[] }} [continued_in] of a direct conversation that a merge has closed
 */

/**
 * @typedef {object} ConversationChange
 * @property {string} [name]
 * @property {Partial<Omit<Settings, "seq" | "pinned" | "invitations" | "continued_in" | "key" | "type" | "closed"
 *   | "closed_reason">>} [settings]
 * @property {string} [pin] id of a message
 * @property {string} [unpin]
 * @property {{ code: string, expires_at_ms: number }} [invite]
 * @property {string} [withdraw] id of an invitation
 */

/**
 * How the user keeps a conversation: the same on all of the user's devices.
 * @typedef {object} Kept
 * @property {number} version
 * @property {ThreadMark[]} threads_read
 * @property {boolean} pinned
 * @property {boolean} archived
 * @property {number} hidden_seq hidden until there is an event after this one
 * @property {number} cleared_seq the user has cleared the events up to this one
 * @property {boolean} marked_unread
 * @property {number} muted_until_ms
 * @property {string} draft
 * @property {Custom} custom
 */

/** @typedef {Partial<Omit<Kept, "version" | "threads_read">>} KeptChange */

/**
 * @typedef {object} ThreadMark
 * @property {number} thread_seq
 * @property {number} read_seq
 */

/**
 * @typedef {object} Member
 * @property {string} user_id
 * @property {Role} role
 * @property {number} joined_seq
 * @property {number} delivered_seq
 * @property {number} read_seq
 */

/**
 * @typedef {object} Receipt
 * @property {string} conversation_id
 * @property {string} user_id
 * @property {number} delivered_seq
 * @property {number} read_seq
 * @property {number} read_message_no
 */

/**
 * @typedef {object} PresenceState
 * @property {string} user_id
 * @property {boolean} online
 * @property {number} [last_seen_ms]
 */

/**
 * @typedef {object} Welcome
 * @property {Profile} user
 * @property {string} session_id
 * @property {number} rev
 * @property {boolean} in_large_group
 * @property {number} ping_interval_ms
 * @property {number} [slots]
 * @property {number} [level]
 * @property {boolean} [users_open_direct]
 * @property {boolean} [users_create_groups]
 * @property {number} [token_expires_in_ms]
 * @property {{ frame_bytes: number, frame_envelopes: number, content_bytes: number, ciphertext_bytes: number,
 *   temp_id_bytes: number, commands_in_flight: number }} limits
 */

/**
 * @typedef {object} HistoryPage
 * @property {Event[]} events
 * @property {number} last_seq
 * @property {boolean} [has_more]
 */

/**
 * @typedef {{ sign_in_id: string, platform?: string, version?: string, since_ms: number, connected: boolean,
 *   current: boolean }} Session
 * @typedef {"this" | "others" | "everywhere" | Session} SignOut
 */

/**
 * A message (`conversation_id` and `message_id`), a user (`user_id`) or a conversation (`conversation_id` alone).
 * @typedef {{ conversation_id?: string, message_id?: string, user_id?: string | number }} ReportTarget
 */

/**
 * @typedef {"spam" | "scam" | "harassment" | "hate" | "violence" | "sexual" | "child_safety" | "self_harm"
 *   | "impersonation" | "illegal" | "other"} ReportReason
 */

/**
 * Why a command failed.
 * @typedef {object} Refusal
 * @property {string} code
 * @property {string} message for developers
 * @property {boolean} retryable
 * @property {number} [retry_after_ms]
 * @property {Moderation} [moderation]
 */

/**
 * Why moderation stopped a command. A `held` message is sent if a moderator releases it. Treat other kinds as `refused`.
 * @typedef {object} Moderation
 * @property {"sanctioned" | "banned" | "refused" | "held" | "new_user"} kind
 * @property {string} [reason] for the user
 * @property {number} [until_ms]
 * @property {string} [conversation_id] the one conversation in which a sanction holds
 */

export {};
