import { useEffect, useMemo, useState } from "react";
import { StyleSheet, View } from "react-native";
import { filesOf, titleOf } from "tertulia-client/views";
import { useMessages, type ConversationInfo } from "tertulia-react";

import { MessageActionsProvider } from "../chat/MessageActions";
import { Missing, useChat } from "../chat/Missing";
import { Attachment } from "../message/Attachment";
import { isVisual } from "../message/files";
import { Visual } from "../message/Photo";
import type { MediaItem } from "../message/PhotoViewer";
import { layout } from "../style/theme";
import { Button } from "../ui/buttons";
import { List } from "../ui/List";
import { Header, Screen } from "../ui/Screen";
import { EmptyState, Loading } from "../ui/states";
import { useTexts } from "../words/context";

const COLUMNS = 3;
const GAP = 2;
const SCREENFUL = 21;
/** Files are found by scanning the history. After this many rows without enough files, the user must ask for more. */
const ROWS_AT_ONCE = 1_000;

export interface MediaProps {
  conversationId: string;
  onBack?: () => void;
}

/** A chat's photos, videos and files, the newest first. */
export function Media(props: MediaProps) {
  const chat = useChat(props.conversationId);
  return chat ? <ChatMedia key={chat.id} chat={chat} {...props} /> : <Missing {...props} />;
}

function ChatMedia({ chat, onBack }: MediaProps & { chat: ConversationInfo }) {
  const t = useTexts();
  const [tab, setTab] = useState<"media" | "files">("media");
  const [width, setWidth] = useState(0);
  const { items: rows, ...history } = useMessages(chat.id, { markRead: false, threads: "inline" });
  const items = useMemo(() => {
    const all = rows.flatMap((row) =>
      row.type === "message" && !row.isBlocked ? filesOf(row).map((file) => ({ message: row, file })) : [],
    );
    return all.filter(({ file }) => isVisual(file) === (tab === "media")).reverse();
  }, [rows, tab]);

  const [wanted, setWanted] = useState({ items: SCREENFUL, rows: ROWS_AT_ONCE });
  const { hasOlder, isLoading, isLoadingOlder, error, loadOlder } = history;
  const needsMore = hasOlder && !error && items.length < wanted.items && rows.length < wanted.rows;
  useEffect(() => {
    if (needsMore && !isLoadingOlder) void loadOlder();
  }, [needsMore, isLoadingOlder, rows, loadOlder]);
  const loadMore = () => {
    setWanted({ items: items.length + SCREENFUL, rows: rows.length + ROWS_AT_ONCE });
    void loadOlder();
  };

  const side = width / COLUMNS - GAP;
  const renderItem = ({ item }: { item: MediaItem }) =>
    tab === "media" ? (
      <View style={styles.cell}>
        <Visual {...item} width={side} height={side} />
      </View>
    ) : (
      <View style={styles.file}>
        <Attachment {...item} />
      </View>
    );
  const isBusy = isLoading || isLoadingOlder || needsMore;
  const more = hasOlder ? { label: t.loadOlder, onPress: loadMore } : undefined;
  return (
    <Screen header={<Header title={t.mediaAndFiles} subtitle={titleOf(t, chat)} onBack={onBack} />}>
      <View style={[layout.row, layout.form]} onLayout={({ nativeEvent }) => setWidth(nativeEvent.layout.width)}>
        {(["media", "files"] as const).map((it) => (
          <Button key={it} label={t[it]} kind={it === tab ? "primary" : "secondary"} onPress={() => setTab(it)} />
        ))}
      </View>
      {items.length > 0 && width > 0 ? (
        <MessageActionsProvider chat={chat} rows={rows}>
          <List
            key={tab}
            data={items}
            numColumns={tab === "media" ? COLUMNS : 1}
            keyExtractor={({ message, file }) => `${message.key} ${file.index}`}
            renderItem={renderItem}
            onEndReached={() => items.length >= wanted.items && !error && loadMore()}
            ListFooterComponent={isBusy ? <Loading /> : more && <Button kind="link" {...more} />}
            maintainVisibleContentPosition={{ disabled: true }}
          />
        </MessageActionsProvider>
      ) : isBusy ? (
        <Loading />
      ) : (
        <EmptyState
          icon={tab === "media" ? "photo" : "file"}
          title={more ? t.noRecentMedia : t.noMedia}
          action={more}
        />
      )}
    </Screen>
  );
}

const styles = StyleSheet.create({
  cell: { padding: GAP / 2 },
  file: { paddingHorizontal: 16, paddingVertical: 4 },
});
