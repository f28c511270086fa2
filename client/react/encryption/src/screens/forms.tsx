// Components and hooks that the encryption sheets share.

import { useEffect, useRef, useState, type ReactNode } from "react";
import { ActivityIndicator, View } from "react-native";
import { Button, Text, useTheme } from "tertulia-react-native/screens";

import { useEncryption, type Encryption } from "../core";
import { useWords } from "./words";

/** Loads a value when it is mounted, when `key` or somebody's devices change, and after each action of `run`. */
export function useLoaded<T>(load: (encryption: Encryption) => Promise<T>, key = "") {
  const encryption = useEncryption();
  const [loaded, setLoaded] = useState<{ value?: T; error?: unknown }>({});
  const [action, setAction] = useState<{ isBusy?: boolean; error?: unknown }>({});
  const [turn, setTurn] = useState(0);
  const latest = useRef(load);
  useEffect(() => void (latest.current = load));
  useEffect(() => encryption?.on("devices", () => setTurn((it) => it + 1)), [encryption]);
  useEffect(() => {
    if (!encryption) return;
    let isWanted = true;
    latest.current(encryption).then(
      (value) => isWanted && setLoaded({ value }),
      (error) => isWanted && setLoaded({ error }),
    );
    return () => void (isWanted = false);
  }, [encryption, key, turn]);

  async function run(work: (encryption: Encryption) => unknown) {
    if (!encryption || action.isBusy) return;
    setAction({ isBusy: true });
    try {
      await work(encryption);
      setAction({});
    } catch (error) {
      setAction({ error });
    }
    setTurn((it) => it + 1);
  }
  return { value: loaded.value, error: action.error ?? loaded.error, isBusy: action.isBusy === true, run };
}

type Loaded = Pick<ReturnType<typeof useLoaded>, "value" | "error" | "isBusy" | "run">;

/** A sheet's content once it is loaded, with its progress and its last error. */
export function Form({ state: { value, error, isBusy, run }, children }: { state: Loaded; children?: ReactNode }) {
  const [{ explain, kit }, { colors }] = [useWords(), useTheme()];
  const isLoaded = value !== undefined;
  return (
    <View style={{ gap: 12, paddingHorizontal: 16, paddingVertical: 8 }}>
      {!!error && (
        <Text role="alert" size="small" tone="bad">
          {explain(error)}
        </Text>
      )}
      {isLoaded && children}
      {(isBusy || (!isLoaded && !error)) && <ActivityIndicator color={colors.accent} />}
      {!isLoaded && !!error && <Button kind="secondary" label={kit.retry} onPress={() => run(() => {})} />}
    </View>
  );
}

/** A number or a key, four groups to a line. */
export function Groups({ text, label }: { text: string; label: string }) {
  const { colors } = useTheme();
  const lines = text.replace(/((?:\w+[ -]){3}\w+)[ -]/g, "$1\n").replace(/[ -]/g, "  ");
  return (
    <View role="group" aria-label={label} style={{ padding: 12, borderRadius: 12, backgroundColor: colors.hover }}>
      <Text
        selectable
        size="title"
        maxFontSizeMultiplier={1.2}
        style={{ textAlign: "center", lineHeight: 32, writingDirection: "ltr", fontVariant: ["tabular-nums"] }}
      >
        {lines}
      </Text>
    </View>
  );
}
