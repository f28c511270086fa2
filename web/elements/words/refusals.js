// Why something was refused, in the page's language. The server's own words are for developers.

import { encryptionErrorOf, errorText } from "../tertulia-client/views/index.js";
import { t, words } from "./texts.js";

/** @param {unknown} refusal an error, or the `reason` of something that was not sent */
export function refusalText(refusal) {
  // That is how a dialog fails that is loaded on demand.
  const text = errorText(
    words,
    refusal instanceof TypeError && globalThis.navigator?.onLine === false ? { code: "lost" } : refusal,
  );
  if (text === words.errorHint) console.warn("tertulia:", refusal);
  return text;
}

/** The same for a call of the encryption. */
export function encryptionRefusalText(/** @type {unknown} */ refusal) {
  const key = encryptionErrorOf(refusal);
  return key ? t.encryption[key] : refusalText(refusal);
}
