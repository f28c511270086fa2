// Types of options and responses. Fields of requests and responses have the names of the REST API.

/** @typedef {string | number | bigint} UserId the app's own id. `42` and `"42"` are the same user; responses have the text */
/** @typedef {"member" | "admin" | "owner"} Role */
/** @typedef {Record<string, unknown>} Custom the app's own data */

/**
 * @typedef {object} ClientOptions
 * @property {string} url of a router or its balancer
 * @property {string} apiKey
 * @property {number} [attempts] requests per call at most; 5
 * @property {number} [timeoutMs] for each request; 20,000
 * @property {number} [deadlineMs] for a call with its retries; 60,000
 * @property {(url: string, init: any) => Promise<{ ok: boolean, status: number, text(): Promise<string>,
 *   headers: { get(name: string): string | null } }>} [fetch] for a proxy or a private certificate authority
 */

/**
 * @typedef {object} SignerOptions
 * @property {string | Uint8Array} [secret]
 * @property {string | Uint8Array} [privateKey]
 * @property {string} [kid]
 * @property {string} [issuer]
 * @property {string | null} [audience] `tertulia`; `null` leaves the claim out
 * @property {number} [lifetimeS] 3,600
 */

/**
 * @typedef {object} TokenOptions
 * @property {string} [name] the display name
 * @property {string} [sid] tokens with the same one are one session
 * @property {number} [lifetimeS]
 * @property {Record<string, unknown>} [claims] adds claims, and replaces any but `sub`
 */

/**
 * @typedef {object} ChangeOptions
 * @property {UserId} [as_user] who acts; without it, the app
 * @property {string} [temp_id] calls with the same one make one change; without it, a call makes one up for its retries
 */

/**
 * @typedef {object} Attachment
 * @property {string} key
 * @property {string} name
 * @property {string} content_type
 * @property {number} size_bytes
 * @property {number} [width]
 * @property {number} [height]
 * @property {number} [duration_ms]
 * @property {string} [receipt]
 */

/**
 * A message has `content`, the five fields of an encrypted message, or attachments.
 * @typedef {object} Content
 * @property {string} [content]
 * @property {string} [ciphertext]
 * @property {string} [nonce]
 * @property {string} [tag]
 * @property {string} [key_version]
 * @property {string} [algorithm]
 * @property {Attachment[]} [attachments]
 * @property {(string | null)[]} [placeholders] A base64 ThumbHash for each attachment, to show while it loads.
 * @property {boolean} [mentions_all]
 * @property {string} [reply_to] the id of a message
 * @property {string} [thread] the id of the thread's first message
 * @property {{ sender_id: string, created_at_ms: number }} [forwarded_from]
 * @property {Custom} [custom]
 */

/** @typedef {{ to: UserId, conversation_id?: undefined } | { conversation_id: string, to?: undefined }} Recipient */
/** @typedef {Recipient & Content & ChangeOptions & SendOptions} NewMessage */
/** @typedef {{ mentions?: readonly UserId[], silent?: boolean, if_last_message_no?: number }} SendOptions */

/**
 * @typedef {object} EventFields
 * @property {string} id
 * @property {string} conversation_id
 * @property {number} seq
 * @property {number} message_no
 * @property {string} kind `message`, or a change to messages, members or settings
 * @property {string} sender_id
 * @property {number} created_at_ms
 * @property {string} temp_id
 * @property {string[]} [mentions]
 * @property {number} [thread_seq]
 * @property {{ count: number, last_id: string, last_seq: number, last_sender_id: string, last_at_ms: number }} [replies]
 * @property {number} [edited_at_ms]
 * @property {number} [deleted_at_ms]
 * @property {{ after_s: number, from: "sending" | "reading" }} [timer] of a disappearing message and its edits
 * @property {{ emoji: string, count: number }[]} [reactions]
 * @property {string} [message_id]
 * @property {number} [message_seq]
 * @property {string} [emoji]
 * @property {"add" | "remove"} [change]
 * @property {string} [name]
 * @property {{ user_id: string, role: Role }[]} [members]
 * @property {boolean} [became_large]
 * @property {boolean} [on_behalf]
 * @property {boolean} [silent]
 * @property {number} [first_seq] the first event that those who join can read
 * @property {boolean} [deleted] the conversation ends with this event
 * @property {Settings} [settings]
 * @property {string[]} [changed]
 */

/** @typedef {EventFields & Content} Event */
/** @typedef {{ conversation_id: string, events: Event[], has_more: boolean, last_seq: number }} HistoryPage */

/**
 * @typedef {{ timestamp: number } & (
 *   | { type: `message.${"created" | "edited" | "deleted"}` | `conversation.${"created" | "updated" | "deleted"}`
 *       | `member.${"joined" | "left" | "role_changed"}` | "reaction.changed" | "event.hidden", data: Event }
 *   | { type: "message.expired", data: { conversation_id: string, message_id: string, message_seq: number } }
 *   | { type: "conversation.trimmed", data: { conversation_id: string, floor_seq: number } }
 *   | { type: "user.erased", data: { pseudonym: string, started_at_ms: number } }
 *   | { type: "user.merged", data: { user_id: string, into: string, started_at_ms: number } }
 *   | { type: "reset", data: Record<string, never> }
 * )} FeedRecord
 */

/**
 * @typedef {object} FeedOptions
 * @property {string | null} [cursor] continue from what `save` was given
 * @property {(cursor: string) => unknown} [save] called, and awaited, when all records so far were handled
 * @property {readonly Exclude<FeedRecord["type"], "reset">[]} [types]
 * @property {number} [since_ms] without a cursor: begin at this time instead of at the oldest event
 * @property {readonly [number, number]} [share] this consumer's index, and the number of consumers
 * @property {boolean} [follow] false ends the feed once it has caught up
 * @property {number} [wait_s] the length of a long poll, 1 to 10
 * @property {{ readonly aborted: boolean }} [signal] an `AbortSignal` that ends the wait for records
 */

/**
 * @typedef {object} Settings
 * @property {number} seq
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
 * @property {boolean} closed members can only read
 * @property {string} closed_reason
 * @property {number} slow_mode_s the wait between a member's messages
 * @property {"joined" | "all"} history what newcomers can read
 * @property {string} [key] of a direct conversation that was opened with one
 */

/**
 * @typedef {Partial<{ pinned: boolean, archived: boolean, hidden_seq: number, cleared_seq: number,
 *   marked_unread: boolean, muted_until_ms: number, draft: string, custom: Custom }>} KeptChange
 */

/**
 * @typedef {Partial<Pick<Settings, "type" | "picture_url" | "key" | "closed">>
 *   & { last_message?: Event, unread_visible: number, unread_mentions: number }} Preview
 */

/**
 * @typedef {object} ConversationChange
 * @property {string} [name]
 * @property {Partial<Omit<Settings, "seq" | "pinned" | "invitations" | "key">>} [settings]
 * @property {string} [pin] the id of a message
 * @property {string} [unpin]
 * @property {{ code: string, expires_at_ms: number }} [invite]
 * @property {string} [withdraw] the id of an invitation
 */

/**
 * @typedef {object} Conversation
 * @property {string} conversation_id
 * @property {"direct" | "group" | "large_group"} kind
 * @property {string} created_by
 * @property {number} created_at_ms
 * @property {number} members
 * @property {Role} role
 * @property {number} last_seq
 * @property {string} [name]
 * @property {string} [peer_id]
 * @property {Settings} [settings]
 */

/**
 * A conversation in a user's list. `left_seq` is there if the user has left it.
 * @typedef {Pick<Conversation, "conversation_id" | "kind" | "last_seq" | "name" | "peer_id">
 *   & { last_at_ms: number, unread: number, left_seq?: number, deleted_seq?: number, preview?: Preview }} ConversationRow
 */

/**
 * @typedef {object} Device
 * @property {string} device_id
 * @property {string} platform
 * @property {string} app_version
 * @property {number} registered_at
 * @property {string} [provider]
 * @property {string} [app]
 * @property {boolean} [sandbox]
 * @property {string} [language]
 * @property {boolean} [events]
 * @property {boolean} [withdraw]
 */

/** @typedef {{ user_id: string, role: Role, joined_seq: number, delivered_seq: number, read_seq: number }} Member */

/**
 * @typedef {object} User
 * @property {string} user_id
 * @property {boolean} shares_presence
 * @property {boolean} disabled
 * @property {string} [name]
 * @property {string} [avatar_url]
 * @property {string} [who_adds_me]
 * @property {Custom} [custom]
 * @property {string} [merged_into]
 * @property {string[]} [former_ids]
 */

/**
 * @typedef {object} UserMerge
 * @property {string} into
 * @property {"running" | "done" | "failed"} state
 * @property {boolean} committed
 * @property {number} percent
 * @property {number} started_at_ms
 * @property {number} [ended_at_ms]
 * @property {string} [problem]
 * @property {Record<string, number>} moved
 */

/**
 * @typedef {object} UserExport
 * @property {"running" | "done" | "failed" | "expired"} state
 * @property {number} percent
 * @property {number} started_at_ms
 * @property {number} [ended_at_ms]
 * @property {number} [expires_at_ms]
 * @property {string} [problem]
 * @property {{ name: string, size_bytes: number, url: string }[]} parts
 */

/**
 * @typedef {object} Erasure
 * @property {string} pseudonym
 * @property {"running" | "done"} state
 * @property {number} percent
 * @property {number} started_at_ms
 * @property {number} [ended_at_ms]
 * @property {string} [problem]
 * @property {Record<string, number>} removed
 * @property {boolean} survives_restore
 */

/** @typedef {{ sign_in_id: string, since_ms: number, connected: boolean, platform?: string, version?: string }} Session */

/**
 * @typedef {object} AuditEntry
 * @property {number} seq
 * @property {number} at_ms
 * @property {string} actor
 * @property {string | null} from
 * @property {string | null} on_behalf_of
 * @property {string} action
 * @property {string | null} user_id
 * @property {string | null} conversation_id
 * @property {string | null} detail
 * @property {string | null} reason
 * @property {string} outcome
 */

/** @typedef {{ entries: AuditEntry[], next_before_seq?: number }} AuditPage */

/** @typedef {"actioned" | "dismissed" | "released" | "discarded"} ReportOutcome */

/**
 * @typedef {object} ReportSummary
 * @property {string} report_id
 * @property {"message" | "user" | "conversation" | "held"} kind
 * @property {"open" | "resolved"} state
 * @property {string | null} reporter_id
 * @property {string | null} user_id the reported user, or the sender of the message
 * @property {string | null} conversation_id
 * @property {string | null} message_id
 * @property {string | null} reason
 * @property {string | null} rule what held the message
 * @property {boolean} verified
 * @property {number} created_at_ms
 * @property {{ outcome: ReportOutcome, resolved_by: string, resolved_at_ms: number, evidence_until_ms: number,
 *   failed: string | null } | null} resolution
 */

/**
 * @typedef {object} ReportEvidence
 * @property {Event | null} message
 * @property {Event[]} context
 * @property {{ key: string, content: string, files: object[] } | null} disclosure
 * @property {"verified" | "uncommitted" | "mismatch" | null} franking
 * @property {string | null} user_name
 * @property {string | null} user_avatar_url
 * @property {string | null} group_name
 * @property {string | null} group_description
 */

/** @typedef {ReportSummary & { comment: string | null, note: string | null, evidence: ReportEvidence | null }} ReportDetails */

/**
 * @typedef {{ removal_id: string, user_id: string, conversation_id: string | null, since_ms: number,
 *   created_at_ms: number, finished_at_ms: number | null, removed: number }} Removal
 */

/**
 * @typedef {object} NewSanction
 * @property {"write" | "sign_in" | "shadow"} kind
 * @property {string} reason what the user is told, unless shadowed
 * @property {string} [conversation_id] confines `write` or `shadow` to one conversation
 * @property {number} [until_ms] without it, the sanction lasts until it is lifted
 * @property {string} [temp_id]
 */

/** @typedef {Omit<NewSanction, "temp_id"> & { sanction_id: string, imposed_at_ms: number, lifted_at_ms?: number }} Sanction */
/** @typedef {Sanction & { active: boolean }} ListedSanction */
/** @typedef {{ user_id: string, conversation_id: string, event_id?: string, rule: string }} ScreenedMessage */

/**
 * Sent only if `webhooks.events` lists them, so `Webhook` lacks them: call `verify<Webhook | ModerationWebhook>`.
 * @typedef {{ id: string, timestampMs: number } & (
 *   | { type: "sanction.imposed" | "sanction.lifted", data: Sanction & { user_id: string } }
 *   | { type: "message.refused" | "message.masked", data: ScreenedMessage }
 * )} ModerationWebhook
 */

/**
 * `message` is the first of a run of unread messages, and `unread` the user's count in the conversation.
 * @typedef {{ user_id: string, conversation_id: string, unread: number, message: Event }} UnreadMessage
 */

/**
 * Sent only to receivers that list them, so `Webhook` lacks them: call `verify<Webhook | ConversationWebhook>`.
 * @typedef {{ id: string, timestampMs: number } & (
 *   | { type: "message.edited" | "message.deleted" | "reaction.changed", data: Event & { message_id: string } }
 *   | { type: "conversation.created" | "conversation.updated" | "conversation.deleted", data: Event }
 *   | { type: "member.joined" | "member.left" | "member.role_changed", data: Event }
 *   | { type: "message.unread", data: UnreadMessage }
 * )} ConversationWebhook
 */

/**
 * What the moderation hook is asked about: the fields of a send, and these.
 * @typedef {object} MessageCheck
 * @property {string} conversation_id
 * @property {string} sender_id
 * @property {string} temp_id
 * @property {boolean} new_user
 * @property {string} [content]
 * @property {string} [ciphertext]
 * @property {Attachment[]} [attachments]
 * @property {Custom} [custom]
 * @property {string} [message_id] for an edit
 * @property {number} [send_at_ms] for a scheduled message
 */

/**
 * The moderation hook's answer, as JSON.
 * @typedef {{ action: "allow" } | { action: "mask", content: string } | { action: "hold" | "refuse", reason?: string }} Verdict
 */

/** @typedef {Record<string, string | string[] | undefined> | { get(name: string): string | null }} RequestHeaders */

/**
 * `id` is the same in every retry: skip ids that you have handled. Later versions may add types.
 * @typedef {{ id: string, timestampMs: number } & (
 *   | { type: "message.created", data: Event }
 *   | { type: "user.first_seen", data: { user_id: string, name: string | null } }
 *   | { type: "user.exported", data: { user_id: string, started_at_ms: number } }
 *   | { type: "user.erased", data: { pseudonym: string, started_at_ms: number } }
 *   | { type: "user.merged", data: { user_id: string, into: string, started_at_ms: number } }
 *   | { type: "delivery.failed", data: { user_id: string, conversation_id: string, event_id: string, reason: string } }
 *   | { type: "report.created" | "report.resolved" | "message.held", data: ReportSummary }
 *   | { type: "messages.removed", data: Removal }
 * )} Webhook
 */

export {};
