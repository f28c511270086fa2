import { Image } from "expo-image";
import { useLocalSearchParams } from "expo-router";

import { ContactSeller } from "../../chat";
import { euros, Label, Page, useItems } from "../../shop";

export default function ItemPage() {
  const { id } = useLocalSearchParams();
  const item = useItems().find((it) => it.id === id);
  return (
    item && (
      <Page>
        <Image source={item.picture} accessibilityLabel="" style={{ height: 240, borderRadius: 16 }} />
        <Label style={{ fontSize: 24, fontWeight: "600" }}>{`${item.title}, ${euros(item.price)}`}</Label>
        <ContactSeller item={item} />
      </Page>
    )
  );
}
