// The types of the native protocol (docs/reference/protocol.md) under this package's names, with what the client adds to them.

/** @import * as schemas from "./schemas.generated.js" */

/** @typedef {schemas.AnswerInfo} AnswerInfo */
/** @typedef {schemas.Approval} Approval */
/** @typedef {schemas.Custom} Custom */
/** @typedef {schemas.EncryptionPolicy} EncryptionPolicy */
/** @typedef {schemas.ErrorCode} ErrorCode */
/** @typedef {schemas.Kept} Kept */
/** @typedef {schemas.KeptChange} KeptChange */
/** @typedef {schemas.Link} Link */
/** @typedef {schemas.Member} Member */
/** @typedef {schemas.Moderation} Moderation */
/** @typedef {schemas.PresenceState} PresenceState */
/** @typedef {schemas.Profile} Profile */
/** @typedef {schemas.Reactions} Reaction */
/** @typedef {schemas.Receipt} Receipt */
/** @typedef {schemas.ErrorReply} Refusal */
/** @typedef {schemas.ReportReason} ReportReason */
/** @typedef {schemas.RoleName} Role */
/** @typedef {schemas.RoomFile} RoomFile */
/** @typedef {schemas.RoomPage} RoomPage */
/** @typedef {schemas.RoomUpdate} RoomUpdate */
/** @typedef {schemas.ListedSession} Session */
/** @typedef {schemas.ConversationSettings} Settings */
/** @typedef {schemas.Signal} Signal */
/** @typedef {schemas.StreamDelta} StreamDelta */
/** @typedef {schemas.ThreadMark} ThreadMark */
/** @typedef {schemas.UploadRules} UploadRules */
/** @typedef {schemas.Welcome} Welcome */

/**
 * A file of a message. `placeholder` is a ThumbHash in base64. Timeline items have it, `waveform` and `thumbnail_of` here;
 * events have them in `placeholders` and `media`.
 * @typedef {schemas.FileAttachment & schemas.Media & { placeholder?: string }} Attachment
 */

/**
 * What a message says: `content`, or the five fields of an encrypted one, or attachments alone.
 * @typedef {Omit<schemas.MessageContent, "attachments"> & Pick<schemas.Event, "thread"> & { attachments?: Attachment[] }} Content
 */

/** @typedef {import("./files/types.js").NewFile} NewFile */
/** @typedef {Omit<Link, "picture"> & { picture?: NewFile | number }} NewLink its picture is a file to send, or an attachment's index */
/**
 * The app's own data, as protected as the text: it is inside the ciphertext, or else is merged into `custom`.
 * @typedef {{ payload?: Custom }} WithPayload
 */
/** @typedef {Omit<Content, "link"> & WithPayload & { files?: NewFile[], link?: NewLink }} NewMessage */

/**
 * What this client adds to the event of a disappearing message.
 * @typedef {object} Countdown
 * @property {number} [disappears_at_ms] when it goes from this device at the latest, by `client.clock`
 * @property {boolean} [waits_for_reading] its timer has not started
 */

/** @typedef {Omit<schemas.Event, keyof Content> & Countdown} EventFields */
/** @typedef {EventFields & Content} Event */
/** @typedef {Omit<schemas.ConversationPreview, "last_message"> & { last_message?: Event }} RowPreview */
/** @typedef {Omit<schemas.ConversationRow, "preview"> & { preview?: RowPreview }} Row */

/**
 * Without the settings that are only for the app's back end.
 * @typedef {Omit<schemas.ConversationChange, "settings">
 *   & { settings?: Omit<schemas.SettingsChange, "type" | "closed" | "closed_reason" | "title" | "app_data" | "locked"
 *   | "hidden_until_message" | "encryption" | "app_owned" | "belongs_to" | "team"> }} ConversationChange
 */

/**
 * A page from the server or from storage.
 * @typedef {{ events: Event[], last_seq: number, has_more?: boolean }} HistoryPage
 */

/**
 * A group that everybody in the user's team may join.
 * @typedef {{ conversation_id: string, name: string, members: number, description?: string, picture_url?: string,
 *   type?: string }} OpenGroup
 */

/** @typedef {schemas.SignOutScope | Session} SignOut */

/**
 * A message (`conversation_id` and `message_id`), a user (`user_id`) or a conversation (`conversation_id` alone).
 * @typedef {{ conversation_id?: string, message_id?: string, user_id?: string | number }} ReportTarget
 */

export {};
