// The public face of the package: everything else may change.

export { Client } from "./client/client.js";
export { CommandError, OutboxFull, StorageError } from "./errors.js";
export { Conversation, isGroupEvent } from "./model/conversation.js";
export { APP_ID, directConversationId, internalUserId, isDirectBetween, newUlid } from "./model/ids.js";
export { mentionsIn, mentionsUser } from "./model/mentions.js";
export { isThumbHash } from "./model/placeholders.js";
export { readersOf } from "./model/progress.js";
export { isEditable, lastEditable } from "./model/timeline.js";
export { asyncStorage, memoryStorage, webStorage } from "./storage/storage.js";

/** @typedef {import("./client/options.js").ClientEvents} ClientEvents */
/** @typedef {import("./client/options.js").ClientOptions} ClientOptions */
/** @typedef {import("./client/options.js").EncryptionHook} EncryptionHook */
/** @typedef {import("./client/options.js").EncryptionHost} EncryptionHost */
/** @typedef {import("./client/connection.js").ConnectionState} ConnectionState */
/** @typedef {import("./client/outbox.js").Outgoing} Outgoing */
/** @typedef {import("./client/schedule.js").ScheduledMessage} ScheduledMessage */
/** @typedef {import("./client/search.js").FoundMessage} FoundMessage */
/** @typedef {import("./environment.js").WebSocketClass} WebSocketClass */
/** @typedef {import("./environment.js").WebSocketLike} WebSocketLike */
/** @typedef {import("./files/types.js").NewFile} NewFile */
/** @typedef {import("./files/types.js").Upload} Upload */
/** @typedef {import("./model/fields.js").DraftDetails} DraftDetails */
/** @typedef {import("./model/ids.js").UserId} UserId */
/** @typedef {import("./model/timeline.js").DecryptState} DecryptState */
/** @typedef {import("./model/timeline.js").MessageFile} MessageFile */
/** @typedef {import("./model/timeline.js").MessageItem} MessageItem */
/** @typedef {import("./model/timeline.js").TimelineItem} TimelineItem */
/** @typedef {import("./protocol.js").Attachment} Attachment */
/** @typedef {import("./protocol.js").Content} Content */
/** @typedef {import("./protocol.js").ConversationChange} ConversationChange */
/** @typedef {import("./protocol.js").Custom} Custom */
/** @typedef {import("./protocol.js").ErrorCode} ErrorCode */
/** @typedef {import("./protocol.js").Event} Event */
/** @typedef {import("./protocol.js").Kept} Kept */
/** @typedef {import("./protocol.js").KeptChange} KeptChange */
/** @typedef {import("./model/conversation.js").NotifyChoice} NotifyChoice */
/** @typedef {import("./protocol.js").Link} Link */
/** @typedef {import("./protocol.js").Member} Member */
/** @typedef {import("./protocol.js").NewLink} NewLink */
/** @typedef {import("./protocol.js").NewMessage} NewMessage */
/** @typedef {import("./protocol.js").PresenceState} PresenceState */
/** @typedef {import("./protocol.js").OpenGroup} OpenGroup */
/** @typedef {import("./protocol.js").Profile} Profile */
/** @typedef {import("./protocol.js").Reaction} Reaction */
/** @typedef {import("./protocol.js").ReportReason} ReportReason */
/** @typedef {import("./protocol.js").ReportTarget} ReportTarget */
/** @typedef {import("./protocol.js").Role} Role */
/** @typedef {import("./protocol.js").Session} Session */
/** @typedef {import("./protocol.js").Settings} Settings */
/** @typedef {import("./protocol.js").Signal} Signal */
/** @typedef {import("./storage/storage.js").AsyncStorageLike} AsyncStorageLike */
/** @typedef {import("./storage/storage.js").KeyValueStorage} KeyValueStorage */
/** @typedef {import("./answers/merge.js").Answer} Answer */
