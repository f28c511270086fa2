// Tells developers when their Expo SDK is not one that scripts/check-expo tests.

import TESTED from "./tested-sdks.json";

function expoVersion(): string | undefined {
  try {
    // eslint-disable-next-line @typescript-eslint/no-require-imports
    return require("expo/package.json").version;
  } catch {
    return undefined;
  }
}

/** Silent in a release build, and in an app without Expo. */
export function warnOfUntestedSdk() {
  const sdk = __DEV__ && parseInt(expoVersion() ?? "", 10);
  if (!sdk || TESTED.includes(sdk)) return;
  console.warn(
    `tertulia-react-native is not tested on Expo SDK ${sdk}. The tested SDKs are ${TESTED.join(", ")}. ` +
      "Look for a newer version of the package, or check photos, videos, voice messages and notifications on a phone.",
  );
}
