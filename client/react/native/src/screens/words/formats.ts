// Times and sizes, with only those parts of `Intl` that Hermes has.

import { useSyncExternalStore } from "react";
import { AppState } from "react-native";

import type { Texts, Unit } from "./texts";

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

export function validLocale(locale: string) {
  try {
    return Intl.getCanonicalLocales(locale.replace(/_/g, "-"))[0];
  } catch {
    return undefined;
  }
}

export interface Clock {
  /** By default as the language has it. */
  uses24HourClock?: boolean;
  /** The device's. Times follow it anyway; a change of it renders them again. */
  timeZone?: string;
}

export function formatsOf(locale: string, texts: Texts, { uses24HourClock }: Clock) {
  const formatter = (options: Intl.DateTimeFormatOptions) => {
    let cached: { offset: number; format: Intl.DateTimeFormat } | undefined;
    return (ms: number) => {
      // A formatter keeps the time zone in which it was made.
      const offset = new Date().getTimezoneOffset();
      if (cached?.offset !== offset) cached = { offset, format: new Intl.DateTimeFormat(locale, options) };
      return cached.format.format(Math.min(ms, LAST_DATE_MS));
    };
  };
  const cycle = uses24HourClock !== undefined && ({ hourCycle: uses24HourClock ? "h23" : "h12" } as const);
  const clock = formatter({ hour: "numeric", minute: "2-digit", ...cycle });
  const weekday = formatter({ weekday: "long" });
  const date = formatter({ day: "numeric", month: "short" });
  const fullDate = formatter({ day: "numeric", month: "short", year: "numeric" });
  const pastDate = (ms: number, today: number) => (today - dayOf(ms) < 300 ? date : fullDate)(ms);
  const day = (ms: number, today: number) => {
    const age = today - dayOf(ms);
    if (age <= 1) return age === 1 ? texts.yesterday : texts.today;
    return age < 7 ? weekday(ms) : pastDate(ms, today);
  };
  return {
    clock,
    day,
    short: (ms: number, today: number) => (dayOf(ms) >= today ? clock(ms) : day(ms, today)),
    exact: (ms: number) => `${fullDate(ms)}, ${clock(ms)}`,
    lastSeen: (ms: number, today: number) =>
      dayOf(ms) >= today ? texts.lastSeenToday(clock(ms)) : texts.lastSeenOn(pastDate(ms, today)),
    duration(seconds: number) {
      const [unit, length] = UNITS.find(([, it]) => seconds % it === 0) ?? ["second", 1];
      return texts.duration(seconds / length, unit);
    },
    /** Of a recording, as in 1:05. */
    length(ms: number) {
      const seconds = Math.floor(ms / 1000);
      return `${Math.floor(seconds / 60)}:${String(seconds % 60).padStart(2, "0")}`;
    },
    size(bytes: number) {
      // What would be rounded to 1,000 takes the next unit.
      const power = Math.min(3, Math.floor(Math.log10(Math.max(1, bytes / 0.99995)) / 3));
      return `${(bytes / 1000 ** power).toLocaleString(locale, { maximumFractionDigits: 1 })} ${["B", "kB", "MB", "GB"][power]}`;
    },
  };
}
