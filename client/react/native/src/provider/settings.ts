// The phone's language, clock and time zone. The user can change them while the app is in the background.

import { useEffect, useState } from "react";
import { AppState } from "react-native";

import { systemLocale } from "./context";
import { defaultSettings } from "./expo";
import { overridden, type ModuleOverrides } from "./modules";

export function readSettings(overrides?: ModuleOverrides) {
  const { locale, clock } = overridden(defaultSettings, overrides);
  const { uses24HourClock, timeZone = new Intl.DateTimeFormat().resolvedOptions().timeZone } = clock?.() ?? {};
  return { locale: locale?.() ?? systemLocale(), uses24HourClock, timeZone };
}

export function useSettings({ locale, clock }: ModuleOverrides = {}) {
  const [settings, setSettings] = useState(() => readSettings({ locale, clock }));
  useEffect(() => {
    const subscription = AppState.addEventListener("change", (state) => {
      if (state !== "active") return;
      const now = readSettings({ locale, clock });
      setSettings((before) => (JSON.stringify(before) === JSON.stringify(now) ? before : now));
    });
    return () => subscription?.remove();
  }, [locale, clock]);
  return settings;
}
