import { DarkTheme, DefaultTheme, Stack, ThemeProvider } from "expo-router";
import { useColorScheme } from "react-native";

import { ChatProvider } from "../chat";
import { AccountProvider } from "../shop";

export const unstable_settings = { anchor: "(tabs)" };

export default function Layout() {
  return (
    <ThemeProvider value={useColorScheme() === "dark" ? DarkTheme : DefaultTheme}>
      <AccountProvider>
        <ChatProvider>
          <Stack>
            <Stack.Screen name="(tabs)" options={{ headerShown: false }} />
            <Stack.Screen name="item/[id]" options={{ title: "Item" }} />
            <Stack.Screen name="login" options={{ title: "Log in" }} />
            <Stack.Screen name="chat/[...path]" options={{ headerShown: false }} />
          </Stack>
        </ChatProvider>
      </AccountProvider>
    </ThemeProvider>
  );
}
