// What happened to a group, as a sentence. Pure.

import { APP_ID } from "../tertulia-client/index.js";
import { isolated } from "./names.js";
import { format, t, textLanguage } from "./texts.js";

/** @typedef {{ me: string, nameOf: (userId: string) => string }} Naming */
/** @typedef {NonNullable<ChatEvent["members"]>} Members */

/** More names than this become a number. */
const NAMES_MAX = 4;
const UNITS = { week: 604_800, day: 86_400, hour: 3_600, minute: 60 };

const idsOf = (/** @type {Members} */ members) => members.map((member) => member.user_id);

/**
 * @param {ChatEvent} event
 * @param {Naming} naming
 */
export function groupText({ kind, name = "", sender_id: sender, members = [], settings, merged }, naming) {
  const { me, nameOf } = naming;
  const person = (/** @type {string} */ id) => ({
    who: id === APP_ID ? t.theApp : nameOf(id),
    whoIsMe: String(id === me),
  });
  const isOnly = (/** @type {Members} */ some, /** @type {string} */ id) => some.length === 1 && some[0].user_id === id;
  const list = (/** @type {Members} */ some) => listOfNames(idsOf(some), me, nameOf);
  const roles = (/** @type {Members} */ some) =>
    some.map(({ user_id: id, role }) => format(t.hasRole, { ...person(id), role }));
  // An owner among those who left is the one who inherits the group.
  const heirs = kind === "left" ? members.filter(({ role }) => role === "owner") : [];
  const affected = members.filter((it) => !heirs.includes(it));
  const values = {
    ...person(sender),
    name: isolated(name),
    whom: list(affected),
    whomIsMe: String(isOnly(affected, me)),
  };
  if (merged) return format(t.merged, person(merged.into));
  switch (kind) {
    case "created": {
      const [created, added] = [format(t.created, values), members.filter((it) => it.user_id !== sender)];
      if (added.length === 0) return created;
      return format(t.web.createdWith, { created, names: list(added), onlyMe: String(isOnly(added, me)) });
    }
    case "renamed":
      return format(t.renamed, values);
    case "joined":
      return format(isOnly(affected, sender) ? t.joined : t.added, values);
    case "left":
      return [format(isOnly(affected, sender) ? t.left : t.removed, values), ...roles(heirs)].join(". ");
    case "role_changed":
      return roles(members).join(". ");
    case "updated":
      if (!settings?.disappear_after_s) return format(t.timerOff, values);
      return format(t.timerOn, {
        ...values,
        duration: durationText(settings.disappear_after_s),
        from: settings.disappear_from,
      });
    default:
      return "";
  }
}

/** `90 seconds`, `1 week`: in the largest unit that fits. */
export function durationText(/** @type {number} */ seconds) {
  const [unit, length] = Object.entries(UNITS).find(([, it]) => seconds % it === 0) ?? ["second", 1];
  return format(t.duration, { count: seconds / length, unit });
}

/**
 * “Ana, Bruno and you”.
 * @param {string[]} ids
 * @param {string} me
 * @param {Naming["nameOf"]} nameOf
 */
export function listOfNames(ids, me, nameOf) {
  const sorted = [...ids.filter((id) => id !== me), ...ids.filter((id) => id === me)];
  const shown = sorted.length > NAMES_MAX ? sorted.slice(0, NAMES_MAX - 1) : sorted;
  // Only English has one form of "you" for every place in a sentence.
  const texts = shown.map((id) => (id === me && textLanguage.startsWith("en") ? t.you.toLowerCase() : nameOf(id)));
  const last =
    sorted.length > shown.length ? format(t.others, { count: sorted.length - shown.length }) : (texts.pop() ?? "");
  const lastSound = /^h?[ií](?![aeo])/i.test(last) ? "i" : "other";
  return texts.length > 0 ? format(t.and, { first: texts.join(", "), last, lastSound }) : last;
}
