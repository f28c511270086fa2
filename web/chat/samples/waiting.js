// Waiting for a client.

/** @returns {Promise<void>} */
export function nextChange(/** @type {Client} */ client) {
  return new Promise((resolve) => {
    const end = client.on("change", () => resolve(end()));
  });
}

/**
 * Resolves with the first value of `probe` that is something.
 * @template Value
 * @param {Client} client
 * @param {() => Value} probe
 * @returns {Promise<NonNullable<Value>>}
 */
export async function until(client, probe) {
  for (;;) {
    const value = probe();
    if (value) return value;
    await nextChange(client);
  }
}
