/**
 * The first `characters` characters as people see them: a flag, or the emoji of a family, is one. Adds no ellipsis.
 * @param {string} text
 * @param {number} characters
 */
export function truncate(text: string, characters: number): string;
/** Whether a text is one to three emoji and nothing else. */
export function isLoneEmoji(text: string): boolean;
export function isSpace(character?: string): boolean;
export function isUnspaced(character?: string): boolean;
export function isWord(character?: string): boolean;
export function isSpacedWord(character?: string): boolean;
export function isOneOf(set: string, character?: string): boolean;
export function withoutControls(text: string): string;
