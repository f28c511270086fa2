import { Image } from "expo-image";
import { router } from "expo-router";
import { Pressable } from "react-native";

import { euros, Label, Page, useItems } from "../../shop";

export default function Browse() {
  return (
    <Page>
      {useItems().map(({ id, title, price, picture }) => (
        <Pressable
          key={id}
          role="button"
          onPress={() => router.push(`/item/${id}`)}
          style={{ flexDirection: "row", alignItems: "center", gap: 16 }}
        >
          <Image source={picture} accessibilityLabel="" style={{ width: 72, height: 72, borderRadius: 12 }} />
          <Label>{`${title}, ${euros(price)}`}</Label>
        </Pressable>
      ))}
    </Page>
  );
}
