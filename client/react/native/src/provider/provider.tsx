import { useCallback, useEffect, useLayoutEffect, useMemo, useRef, useState, useSyncExternalStore } from "react";
import { ClientProvider } from "tertulia-react";

import { NativeContext, PushContext, SessionContext, type SessionActions } from "./context";
import { StorageFailure } from "./notice";
import type { TertuliaProviderProps } from "./props";
import { asError } from "./registration";
import { reporter, Session } from "./session";

/** Sessions open and close in turn, so that a new client reads all that the former one wrote. */
let turn: Promise<unknown> = Promise.resolve();

/** Opens the user's client, and wires it to the phone's storage, app state, network and notifications. */
export function TertuliaProvider(props: TertuliaProviderProps) {
  const identity = JSON.stringify([props.url, String(props.userId), props.storage?.name, props.push === false]);
  return <UserProvider key={identity} {...props} />;
}

type Stage = { session: Session } | { error: Error; retry: () => void } | null;

function UserProvider(props: TertuliaProviderProps) {
  const [stage, setStage] = useState<Stage>(null);
  const [attempt, setAttempt] = useState(0);
  const latest = useRef(props);
  useLayoutEffect(() => {
    latest.current = props;
  });

  useEffect(() => {
    const report = reporter(() => latest.current);
    let session: Session | undefined;
    let isMounted = true;
    const open = async () => {
      if (isMounted) session = await Session.open(() => latest.current);
      if (!isMounted || !session) return;
      session.start();
      setStage({ session });
    };
    const close = () => session?.close().catch(report);
    turn = turn.then(open, open).catch((error) => {
      setStage({ error: asError(error), retry: () => setAttempt(attempt + 1) });
      report(error);
    });
    return () => {
      isMounted = false;
      setStage(null);
      turn = turn.then(close, close);
    };
  }, [attempt]);

  const signOut = useCallback(async function signOut(session: Session) {
    setStage(null);
    try {
      await session.signOut();
    } catch (error) {
      setStage({ error: asError(error), retry: () => void signOut(session).catch(reporter(() => latest.current)) });
      throw error;
    }
  }, []);

  if (!stage) return props.fallback;
  if ("session" in stage) return <Contexts {...props} session={stage.session} signOut={signOut} />;
  return props.renderError ? (
    props.renderError(stage.error, stage.retry)
  ) : (
    <StorageFailure {...stage} locale={props.locale} />
  );
}

interface ContextsProps extends TertuliaProviderProps {
  session: Session;
  signOut: (session: Session) => Promise<void>;
}

function Contexts({ session, signOut, token, children, ...props }: ContextsProps) {
  const { client } = session;
  const pushState = useSyncExternalStore(session.subscribe, session.pushState);
  const phoneLocale = useSyncExternalStore(session.subscribe, session.phoneLocale);
  const locale = props.locale ?? phoneLocale;

  const pushOptions = JSON.stringify(props.push);
  useEffect(() => session.refreshPush(), [session, locale, pushOptions]);

  const fixedToken = typeof token === "string" ? token : null;
  useEffect(() => {
    if (fixedToken && client.stoppedBy) session.connect();
  }, [session, client, fixedToken]);

  const native = useMemo(() => {
    const { pickPhotos, takePhoto, pickFiles, openFile, copyText } = session.modules;
    return { locale, openFile, copyText, ...(session.client.files && { pickPhotos, takePhoto, pickFiles }) };
  }, [session, locale]);

  const actions = useMemo<SessionActions>(
    () => ({
      signOut: () => signOut(session),
      onTap: (listener) => session.alerts?.onTap(listener) ?? (() => {}),
      showChat: (conversationId) => session.alerts?.showChat(conversationId) ?? (() => {}),
    }),
    [session, signOut],
  );

  return (
    <ClientProvider client={client}>
      <SessionContext.Provider value={actions}>
        <NativeContext.Provider value={native}>
          <PushContext.Provider value={pushState}>{children}</PushContext.Provider>
        </NativeContext.Provider>
      </SessionContext.Provider>
    </ClientProvider>
  );
}
