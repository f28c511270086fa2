// The public types, and the check of what an app passes. The options are described in `elements/base.js`.

import { COMPOSER_FEATURES } from "./tertulia-client/views/index.js";

/** @typedef {import("./tertulia-client/index.js").Conversation} Conversation */
/** @typedef {import("./tertulia-client/views/index.js").AnswerPart} AnswerPart */
/** @typedef {import("./tertulia-client/views/index.js").MessageRow} MessageRow */

/** @typedef {Partial<Pick<import("./elements/base.js").TertuliaElement, OptionName>>} Options */
/**
 * @typedef {keyof (typeof SHARED_TYPES & typeof OPTION_TYPES)} OptionName names both tables, because declaration files
 *   lose a spread
 */
/** @typedef {"loading" | "ready" | "signed-out" | "error"} Status */
/** @typedef {{ [key: string]: string | Translation | null | undefined }} Translation */

/**
 * @typedef {object} Problem
 * @property {string} code Such as `unauthorized` or `token_failed`.
 * @property {string} message For developers. It names the setting to check.
 * @property {import("./tertulia-client/index.js").CommandError["moderation"]} [ban] The sanction that bars the user.
 */

/**
 * @typedef {object} ChatPlace
 * @property {string} [id] A conversation's id. Without it, the list.
 * @property {"details" | "pins" | "thread" | "at" | "join"} [view] Without it, the messages.
 * @property {string} [messageId] For `thread`: its first message.
 * @property {number | string} [seq] For `at`: the message to show.
 * @property {string} [code] For `join`: the invitation.
 * @property {boolean} [replace] In `tertulia-open`: it corrects the last place, and needs no history entry.
 */

/**
 * @typedef {object} MessageType
 * @property {(props: { message: MessageRow, data: any }) => Node | string} Body Draws the inside of the bubble. If it throws, the message's text is shown.
 * @property {(data: any, message?: { text?: string }) => string} preview One line for the list, quotes and screen readers.
 * @property {boolean} [fromUsers] Takes the data from `payload` or `custom`, where any member can write anything. By default only the back end's `app_data` counts.
 */

/**
 * @typedef {object} PartProps
 * @property {AnswerPart} part As in the AI SDK's `UIMessage`. A model may have written any of its fields.
 * @property {MessageRow} message The answer.
 * @property {import("./tertulia-client/views/index.js").CardApproval} [approval] Of a tool call that needs it: `state`, `canDecide` and `decide(approved)`.
 * @property {Node} [previous] The last result for this part. Update and return it to keep its focus and state.
 */

/**
 * @typedef {object} MenuEntry
 * @property {string} id Of a built-in entry: the key of its text.
 * @property {string} label The entry's text.
 * @property {string} [icon] The name of a built-in icon, such as `flag`.
 * @property {string} [detail] Shown after the label.
 * @property {boolean} [isDanger] Shows it in red.
 * @property {() => unknown} run A rejection is shown to the user.
 */

/**
 * @typedef {{ type: "message", conversation: Conversation, message: MessageRow }
 *   | { type: "member", conversation: Conversation, userId: string }
 *   | { type: "conversation" | "details" | "attach", conversation: Conversation }
 *   | { type: "settings" }} MenuSubject
 */

/**
 * @typedef {object} LinkPreview
 * @property {string} title The page's title.
 * @property {string} [description] Shown below the title.
 * @property {import("./tertulia-client/files/index.js").NewFile} [picture] It is sent as an attachment, so that recipients fetch nothing from the site.
 */

/**
 * @typedef {object} ChatComposer
 * @property {string} text The draft. Setting it replaces what the user has typed.
 * @property {(files: File[]) => void} attach Adds files to the draft.
 * @property {(message?: string | import("./tertulia-client/index.js").NewMessage) => Promise<boolean>} send Sends the draft, or else this message, which leaves the draft. Resolves with whether it was queued.
 */

/**
 * @typedef {object} PersonProps
 * @property {string} userId The person.
 * @property {import("./tertulia-client/index.js").Profile | undefined} profile Its `app_data` is written only by your back end.
 * @property {import("./tertulia-client/index.js").Conversation} conversation Where the name is shown.
 * @property {string[]} marks The built-in marks: `host`, `bot`, `guest` and `disabledAccount`.
 */

/** These apply to all elements of the page, on whichever they are set. */
export const SHARED_TYPES = {
  url: ["string"],
  token: ["string", "function"],
  userId: ["string", "number"],
  client: ["object"],
  encryption: ["boolean", "object"],
  recoverySecret: ["function"],
  locale: ["string"],
  texts: ["object"],
  markup: ["boolean"],
  messageTypes: ["object"],
  partTypes: ["object"],
  personMark: ["function"],
  serviceWorker: ["string", "object"],
  pushKey: ["string"],
  notificationPage: ["string"],
};

/** What each option may be, besides `null` and `undefined`: a type, or a quoted value. */
export const OPTION_TYPES = {
  ...SHARED_TYPES,
  scheme: ['"light"', '"dark"'],
  direction: ['"ltr"', '"rtl"'],
  layout: ['"bubbles"', '"flat"', '"live"', '"overlay"', '"assistant"'],
  without: ["string", "array"],
  menu: ["function"],
  findPeople: ["function"],
  openLink: ["function"],
  linkPreview: ["function"],
  encryptedLinkPreviews: ["boolean"],
  placePicture: ["function"],
  reactions: ["array"],
  suggestions: ["array"],
  onSignIn: ["function"],
  inviteLink: ["function"],
};

/** Whether the layout is one for a live chat. */
export const isLive = (/** @type {Options} */ { layout }) => layout === "live" || layout === "overlay";

/** The option `without` as a list. */
export const featuresOff = (/** @type {Options} */ { without }) =>
  typeof without === "string" ? without.split(/[\s,]+/).filter(Boolean) : (without ?? []);

/** Describes the first invalid option; `undefined` if all are valid. */
export function invalidOption(/** @type {Options} */ options) {
  for (const [name, value] of Object.entries(options)) {
    if (!Object.hasOwn(OPTION_TYPES, name))
      return `\`${name}\` is not an option. These are: ${Object.keys(OPTION_TYPES).join(", ")}.`;
    const allowed = Reflect.get(OPTION_TYPES, name);
    const type = Array.isArray(value) ? "array" : value instanceof Promise ? "promise" : typeof value;
    if (value != null && !allowed.includes(type) && !(type === "string" && allowed.includes(`"${value}"`)))
      return `\`${name}\` must be ${allowed.join(" or ")}${type === "string" ? "" : `, not ${type}`}.`;
  }
  if (options.url && !/^(http|ws)s?:\/\/./i.test(options.url))
    return "`url` must be the router's address, such as https://chat.example.org.";
  const unknown = featuresOff(options).find((name) => !COMPOSER_FEATURES.some((it) => it === name));
  if (unknown) return `\`without\` has "${unknown}". It takes: ${COMPOSER_FEATURES.join(", ")}.`;
  if (options.client && !options.client.on) return "`client` must be the result of `await Client.open(…)`.";
  for (const [name, type] of Object.entries(options.messageTypes ?? {})) {
    if (typeof type?.Body !== "function" || typeof type.preview !== "function")
      return `\`messageTypes.${name}\` needs the functions \`Body\` and \`preview\`.`;
  }
  for (const [name, type] of Object.entries(options.partTypes ?? {})) {
    if (!/^(tool|data)-/.test(name)) return `\`partTypes\` has "${name}". Its keys begin with "tool-" or "data-".`;
    if (typeof type !== "function") return `\`partTypes.${name}\` must be a function.`;
  }
  return undefined;
}
