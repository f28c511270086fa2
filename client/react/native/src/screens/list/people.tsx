import { useEffect, useState, type ReactNode } from "react";
import { ScrollView, View } from "react-native";
import { withoutControls } from "tertulia-client/text";
import { unnamed } from "tertulia-client/views";
import { useClient, usePeopleSearch, type Profile } from "tertulia-react";

import { useBehavior } from "../behavior";
import { layout, themed } from "../style/theme";
import { Avatar } from "../ui/Avatar";
import { Button, Touch } from "../ui/buttons";
import { Field } from "../ui/Field";
import { Icon } from "../ui/Icon";
import { ListItem } from "../ui/ListItem";
import { Header, Screen } from "../ui/Screen";
import { useStable } from "../ui/stable";
import { EmptyState, ErrorState, Loading } from "../ui/states";
import { Text } from "../ui/Text";
import { useTexts, type Words } from "../words/context";

const PEOPLE_MAX = 50;
const DELAY_MS = 250;

const labelOf = (t: Words, { name, user_id }: Profile) => withoutControls(name || unnamed(t, user_id));

/** From the app's directory if it has one, and otherwise from the cluster. */
function usePeople(text: string): { people: Profile[]; isLoading: boolean; error?: unknown } {
  const { findPeople } = useBehavior();
  const hasDirectory = !!findPeople;
  const builtIn = usePeopleSearch(hasDirectory ? "" : text);
  const [found, setFound] = useState<{ text?: string; people: Profile[]; error?: unknown }>({ people: [] });
  const find = useStable(async () =>
    ((await findPeople?.(text)) ?? []).slice(0, PEOPLE_MAX).map((it) => ({ ...it, user_id: String(it.user_id) })),
  );
  useEffect(() => {
    if (!hasDirectory) return;
    let isWanted = true;
    const ask = () =>
      void find().then(
        (people) => isWanted && setFound({ text, people }),
        (error) => isWanted && setFound({ text, people: [], error }),
      );
    const timer = setTimeout(ask, text ? DELAY_MS : 0);
    return () => {
      isWanted = false;
      clearTimeout(timer);
    };
  }, [hasDirectory, find, text]);
  return hasDirectory ? { ...found, isLoading: found.text !== text } : builtIn;
}

interface PeopleProps {
  excluded?: string[];
  /** The selected users. If given, each person has a checkbox. */
  chosen?: string[];
  onPress: (person: Profile) => void;
  children?: ReactNode;
}

export function People({ excluded = [], chosen, onPress, children }: PeopleProps) {
  const [t, client] = [useTexts(), useClient()];
  const [text, setText] = useState("");
  const { people, isLoading, error } = usePeople(text.trim());
  const shown = people.filter(({ user_id: id }) => id !== client.userId && !excluded.includes(id));
  const press = (person: Profile) => {
    client.met(person);
    setText("");
    onPress(person);
  };
  const nobody = error ? (
    <ErrorState error={error} />
  ) : (
    <EmptyState icon="people" title={text && t.noResults} hint={text ? t.noResultsHint : t.searchPeopleHint} />
  );
  return (
    <>
      <View style={layout.form}>
        <Field isSearch label={t.searchPeople} value={text} onChangeText={setText} />
      </View>
      {children}
      {shown.length > 0 ? (
        <ScrollView keyboardShouldPersistTaps="handled">
          {shown.map((it) => (
            <ListItem
              key={it.user_id}
              label={labelOf(t, it)}
              picture={<Avatar id={it.user_id} name={labelOf(t, it)} url={it.avatar_url} />}
              isChecked={chosen?.includes(it.user_id)}
              onPress={() => press(it)}
            />
          ))}
        </ScrollView>
      ) : isLoading ? (
        <Loading />
      ) : (
        nobody
      )}
    </>
  );
}

interface PickerProps {
  title: string;
  action: string;
  excluded?: string[];
  onDone: (userIds: string[]) => void;
  onBack?: () => void;
}

export function PeoplePicker({ title, action, excluded, onDone, onBack }: PickerProps) {
  const [t, styles] = [useTexts(), useStyles()];
  const [chosen, setChosen] = useState<Profile[]>([]);
  const ids = chosen.map((it) => it.user_id);
  const toggle = (person: Profile) =>
    setChosen(
      ids.includes(person.user_id) ? chosen.filter((it) => it.user_id !== person.user_id) : [person, ...chosen],
    );
  return (
    <Screen header={<Header title={title} onBack={onBack} />}>
      <People excluded={excluded} chosen={ids} onPress={toggle}>
        <View>
          <ScrollView horizontal keyboardShouldPersistTaps="handled" contentContainerStyle={styles.chips}>
            {chosen.map((it) => (
              <Touch
                key={it.user_id}
                aria-label={t.remove(labelOf(t, it))}
                onPress={() => toggle(it)}
                style={[layout.row, styles.chip]}
              >
                <Text size="small" bold>
                  {labelOf(t, it)}
                </Text>
                <Icon name="close" size={14} />
              </Touch>
            ))}
          </ScrollView>
        </View>
      </People>
      <View style={layout.form}>
        <Button label={action} disabled={ids.length === 0} onPress={() => onDone(ids)} />
      </View>
    </Screen>
  );
}

const useStyles = themed(({ colors }) => ({
  chips: { gap: 6, paddingHorizontal: 16 },
  chip: { minHeight: 36, marginVertical: 4, paddingHorizontal: 12, borderRadius: 99, backgroundColor: colors.mine },
}));
