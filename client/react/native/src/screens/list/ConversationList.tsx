import { useCallback } from "react";
import { View } from "react-native";
import { conversationActions, markAsRead, titleOf } from "tertulia-client/views";
import { useClient, useClientValue, useConversations, type ConversationRow } from "tertulia-react";

import { useKeeping } from "../details/keeping";
import { themed } from "../style/theme";
import { IconButton, Touch } from "../ui/buttons";
import { Waiting } from "../ui/connection";
import { useDialogs } from "../ui/dialogs";
import { useFieldStyles } from "../ui/Field";
import { Icon } from "../ui/Icon";
import { List } from "../ui/List";
import { ListItem } from "../ui/ListItem";
import { Header, Screen } from "../ui/Screen";
import { useStable } from "../ui/stable";
import { EmptyState } from "../ui/states";
import { Text } from "../ui/Text";
import { useTexts } from "../words/context";
import { useToday } from "../words/formats";
import { ConversationItem } from "./ConversationItem";
import { useVisibleRows } from "./visible";

/** A button is shown only if its callback is given. */
export interface ConversationListProps {
  /** Shows the archive. */
  archived?: boolean;
  /** Only conversations of this `type`. */
  type?: string;
  onOpen: (conversationId: string) => void;
  onBack?: () => void;
  onSearch?: () => void;
  onNew?: () => void;
  /** Its button is shown only to users who are in a team. */
  onBrowse?: () => void;
  onArchive?: () => void;
  onSettings?: () => void;
}

export function ConversationList({
  archived,
  type,
  onOpen,
  onBack,
  onSearch,
  onNew,
  onBrowse,
  onArchive,
  onSettings,
}: ConversationListProps) {
  const [t, client, styles, { field }, today] = [useTexts(), useClient(), useStyles(), useFieldStyles(), useToday()];
  const [keeping, { choose, entry, offered }] = [useKeeping(), useDialogs()];
  const { items, archivedCount, archivedUnread = 0, isLoading } = useConversations({ archived, type, windowed: true });
  const onViewableItemsChanged = useVisibleRows(items);
  const start = useClientValue(({ features }) => features.opensDirect || features.createsGroups) ? onNew : undefined;
  const browses = useClientValue(({ features }) => features.browsesGroups);
  const open = useStable((chat: ConversationRow) => onOpen(chat.id));
  const openMenu = useStable((chat: ConversationRow) => {
    const [{ conversation }, { pin, mute, archive, unfollow, leave, remove }] = [chat, keeping(chat)];
    const mark = conversationActions(client, conversation).markRead
      ? entry("markRead", "eye", () => markAsRead(client, conversation))
      : entry("markUnread", "eye", () => client.keep(conversation, { marked_unread: true }));
    choose(
      titleOf(t, chat),
      offered({ type: "conversation", conversation }, [pin, mute, mark, archive, unfollow, leave, remove]),
    );
  });
  const renderItem = useCallback(
    ({ item }: { item: ConversationRow }) => (
      <ConversationItem
        chat={item}
        time={item.atMs ? t.format.short(item.atMs, today) : ""}
        onPress={open}
        onMenu={openMenu}
      />
    ),
    [t, today, open, openMenu],
  );
  const hasArchive = !!onArchive && archivedCount > 0;
  const browse = browses && onBrowse && (
    <ListItem
      label={t.browseGroups}
      picture={
        <View style={styles.shelf}>
          <Icon name="people" />
        </View>
      }
      onPress={onBrowse}
    />
  );
  const above = (
    <>
      {onSearch && (
        <Touch onPress={() => onSearch()} style={[field, styles.search]}>
          <Icon name="search" size={20} />
          <Text tone="quiet">{t.search}</Text>
        </Touch>
      )}
      {browse}
      {hasArchive && (
        <ListItem
          label={t.archived}
          note={archivedUnread > 0 ? t.unread(archivedUnread) : String(archivedCount)}
          picture={
            <View style={styles.shelf}>
              <Icon name="archive" />
            </View>
          }
          onPress={onArchive}
        />
      )}
    </>
  );
  const actions = onSettings && <IconButton icon="sliders" label={t.settings} onPress={onSettings} />;
  const empty = archived ? (
    <EmptyState icon="archive" title={t.noArchived} />
  ) : (
    <EmptyState
      icon="bubble"
      title={t.noChats}
      hint={t.noChatsHint}
      action={start && { label: t.newChat, onPress: start }}
    />
  );
  return (
    <Screen
      header={<Header title={archived ? t.archived : t.chats} isLarge={!onBack} onBack={onBack} actions={actions} />}
    >
      {items.length > 0 || hasArchive ? (
        <>
          <List
            data={items}
            keyExtractor={(it) => it.id}
            renderItem={renderItem}
            onViewableItemsChanged={onViewableItemsChanged}
            ListHeaderComponent={above}
            contentContainerStyle={styles.content}
            maintainVisibleContentPosition={{ disabled: true }}
          />
          {start && <IconButton isFilled icon="pencil" label={t.newChat} onPress={start} style={styles.start} />}
        </>
      ) : isLoading ? (
        <Waiting />
      ) : (
        <>
          {browse}
          {empty}
        </>
      )}
    </Screen>
  );
}

const useStyles = themed(() => ({
  content: { paddingTop: 4, paddingBottom: 88 },
  search: { marginHorizontal: 16, marginBottom: 8 },
  shelf: { width: 52, alignItems: "center" },
  start: {
    position: "absolute",
    end: 16,
    bottom: 16,
    width: 56,
    height: 56,
    borderRadius: 18,
    boxShadow: "0 4px 12px #0003",
  },
}));
