import { FlashList, type FlashListProps, type FlashListRef } from "@shopify/flash-list";
import type { ComponentRef, Ref } from "react";
import { View, type LayoutChangeEvent, type ViewProps } from "react-native";

export function List<Item>(props: FlashListProps<Item> & { ref?: Ref<FlashListRef<Item>> }) {
  return <FlashList CellRendererComponent={Cell} {...props} />;
}

/** FlashList throws when a row's layout arrives after the list has become shorter, which would end the app. */
function Cell({ onLayout, style, children, ref }: ViewProps & { ref?: Ref<ComponentRef<typeof View>> }) {
  function reportLayout(event: LayoutChangeEvent) {
    try {
      onLayout?.(event);
    } catch (error) {
      if (!String(error).includes("index out of bounds")) throw error;
    }
  }
  return (
    <View ref={ref} style={style} onLayout={reportLayout}>
      {children}
    </View>
  );
}
