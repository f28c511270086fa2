// The phone app of ../app.py. The back end opens and closes conversations; this app only shows them.

import { StatusBar } from "expo-status-bar";
import { useEffect, useState } from "react";
import { Alert, BackHandler, Button, StyleSheet, TextInput, useColorScheme, View } from "react-native";
import { SafeAreaProvider, SafeAreaView } from "react-native-safe-area-context";
import { TertuliaProvider, useNotificationTap, usePush } from "tertulia-react-native";
import { Chat, ConversationList, ScreensProvider } from "tertulia-react-native/screens";

const chatUrl = process.env.EXPO_PUBLIC_TERTULIA_URL ?? "http://127.0.0.1:8001";
const appUrl = process.env.EXPO_PUBLIC_APP_URL ?? "http://127.0.0.1:5000";
// In place of the app's own sign-in. Never build a token into an app that you ship.
const account = { id: process.env.EXPO_PUBLIC_APP_USER ?? "", token: process.env.EXPO_PUBLIC_APP_TOKEN };

async function backEnd(method: string, path: string) {
  const response = await fetch(appUrl + path, { method, headers: { authorization: `Bearer ${account.token}` } });
  if (!response.ok) throw new Error(`The server answered ${response.status}.`);
  return response.status === 204 ? {} : response.json();
}

const chatToken = async () => (await backEnd("POST", "/chat/token")).token;

export default function App() {
  return (
    <TertuliaProvider url={chatUrl} userId={account.id} token={chatToken} push={{ ask: false }}>
      <ScreensProvider>
        <Matches />
        <StatusBar />
      </ScreensProvider>
    </TertuliaProvider>
  );
}

function Matches() {
  const [openId, setOpenId] = useState<string | null>(null);
  useNotificationTap((tap) => setOpenId(tap.conversationId));
  useEffect(() => {
    const back = BackHandler.addEventListener("hardwareBackPress", () => {
      setOpenId(null);
      return openId !== null;
    });
    return () => back.remove();
  }, [openId]);

  if (openId) return <Chat key={openId} conversationId={openId} onBack={() => setOpenId(null)} />;
  return (
    <View style={styles.page}>
      <Likes />
      <SafeAreaProvider>
        <ConversationList onOpen={setOpenId} />
      </SafeAreaProvider>
    </View>
  );
}

function Likes() {
  const [name, setName] = useState("");
  const push = usePush();
  const colors = useColorScheme() === "dark" ? styles.dark : styles.light;
  const person = encodeURIComponent(name.trim());

  async function updateLike(method: "PUT" | "DELETE") {
    try {
      await backEnd(method, `/likes/${person}`);
      setName("");
      // After a like, the user has a reason to allow notifications.
      if (push.status === "undetermined") await push.enable();
    } catch (error) {
      Alert.alert("That did not work", String(error));
    }
  }

  return (
    <SafeAreaView edges={["top", "left", "right"]} style={[styles.bar, colors]}>
      <TextInput
        aria-label="Person"
        placeholder="Whom do you like?"
        placeholderTextColor="gray"
        autoCapitalize="none"
        value={name}
        onChangeText={setName}
        style={[styles.field, colors]}
      />
      <Button title="Like" disabled={!person} onPress={() => updateLike("PUT")} />
      <Button title="Unmatch" disabled={!person} onPress={() => updateLike("DELETE")} />
    </SafeAreaView>
  );
}

const styles = StyleSheet.create({
  page: { flex: 1 },
  bar: { flexDirection: "row", alignItems: "center", gap: 8, paddingHorizontal: 16 },
  field: { flex: 1, minHeight: 48, fontSize: 17 },
  light: { backgroundColor: "white", color: "black" },
  dark: { backgroundColor: "black", color: "white" },
});
