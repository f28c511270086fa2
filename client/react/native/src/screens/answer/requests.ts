import { useEffect, useState } from "react";
import type { Client, Conversation, MessageItem } from "tertulia-client";
import { useClient, useClientEvent } from "tertulia-react";

import { useMessageActions } from "../message/context";
import { useOverlay } from "../ui/overlay";
import { useStable } from "../ui/stable";

type Request = (
  answers: Client["answers"],
  conversation: Conversation,
  answer: NonNullable<MessageItem["answer"]>,
) => Promise<unknown>;

/** Sends a request about an answer, and tells the user if it is refused. */
export function useAnswerRequest({ answer }: MessageItem) {
  const [client, { conversation }, { attempt }] = [useClient(), useMessageActions(), useOverlay()];
  const [isPending, setPending] = useState(false);
  const send = async (request: Request) => {
    if (!conversation || !answer) return;
    setPending(true);
    await attempt(() => request(client.answers, conversation, answer));
    setPending(false);
  };
  return { send, isPending };
}

/** Fetches the parts that are in files. After a failure it returns a function to retry, which the next connection does too. */
export function useStoredParts({ answer }: MessageItem) {
  const [client, { conversation }] = [useClient(), useMessageActions()];
  const [hasFailed, setFailed] = useState(false);
  const load = useStable(async () => conversation && answer && client.answers.load(conversation, answer));
  const messageCount = answer?.messages.length;
  useEffect(() => {
    if (!hasFailed) load().catch(() => setFailed(true));
  }, [load, hasFailed, messageCount]);
  useClientEvent("connection", (state) => state === "online" && setFailed(false));
  return hasFailed ? () => setFailed(false) : undefined;
}
