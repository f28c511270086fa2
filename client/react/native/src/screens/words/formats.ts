// Times and sizes, with only those parts of `Intl` that Hermes has.

import { useSyncExternalStore } from "react";
import { AppState } from "react-native";

import type { Texts, Unit } from "./english";

const UNITS: [Unit, number][] = [
  ["week", 604_800],
  ["day", 86_400],
  ["hour", 3_600],
  ["minute", 60],
];
const LAST_DATE_MS = 8.64e15;

const dayOf = (ms: number) => Math.floor((ms - new Date(ms).getTimezoneOffset() * 60_000) / 86_400_000);

function watchDay(changed: () => void) {
  const timer = setInterval(changed, 60_000);
  const subscription = AppState.addEventListener("change", changed);
  return () => {
    clearInterval(timer);
    subscription?.remove();
  };
}

/** Renders again after midnight, when "Today" becomes "Yesterday". */
export const useToday = () =>
  useSyncExternalStore(
    watchDay,
    () => dayOf(Date.now()),
    () => 0,
  );

function validLocale(locale: string) {
  try {
    return Intl.getCanonicalLocales(locale.replace(/_/g, "-"))[0];
  } catch {
    return undefined;
  }
}

export function formatsOf(wanted: string, texts: Texts) {
  const locale = validLocale(wanted);
  const formatter = (options: Intl.DateTimeFormatOptions) => {
    let format: Intl.DateTimeFormat | undefined;
    return (ms: number) => (format ??= new Intl.DateTimeFormat(locale, options)).format(Math.min(ms, LAST_DATE_MS));
  };
  const clock = formatter({ hour: "numeric", minute: "2-digit" });
  const weekday = formatter({ weekday: "long" });
  const date = formatter({ day: "numeric", month: "short" });
  const fullDate = formatter({ day: "numeric", month: "short", year: "numeric" });
  const day = (ms: number, today: number) => {
    const age = today - dayOf(ms);
    if (age <= 1) return age === 1 ? texts.yesterday : texts.today;
    return (age < 7 ? weekday : age < 300 ? date : fullDate)(ms);
  };
  return {
    clock,
    day,
    short: (ms: number, today: number) => (dayOf(ms) >= today ? clock(ms) : day(ms, today)),
    exact: (ms: number) => `${fullDate(ms)}, ${clock(ms)}`,
    lastSeen: (ms: number, today: number) =>
      dayOf(ms) >= today ? texts.lastSeenToday(clock(ms)) : texts.lastSeenOn(date(ms)),
    duration(seconds: number) {
      const [unit, length] = UNITS.find(([, it]) => seconds % it === 0) ?? ["second", 1];
      return texts.duration(seconds / length, unit);
    },
    size(bytes: number) {
      const power = Math.min(3, Math.floor(Math.log10(Math.max(1, bytes)) / 3));
      return `${(bytes / 1000 ** power).toLocaleString(locale, { maximumFractionDigits: 1 })} ${["B", "kB", "MB", "GB"][power]}`;
    },
  };
}
