import type { ProviderEncryption } from "tertulia-react-native";
import type { EncryptionScreens } from "tertulia-react-native/screens";

import { encryption as withoutScreens, type EncryptionOptions } from "./core";
import { entries, groupOption, signOutHint } from "./screens/entries";
import { Notice } from "./screens/Notice";
import { BeforeSignOut } from "./screens/Recovery";
import { SendAgain } from "./screens/SendAgain";
import { Unreadable } from "./screens/Unreadable";

export { useEncryption, type Encryption, type EncryptionOptions, type RecoverySecret } from "./core";
export { useRecovery } from "./screens/keys";
export { RecoverySheet } from "./screens/Recovery";

const screens: EncryptionScreens = { Notice, Unreadable, SendAgain, BeforeSignOut, entries, groupOption, signOutHint };

/** For the prop `encryption` of `TertuliaProvider`. It adds its notices and menu entries to the kit's screens. */
export function encryption(options?: EncryptionOptions): ProviderEncryption {
  return { ...withoutScreens(options), screens };
}
