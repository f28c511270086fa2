import { useContext, useEffect, useMemo, useRef, type ReactNode } from "react";
import { Linking } from "react-native";
import { useClient, useComposerActions, type ConversationInfo, type MessageRow, type Row } from "tertulia-react";

import { useBehavior } from "../behavior";
import { MessageActionsContext, type MessageActions } from "../message/context";
import { PhotoViewer } from "../message/PhotoViewer";
import { hasReacted } from "../message/Reactions";
import { PartsContext } from "../parts";
import { useOverlay } from "../ui/overlay";
import { useStable } from "../ui/stable";
import { MessageMenu } from "./MessageMenu";

interface Props {
  chat: ConversationInfo;
  rows: Row[];
  thread?: string;
  onReveal: (messageId: string) => void;
  onThread?: (messageId: string) => void;
  children: ReactNode;
}

export function MessageActionsProvider({ chat, rows, thread, onReveal, onThread, children }: Props) {
  const [client, overlay, behavior] = [useClient(), useOverlay(), useBehavior()];
  const composer = useComposerActions(chat.id, { thread });
  const subject = useRef("none");
  // A menu or a photo does not outlive its message, or its screen.
  useEffect(() => {
    if (!rows.some((row) => row.key === subject.current && row.type === "message" && !row.isDeleted))
      overlay.close(subject.current);
  }, [rows, overlay]);
  useEffect(() => () => overlay.close(subject.current), [overlay]);

  const reveal = useStable(onReveal);
  const openThread = useStable((id: string) => onThread?.(id));
  const openLink = useStable((url: string) =>
    overlay.attempt(() => (behavior.openLink ? behavior.openLink(url) : Linking.openURL(url))),
  );
  const openMenu = useStable((message: MessageRow, actions: MessageActions) => {
    if (message.isDeleted || message.isStreaming) return;
    overlay.open(
      <MessageMenu chat={chat} message={message} actions={actions} onEdit={() => composer.edit(message)} />,
      (subject.current = message.key),
    );
  });
  const { conversation, isGroup, readOnly } = chat;
  // The app's own composer may be able to encrypt.
  const hasOwnComposer = !!useContext(PartsContext)?.Composer;
  const canWrite = !readOnly && (!chat.needsEncryption || hasOwnComposer);
  const hasThreads = !!onThread;
  const value = useMemo(() => {
    const toggleReaction = (message: MessageRow, emoji: string) =>
      overlay.attempt(
        () =>
          message.event &&
          client.react(conversation, message.event, emoji, hasReacted(message, emoji) ? "remove" : "add"),
      );
    const actions: MessageActions = {
      isGroup,
      reveal,
      openLink,
      openMenu: (message) => openMenu(message, actions),
      openPhoto: (message, index) =>
        overlay.open(
          <PhotoViewer message={message} index={index} onClose={() => overlay.close()} />,
          (subject.current = message.key),
        ),
      openThread: hasThreads ? openThread : undefined,
      reply: canWrite ? composer.reply : undefined,
      toggleReaction: readOnly && readOnly !== "role" ? undefined : toggleReaction,
    };
    return actions;
  }, [
    client,
    overlay,
    composer,
    conversation,
    isGroup,
    readOnly,
    canWrite,
    hasThreads,
    reveal,
    openLink,
    openMenu,
    openThread,
  ]);
  return <MessageActionsContext value={value}>{children}</MessageActionsContext>;
}
