import { useEffect } from "react";
import { AccessibilityInfo, StyleSheet, View } from "react-native";
import { joinErrorText } from "tertulia-client/views";
import { useOpenGroups, type OpenGroupRow } from "tertulia-react";

import { layout } from "../style/theme";
import { Avatar } from "../ui/Avatar";
import { Button } from "../ui/buttons";
import { Waiting } from "../ui/connection";
import { Field } from "../ui/Field";
import { List } from "../ui/List";
import { ListItem } from "../ui/ListItem";
import { Header, Screen } from "../ui/Screen";
import { EmptyState, ErrorState } from "../ui/states";
import { Text } from "../ui/Text";
import { useTexts } from "../words/context";
import { joined } from "../words/sentences";

export interface BrowseGroupsProps {
  /** Only groups of this `type`. */
  type?: string;
  /** Called once the user is a member. */
  onOpen: (conversationId: string) => void;
  onBack?: () => void;
}

function Group({ group, onPress }: { group: OpenGroupRow; onPress: () => void }) {
  const t = useTexts();
  const refusal = group.refusal ? joinErrorText(t, group.refusal) : "";
  useEffect(() => {
    if (refusal) AccessibilityInfo.announceForAccessibility(refusal);
  }, [refusal]);
  return (
    <>
      <ListItem
        label={group.name}
        detail={joined([t.members(group.memberCount), group.description], " · ")}
        note={t[group.action]}
        picture={<Avatar isGroup id={group.id} name={group.name} url={group.avatarUrl} />}
        onPress={onPress}
      />
      {!!refusal && (
        <Text role="alert" size="small" tone="bad" style={styles.refusal}>
          {refusal}
        </Text>
      )}
    </>
  );
}

/** The open groups of the user's team, to filter and to join. */
export function BrowseGroups({ type, onOpen, onBack }: BrowseGroupsProps) {
  const t = useTexts();
  const { items, state, error, hasMore, filter, setFilter, loadMore, enter } = useOpenGroups({ type });
  const choose = (id: string) => void enter(id).then((group) => group && onOpen(group.id));
  const more = hasMore ? { label: t.moreGroups, onPress: loadMore } : undefined;
  const unfinished = state === "ready" ? null : error ? <ErrorState error={error} onRetry={loadMore} /> : <Waiting />;
  return (
    <Screen header={<Header title={t.browseGroups} onBack={onBack} />}>
      <View style={layout.form}>
        <Field isSearch label={t.filterGroups} value={filter} onChangeText={setFilter} />
      </View>
      {items.length === 0 ? (
        (unfinished ?? (
          <EmptyState icon="people" title={filter || hasMore ? t.noResults : t.noOpenGroups} action={more} />
        ))
      ) : (
        <List
          data={items}
          keyExtractor={(it) => it.id}
          renderItem={({ item }) => <Group group={item} onPress={() => choose(item.id)} />}
          ListFooterComponent={unfinished ?? (more && <Button kind="link" {...more} />)}
          keyboardShouldPersistTaps="handled"
          keyboardDismissMode="on-drag"
          maintainVisibleContentPosition={{ disabled: true }}
        />
      )}
    </Screen>
  );
}

const styles = StyleSheet.create({ refusal: { paddingStart: 70, paddingEnd: 16, paddingBottom: 8 } });
