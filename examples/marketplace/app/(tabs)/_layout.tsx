import { Tabs } from "expo-router/js-tabs";
import { useUnread } from "tertulia-react";

import { useColors } from "../../shop";

export default function Layout() {
  const { accent, text, page } = useColors();
  return (
    <Tabs
      screenOptions={{
        tabBarActiveTintColor: accent,
        tabBarInactiveTintColor: text,
        tabBarBadgeStyle: { backgroundColor: accent, color: page, top: -18, end: -64 },
        tabBarIcon: () => null,
        tabBarIconStyle: { width: 0, height: 0 },
        tabBarLabelPosition: "beside-icon",
      }}
    >
      <Tabs.Screen name="index" options={{ title: "Browse" }} />
      <Tabs.Screen
        name="inbox"
        options={{ title: "Inbox", headerShown: false, tabBarBadge: useUnread() || undefined }}
      />
    </Tabs>
  );
}
