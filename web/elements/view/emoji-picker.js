// Chooses an emoji by group or by name.

import { preferences } from "../model/preferences.js";
import { matches } from "../tertulia-client/text/index.js";
import { button, composes, fill, h } from "../ui/dom.js";
import { moveFocus } from "../ui/focus.js";
import { choosing, openPopup } from "../ui/menu.js";
import EMOJI from "../vendor/emoji.js";
import { t } from "../words/texts.js";

/** @typedef {{ emoji: string, name: string }} Emoji */

const COLUMNS = 8;
const RECENT_MAX = 2 * COLUMNS;
const FOUND_MAX = 20 * COLUMNS;

/**
 * @param {Element} anchor
 * @param {(emoji: string) => void} picked
 */
export function showEmojiPicker(anchor, picked) {
  const groups = parseGroups();
  const all = [...groups.values()].flat();
  const { recentEmoji } = preferences.values;
  const recent = recentEmoji.flatMap((it) => all.find(({ emoji }) => emoji === it) ?? []);
  const pick = (/** @type {string} */ emoji) => {
    preferences.set({ recentEmoji: [...new Set([emoji, ...recentEmoji])].slice(0, RECENT_MAX) });
    picked(emoji);
  };
  const title = h("p", { class: "eyebrow", role: "status" });
  const grid = rovingGroup("emoji-grid", t.web.emoji, COLUMNS);
  const show = (/** @type {string} */ name, /** @type {Emoji[]} */ list) => {
    title.textContent = list.length > 0 ? name : t.noResults;
    fill(
      grid,
      ...list.map((it, index) =>
        emojiButton(
          it,
          index,
          choosing(() => pick(it.emoji)),
        ),
      ),
    ).scrollTop = 0;
  };
  const [[firstName, firstGroup]] = groups;
  const showStart = () =>
    show(recent.length > 0 ? `${t.emojiGroups.frequent}, ${firstName}` : firstName, [
      ...new Set([...recent, ...firstGroup]),
    ]);
  const find = () => {
    const typed = input.value.trim();
    const found = all.filter(({ emoji, name }) => emoji === typed || matches(name, typed));
    return typed ? show(t.search, found.slice(0, FOUND_MAX)) : showStart();
  };
  const onkeydown = (/** @type {KeyboardEvent} */ event) => {
    if (composes(event) || (event.key !== "Enter" && event.key !== "ArrowDown")) return;
    event.preventDefault();
    grid.querySelector("button")?.[event.key === "Enter" ? "click" : "focus"]();
  };
  const input = h("input", {
    type: "text",
    placeholder: t.searchEmoji,
    "aria-label": t.searchEmoji,
    autocomplete: "off",
    oninput: find,
    onkeydown,
  });
  const tabs = [...groups].map(([name, list], index) =>
    emojiButton({ emoji: list[0].emoji, name }, index, () => show(name, list)),
  );
  showStart();
  openPopup(
    anchor,
    t.web.emoji,
    h(
      "div",
      { class: "emoji-picker" },
      input,
      title,
      grid,
      fill(rovingGroup("emoji-tabs", t.web.emojiGroups, 1), ...tabs),
    ),
  );
}

/** @returns {Map<string, Emoji[]>} */
function parseGroups() {
  const parse = (/** @type {string} */ entry) => ({
    emoji: entry.split(" ")[0],
    name: entry.slice(entry.indexOf(" ") + 1),
  });
  // The texts are in Unicode's order, after the one for frequently used emoji.
  const titles = Object.values(t.emojiGroups).slice(1);
  return new Map(Object.values(EMOJI).map((entries, index) => [titles[index], entries.split("|").map(parse)]));
}

/**
 * One stop for the Tab key; arrow keys move inside.
 * @param {string} className
 * @param {string} label
 * @param {number} columns
 */
function rovingGroup(className, label, columns) {
  const onkeydown = (/** @type {KeyboardEvent} */ event) => {
    const buttons = [...group.querySelectorAll("button")];
    const next = moveFocus(event, buttons, { columns });
    if (next) for (const it of buttons) it.tabIndex = it === next ? 0 : -1;
  };
  const group = h("div", { class: className, role: "group", "aria-label": label, onkeydown });
  return group;
}

/**
 * @param {Emoji} emoji
 * @param {number} index
 * @param {(event: Event) => void} onclick
 */
function emojiButton({ emoji, name }, index, onclick) {
  return button({ class: "emoji", "aria-label": name, title: name, tabindex: index === 0 ? 0 : -1, onclick }, emoji);
}
