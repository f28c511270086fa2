import { Image } from "expo-image";
import { Platform, View } from "react-native";
import { mapsLinkOf, type Place as SharedPlace } from "tertulia-client/views";

import { useBehavior } from "../behavior";
import { part } from "../parts";
import { MEASURES } from "../style/design";
import { layout, themed } from "../style/theme";
import { Touch } from "../ui/buttons";
import { PlaceIcon } from "../ui/Icon";
import { Text } from "../ui/Text";
import { useTexts } from "../words/context";
import { useMessageActions, type MessageProps } from "./context";

export interface PlaceProps extends MessageProps {
  /** A name or an address, a position, or both. */
  place: SharedPlace;
}

export const Place = part("Place", function Place({ message, place }) {
  const [t, styles, actions, { placePicture }] = [useTexts(), useStyles(), useMessageActions(), useBehavior()];
  const uri = place.position && placePicture?.(place.position);
  return (
    <Touch
      role="link"
      onPress={() => actions.openLink(mapsLinkOf(place, Platform.OS))}
      onLongPress={() => actions.openMenu(message)}
      style={styles.place}
    >
      {!!uri && (
        <Image source={{ uri }} cachePolicy="memory" recyclingKey={uri} accessibilityLabel="" style={styles.picture} />
      )}
      <View style={layout.row}>
        <PlaceIcon size={28} tone="accent" />
        <View style={layout.fill}>
          <Text bold>{place.name || t.place}</Text>
          <Text size="small" tone="accent">
            {t.openMaps}
          </Text>
        </View>
      </View>
    </Touch>
  );
});

const useStyles = themed(() => ({
  place: { gap: 8, paddingTop: 4 },
  picture: { width: "100%", aspectRatio: 2, borderRadius: MEASURES.radiusSmall },
}));
