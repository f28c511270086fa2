// Keeps users' text from turning the direction of what is around it.

import { withoutControls } from "tertulia-client/text";

const RIGHT_TO_LEFT = /[\u0590-\u08ff\u200f\ufb1d-\ufdff\ufe70-\ufefc]/;

export const hasRightToLeft = (text: string) => RIGHT_TO_LEFT.test(text);

export const startsRightToLeft = (text: string) => hasRightToLeft(/\p{L}/u.exec(text)?.[0] ?? "");

/** A name for the middle of a sentence. */
export const isolated = (name: string) =>
  hasRightToLeft(name) ? `\u2068${withoutControls(name)}\u2069` : withoutControls(name);
