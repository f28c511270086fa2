// Stands in for an app's own sign-in, against a cluster whose development sign-in is on.

import { useEffect, useState, type ReactNode } from "react";
import { StyleSheet, TextInput } from "react-native";
import { memoryStorage, type KeyValueStorage } from "tertulia-client";

import { defaultModules } from "./expo";
import { Notice, useNoticeColors } from "./notice";
import type { BackgroundAccount } from "./props";
import { asError } from "./registration";
import { withStorage } from "./storage";

const STORAGE_NAME = "tertulia-dev";
const TIMEOUT_MS = 10_000;

interface User {
  user_id: string;
  name: string;
}

export interface DevAccount {
  userId: string;
  token: () => Promise<string>;
  signOut: () => void;
}

/** Asks for any name, and remembers it so that the app also starts offline. */
export function DevSignIn({ url, children }: { url: string; children: (account: DevAccount) => ReactNode }) {
  const [user, setUser] = useState<User | null>();
  const [name, setName] = useState("");
  const [detail, setDetail] = useState("This is a development cluster. Sign in with any name.");
  const colors = useNoticeColors();
  const fail = (error: unknown) => setDetail(asError(error).message);

  useEffect(() => {
    storedUser().then(setUser, () => setUser(null));
  }, []);

  async function become(user: User | null) {
    await stored((storage) => storage.set("user", JSON.stringify(user))).catch(console.warn);
    setUser(user);
  }

  if (user === undefined) return null;
  if (user) return children({ ...credentialsOf(url, user), signOut: () => void become(null) });

  const submit = () => void logIn(url, name).then((answer) => become(answer.user), fail);
  return (
    <Notice title="Tertulia" detail={detail} action="Sign in" onPress={submit}>
      <TextInput
        aria-label="Name"
        placeholder="Name"
        placeholderTextColor={colors.muted}
        autoCapitalize="none"
        autoCorrect={false}
        autoFocus
        value={name}
        onChangeText={setName}
        onSubmitEditing={submit}
        style={[styles.field, { color: colors.text, borderColor: colors.muted }]}
      />
    </Notice>
  );
}

/** The user whom `DevSignIn` remembers, for `defineBackgroundAccount`. */
export async function storedDevAccount(url: string): Promise<BackgroundAccount | null> {
  const user = await storedUser();
  return user && { url, ...credentialsOf(url, user) };
}

const credentialsOf = (url: string, user: User) => ({
  userId: user.user_id,
  token: async () => (await logIn(url, user.name)).token,
});

const storedUser = () => stored<User | null>(async (storage) => JSON.parse((await storage.get("user")) ?? "null"));

function stored<T>(work: (storage: KeyValueStorage) => Promise<T>) {
  const { openDatabase } = defaultModules(STORAGE_NAME);
  return openDatabase ? withStorage(openDatabase, { name: STORAGE_NAME }, console.warn, work) : work(memoryStorage());
}

async function logIn(url: string, typed: string): Promise<{ token: string; user: User }> {
  // As in the chat page, "José Luis" is jose-luis.
  const name = typed
    .toLowerCase()
    .normalize("NFKD")
    .replace(/\p{M}/gu, "")
    .replace(/[^\p{L}\p{N}_-]+/gu, " ")
    .trim()
    .replace(/ /g, "-");
  const abort = new AbortController();
  const timer = setTimeout(() => abort.abort(), TIMEOUT_MS);
  const request = {
    method: "POST",
    headers: { "content-type": "application/json" },
    body: JSON.stringify({ name }),
    signal: abort.signal,
  };
  const response = await fetch(`${url.replace(/\/+$/, "")}/v1/dev/login`, request).catch(() => null);
  clearTimeout(timer);
  if (!response) throw new Error(`${url} does not answer. On a phone, use the address that scripts/up --lan prints.`);
  if (response.status === 404) throw new Error(`The development sign-in is off at ${url}.`);
  const answer = await response.json().catch(() => ({}));
  if (!answer.token) throw new Error(answer.message ?? `${url} gave no token (status ${response.status}).`);
  return answer;
}

const styles = StyleSheet.create({
  field: { minHeight: 48, borderWidth: 1, borderRadius: 12, paddingHorizontal: 14, fontSize: 17 },
});
