import { createContext, useContext, useEffect, useState, type ReactNode } from "react";
import { useClientValue, useConnection } from "tertulia-react";

import { part } from "../parts";
import { layout, themed } from "../style/theme";
import { useTexts } from "../words/context";
import { Touch } from "./buttons";
import { Icon } from "./Icon";
import { EmptyState, Loading } from "./states";
import { Text } from "./Text";

/** The app is shown as offline only after this long without a connection. */
const GRACE_MS = 2_000;

const OfflineContext = createContext(false);
export const useIsOffline = () => useContext(OfflineContext);

export function OfflineProvider({ children }: { children: ReactNode }) {
  const isDown = useClientValue(
    (client) => client.state !== "online" && !client.isInBackground && !client.isPlaceholder,
  );
  const [isLate, setLate] = useState(false);
  useEffect(() => {
    if (!isDown) return setLate(false);
    const timer = setTimeout(() => setLate(true), GRACE_MS);
    return () => clearTimeout(timer);
  }, [isDown]);
  return <OfflineContext value={isDown && isLate}>{children}</OfflineContext>;
}

export const ConnectionBanner = part("ConnectionBanner", function ConnectionBanner() {
  const t = useTexts();
  const { stoppedBy, reconnect } = useConnection();
  const offline = useClientValue((client) => client.rooms?.isVisitor) ? t.offline : t.offlineBanner;
  const reason = stoppedBy === "client_outdated" ? t.outdated : stoppedBy === "forbidden" ? t.barred : t.signedOut;
  return (
    <Touch
      aria-live="polite"
      accessibilityHint={t.retry}
      onPress={() => reconnect()}
      style={[layout.row, useStyles().banner]}
    >
      <Icon name={stoppedBy ? "warning" : "offline"} size={16} tone="text" />
      <Text size="small" maxFontSizeMultiplier={1.5} style={layout.shrink}>
        {stoppedBy ? reason : offline}
      </Text>
    </Touch>
  );
});

/** The placeholder for content that must come from the server. */
export function Waiting() {
  const t = useTexts();
  return useIsOffline() ? <EmptyState icon="offline" title={t.offline} hint={t.offlineHint} /> : <Loading />;
}

const useStyles = themed(({ colors }) => ({
  banner: { justifyContent: "center", paddingHorizontal: 16, paddingVertical: 8, backgroundColor: colors.marked },
}));
