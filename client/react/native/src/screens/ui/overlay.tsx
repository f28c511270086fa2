// Sheets, the photo viewer and toasts. They are plain views: iOS cannot present a picker while a `Modal` is closing.

import { createContext, useContext, useEffect, useMemo, useState, type ReactNode } from "react";
import { AccessibilityInfo, Animated, BackHandler, Keyboard, Platform, View } from "react-native";
import { useSafeAreaInsets } from "react-native-safe-area-context";
import { leftOutText, notifyErrorText } from "tertulia-client/views";
import { useClient, useClientEvent } from "tertulia-react";

import { part } from "../parts";
import { MEASURES } from "../style/design";
import { layout, themed, useDirected } from "../style/theme";
import { useTexts } from "../words/context";
import { errorText } from "../words/sentences";
import { useEntrance } from "./motion";
import { useStable } from "./stable";
import { Boundary } from "./states";
import { Text } from "./Text";

const TOAST_MS = 4_000;

export interface Overlay {
  /** Replaces what is open. `close(subject)` closes only what was opened with that subject. */
  open: (content: ReactNode, subject?: string) => void;
  close: (subject?: string) => void;
  toast: (text: string) => void;
  /** Runs an action, and tells the user if it fails. */
  attempt: (action: () => unknown) => Promise<void>;
}

const OverlayContext = createContext<Overlay | null>(null);

export function useOverlay(): Overlay {
  const overlay = useContext(OverlayContext);
  if (!overlay) throw new Error("Tertulia's screens must be inside <ScreensProvider> or <Messenger>");
  return overlay;
}

/** Android's back button. The handler that was enabled last gets it. */
export function useBackButton(enabled: boolean, onBack: () => void) {
  const back = useStable(onBack);
  useEffect(() => {
    if (!enabled || Platform.OS === "web") return;
    const subscription = BackHandler.addEventListener("hardwareBackPress", () => {
      back();
      return true;
    });
    return () => subscription.remove();
  }, [enabled, back]);
}

/** Props that take a view out of reach of screen readers and keyboards. */
export const covered = (isCovered: boolean) => ({
  "aria-hidden": isCovered,
  ...(Platform.OS === "web" ? { inert: isCovered } : { collapsable: false }),
});

let opened = 0;

export function OverlayHost({ children }: { children: ReactNode }) {
  const t = useTexts();
  const [shown, setShown] = useState<{ key: number; content: ReactNode; subject?: string } | null>(null);
  const [toast, setToast] = useState<{ text: string } | null>(null);
  const overlay = useMemo<Overlay>(
    () => ({
      open(content, subject) {
        Keyboard.dismiss();
        setShown({ key: opened++, content, subject });
      },
      close: (subject) => setShown((it) => (subject && it?.subject !== subject ? it : null)),
      toast: (text) => setToast({ text }),
      async attempt(action) {
        try {
          await action();
        } catch (error) {
          const text = errorText(t, error);
          if (text === t.errorHint) console.warn(error);
          setToast({ text });
        }
      },
    }),
    [t],
  );
  useEffect(() => {
    if (!toast) return;
    AccessibilityInfo.announceForAccessibility(toast.text);
    const timer = setTimeout(() => setToast(null), TOAST_MS);
    return () => clearTimeout(timer);
  }, [toast]);
  useBackButton(shown !== null, overlay.close);
  useClientEvent("stopped", () => overlay.close());
  // Close the overlay when the client changes, so that the next user sees nothing of the previous one.
  const client = useClient();
  useEffect(() => () => setShown(null), [client]);
  useClientEvent("leftOut", (userIds) => overlay.toast(leftOutText(client, t, userIds)));
  useClientEvent("notifyRefused", (error) => overlay.toast(notifyErrorText(t, error)));
  const directed = useDirected(layout.cover);
  return (
    <OverlayContext value={overlay}>
      <View style={layout.fill} {...covered(shown !== null)}>
        {children}
      </View>
      {shown && (
        <View key={shown.key} {...directed} accessibilityViewIsModal onAccessibilityEscape={() => overlay.close()}>
          <Boundary>{shown.content}</Boundary>
        </View>
      )}
      {toast && <Toast text={toast.text} />}
    </OverlayContext>
  );
}

const Toast = part("Toast", function Toast({ text }) {
  const top = useSafeAreaInsets().top + MEASURES.bar + 12;
  return (
    <Animated.View role="alert" style={[useStyles().toast, { top }, useEntrance(0, -12)]}>
      <Text size="small" tone="panel" style={layout.centerText}>
        {text}
      </Text>
    </Animated.View>
  );
});

const useStyles = themed(({ colors }) => ({
  toast: {
    position: "absolute",
    alignSelf: "center",
    maxWidth: "90%",
    paddingHorizontal: 16,
    paddingVertical: 10,
    borderRadius: 20,
    backgroundColor: colors.text,
    pointerEvents: "none",
  },
}));
