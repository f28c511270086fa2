import { View } from "react-native";
import { useConversation } from "tertulia-react";
import { Button, ListItem, Sheet, useOverlay } from "tertulia-react-native/screens";

import { useEncryption } from "../core";
import { Devices } from "./Devices";
import { Recovery } from "./Recovery";
import { SafetyNumber } from "./SafetyNumber";
import { useWords } from "./words";

/** Says what a chat's encryption means, or offers to turn it on. */
export function About({ conversationId }: { conversationId: string }) {
  const [{ text, kit }, encryption, { attempt, close, open }] = [useWords(), useEncryption(), useOverlay()];
  const chat = useConversation(conversationId);
  if (!chat || !encryption) return null;
  const { conversation, isEncrypted, isNotes, peerId } = chat;
  if (!isEncrypted)
    return (
      <Sheet title={text("turnOnTitle")} hint={text("turnOnHint")}>
        <View style={{ gap: 12, paddingHorizontal: 16, paddingVertical: 8 }}>
          <Button label={text("turnOn")} onPress={() => attempt(() => encryption.setEncrypted(conversation, true))} />
          <Button kind="secondary" label={kit.cancel} onPress={close} />
        </View>
      </Sheet>
    );
  return (
    <Sheet title={text("encryption")} hint={text("explanation")}>
      {peerId !== null && !isNotes && (
        <ListItem icon="shield" label={text("safetyNumber")} onPress={() => open(<SafetyNumber userId={peerId} />)} />
      )}
      <ListItem icon="sliders" label={text("devices")} onPress={() => open(<Devices />)} />
      <ListItem icon="lock" label={text("recoveryKey")} onPress={() => open(<Recovery />)} />
    </Sheet>
  );
}
