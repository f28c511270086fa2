import { useState } from "react";
import { StyleSheet, View } from "react-native";
import { unreadableByText } from "tertulia-client/views";
import { useClientValue } from "tertulia-react";

import { useEncryption } from "../encryption";
import { Button } from "../ui/buttons";
import { Text } from "../ui/Text";
import { useTexts } from "../words/context";
import { useMessageActions, type MessageProps } from "./context";

/** Below a message of the user's: who cannot read it. */
export function UnreadableBy({ message }: MessageProps) {
  const [t, { sendAgain }] = [useTexts(), useMessageActions()];
  const text = useClientValue((client) => unreadableByText(client, t, message));
  const [isBusy, setBusy] = useState(false);
  const send = async () => {
    setBusy(true);
    await sendAgain?.(message);
    setBusy(false);
  };
  const SendAgain = useEncryption().screens?.SendAgain;
  if (!text) return null;
  const button = SendAgain ? (
    <SendAgain unreadableBy={message.unreadableBy} send={send} />
  ) : (
    <Button kind="link" label={t.sendAgain} disabled={isBusy} onPress={send} />
  );
  return (
    <View style={styles.note}>
      <Text size="small" tone="quiet" style={styles.text}>
        {text}
      </Text>
      {sendAgain && !message.isDeleted && message.decryptState !== "key_missing" && button}
    </View>
  );
}

const styles = StyleSheet.create({
  note: { alignItems: "flex-end", maxWidth: "100%", paddingTop: 4 },
  text: { paddingHorizontal: 8 },
});
