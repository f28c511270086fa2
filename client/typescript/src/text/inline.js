// The markup within one line: code, labelled links and emphasis. `crates/wire/src/markup/inline.rs` has the same rules.

import { isOneOf, isSpace, isSpacedWord, isWord } from "./characters.js";
import { clusterAt, emphasize } from "./emphasis.js";
import { asciiHostOf } from "./hosts.js";
import { hostNoteOf } from "./tree.js";

/** @typedef {import("./tree.js").Markup} Markup */

const ADDRESS_START = /^(?:https?:\/\/|www\.)/i;
const ADDRESS_END = /[\s`\]<>"\u3000-\u303f\uff00-\uff65]/;

/** @returns {Markup[]} */
export function parseLine(/** @type {string} */ text) {
  if (!/[*_~`[]/.test(text)) return [text];
  const line = Array.from(text);
  const partners = backtickPartners(line);
  /** @type {(Markup | import("./emphasis.js").Cluster)[]} */
  const tokens = [];
  const slice = (/** @type {number} */ start, /** @type {number} */ end) => line.slice(start, end).join("");
  /** Where the `[` of a possible label is among the tokens. */
  let bracket = -1;
  for (let at = 0, end; at < line.length; at = end) {
    const [before, character] = [line[at - 1], line[at]];
    end = at + 1;
    if (isOneOf("*_~", character)) {
      end = endOfRun(line, at, "*_~");
      tokens.push(clusterAt(line, at, end));
      continue;
    }
    if (character === "`") {
      end = endOfRun(line, at, "`");
      const closing = partners.get(at);
      // People also type a backtick as an apostrophe.
      if (closing !== undefined && before !== "\\" && !isSpacedWord(before)) {
        const [code, after] = [slice(end, closing), closing + end - at];
        if (code.trim() && !(isSpacedWord(line[closing - 1]) && isSpacedWord(line[after]))) {
          tokens.push({ tag: "code", children: [code] });
          end = after;
          continue;
        }
      }
    } else if (character === "[") {
      bracket = isOneOf("!\\", before) || isSpacedWord(before) ? -1 : tokens.length;
    } else if (character === "]") {
      const [start, closing] = [bracket, bracket < 0 ? -1 : closingParenthesis(line, end)];
      const url = closing < 0 ? "" : slice(end + 1, closing);
      bracket = -1;
      if (asciiHostOf(url) && tokens.slice(start + 1).some((token) => typeof token !== "string" || !isSpace(token))) {
        /** @type {Markup} */
        const link = { tag: "a", value: url, children: emphasize(tokens.splice(start).slice(1)) };
        tokens.push(link, hostNoteOf(link));
        end = closing + 1;
        continue;
      }
    } else if (isOneOf("hHwW", character) && !isSpacedWord(before) && ADDRESS_START.test(slice(at, at + 8))) {
      end = endOfAddress(line, at);
    }
    tokens.push(slice(at, end));
  }
  return emphasize(tokens);
}

/**
 * @param {string[]} line
 * @param {number} at
 * @param {string} set
 */
function endOfRun(line, at, set) {
  while (isOneOf(set, line[at])) at++;
  return at;
}

/** For each run of backticks, where the next one of the same length starts. */
function backtickPartners(/** @type {string[]} */ line) {
  /** @type {Map<number, number>[]} */
  const [partners, lastOfLength] = [new Map(), new Map()];
  for (let at = line.indexOf("`"), end; at >= 0; at = line.indexOf("`", end)) {
    end = endOfRun(line, at, "`");
    const last = lastOfLength.get(end - at);
    if (last !== undefined) partners.set(last, at);
    lastOfLength.set(end - at, at);
  }
  return partners;
}

/**
 * Where the parenthesis at `start` closes, or -1. An address has no spaces, and one level of parentheses at most.
 * @param {string[]} line
 * @param {number} start
 */
function closingParenthesis(line, start) {
  if (line[start] !== "(") return -1;
  for (let at = start, depth = 0; !isSpace(line[at]) && depth <= 2; at++) {
    if (line[at] === "(") depth++;
    if (line[at] === ")" && --depth === 0) return at;
  }
  return -1;
}

/**
 * Marks inside an address are part of it. Those after its last letter or digit may end an emphasis.
 * @param {string[]} line
 * @param {number} start
 */
function endOfAddress(line, start) {
  let end = start;
  for (let at = start; at < line.length && !ADDRESS_END.test(line[at]); at++) {
    if (line[at] === "*" && line[at + 1] === "*") break;
    if (isWord(line[at])) end = at + 1;
  }
  return end;
}
