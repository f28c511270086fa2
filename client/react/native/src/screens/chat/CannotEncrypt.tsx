import { StyleSheet, View } from "react-native";
import { useComposer, type ConversationInfo } from "tertulia-react";

import { useNative } from "../../provider/context";
import { Quote } from "../message/Quote";
import { useVeil } from "../room/layout";
import { Button } from "../ui/buttons";
import { useOverlay } from "../ui/overlay";
import { useTexts } from "../words/context";
import { EncryptedNotice } from "./ReadOnlyNotice";

interface Props {
  chat: ConversationInfo;
  thread?: string;
}

/** The notice in an encrypted chat, below what the user had typed before it was known to be encrypted. */
export function CannotEncrypt({ chat, thread }: Props) {
  return (
    <>
      <KeptDraft chat={chat} thread={thread} />
      <EncryptedNotice chat={chat} />
    </>
  );
}

/** A draft that can no longer be sent, to copy or discard. */
export function KeptDraft({ chat, thread }: Props) {
  const [t, { copyText }, { attempt, toast }] = [useTexts(), useNative(), useOverlay()];
  const { text, editing, cancel, setText } = useComposer(chat.id, { thread });
  const copy = copyText && (() => attempt(() => copyText(text).then(() => toast(t.copied))));
  const veil = useVeil();
  if (text.trim() === "") return null;
  return (
    <View style={[styles.draft, veil]}>
      <Quote title={editing ? t.editing : t.draft} text={text} />
      <View style={styles.buttons}>
        {copy && <Button kind="link" label={t.copy} onPress={copy} />}
        <Button kind="link" label={t.discard} onPress={() => (editing ? cancel() : setText(""))} />
      </View>
    </View>
  );
}

const styles = StyleSheet.create({
  draft: { marginHorizontal: 8, marginTop: 8, marginBottom: -8 },
  buttons: { flexDirection: "row", flexWrap: "wrap", justifyContent: "flex-end" },
});
