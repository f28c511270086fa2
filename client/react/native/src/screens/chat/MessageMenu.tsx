import { useState, useSyncExternalStore } from "react";
import { View } from "react-native";
import type { Event } from "tertulia-client";
import {
  closePoll,
  deleteMessage,
  isolated,
  mayForward,
  messageActions,
  namesOf,
  readBy,
  subtitleOf,
  summaryOf,
  titleOf,
  togglePin,
} from "tertulia-client/views";
import { useClient, useClientValue, type ConversationInfo, type MessageRow, type Row } from "tertulia-react";

import { useNative } from "../../provider/context";
import { useSafety } from "../details/safety";
import { useChatsNamed } from "../list/matching";
import type { MessageActions, MessageProps } from "../message/context";
import { Quote } from "../message/Quote";
import { ReactionPicker } from "../message/Reactions";
import { layout } from "../style/theme";
import { ChatAvatar } from "../ui/Avatar";
import { Entries, useDialogs } from "../ui/dialogs";
import { Field } from "../ui/Field";
import { Divider, ListItem } from "../ui/ListItem";
import { Sheet } from "../ui/Sheet";
import { Text } from "../ui/Text";
import { useTexts } from "../words/context";
import { useSender } from "../words/sentences";
import { Reactors } from "./Reactors";

/** A list's rows, for the one menu that is open over it. */
export class CurrentRows {
  #rows: Row[] = [];
  #listener?: () => void;

  set(rows: Row[]) {
    this.#rows = rows;
    this.#listener?.();
  }

  find = (key: string) => this.#rows.find((row): row is MessageRow => row.type === "message" && row.key === key);

  subscribe = (listener: () => void) => {
    this.#listener = listener;
    return () => void (this.#listener = undefined);
  };
}

interface Props extends MessageProps {
  chat: ConversationInfo;
  rows: CurrentRows;
  actions: MessageActions;
  onEdit: (message: MessageRow) => void;
}

export function MessageMenu({ chat, message: opened, rows, actions, onEdit }: Props) {
  const message = useSyncExternalStore(rows.subscribe, () => rows.find(opened.key)) ?? opened;
  const [t, client, { copyText }, safety] = [useTexts(), useClient(), useNative(), useSafety()];
  const { ask, entry, danger, offered, open, close, toast } = useDialogs();
  const [{ conversation }, { event, answer, isPinned, key, text = "" }] = [chat, message];
  const { reply, openThread, toggleReaction } = actions;
  const may = messageActions(client, chat, message, { ...t.content, canWrite: !!reply });
  const readers = useClientValue(() => namesOf(client, t, readBy(client, conversation, message)));
  const showReactors = async (of: Event) => {
    const { users } = await client.reactors(conversation, of, { limit: 50 });
    open(<Reactors chat={chat} event={of} users={users} />, key);
  };
  const copy = may.copy && copyText && entry("copy", "copy", () => copyText(text).then(() => toast(t.copied)));
  const edit = may.edit && entry("edit", "pencil", () => onEdit(message));
  const remove =
    may.delete &&
    danger("delete", "trash", t.deleteTitle, t.deleteHint, () => deleteMessage(client, conversation, message));
  const sender = useSender(message.sender);
  const askToBan = () =>
    ask({
      title: t.banTitle(isolated(sender)),
      hint: t.roomBanHint,
      action: t.ban,
      option: !conversation.settings.keeps_record
        ? { label: t.removeMessages, detail: t.removeMessagesHint }
        : undefined,
      run: (_, removeMessages) => client.groups.ban(conversation, [message.sender], { removeMessages }),
    });
  const entriesOf = (event: Event) => [
    may.reply && entry("reply", "reply", () => reply?.(message)),
    may.reply && openThread && entry("replyInThread", "bubble", () => openThread(event.thread ?? event.id)),
    copy,
    may.regenerate &&
      answer && {
        id: "regenerate",
        label: t.answer.regenerate,
        icon: "refresh" as const,
        run: () => client.answers.retry(conversation, answer),
      },
    may.forward && entry("forward", "forward", () => open(<Forward event={event} message={message} />, key)),
    may.whoReacted && entry("whoReacted", "smile", () => showReactors(event)),
    may.pin && entry(isPinned ? "unpin" : "pin", "pin", () => togglePin(client, conversation, message)),
    edit,
    may.closePoll &&
      danger("closePoll", "lock", t.closePollTitle, t.closePollHint, () => closePoll(client, conversation, message)),
    remove,
    may.ban && { ...entry("ban", "shield", askToBan), isDanger: true },
    may.block && safety.block(message.sender),
    may.report && safety.report({ conversation_id: conversation.id, message_id: event.id }, message),
  ];
  const entries = offered({ type: "message", conversation, message }, event ? entriesOf(event) : [copy, edit, remove]);
  const pick = (emoji: string) => {
    close();
    toggleReaction?.(message, emoji);
  };
  return (
    <Sheet>
      <View style={layout.form}>
        <Quote title={sender} text={summaryOf(t, message)} />
      </View>
      {may.react && (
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

function Forward({ event, message }: MessageProps & { event: Event }) {
  const [t, client, { close, attempt, toast }] = [useTexts(), useClient(), useDialogs()];
  const [text, setText] = useState("");
  const chats = useChatsNamed(text).filter((it) => mayForward(client, message, it.conversation));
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
