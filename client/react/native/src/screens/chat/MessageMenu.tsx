import { useState } from "react";
import { View } from "react-native";
import { isEditable, readersOf, type Event } from "tertulia-client";
import { useClient, useClientValue, type ConversationInfo } from "tertulia-react";

import { useNative } from "../../provider/context";
import { useSafety } from "../details/safety";
import { useChatsNamed } from "../list/matching";
import type { MessageActions, MessageProps } from "../message/context";
import { Quote } from "../message/Quote";
import { ReactionPicker } from "../message/Reactions";
import { typeOf } from "../message/types";
import { layout } from "../style/theme";
import { ChatAvatar, UserAvatar } from "../ui/Avatar";
import { Entries, useDialogs } from "../ui/dialogs";
import { Field } from "../ui/Field";
import { Divider, ListItem } from "../ui/ListItem";
import { Sheet } from "../ui/Sheet";
import { Text } from "../ui/Text";
import { useTexts } from "../words/context";
import { namesOf, subtitleOf, summaryOf, titleOf, useSender } from "../words/sentences";

interface Props extends MessageProps {
  chat: ConversationInfo;
  actions: MessageActions;
  onEdit: () => void;
}

export function MessageMenu({ chat: { conversation, may, isMember }, message, actions, onEdit }: Props) {
  const [t, client, { copyText }, safety] = [useTexts(), useClient(), useNative(), useSafety()];
  const { entry, danger, offered, open, close, toast } = useDialogs();
  const { event, mine, isPinned, key } = message;
  // A custom message type does not show its text, and its data means nothing in another chat.
  const isTyped = !!typeOf(t.content, message);
  const text = isTyped ? undefined : message.text;
  const { reply, openThread, toggleReaction } = actions;
  const readers = useClientValue(() =>
    mine && event && conversation.members
      ? namesOf(client, t, readersOf(event, conversation.members, client.userId))
      : "",
  );
  const showReactors = async (of: Event) => {
    const { users } = await client.reactors(conversation, of, { limit: 50 });
    open(
      <Sheet title={t.whoReacted}>
        {users.map((it) => (
          <Reactor key={it.user_id} id={it.user_id} emojis={it.emojis} />
        ))}
      </Sheet>,
      key,
    );
  };
  const entries = offered({ type: "message", conversation, message }, [
    event && reply && entry("reply", "reply", () => reply(message)),
    event && reply && openThread && entry("replyInThread", "bubble", () => openThread(event.thread ?? event.id)),
    !!text && copyText && entry("copy", "copy", () => copyText(text).then(() => toast(t.copied))),
    event &&
      (!message.isEncrypted || message.decryptState === "decrypted") &&
      !isTyped &&
      entry("forward", "forward", () => open(<Forward event={event} message={message} />, key)),
    event &&
      isMember &&
      client.features.hasAppRules &&
      message.reactions.length > 0 &&
      entry("whoReacted", "smile", () => showReactors(event)),
    event &&
      (may.pin ?? may.change) &&
      entry(isPinned ? "unpin" : "pin", "pin", () =>
        client.update(conversation, isPinned ? { unpin: event.id } : { pin: event.id }),
      ),
    event &&
      reply &&
      isEditable({ ...event, content: text }, client.userId, client.user.former_ids) &&
      entry("edit", "pencil", onEdit),
    event &&
      (mine ? conversation.isActive : may.moderate) &&
      danger("delete", "trash", t.deleteTitle, t.deleteHint, () => client.erase(conversation, event)),
    event &&
      !mine &&
      !message.fromApp &&
      safety.report({ conversation_id: conversation.id, message_id: event.id }, message),
  ]);
  const pick = (emoji: string) => {
    close();
    toggleReaction?.(message, emoji);
  };
  return (
    <Sheet>
      <View style={layout.form}>
        <Quote title={useSender(message.sender)} text={summaryOf(t, message)} />
      </View>
      {event && toggleReaction && (
        <>
          <ReactionPicker message={message} onPick={pick} />
          <Divider />
        </>
      )}
      <Entries entries={entries} />
      {!!readers && (
        <>
          <Divider />
          <Text size="small" tone="quiet" style={layout.form}>
            {t.readBy(readers)}
          </Text>
        </>
      )}
    </Sheet>
  );
}

function Reactor({ id, emojis }: { id: string; emojis: string[] }) {
  return <ListItem label={useSender(id)} detail={emojis.join(" ")} picture={<UserAvatar id={id} />} />;
}

function Forward({ event, message }: MessageProps & { event: Event }) {
  const [t, client, { close, attempt, toast }] = [useTexts(), useClient(), useDialogs()];
  const [text, setText] = useState("");
  // Files are not uploaded again, so they stay as encrypted or as plain as they are.
  const fits = (to: ConversationInfo["conversation"]) =>
    message.attachments.length === 0 || client.isEncrypted(to) === message.isEncrypted;
  const chats = useChatsNamed(text).filter(
    ({ conversation: to }) => to.isActive && !client.needsEncryption(to) && fits(to),
  );
  const forward = (to: ConversationInfo["conversation"]) => {
    close();
    void attempt(() => client.forward(to, event).then(() => toast(t.forwarded)));
  };
  return (
    <Sheet title={t.forward}>
      <View style={layout.form}>
        <Field isSearch label={t.search} value={text} onChangeText={setText} />
      </View>
      {chats.map((chat) => (
        <ListItem
          key={chat.id}
          label={titleOf(t, chat)}
          detail={subtitleOf(chat)}
          picture={<ChatAvatar chat={chat} />}
          onPress={() => forward(chat.conversation)}
        />
      ))}
    </Sheet>
  );
}
