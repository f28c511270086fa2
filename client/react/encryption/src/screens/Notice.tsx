// The line above an encrypted chat: the lock, or the most important thing that the user should know.

import { useEffect, useState, type ComponentProps } from "react";
import { Pressable, View } from "react-native";
import { backupAdvice, newDeviceNotice } from "tertulia-client/views";
import { useClient, useClientValue, useMembers } from "tertulia-react";
import { Button, Icon, IconButton, Text, useOverlay, useSender, useTheme } from "tertulia-react-native/screens";
import type { EncryptionScreens } from "tertulia-react-native/screens";

import { useEncryption } from "../core";
import { About } from "./About";
import { Devices } from "./Devices";
import { useLoaded } from "./forms";
import { useKeys } from "./keys";
import { Recovery } from "./Recovery";
import { SafetyNumber } from "./SafetyNumber";
import { useWords } from "./words";

/** A set-up that finishes within this time shows no notice. */
const SETTLE_MS = 300;

/** Whether `isTrue` has held for `ms`. */
function useLasting(isTrue: boolean, ms: number) {
  const [hasLasted, setLasted] = useState(false);
  useEffect(() => {
    const timer = setTimeout(() => setLasted(isTrue), isTrue ? ms : 0);
    return () => clearTimeout(timer);
  }, [isTrue, ms]);
  return isTrue && hasLasted;
}

/** The progress of the key set-up, and whether this chat's outbox waits for the other user to have a device. */
function useSending(conversationId: string) {
  const encryption = useEncryption();
  const [progress, setProgress] = useState({ done: 0, total: 0 });
  const [waitingId, setWaitingId] = useState<string>();
  useEffect(() => {
    if (!encryption) return;
    const stops = [
      encryption.on("progress", (done, total) => setProgress({ done, total })),
      encryption.on(
        "waiting",
        ({ data }, reason) => "detail" in reason && reason.detail === "no_device" && setWaitingId(data.temp_id),
      ),
    ];
    return () => stops.forEach((stop) => stop());
  }, [encryption]);
  const isWaiting = useClientValue((client) => {
    const conversation = client.conversation(conversationId);
    return (
      !!conversation &&
      client.outgoing(conversation).some((it) => it.state === "pending" && it.data.temp_id === waitingId)
    );
  });
  return { progress, isWaiting };
}

/** Fetches the user's and another user's devices, so that a new device is shown before anything is sent. */
function useLookForDevices(userId: string) {
  const encryption = useEncryption();
  const isOnline = useClientValue(({ state }) => state === "online");
  useEffect(() => {
    if (isOnline) encryption?.devices.of(userId).catch(() => {});
  }, [encryption, isOnline, userId]);
}

export function Notice({ chat }: ComponentProps<EncryptionScreens["Notice"]>) {
  const [{ text, explain, date }, { userId: me }, { open }] = [useWords(), useClient(), useOverlay()];
  const { progress, isWaiting } = useSending(chat.id);
  const { recovery, refusal, replacement, offer, view, ...flags } = useKeys();
  const advice = backupAdvice(recovery, flags);
  const members = useMembers(chat.id).items.map(({ userId }) => userId);
  const users = [...new Set([me, chat.peerId ?? me, ...members])];
  const { value: changed = [], run } = useLoaded(({ devices }) => devices.withNewDevices(users), users.join());
  const news = newDeviceNotice(me, changed);
  useLookForDevices(chat.peerId ?? me);
  const name = useSender(isWaiting ? (chat.peerId ?? me) : (changed[0] ?? me));
  const isPreparing = useLasting(progress.done < progress.total, SETTLE_MS);
  const acknowledge = (users: string[]) => () => run(({ devices }) => devices.acknowledge(users));
  const review = { label: text("review"), onPress: () => open(<Devices />) };

  if (refusal) return <Line icon="warning" text={explain(refusal)} action={review} />;
  if (replacement) {
    const question = text("wasReplaced", { date: date(replacement.atMs) });
    return <Line icon="warning" text={question} action={{ ...review, onPress: () => open(<Recovery />) }} />;
  }
  if (isPreparing) return <Line icon="clock" text={text("preparing", progress)} />;
  if (isWaiting) return <Line icon="clock" text={text("waiting", { name })} />;
  if (news) {
    const verify = { label: text("verify"), onPress: () => open(<SafetyNumber userId={news.userIds[0]} />) };
    const action = { ownNewDevice: review, newDevice: verify, newDevices: undefined }[news.hint];
    return (
      <Line icon="shield" text={text(news.hint, { name })} action={action} onDismiss={acknowledge(news.userIds)} />
    );
  }
  if (advice) {
    const action = { label: text(advice.button.text), onPress: () => open(<Recovery />) };
    return <Line icon="warning" text={text(advice.hint)} action={action} />;
  }
  if (offer) {
    const action = { label: text(offer.button), onPress: () => open(<Recovery />) };
    return <Line icon="lock" text={text(offer.hint)} action={action} onDismiss={() => view?.dismiss()} />;
  }
  return (
    <Pressable role="button" onPress={() => open(<About conversationId={chat.id} />)}>
      <Line icon="lock" text={text("encrypted")} isQuiet />
    </Pressable>
  );
}

interface LineProps {
  icon: "warning" | "clock" | "shield" | "lock";
  text: string;
  action?: { label: string; onPress: () => void };
  onDismiss?: () => void;
  isQuiet?: boolean;
}

function Line({ icon, text, action, onDismiss, isQuiet }: LineProps) {
  const [words, { colors }] = [useWords(), useTheme()];
  const style = isQuiet
    ? ({ justifyContent: "center", paddingEnd: 16, gap: 6 } as const)
    : { paddingEnd: 4, gap: 10, minHeight: 44, backgroundColor: colors.selected };
  return (
    <View
      role={isQuiet ? undefined : "status"}
      style={[{ flexDirection: "row", alignItems: "center", paddingStart: 16 }, style]}
    >
      <Icon name={icon} size={isQuiet ? 14 : 18} tone={icon === "warning" ? "bad" : isQuiet ? "quiet" : "accent"} />
      <Text
        size={isQuiet ? "tiny" : "small"}
        tone={isQuiet ? "quiet" : "text"}
        style={[{ paddingVertical: 6 }, isQuiet ? { flexShrink: 1 } : { flex: 1 }]}
      >
        {text}
      </Text>
      {action && <Button kind="link" {...action} />}
      {onDismiss && <IconButton icon="close" label={words.text("dismiss")} onPress={onDismiss} />}
    </View>
  );
}
