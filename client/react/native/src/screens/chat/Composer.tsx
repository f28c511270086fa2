import { useEffect, useRef, useState, type ComponentRef } from "react";
import { Platform, ScrollView, TextInput, View, type TextStyle } from "react-native";
import type { NewFile, NewMessage } from "tertulia-client";
import { FILES_MAX, composerOffers, composerView, isolated, summaryOf, webHostOf } from "tertulia-client/views";
import {
  useClient,
  useComposer,
  type Composer as Draft,
  type ConversationInfo,
  type MessageItem,
} from "tertulia-react";

import { useNative, type PickedFile } from "../../provider/context";
import { installed } from "../../provider/expo/installed";
import { useBehavior } from "../behavior";
import { Quote } from "../message/Quote";
import { part } from "../parts";
import { useVeil } from "../room/layout";
import { MEASURES } from "../style/design";
import { layout, themed } from "../style/theme";
import { Avatar } from "../ui/Avatar";
import { IconButton, StopButton } from "../ui/buttons";
import { useDialogs } from "../ui/dialogs";
import { useInputProps } from "../ui/Field";
import { PlaceIcon, PollIcon } from "../ui/Icon";
import { IconDisc, ListItem } from "../ui/ListItem";
import { useStable } from "../ui/stable";
import { Loading, Optional } from "../ui/states";
import { Text } from "../ui/Text";
import { Recorder } from "../voice/Recorder";
import { useTexts } from "../words/context";
import { errorText, joined, useSender } from "../words/sentences";
import { CannotEncrypt } from "./CannotEncrypt";
import { PlaceForm, PollForm } from "./forms";
import { useLinkDraft } from "./link-draft";
import { Tray } from "./Tray";

/** Makes the field grow with its text on the web. On phones it does so by itself. */
const GROWING = Platform.OS === "web" && ({ fieldSizing: "content" } as TextStyle);

export interface ComposerProps {
  chat: ConversationInfo;
  /** The id of the thread's first message. */
  thread?: string;
  /** Called on sending, to scroll the list to its end. */
  onSend: () => void;
}

// The notice is inside this part, because an app that encrypts by itself replaces the part and can still write.
export const Composer = part("Composer", function Composer(props) {
  return props.chat.needsEncryption ? <CannotEncrypt {...props} /> : <PlainComposer {...props} />;
});

/** An app's own buttons, at the end of the field. */
const ComposerButtons = part("ComposerButtons", () => null);

function PlainComposer({ chat, thread, onSend }: ComposerProps) {
  const [t, styles, client] = [useTexts(), useStyles(), useClient()];
  const [behavior, veil] = [useBehavior(), useVeil()];
  const [native, offers] = [useNative(), composerOffers(client, chat, behavior.without)];
  const {
    pickPhotos,
    pickMedia = pickPhotos,
    takePhoto,
    recordVideo,
    pickFiles,
  }: Partial<typeof native> = offers.files ? native : {};
  const { entry, offered, choose, open } = useDialogs();
  const findPeople = useStable(async (text: string) => behavior.findPeople?.(text) ?? []);
  const draft = useComposer(chat.id, { thread, markup: t.content.markup, findPeople });
  const [input, inputProps] = [useRef<ComponentRef<typeof TextInput>>(null), useInputProps(t.message)];
  const { link, removeLink } = useLinkDraft(draft.editing ? "" : draft.text, chat);
  const subject = draft.editing ?? draft.replyTo;
  const subjectKey = subject?.key;
  useEffect(() => {
    if (subjectKey) input.current?.focus();
  }, [subjectKey, input]);

  // Scaling photos takes seconds after the picker has closed. A caption must not be sent without them.
  const [isPicking, setPicking] = useState(false);
  const adding = (pick: () => Promise<PickedFile[]>) => async () => {
    setPicking(true);
    try {
      draft.addFiles(await pick());
    } finally {
      setPicking(false);
    }
  };
  const sendForm = async (message: NewMessage) => {
    onSend();
    if (await draft.sendApart(message)) return;
    throw Object.assign(new Error("it was not queued"), composerView(client, chat.id, { thread }).getSnapshot().error);
  };
  const sources = offered({ type: "attach", conversation: chat.conversation }, [
    pickMedia &&
      entry(
        "photos",
        "photo",
        adding(() => pickMedia({ limit: Math.max(1, FILES_MAX - draft.files.length) })),
      ),
    takePhoto && entry("camera", "camera", adding(takePhoto)),
    recordVideo && entry("recordVideo", "camera", adding(recordVideo)),
    pickFiles && entry("file", "file", adding(pickFiles)),
    offers.polls && {
      ...entry("poll", "check", () => open(<PollForm conversation={chat.conversation} send={sendForm} />)),
      ...{ picture: <PollIcon /> },
    },
    offers.places && {
      ...entry("place", "flag", () => open(<PlaceForm conversation={chat.conversation} send={sendForm} />)),
      ...{ picture: <PlaceIcon /> },
    },
  ]);
  const attaches = sources.length > 0 && !draft.editing;
  const send = () => {
    if (!draft.editing) onSend();
    void draft.send({ link });
  };
  const sendRecording = (file: NewFile) => {
    onSend();
    return draft.sendApart({ files: [file] });
  };
  // Tracked so that a draft that arrives from another device does not end a recording.
  const [isRecording, setRecording] = useState(false);
  const isEmpty = !draft.text && draft.files.length === 0 && !draft.editing && !isPicking;
  const offersStop = !!draft.answering && !isRecording;
  return (
    <View style={styles.composer}>
      {draft.suggestions.length > 0 && <Suggestions draft={draft} onChosen={() => input.current?.focus()} />}
      {draft.error && (
        <Text role="alert" size="small" tone="bad" style={[layout.centerText, veil]}>
          {joined([draft.error.fileName && isolated(draft.error.fileName), errorText(t, draft.error)], ": ")}
        </Text>
      )}
      {chat.slowModeS > 0 && (
        <Text size="tiny" tone="quiet" style={[layout.centerText, veil]}>
          {t.slowMode(t.format.duration(chat.slowModeS))}
        </Text>
      )}
      <View style={[styles.line, styles.apart]}>
        <View style={[layout.fill, styles.card]}>
          {subject && <Subject draft={draft} message={subject} />}
          {link && (
            <View style={styles.subject}>
              <View style={layout.fill}>
                <Quote title={webHostOf(link.url)} text={link.title} />
              </View>
              <IconButton icon="close" label={t.remove(t.link)} onPress={removeLink} />
            </View>
          )}
          {draft.files.length > 0 && !draft.editing && <Tray draft={draft} />}
          <View style={[styles.line, styles.field, !attaches && styles.indented]}>
            {attaches &&
              (isPicking ? (
                <View style={styles.picking}>
                  <Loading />
                </View>
              ) : (
                <IconButton icon="clip" label={t.attach} onPress={() => choose(t.attach, sources)} />
              ))}
            <TextInput
              {...inputProps}
              ref={input}
              multiline
              value={draft.text}
              onChangeText={draft.setText}
              onSelectionChange={({ nativeEvent }) => draft.setCursor(nativeEvent.selection.end)}
              style={[inputProps.style, styles.input, GROWING]}
            />
            {!draft.editing && (
              <Optional data={chat.appData}>
                <ComposerButtons chat={chat} thread={thread} onSend={onSend} />
              </Optional>
            )}
          </View>
        </View>
        {offersStop && (
          <StopButton
            label={t.answer.stop}
            disabled={draft.answering === "stopping"}
            onPress={draft.stop}
            style={styles.send}
          />
        )}
        {offersStop && isEmpty ? null : (isEmpty || isRecording) && installed.audio && offers.voice ? (
          <Recorder
            audio={installed.audio}
            onActive={setRecording}
            onRecorded={sendRecording}
            onInterrupted={(file) => draft.addFiles([file])}
          />
        ) : (
          <IconButton
            isFilled
            icon={draft.editing ? "check" : "send"}
            label={draft.editing ? t.save : t.send}
            disabled={!draft.canSend || isPicking}
            onPress={send}
            style={styles.send}
          />
        )}
      </View>
    </View>
  );
}

function Subject({ draft, message }: { draft: Draft; message: MessageItem }) {
  const [t, name] = [useTexts(), useSender(message.sender)];
  return (
    <View style={useStyles().subject}>
      <View style={layout.fill}>
        <Quote
          title={draft.editing ? t.editing : t.replyingTo(message.mine ? null : isolated(name))}
          text={summaryOf(t, message)}
        />
      </View>
      <IconButton icon="close" label={t.cancel} onPress={draft.cancel} />
    </View>
  );
}

function Suggestions({ draft, onChosen }: { draft: Draft; onChosen: () => void }) {
  const [t, styles] = [useTexts(), useStyles()];
  return (
    <ScrollView keyboardShouldPersistTaps="always" style={[styles.card, styles.suggestions]}>
      {draft.suggestions.map((it) => (
        <ListItem
          key={it.userId ?? ""}
          label={it.userId ? it.name : t.everybody}
          picture={
            it.userId ? (
              <Avatar id={it.userId} name={it.name} url={it.avatarUrl} size={32} />
            ) : (
              <IconDisc name="people" size={32} />
            )
          }
          onPress={() => {
            draft.mention(it);
            onChosen();
          }}
        />
      ))}
    </ScrollView>
  );
}

const useStyles = themed(({ colors }) => ({
  composer: { padding: 8, gap: 6 },
  line: { flexDirection: "row", alignItems: "flex-end" },
  apart: { gap: 6 },
  card: {
    borderRadius: 23,
    borderWidth: 1,
    borderColor: colors.line,
    overflow: "hidden",
    backgroundColor: colors.raised,
  },
  field: { minHeight: MEASURES.control },
  picking: { width: MEASURES.control, height: MEASURES.control },
  indented: { paddingStart: 16 },
  input: { alignSelf: "center", marginEnd: 12 },
  send: { marginBottom: 1 },
  subject: { flexDirection: "row", alignItems: "center", paddingStart: 10, paddingTop: 10 },
  suggestions: { maxHeight: 194, flexGrow: 0 },
}));
