// The phone's clock.

import { useSyncExternalStore } from "react";
import { AppState } from "react-native";
import { localDayOf } from "tertulia-client/views";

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
    () => localDayOf(Date.now()),
    () => 0,
  );

export interface Clock {
  /** By default as the language has it. */
  uses24HourClock?: boolean;
  /** The device's. Times follow it anyway; a change of it renders them again. */
  timeZone?: string;
}
