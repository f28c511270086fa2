// The public face of the package: everything else may change.

export { Encryption } from "./browser.js";
export { indexedDbStore } from "./storage/stores.js";

/** @typedef {import("./client/notices.js").EncryptionEvents} EncryptionEvents */
/** @typedef {import("./client/readings.js").Reading} Reading */
/** @typedef {import("./client/secret.js").RecoverySecret} RecoverySecret */
/** @typedef {import("./crypto/files.js").NewFile} NewFile */
/** @typedef {import("./crypto/franking.js").Disclosure} Disclosure */
/** @typedef {import("./devices.js").KnownDevice} KnownDevice */
/** @typedef {import("./browser.js").EncryptionOptions} EncryptionOptions */
/** @typedef {import("./rules/additions.js").Authorship} Authorship */
/** @typedef {import("./rules/trust.js").Verification} Verification */
/** @typedef {import("./storage/stores.js").KeyStore} KeyStore */
