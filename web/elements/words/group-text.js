// What happened to a group, as a sentence. Pure.

import { APP_ID } from "../tertulia-client/model/ids.js";
import { APP_NAME, isolated } from "./names.js";

/** `nameOf` gives the name of anybody but `me`. @typedef {{ me: string, nameOf: (userId: string) => string }} Naming */
/** @typedef {NonNullable<ChatEvent["members"]>} Members */

/** More names than this become a number. */
const NAMES_MAX = 4;
const ROLES = { member: "a plain member", admin: "an admin", owner: "an owner" };
const UNITS = { week: 604_800, day: 86_400, hour: 3_600, minute: 60 };

const idsOf = (/** @type {Members} */ members) => members.map((member) => member.user_id);

/**
 * @param {ChatEvent} event
 * @param {Naming} naming
 */
export function groupText({ kind, name = "", sender_id: sender, members = [], settings, merged }, naming) {
  const { me, nameOf } = naming;
  const who = sender === APP_ID ? APP_NAME : sender === me ? "You" : nameOf(sender);
  const list = (/** @type {Members} */ some) => names(idsOf(some), me, nameOf);
  if (merged)
    return `Another account was merged into ${merged.into === me ? "yours" : `that of ${nameOf(merged.into)}`}`;
  switch (kind) {
    case "created": {
      const added = list(members.filter((member) => member.user_id !== sender));
      return `${who} created the group “${isolated(name)}”${added ? ` with ${added}` : ""}`;
    }
    case "renamed":
      return `${who} named the group “${isolated(name)}”`;
    case "joined":
      return members[0]?.user_id === sender ? `${who} joined` : `${who} added ${list(members)}`;
    case "left": {
      const gone = members.filter((member) => member.role !== "owner");
      const text = gone.length === 1 && gone[0].user_id === sender ? `${who} left` : `${who} removed ${list(gone)}`;
      const heir = members.find((member) => member.role === "owner")?.user_id;
      return heir ? `${text}. ${heir === me ? "You are" : `${nameOf(heir)} is`} the owner now` : text;
    }
    case "role_changed":
      return members.map((member) => `${who} made ${list([member])} ${ROLES[member.role] ?? member.role}`).join(". ");
    case "updated": {
      if (!settings?.disappear_after_s) return `${who} turned off disappearing messages`;
      const start = settings.disappear_from === "reading" ? "read" : "sent";
      return `${who} set messages to disappear ${durationText(settings.disappear_after_s)} after they are ${start}`;
    }
    default:
      return "";
  }
}

/** `90 seconds`, `1 week`: in the largest unit that fits. */
export function durationText(/** @type {number} */ seconds) {
  const [unit, length] = Object.entries(UNITS).find(([, it]) => seconds % it === 0) ?? ["second", 1];
  return `${seconds / length} ${unit}${seconds === length ? "" : "s"}`;
}

/**
 * “Ana, Bruno and you”.
 * @param {string[]} ids
 * @param {string} me
 * @param {Naming["nameOf"]} nameOf
 */
export function names(ids, me, nameOf) {
  const sorted = [...ids.filter((id) => id !== me), ...ids.filter((id) => id === me)];
  const shown = sorted.length > NAMES_MAX ? sorted.slice(0, NAMES_MAX - 1) : sorted;
  const texts = shown.map((id) => (id === me ? "you" : nameOf(id)));
  if (sorted.length > shown.length) texts.push(`${sorted.length - shown.length} others`);
  return texts.length > 1 ? `${texts.slice(0, -1).join(", ")} and ${texts.at(-1)}` : (texts[0] ?? "");
}
