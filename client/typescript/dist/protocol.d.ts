export type AnswerInfo = schemas.AnswerInfo;
export type Approval = schemas.Approval;
export type Custom = schemas.Custom;
export type EncryptionPolicy = schemas.EncryptionPolicy;
export type ErrorCode = schemas.ErrorCode;
export type Kept = schemas.Kept;
export type KeptChange = schemas.KeptChange;
export type Link = schemas.Link;
export type Member = schemas.Member;
export type Moderation = schemas.Moderation;
export type PresenceState = schemas.PresenceState;
export type Profile = schemas.Profile;
export type Reaction = schemas.Reactions;
export type Receipt = schemas.Receipt;
export type Refusal = schemas.ErrorReply;
export type ReportReason = schemas.ReportReason;
export type Role = schemas.RoleName;
export type RoomFile = schemas.RoomFile;
export type RoomPage = schemas.RoomPage;
export type RoomUpdate = schemas.RoomUpdate;
export type Session = schemas.ListedSession;
export type Settings = schemas.ConversationSettings;
export type Signal = schemas.Signal;
export type StreamDelta = schemas.StreamDelta;
export type ThreadMark = schemas.ThreadMark;
export type UploadRules = schemas.UploadRules;
export type Welcome = schemas.Welcome;
/**
 * A file of a message. `placeholder` is a ThumbHash in base64. Timeline items have it, `waveform` and `thumbnail_of` here;
 * events have them in `placeholders` and `media`.
 */
export type Attachment = schemas.FileAttachment & schemas.Media & {
    placeholder?: string;
};
/**
 * What a message says: `content`, or the five fields of an encrypted one, or attachments alone.
 */
export type Content = Omit<schemas.MessageContent, "attachments"> & Pick<schemas.Event, "thread"> & {
    attachments?: Attachment[];
};
export type NewFile = import("./files/types.js").NewFile;
/**
 * its picture is a file to send, or an attachment's index
 */
export type NewLink = Omit<Link, "picture"> & {
    picture?: NewFile | number;
};
/**
 * The app's own data, as protected as the text: it is inside the ciphertext, or else is merged into `custom`.
 */
export type WithPayload = {
    payload?: Custom;
};
export type NewMessage = Omit<Content, "link"> & WithPayload & {
    files?: NewFile[];
    link?: NewLink;
};
/**
 * What this client adds to the event of a disappearing message.
 */
export type Countdown = {
    /**
     * when it goes from this device at the latest, by `client.clock`
     */
    disappears_at_ms?: number | undefined;
    /**
     * its timer has not started
     */
    waits_for_reading?: boolean | undefined;
};
export type EventFields = Omit<schemas.Event, keyof Content> & Countdown;
export type Event = EventFields & Content;
export type RowPreview = Omit<schemas.ConversationPreview, "last_message"> & {
    last_message?: Event;
};
export type Row = Omit<schemas.ConversationRow, "preview"> & {
    preview?: RowPreview;
};
/**
 * Without the settings that are only for the app's back end.
 */
export type ConversationChange = Omit<schemas.ConversationChange, "settings"> & {
    settings?: Omit<schemas.SettingsChange, "type" | "closed" | "closed_reason" | "title" | "app_data" | "locked" | "hidden_until_message" | "encryption" | "app_owned" | "belongs_to" | "team">;
};
/**
 * A page from the server or from storage.
 */
export type HistoryPage = {
    events: Event[];
    last_seq: number;
    has_more?: boolean;
};
/**
 * A group that everybody in the user's team may join.
 */
export type OpenGroup = {
    conversation_id: string;
    name: string;
    members: number;
    description?: string;
    picture_url?: string;
    type?: string;
};
export type SignOut = schemas.SignOutScope | Session;
/**
 * A message (`conversation_id` and `message_id`), a user (`user_id`) or a conversation (`conversation_id` alone).
 */
export type ReportTarget = {
    conversation_id?: string;
    message_id?: string;
    user_id?: string | number;
};
import type * as schemas from "./schemas.generated.js";
