// `tertulia-client/text`: the rules for what people type. Pure.

export { isLoneEmoji, truncate, withoutControls } from "./characters.js";
export { fold, matches } from "./folding.js";
export { hostOf } from "./hosts.js";
export { findMentions, suggestMentions, typedMention } from "./mentions.js";
export { linksOf, parse, plainText } from "./parse.js";
export { textOf } from "./tree.js";

/** @typedef {import("./tree.js").Markup} Markup */
/** @typedef {import("./tree.js").MarkupNode} MarkupNode */
/** @typedef {import("./mentions.js").Mentionable} Mentionable */
