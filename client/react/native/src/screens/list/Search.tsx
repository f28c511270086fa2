import { useState } from "react";
import { Text as Span, View } from "react-native";
import { withoutControls } from "tertulia-client/text";
import { isolated, subtitleOf, titleOf } from "tertulia-client/views";
import { useConversation, useSearch, type FoundMessage } from "tertulia-react";

import type { MessagePlace } from "../chat/Chat";
import { themed } from "../style/theme";
import { ChatAvatar } from "../ui/Avatar";
import { Button } from "../ui/buttons";
import { Field } from "../ui/Field";
import { List } from "../ui/List";
import { ListItem } from "../ui/ListItem";
import { Header, Screen } from "../ui/Screen";
import { EmptyState, ErrorState, Loading } from "../ui/states";
import { SectionTitle, boldStyle } from "../ui/Text";
import { useTexts } from "../words/context";
import { useToday } from "../words/formats";
import { useSender } from "../words/sentences";
import { useChatsNamed } from "./matching";

export interface SearchProps {
  /** Searches only this conversation. */
  conversationId?: string;
  /** Searches only conversations of this `type`. */
  type?: string;
  onOpen: (conversationId: string, at?: MessagePlace) => void;
  onBack?: () => void;
}

function Hit({ hit, onOpen }: Pick<SearchProps, "onOpen"> & { hit: FoundMessage }) {
  const [t, styles, today] = [useTexts(), useStyles(), useToday()];
  const [chat, sender] = [useConversation(hit.conversation_id), useSender(hit.sender_id)];
  const excerpt = hit.excerpt.map(({ text, found }, index) => (
    <Span key={index} style={found && styles.found}>
      {withoutControls(text).replace(/\s+/g, " ")}
    </Span>
  ));
  return (
    <ListItem
      label={chat ? titleOf(t, chat) : sender}
      picture={chat && <ChatAvatar chat={chat} />}
      detail={
        <>
          {isolated(sender)}: {excerpt}
        </>
      }
      note={t.format.short(hit.created_at_ms, today)}
      onPress={() => onOpen(hit.conversation_id, { messageId: hit.message_id, seq: hit.seq })}
    />
  );
}

export function Search({ conversationId, type, onOpen, onBack }: SearchProps) {
  const [t, styles] = [useTexts(), useStyles()];
  const [text, setText] = useState("");
  const { hits, source, isLoading, error, hasMore, loadMore } = useSearch(text, { conversationId, type });
  const named = useChatsNamed(text, type);
  const chats = conversationId || !text.trim() ? [] : named;
  const label = conversationId ? t.searchChat : t.search;
  const above = (
    <>
      {chats.length > 0 && <SectionTitle>{t.chats}</SectionTitle>}
      {chats.map((chat) => (
        <ListItem
          key={chat.id}
          label={titleOf(t, chat)}
          detail={subtitleOf(chat)}
          picture={<ChatAvatar chat={chat} />}
          onPress={() => onOpen(chat.id)}
        />
      ))}
      {hits.length > 0 && <SectionTitle>{source === "device" ? t.messagesOnDevice : t.messages}</SectionTitle>}
    </>
  );
  // A page can be empty although there are more, if all its hits were of other types.
  const further = hasMore ? { label: t.searchFurther, onPress: loadMore } : undefined;
  const nothing = () => {
    if (isLoading) return <Loading />;
    if (error) return <ErrorState error={error} onRetry={loadMore} />;
    return text.trim() ? (
      <EmptyState icon="search" title={t.noResults} hint={t.noResultsHint} action={further} />
    ) : (
      <EmptyState icon="search" hint={t.searchHint} />
    );
  };
  return (
    <Screen
      header={
        <Header title={label} onBack={onBack}>
          <View style={styles.field}>
            <Field isSearch autoFocus label={label} value={text} onChangeText={setText} />
          </View>
        </Header>
      }
    >
      {hits.length + chats.length === 0 ? (
        nothing()
      ) : (
        <List
          data={hits}
          keyExtractor={(it) => it.message_id}
          renderItem={({ item }) => <Hit hit={item} onOpen={onOpen} />}
          ListHeaderComponent={above}
          ListFooterComponent={
            isLoading ? (
              <Loading />
            ) : error ? (
              <Button kind="link" label={t.retry} onPress={loadMore} />
            ) : (
              further && <Button kind="link" {...further} />
            )
          }
          onEndReached={hasMore && !error ? loadMore : undefined}
          keyboardShouldPersistTaps="handled"
          keyboardDismissMode="on-drag"
          maintainVisibleContentPosition={{ disabled: true }}
        />
      )}
    </Screen>
  );
}

const useStyles = themed((theme) => ({
  field: { marginEnd: 12 },
  found: { color: theme.colors.text, backgroundColor: theme.colors.marked, ...boldStyle(theme) },
}));
