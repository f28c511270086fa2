import { View } from "react-native";
import { isSecretSupplied, turnOnEncryption } from "tertulia-client/views";
import { useClient, useConversation } from "tertulia-react";
import { Button, ListItem, Sheet, useOverlay } from "tertulia-react-native/screens";

import { useEncryption } from "../core";
import { Devices } from "./Devices";
import { useRecovery } from "./keys";
import { Recovery } from "./Recovery";
import { SafetyNumber } from "./SafetyNumber";
import { useWords } from "./words";

/** Says what a chat's encryption means, or offers to turn it on. */
export function About({ conversationId }: { conversationId: string }) {
  const [{ text, kit }, encryption, { attempt, close, open }] = [useWords(), useEncryption(), useOverlay()];
  const [client, chat, recovery] = [useClient(), useConversation(conversationId), useRecovery()];
  if (!chat || !encryption) return null;
  const { conversation, isEncrypted, isEncryptionRefused, isNotes, mayEncrypt, peerId } = chat;
  const turnOn = () => attempt(() => turnOnEncryption(client, encryption, conversation));
  if (!isEncrypted || isEncryptionRefused)
    return (
      <Sheet title={text("turnOnTitle")} hint={text("turnOnHint")}>
        <View style={{ gap: 12, paddingHorizontal: 16, paddingVertical: 8 }}>
          <Button label={text("turnOn")} disabled={!mayEncrypt} onPress={turnOn} />
          <Button kind="secondary" label={kit.cancel} onPress={close} />
        </View>
      </Sheet>
    );
  return (
    <Sheet
      title={text("encryption")}
      hint={isSecretSupplied(recovery) ? `${text("explanation")} ${text("keptByApp")}` : text("explanation")}
    >
      {peerId !== null && !isNotes && (
        <ListItem icon="shield" label={text("safetyNumber")} onPress={() => open(<SafetyNumber userId={peerId} />)} />
      )}
      <ListItem icon="sliders" label={text("devices")} onPress={() => open(<Devices />)} />
      {!isSecretSupplied(recovery) && (
        <ListItem icon="lock" label={text("recoveryKey")} onPress={() => open(<Recovery />)} />
      )}
    </Sheet>
  );
}
