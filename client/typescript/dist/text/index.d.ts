export { hostOf } from "./hosts.js";
export { textOf } from "./tree.js";
export type Markup = import("./tree.js").Markup;
export type MarkupNode = import("./tree.js").MarkupNode;
export type Mentionable = import("./mentions.js").Mentionable;
export { isLoneEmoji, truncate, withoutControls } from "./characters.js";
export { fold, matches } from "./folding.js";
export { findMentions, suggestMentions, typedMention } from "./mentions.js";
export { linksOf, parse, plainText } from "./parse.js";
