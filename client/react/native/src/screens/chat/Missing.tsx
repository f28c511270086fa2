import { useClientValue } from "tertulia-react";

import { Waiting } from "../ui/connection";
import { Header, Screen } from "../ui/Screen";
import { EmptyState } from "../ui/states";
import { useTexts } from "../words/context";

/** The screen of a conversation that is deleted, or not known yet. */
export function Missing({ onBack }: { onBack?: () => void }) {
  const [t, isSynced] = [useTexts(), useClientValue((client) => client.isSynced)];
  return (
    <Screen header={<Header title={t.chats} onBack={onBack} />}>
      {isSynced ? <EmptyState icon="bubble" title={t.gone} hint={t.goneHint} /> : <Waiting />}
    </Screen>
  );
}
