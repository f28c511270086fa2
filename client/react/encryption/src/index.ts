import type { ProviderEncryption } from "tertulia-react-native";
import type { EncryptionScreens } from "tertulia-react-native/screens";

import { encryption as withoutScreens, type EncryptionOptions } from "./core";
import { entries, groupOption, signOutHint } from "./screens/entries";
import { Notice } from "./screens/Notice";

export { useEncryption, type Encryption, type EncryptionOptions } from "./core";

const screens: EncryptionScreens = { Notice, entries, groupOption, signOutHint };

/** For the prop `encryption` of `TertuliaProvider`. It adds its notices and menu entries to the kit's screens. */
export function encryption(options?: EncryptionOptions): ProviderEncryption {
  return { ...withoutScreens(options), screens };
}
