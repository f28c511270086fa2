import { StyleSheet, View } from "react-native";
import type { Outgoing } from "tertulia-client";
import { failureText } from "tertulia-client/views";
import { useClient } from "tertulia-react";

import { part } from "../parts";
import { Button } from "../ui/buttons";
import { useOverlay } from "../ui/overlay";
import { Text } from "../ui/Text";
import { useTexts } from "../words/context";

/** Errors for which a retry would fail in the same way. */
const PERMANENT = ["encrypted", "bad_request", "too_large", "empty_file", "file_missing"];

export interface SendFailureProps {
  /** A message that has failed, or that slow mode or a moderator holds back. */
  outgoing: Outgoing;
}

export const SendFailure = part("SendFailure", function SendFailure({ outgoing }) {
  const [t, client, { attempt }] = [useTexts(), useClient(), useOverlay()];
  const { state, reason, type, delayedUntilMs } = outgoing;
  // Sending a held message again changes nothing, and hiding it does not take it back.
  const isHeld = reason?.moderation?.kind === "held";
  const hasFailed = state === "failed" && !isHeld;
  const why =
    state === "failed" ? failureText(client, t, outgoing) : t.delayed(t.format.clock(delayedUntilMs ?? Date.now()));
  return (
    <View style={styles.failure}>
      <Text role="alert" size="small" tone={hasFailed ? "bad" : "quiet"} style={styles.text}>
        {hasFailed ? `${type === "dm:send" ? t.failed : t.changeFailed}. ${why}` : why}
      </Text>
      <View style={styles.buttons}>
        {hasFailed && !PERMANENT.includes(reason?.code ?? "") && (
          <Button kind="link" label={t.retry} onPress={() => attempt(() => client.retry(outgoing))} />
        )}
        <Button kind="link" label={isHeld ? t.close : t.discard} onPress={() => client.discard(outgoing)} />
      </View>
    </View>
  );
});

const styles = StyleSheet.create({
  failure: { alignItems: "flex-end", maxWidth: "100%", paddingTop: 4 },
  text: { paddingHorizontal: 8 },
  buttons: { flexDirection: "row", flexWrap: "wrap", marginTop: -8 },
});
