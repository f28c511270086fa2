/** The fields of a message's content. An edit replaces all of them. */
export const CONTENT: string[];
export function defaultSettings(): import("./schemas.generated.js").ConversationSettings;
export function defaultKept(): import("./schemas.generated.js").Kept;
