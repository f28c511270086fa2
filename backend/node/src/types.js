// Types of options and responses. Fields of requests and responses have the names of the REST API.

/** @import * as schemas from "./schemas.generated.js" */

/** @typedef {string | number | bigint} UserId the app's own id. `42` and `"42"` are the same user; responses have the text */
/** @typedef {string | number | bigint} TeamId the app's own id of a team; responses have the text */

/** @typedef {import("./answers/answer.js").AnswerOptions} AnswerOptions */
/** @typedef {import("./answers/answer.js").AnswerRun} AnswerRun */
/** @typedef {schemas.FileAttachment} Attachment */
/** @typedef {schemas.AuditEntry} AuditEntry */
/** @typedef {schemas.AuditList} AuditPage */
/** @typedef {schemas.ConversationInfo} Conversation */
/** @typedef {schemas.ConversationChange} ConversationChange */
/** @typedef {schemas.ConversationRow} ConversationRow */
/** @typedef {schemas.Custom} Custom */
/** @typedef {schemas.Device} Device */
/** @typedef {schemas.Event} Event */
/** @typedef {schemas.HistoryPage} HistoryPage */
/** @typedef {schemas.KeptChange} KeptChange */
/** @typedef {schemas.ListedSanction} ListedSanction */
/** @typedef {schemas.Member} Member */
/** @typedef {schemas.Ban} Ban */
/** @typedef {schemas.ConversationSummary} ConversationSummary */
/** @typedef {schemas.ConversationPreview} Preview */
/** @typedef {schemas.Profile} Profile */
/** @typedef {schemas.Removal} Removal */
/** @typedef {schemas.ReportDetails} ReportDetails */
/** @typedef {schemas.ReportEvidence} ReportEvidence */
/** @typedef {schemas.ReportOutcome} ReportOutcome */
/** @typedef {schemas.ReportSummary} ReportSummary */
/** @typedef {schemas.RoleName} Role */
/** @typedef {schemas.Sanction} Sanction */
/** @typedef {schemas.ListedSession} Session */
/** @typedef {schemas.ConversationSettings} Settings */
/** @typedef {schemas.AppUser} User */
/** @typedef {schemas.UserExport} UserExport */
/** @typedef {Omit<schemas.Erasure, "state"> & { state: "running" | "done" }} Erasure */
/** @typedef {Omit<schemas.UserMerge, "state"> & { state: "running" | "done" | "failed" }} UserMerge */
/** @typedef {Omit<schemas.NewSanction, "temp_id"> & { temp_id?: string }} NewSanction */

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
 * @property {TeamId} [team]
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
 * A message has `content`, the five fields of an encrypted message, or attachments.
 * @typedef {Omit<schemas.MessageContent, "mentions"> & Pick<schemas.SendMessage, "thread">} Content
 */

/** @typedef {Omit<Event, keyof Content>} EventFields */
/** @typedef {{ to: UserId, conversation_id?: undefined } | { conversation_id: string, to?: undefined }} Recipient */
/** @typedef {Recipient & Content & ChangeOptions & SendOptions} NewMessage */
/**
 * @typedef {Omit<schemas.SendMessage, keyof Content | keyof Recipient | "temp_id" | "mentions">
 *   & { mentions?: readonly UserId[] }} SendOptions
 */

/**
 * @typedef {{ timestamp: number, team?: string } & (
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
 * A line of a team's export. A `file` has the arguments of `attachmentLink`.
 * @typedef {{ type: "user", data: User }
 *   | { type: "conversation", data: ConversationSummary & { settings: Settings | null } }
 *   | { type: "member", data: Member & { conversation_id: string } }
 *   | { type: "ban", data: Ban & { conversation_id: string } }
 *   | { type: "event", data: Event }
 *   | { type: "file", data: Attachment & { conversation_id: string, seq: number, index: number } }
 * } TeamRecord
 */

/**
 * How many accounts one call has erased, and how many conversations it has deleted.
 * @typedef {{ users: number, conversations: number }} TeamErasure
 */

/**
 * Sent only to receivers that list it, so `Webhook` lacks it: call `verify<Webhook | ProfileWebhook>`.
 * @typedef {{ id: string, timestampMs: number, team?: string, type: "user.updated", data: Profile }} ProfileWebhook
 */

/** @typedef {{ user_id: string, conversation_id: string, event_id?: string, rule: string }} ScreenedMessage */

/**
 * Sent only if `webhooks.events` lists them, so `Webhook` lacks them: call `verify<Webhook | ModerationWebhook>`.
 * @typedef {{ id: string, timestampMs: number, team?: string } & (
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
 * @typedef {{ id: string, timestampMs: number, team?: string } & (
 *   | { type: "message.edited" | "message.deleted" | "reaction.changed", data: Event & { message_id: string } }
 *   | { type: "conversation.created" | "conversation.updated" | "conversation.deleted", data: Event }
 *   | { type: "member.joined" | "member.left" | "member.role_changed", data: Event }
 *   | { type: "message.unread", data: UnreadMessage }
 * )} ConversationWebhook
 */

/**
 * @typedef {object} MessageCheckFields
 * @property {string} conversation_id
 * @property {string} sender_id
 * @property {string} temp_id
 * @property {boolean} new_user
 * @property {string} [message_id] for an edit
 * @property {number} [send_at_ms] for a scheduled message
 */

/**
 * What the moderation hook is asked about: the fields of a send, and a few more.
 * @typedef {MessageCheckFields & Omit<schemas.SendMessage, keyof MessageCheckFields>} MessageCheck
 */

/** @typedef {{ user_id: string, name?: string, avatar_url?: string, custom?: Custom }} ProfileCheck */
/**
 * @typedef {{ user_id: string, conversation_id: string, name?: string, description?: string, picture_url?: string,
 *   custom?: Custom }} ConversationCheck
 */

/**
 * What the moderation hook gets with `moderation.hook.names`: call `verify<HookRequest>`.
 * @typedef {{ id: string, timestampMs: number } & (
 *   | { type: "message.check", data: MessageCheck }
 *   | { type: "profile.check", data: ProfileCheck }
 *   | { type: "conversation.check", data: ConversationCheck }
 * )} HookRequest
 */

/**
 * The moderation hook's answer, as JSON.
 * @typedef {{ action: "allow" } | { action: "mask", content: string } | { action: "hold" | "refuse", reason?: string }} Verdict
 */

/** @typedef {Record<string, string | string[] | undefined> | { get(name: string): string | null }} RequestHeaders */

/**
 * `id` is the same in every retry: skip ids that you have handled. Later versions may add types.
 * @typedef {{ id: string, timestampMs: number, team?: string } & (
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
