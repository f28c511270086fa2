import { useEffect, useLayoutEffect, useMemo, useState, useSyncExternalStore } from "react";
import { ClientProvider } from "tertulia-react";

import { Account, identityOf } from "./account";
import { NativeContext, NO_PUSH, PushContext, SessionContext, StatusContext, type SessionActions } from "./context";
import { EncryptionContext } from "./encryption";
import { Notice } from "./notice";
import type { AnyProviderProps } from "./props";
import { useSettings } from "./settings";
import { textsFor } from "./texts";

const noop = () => {};
const subscribeToNothing = () => noop;
const noPush = () => NO_PUSH;

/** Opens the user's client, and wires it to the phone's storage, app state, network and notifications. */
export function TertuliaProvider(props: AnyProviderProps) {
  const account = useAccount(props);
  const { status, session } = useSyncExternalStore(account.subscribe, account.snapshot, account.snapshot);
  const pushState = useSyncExternalStore(
    session?.subscribe ?? subscribeToNothing,
    session?.pushState ?? noPush,
    noPush,
  );
  const settings = useSettings(props.modules);
  const locale = props.locale ?? settings.locale;

  const pushOptions = JSON.stringify([props.push, props.texts?.channelName]);
  useEffect(() => session?.refreshPush(), [session, locale, pushOptions]);

  const fixedToken = typeof props.token === "string" ? props.token : null;
  useEffect(() => {
    if (fixedToken && session?.client.stoppedBy) session.connect();
  }, [session, fixedToken]);

  const native = useMemo(() => ({ ...session?.native, ...settings, locale }), [session, settings, locale]);

  const actions = useMemo<SessionActions>(
    () => ({
      signOut: account.signOut,
      onTap: (listener) => session?.alerts?.onTap(listener) ?? noop,
      showChat: (conversationId) => session?.alerts?.showChat(conversationId) ?? noop,
    }),
    [account, session],
  );

  if (!props.embedded && !session) {
    const { error, retry } = status;
    if (!error || !retry) return <>{props.fallback}</>;
    if (props.renderError) return <>{props.renderError(error, retry)}</>;
    const texts = textsFor(locale, props.texts);
    return <Notice title={texts.unavailable} detail={error.message} action={texts.retry} onPress={retry} />;
  }

  return (
    <ClientProvider client={session?.client ?? null} embedded={props.embedded}>
      <StatusContext.Provider value={status}>
        <SessionContext.Provider value={actions}>
          <NativeContext.Provider value={native}>
            <PushContext.Provider value={pushState}>
              <EncryptionContext.Provider value={session?.encryption}>{props.children}</EncryptionContext.Provider>
            </PushContext.Provider>
          </NativeContext.Provider>
        </SessionContext.Provider>
      </StatusContext.Provider>
    </ClientProvider>
  );
}

/** The account changes during the render, so that no child sees one user's client with the next user's props. */
function useAccount(props: AnyProviderProps) {
  const [account, setAccount] = useState(() => new Account(props));
  if (account.identity !== identityOf(props)) setAccount(new Account(props));
  useLayoutEffect(() => account.setProps(props));
  useEffect(() => account.mount(), [account]);
  return account;
}
