import { View } from "react-native";

import type { MessageProps } from "../message/context";
import { layout } from "../style/theme";
import { Button } from "../ui/buttons";
import { Loading } from "../ui/states";
import { Text } from "../ui/Text";
import { useTexts } from "../words/context";
import { useStoredParts } from "./requests";

/** Stands in for a part that is in a file, and fetches it. */
export function StoredPart({ message }: MessageProps) {
  const [t, retry] = [useTexts(), useStoredParts(message)];
  if (!retry) return <Loading />;
  return (
    <View style={layout.row}>
      <Text size="small" tone="bad" style={layout.fill}>
        {t.answer.loadFailed}
      </Text>
      <Button kind="link" label={t.retry} onPress={retry} />
    </View>
  );
}
