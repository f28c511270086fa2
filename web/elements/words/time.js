// Times as people read them, in their own language and zone.

import { currentLocale, format, t } from "./texts.js";

/** Follows the locale. */
function formatter(/** @type {Intl.DateTimeFormatOptions} */ options) {
  /** @type {Record<string, Intl.DateTimeFormat>} */
  const byLocale = {};
  return (/** @type {number} */ ms) =>
    (byLocale[currentLocale ?? ""] ??= new Intl.DateTimeFormat(currentLocale, options)).format(ms);
}

export const clockTime = formatter({ hour: "numeric", minute: "2-digit" });
export const exactTime = formatter({ dateStyle: "full", timeStyle: "medium" });
const weekday = formatter({ weekday: "long" });
const date = formatter({ day: "numeric", month: "short" });
const fullDate = formatter({ day: "numeric", month: "long", year: "numeric" });
const minute = formatter({ dateStyle: "medium", timeStyle: "short" });
const DAY_MS = 86_400_000;

/** Local days since some day, to compare by. */
export function dayOf(/** @type {number} */ ms) {
  const day = new Date(ms);
  return Math.floor((ms - day.getTimezoneOffset() * 60_000) / DAY_MS);
}

/** The values of a text with a time. Spanish chooses its article by the hour. */
export const timeValues = (/** @type {number} */ ms) => ({ time: clockTime(ms), hour: parseInt(clockTime(ms)) || 0 });
/** Of a recording, as in 1:05. */
export const lengthText = (/** @type {number} */ ms) =>
  `${Math.floor(ms / 60_000)}:${String(Math.floor(ms / 1000) % 60).padStart(2, "0")}`;
/** The end of a sanction, which may be later than any `Date`. */
export const endTime = (/** @type {number} */ ms) => minute(Math.min(ms, 8.64e15));

/** For the list: a time today, a weekday this week, a date before. */
export function shortTime(/** @type {number} */ ms, nowMs = Date.now()) {
  const age = dayOf(nowMs) - dayOf(ms);
  if (age <= 0) return clockTime(ms);
  if (age === 1) return t.yesterday;
  return age < 7 ? weekday(ms) : date(ms);
}

/** For the line between two days. */
export function dayTitle(/** @type {number} */ ms, nowMs = Date.now()) {
  const age = dayOf(nowMs) - dayOf(ms);
  if (age <= 0) return t.today;
  if (age === 1) return t.yesterday;
  return age < 7 ? weekday(ms) : fullDate(ms);
}

/** For a user who is offline. */
export function lastSeen(/** @type {number} */ ms, nowMs = Date.now()) {
  const age = dayOf(nowMs) - dayOf(ms);
  if (age <= 0) return format(t.lastSeenToday, timeValues(ms));
  return format(t.lastSeenOn, { date: age < 7 ? `${weekday(ms)}, ${clockTime(ms)}` : date(ms) });
}
