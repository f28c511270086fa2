import { Linking } from "react-native";

import { useBehavior } from "../behavior";
import { useOverlay } from "./overlay";
import { useStable } from "./stable";

/** Opens an address as the app has chosen, or else in the browser. */
export function useOpenLink() {
  const [{ openLink }, overlay] = [useBehavior(), useOverlay()];
  return useStable((url: string) => void overlay.attempt(() => (openLink ? openLink(url) : Linking.openURL(url))));
}
