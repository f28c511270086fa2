import { useState } from "react";
import { View } from "react-native";
import {
  SLOW_MODE_SECONDS,
  conversationActions,
  failureText,
  mayOpenGroup,
  subtitleOf,
  titleOf,
} from "tertulia-client/views";
import { useClient, useClientEvent, useMembers, type ConversationInfo } from "tertulia-react";

import type { MenuEntry } from "../behavior";
import { useStatus } from "../chat/ChatHeader";
import { Missing, useChat } from "../chat/Missing";
import { PeoplePicker } from "../list/people";
import { MEASURES } from "../style/design";
import { layout, themed } from "../style/theme";
import { ChatAvatar } from "../ui/Avatar";
import { Touch } from "../ui/buttons";
import { useIsOffline } from "../ui/connection";
import { Entries, useDialogs } from "../ui/dialogs";
import { Icon } from "../ui/Icon";
import { List } from "../ui/List";
import { Divider, IconDisc, ListItem } from "../ui/ListItem";
import { useOverlay } from "../ui/overlay";
import { Header, Screen } from "../ui/Screen";
import { Loading } from "../ui/states";
import { SectionTitle, Text, useHasLargeText } from "../ui/Text";
import { useTexts } from "../words/context";
import { joined } from "../words/sentences";
import { useBansEntry } from "./bans";
import { useKeeping } from "./keeping";
import { Member } from "./Member";
import { Portrait } from "./Portrait";
import { useSafety } from "./safety";
import { NAME_MAX, checkedName } from "./names";

const TIMER_SECONDS = [0, 300, 3_600, 86_400, 604_800, 7_776_000];
/** In UTF-16 units of up to three bytes each. The server's limit is 2,048 bytes. */
const DESCRIPTION_MAX = 680;
/** The members shown at first. More would push "Leave" and "Report" out of reach. */
const MEMBERS_AT_FIRST = 12;
const SHORTCUT = /^(search|(un)?(mute|pin|archive))$/;

export interface GroupDetailsProps {
  conversationId: string;
  onBack?: () => void;
  onSearch?: () => void;
  /** Opens the `Media` screen. */
  onMedia?: () => void;
  /** Opens the chat with a member. */
  onOpen?: (conversationId: string) => void;
}

/** The details of a group, or of a chat with one person. */
export function GroupDetails(props: GroupDetailsProps) {
  const chat = useChat(props.conversationId);
  return chat ? <Details chat={chat} {...props} /> : <Missing {...props} />;
}

function useEntries(chat: ConversationInfo, { onSearch, onMedia }: GroupDetailsProps) {
  const [t, client, safety, keeping] = [useTexts(), useClient(), useSafety(), useKeeping()(chat)];
  const { ask, choose, danger, entry, offered } = useDialogs();
  const bans = useBansEntry(chat);
  const { conversation, exists, isGroup, may, settings } = chat;
  const peerId = chat.isNotes ? null : chat.peerId;
  const timerText = (seconds: number) => (seconds ? t.format.duration(seconds) : t.off);
  const timers = TIMER_SECONDS.map((seconds) => ({
    id: String(seconds),
    label: timerText(seconds),
    run: () =>
      seconds === settings.disappear_after_s ||
      client.update(conversation, { settings: { disappear_after_s: seconds } }),
  }));
  const paces = SLOW_MODE_SECONDS.map((seconds) => ({
    id: String(seconds),
    label: timerText(seconds),
    run: () => client.update(conversation, { settings: { slow_mode_s: seconds } }),
  }));
  const openings = [false, true].map((open) => ({
    id: String(open),
    label: open ? t.wholeTeam : t.byInvitation,
    run: () => open === settings.open || client.update(conversation, { settings: { open } }),
  }));
  const rename = () =>
    ask({
      title: t.rename,
      action: t.save,
      field: { label: t.groupName, value: chat.title, maxLength: NAME_MAX },
      run: (name) => name === chat.title || client.groups.rename(conversation, checkedName(name)),
    });
  const describe = () =>
    ask({
      title: t.describe,
      action: t.save,
      field: { label: t.details, value: settings.description, maxLength: DESCRIPTION_MAX, isOptional: true },
      run: (description) =>
        description === settings.description || client.update(conversation, { settings: { description } }),
    });
  const allowed = conversationActions(client, conversation);
  return offered({ type: "details", conversation }, [
    ...(exists ? [onSearch && entry("search", "search", onSearch), keeping.mute, keeping.pin, keeping.archive] : []),
    exists && keeping.notify,
    exists && onMedia && entry("mediaAndFiles", "photo", onMedia),
    isGroup && may.change && entry("rename", "pencil", rename),
    isGroup && may.change && entry("describe", "info", describe),
    exists &&
      (may.setTimer ?? may.change) && {
        ...entry("timer", "timer", () => choose(t.timer, timers, t.timerHint)),
        detail: timerText(settings.disappear_after_s),
      },
    mayOpenGroup(client, chat) && {
      ...entry("whoJoins", "people", () => choose(t.whoJoins, openings)),
      detail: settings.open ? t.wholeTeam : t.byInvitation,
    },
    conversation.isRoom &&
      may.moderate &&
      may.change && {
        ...entry("slowModeTitle", "timer", () => choose(t.slowModeTitle, paces)),
        detail: timerText(settings.slow_mode_s),
      },
    keeping.unfollow,
    bans,
    allowed.clear && danger("clear", "trash", t.clearTitle, t.clearHint, () => client.clear(conversation)),
    keeping.leave,
    allowed.block && peerId !== null && safety.block(peerId),
    allowed.report && safety.report(peerId ? { user_id: peerId } : { conversation_id: chat.id }),
  ]);
}

function Shortcuts({ entries }: { entries: MenuEntry[] }) {
  const [styles, { attempt }] = [useStyles(), useOverlay()];
  if (useHasLargeText()) return <Entries entries={entries} />;
  return (
    <View style={styles.shortcuts}>
      {entries.map(({ id, icon, label, run }) => (
        <Touch key={id} onPress={() => attempt(run)} style={styles.shortcut}>
          {icon && <Icon name={icon} tone="accent" />}
          <Text size="tiny" style={layout.centerText}>
            {label}
          </Text>
        </Touch>
      ))}
    </View>
  );
}

function Details({ chat, ...props }: GroupDetailsProps & { chat: ConversationInfo }) {
  const { onBack, onOpen } = props;
  const [t, client, overlay, isOffline] = [useTexts(), useClient(), useOverlay(), useIsOffline()];
  const [entries, members, status] = [useEntries(chat, props), useMembers(chat.id), useStatus(chat)];
  const [limit, setLimit] = useState(MEMBERS_AT_FIRST);
  useClientEvent("failed", (item) => item.conversationId === chat.id && overlay.toast(failureText(client, t, item)));
  const hasMembers = chat.isGroup && chat.isMember && !chat.conversation.isInAudience;
  const shown = hasMembers ? members.items.slice(0, limit) : [];
  const unlisted = shown.length > 0 ? (members.count ?? 0) - shown.length : 0;
  const add = (userIds: string[]) => {
    overlay.close();
    void overlay.attempt(() => client.groups.add(chat.conversation, userIds));
  };
  const pick = () =>
    overlay.open(
      <PeoplePicker
        title={t.addPeople}
        action={t.add}
        excluded={members.items.map((it) => it.userId)}
        onDone={add}
        onBack={overlay.close}
      />,
    );
  const above = (
    <>
      <Portrait
        picture={<ChatAvatar chat={chat} size={88} />}
        title={titleOf(t, chat)}
        status={chat.isGroup ? "" : joined([subtitleOf(chat), status], " · ")}
        text={chat.settings.description}
      />
      <Shortcuts entries={entries.filter(({ id }) => SHORTCUT.test(id))} />
      <Entries entries={entries.filter(({ id, isDanger }) => !isDanger && !SHORTCUT.test(id))} />
      {hasMembers && <SectionTitle>{chat.conversation.isRoom ? t.members(members.count) : status}</SectionTitle>}
      {chat.may.add && <ListItem label={t.addPeople} tone="accent" picture={<IconDisc name="plus" />} onPress={pick} />}
    </>
  );
  const below = (
    <>
      {hasMembers && shown.length === 0 && (isOffline ? <ListItem label={t.offlineHint} tone="quiet" /> : <Loading />)}
      {unlisted > 0 && (
        <ListItem
          label={t.others(unlisted)}
          picture={<IconDisc name="people" />}
          onPress={members.items.length > limit ? () => setLimit(Infinity) : undefined}
        />
      )}
      <Divider />
      <Entries entries={entries.filter(({ isDanger }) => isDanger)} />
    </>
  );
  return (
    <Screen header={<Header title={t.details} onBack={onBack} />}>
      <List
        data={shown}
        keyExtractor={(it) => it.userId}
        renderItem={({ item }) => <Member chat={chat} member={item} onOpen={onOpen} />}
        ListHeaderComponent={above}
        ListFooterComponent={below}
        maintainVisibleContentPosition={{ disabled: true }}
      />
    </Screen>
  );
}

const useStyles = themed(({ colors }) => ({
  shortcuts: { flexDirection: "row", gap: 8, paddingHorizontal: 16, paddingBottom: 12 },
  shortcut: {
    flex: 1,
    alignItems: "center",
    gap: 4,
    paddingVertical: 10,
    borderRadius: MEASURES.radiusLarge,
    backgroundColor: colors.hover,
  },
}));
