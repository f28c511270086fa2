// The marketplace without its chat: the account, the API, and a few elements.

import Storage from "expo-sqlite/kv-store";
import { createContext, useContext, useEffect, useMemo, useState, type ReactNode } from "react";
import { Platform, Pressable, Text, useColorScheme, View, type TextProps } from "react-native";

const API = process.env.EXPO_PUBLIC_API_URL ?? (Platform.OS === "web" ? "" : "http://127.0.0.1:3000");

export interface Item {
  id: string;
  title: string;
  price: number;
  picture: string;
  seller: string;
}

export const euros = (amount: number) => `${amount} €`;

export function useColors() {
  return useColorScheme() === "dark"
    ? { accent: "#7fd6c2", text: "#eceae6", page: "#1b1e24" }
    : { accent: "#0b6b58", text: "#211f1c", page: "#fffefc" };
}

interface Account {
  /** `null` for a guest. */
  user: string | null;
  setUser: (user: string | null) => void;
  post: <Answer>(path: string, body?: object) => Promise<Answer>;
}

const AccountContext = createContext<Account | null>(null);
export const useAccount = () => useContext(AccountContext) as Account;

export function AccountProvider({ children }: { children: ReactNode }) {
  const [user, setUser] = useState<string | null>();
  useEffect(() => void Storage.getItem("user").then(setUser), []);
  const account = useMemo(
    (): Account => ({
      user: user ?? null,
      setUser(to) {
        setUser(to);
        void (to ? Storage.setItem("user", to) : Storage.removeItem("user"));
      },
      async post(path, body = {}) {
        const headers = { "content-type": "application/json", authorization: `Bearer ${user}` };
        const response = await fetch(`${API}/api${path}`, { method: "POST", headers, body: JSON.stringify(body) });
        const answer = await response.json();
        if (!response.ok) throw Object.assign(new Error(answer.code), answer);
        return answer;
      },
    }),
    [user],
  );
  return user !== undefined && <AccountContext value={account}>{children}</AccountContext>;
}

export function useItems() {
  const [items, setItems] = useState<Item[]>([]);
  useEffect(() => void fetch(`${API}/api/items`).then(async (it) => setItems(await it.json()), console.warn), []);
  return items;
}

export function Page({ children }: { children: ReactNode }) {
  return <View style={{ flex: 1, gap: 16, padding: 16, backgroundColor: useColors().page }}>{children}</View>;
}

export function Label({ style, ...props }: TextProps) {
  return <Text {...props} style={[{ fontSize: 17, color: useColors().text }, style]} />;
}

export function Action({ label, onPress }: { label: string; onPress: () => void }) {
  const { accent, page } = useColors();
  return (
    <Pressable role="button" onPress={onPress} style={{ padding: 14, borderRadius: 24, backgroundColor: accent }}>
      <Label style={{ color: page, fontWeight: "600", textAlign: "center" }}>{label}</Label>
    </Pressable>
  );
}
