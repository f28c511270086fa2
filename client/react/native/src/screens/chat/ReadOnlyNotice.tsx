import type { ReactNode } from "react";
import { View } from "react-native";
import { roomNoticeOf } from "tertulia-client/views";
import { useClient, type ConversationInfo } from "tertulia-react";

import { useBehavior } from "../behavior";
import { useEncryption } from "../encryption";
import { part } from "../parts";
import { MEASURES } from "../style/design";
import { layout, themed } from "../style/theme";
import { Button } from "../ui/buttons";
import { Icon } from "../ui/Icon";
import { useOverlay } from "../ui/overlay";
import { Text } from "../ui/Text";
import { useTexts } from "../words/context";

export interface ReadOnlyNoticeProps {
  chat: ConversationInfo;
  reason: NonNullable<ConversationInfo["readOnly"]>;
}

/** Replaces the composer if the user cannot write. */
export const ReadOnlyNotice = part("ReadOnlyNotice", function ReadOnlyNotice({ chat, reason }) {
  const [t, client, { attempt }] = [useTexts(), useClient(), useOverlay()];
  const [{ peerId, settings }, { onSignIn }, notice] = [chat, useBehavior(), roomNoticeOf(client, chat)];
  if (notice === "signInTitle" && onSignIn)
    return (
      <View style={{ margin: 8 }}>
        <Button label={t.signInTitle} onPress={onSignIn} />
      </View>
    );
  const text = notice ? t[notice] : (reason === "closed" && settings.closed_reason) || t.readOnly[reason];
  return (
    <Notice icon={reason === "blocked" ? "block" : "lock"} text={text}>
      {reason === "blocked" && peerId !== null && (
        <Button kind="link" label={t.unblock} onPress={() => attempt(() => client.setBlocked(peerId, false))} />
      )}
      {notice === "accessEnded" && (
        <Button kind="link" label={t.retry} onPress={() => chat.conversation.room?.retry()} />
      )}
      {notice === "accessEnded" && client.rooms?.isVisitor && onSignIn && (
        <Button kind="link" label={t.signIn} onPress={onSignIn} />
      )}
    </Notice>
  );
});

export interface EncryptedNoticeProps {
  chat: ConversationInfo;
}

/** In place of the composer's field, if the chat is encrypted and the app cannot encrypt. */
export const EncryptedNotice = part("EncryptedNotice", function EncryptedNotice() {
  return <Notice icon="lock" text={useTexts().cannotEncrypt} />;
});

/** Whether this device encrypts in a chat that does not allow it. */
export const isRefused = (chat: ConversationInfo) => Boolean(chat.isEncryptionRefused && !chat.needsEncryption);

/** Replaces the composer until the user agrees to write without encryption. */
export function RefusedNotice({ chat }: { chat: ConversationInfo }) {
  const [t, { attempt }, { device }] = [useTexts(), useOverlay(), useEncryption()];
  const turnOff = () => attempt(() => device?.setEncrypted?.(chat.conversation, false));
  return (
    <View>
      <Notice icon="lock" text={t.encryptionRefused} />
      {device && !device.alwaysEncrypts && <Button kind="link" label={t.continuePlain} onPress={turnOff} />}
    </View>
  );
}

function Notice({ icon, text, children }: { icon: "block" | "lock"; text: string; children?: ReactNode }) {
  return (
    <View role="status" style={[layout.row, useStyles().notice]}>
      <Icon name={icon} size={18} />
      <Text size="small" tone="quiet" style={layout.shrink}>
        {text}
      </Text>
      {children}
    </View>
  );
}

const useStyles = themed(({ colors }) => ({
  notice: {
    justifyContent: "center",
    minHeight: 52,
    margin: 8,
    paddingHorizontal: 14,
    paddingVertical: 4,
    borderRadius: MEASURES.radiusLarge,
    backgroundColor: colors.hover,
  },
}));
