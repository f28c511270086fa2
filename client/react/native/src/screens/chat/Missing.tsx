import { useEffect } from "react";
import { useClient, useConversation, useLookUp } from "tertulia-react";

import { Waiting } from "../ui/connection";
import { Header, Screen } from "../ui/Screen";
import { EmptyState } from "../ui/states";
import { useTexts } from "../words/context";

/** The screen of a conversation that the client does not have. It is gone only once the server says so. */
export function Missing({ conversationId, onBack }: { conversationId: string; onBack?: () => void }) {
  const [t, state] = [useTexts(), useLookUp(conversationId)];
  return (
    <Screen header={<Header title={t.chats} onBack={onBack} />}>
      {state === "gone" ? <EmptyState icon="bubble" title={t.gone} hint={t.goneHint} /> : <Waiting />}
    </Screen>
  );
}

/** The conversation of a screen. If it is a room, it is watched for as long as the screen is mounted. */
export function useChat(conversationId: string) {
  const client = useClient();
  useEffect(() => client.rooms?.open(conversationId).close, [client, conversationId]);
  return useConversation(conversationId);
}
