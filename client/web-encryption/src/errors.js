// The errors that this package makes itself. All are `CommandError`s, like those of the client.

import { CommandError } from "tertulia-client";

/**
 * Trying again will not help.
 * @param {string} code
 * @param {string} message
 */
export function refused(code, message) {
  return new CommandError({ code, message, retryable: false });
}

/** The same call may work later. */
export function unavailable(/** @type {string} */ message) {
  return new CommandError({ code: "unavailable", message, retryable: true });
}

export function offline() {
  return new CommandError({ code: "lost", message: "not connected to the store", retryable: true });
}

export function codeOf(/** @type {unknown} */ thrown) {
  return thrown instanceof CommandError ? thrown.code : null;
}
