import type { CommandError } from "tertulia-client";
import { useClient } from "tertulia-react";

import { part } from "../parts";
import { EmptyState } from "../ui/states";
import { useTexts } from "../words/context";
import { errorText } from "../words/sentences";

export interface StoppedProps {
  /** The client's `stoppedBy`. */
  code: string;
  ban?: CommandError["moderation"];
  onSignIn?: () => void;
}

/** Shown when the client has stopped reconnecting. */
export const Stopped = part("Stopped", function Stopped({ code, ban, onSignIn }) {
  const [t, client] = [useTexts(), useClient()];
  const retry = code === "signed_out" ? undefined : { label: t.retry, onPress: () => client.start() };
  if (code === "client_outdated") return <EmptyState icon="refresh" title={t.outdated} hint={t.outdatedHint} />;
  if (code === "forbidden")
    return <EmptyState icon="block" title={t.barred} hint={ban && errorText(t, { moderation: ban })} action={retry} />;
  return (
    <EmptyState
      icon="lock"
      title={t.signedOut}
      hint={t.signedOutHint}
      action={onSignIn ? { label: t.signIn, onPress: onSignIn } : retry}
    />
  );
});
