// All of the marketplace's chat, but for two one-line routes and the tab's badge.

import { router } from "expo-router";
import type { ReactNode } from "react";
import { View } from "react-native";
import { useClient } from "tertulia-react";
import { TertuliaProvider } from "tertulia-react-native";
import { openChat } from "tertulia-react-native/expo-router";
import { Button, ListItem, ScreensProvider, Text, useDialogs } from "tertulia-react-native/screens";
import type { MessageBodyProps, Parts } from "tertulia-react-native/screens";

import { euros, useAccount, type Item } from "./shop";

type Offer = { amount: number; state: "open" | "accepted" | "declined" };

const url = process.env.EXPO_PUBLIC_TERTULIA_URL ?? "http://127.0.0.1:8001";
const theme = { light: { accent: "#0b6b58", mine: "#dcf1ea" }, dark: { accent: "#7fd6c2", mine: "#1f443c" } };
const STATES = { open: "Waiting for an answer", accepted: "Accepted", declined: "Declined" };
const signIn = () => router.push("/login");

// `data` is the message's `app_data`, which only the back end can write.
function OfferBody({ message: { event, mine }, data }: MessageBodyProps<Offer>) {
  const [{ post }, { attempt }] = [useAccount(), useDialogs()];
  const answer = (state: Offer["state"]) => () =>
    attempt(() => post("/chat/answer", { chat: event?.conversation_id, offer: event?.id, state }));
  return (
    <View style={{ gap: 8 }}>
      <Text size="title" bold>{`Offer: ${euros(data.amount)}`}</Text>
      {data.state === "open" && !mine ? (
        <View style={{ flexDirection: "row", gap: 8 }}>
          <Button label="Accept" onPress={answer("accepted")} />
          <Button label="Decline" kind="secondary" onPress={answer("declined")} />
        </View>
      ) : (
        <Text tone="quiet">{STATES[data.state]}</Text>
      )}
    </View>
  );
}

const messageTypes = {
  offer: { Body: OfferBody, preview: (it: Offer) => `Offer: ${euros(it.amount)} · ${STATES[it.state]}` },
};

const parts: Parts = {
  ChatCard({ chat }) {
    const item = chat.appData?.item as Item | undefined;
    const open = () => router.push(`/item/${item?.id}`);
    return item && <ListItem icon="info" label={item.title} note={euros(item.price)} onPress={open} />;
  },
  ComposerButtons: function OfferButton({ chat }) {
    const [{ user, post }, { ask }, client] = [useAccount(), useDialogs(), useClient()];
    const offer = (temp_id = client.newTempId()) =>
      ask({
        title: "Make an offer",
        action: "Send offer",
        field: { label: "Amount in €", maxLength: 8, isNumber: true },
        run: (amount) => post("/chat/offer", { chat: chat.id, amount: Number(amount.replace(",", ".")), temp_id }),
      });
    return chat.appData?.buyer === user && <Button kind="link" label="Offer" onPress={offer} />;
  },
};

export function ChatProvider({ children }: { children: ReactNode }) {
  const { user, setUser, post } = useAccount();
  const token = () => post<string>("/chat/token");
  return (
    <TertuliaProvider embedded url={url} userId={user} token={token} onSignedOut={() => setUser(null)}>
      <ScreensProvider theme={theme} parts={parts} messageTypes={messageTypes} onOpenChat={openChat} onSignIn={signIn}>
        {children}
      </ScreensProvider>
    </TertuliaProvider>
  );
}

export function ContactSeller({ item }: { item: Item }) {
  const [{ user, post }, { attempt }] = [useAccount(), useDialogs()];
  const contact = () => attempt(async () => openChat(await post<string>("/chat/open", { item: item.id })));
  return user !== item.seller && <Button label="Contact seller" onPress={user ? contact : signIn} />;
}
