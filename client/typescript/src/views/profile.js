// The user's own profile, some of whose fields the app may own.

/** @import { Client } from "../index.js" */
/** @typedef {Parameters<Client["setProfile"]>[0]} ProfileChange */

/**
 * @param {Client} client
 * @param {keyof ProfileChange} field
 */
export const mayEditProfile = (client, field) => !client.features.lockedProfileFields.includes(field);

/** The choices for `who_adds_me`. Each is also a key of the texts in `whoAdds`. */
export const WHO_ADDS_ME = /** @type {const} */ (["everybody", "contacts", "nobody"]);

/** Who may add the user to groups. A server of 0.6.0 leaves `everybody` out. */
export const whoAddsMe = (/** @type {Client} */ client) => client.user.who_adds_me ?? "everybody";

/**
 * Saves the fields of a form that have changed and are not locked. A locked field, or under a sanction even an unchanged
 * name, would make the server refuse all of them.
 * @param {Client} client
 * @param {ProfileChange} form
 */
export async function saveProfile(client, form) {
  const fields = /** @type {(keyof ProfileChange)[]} */ (Object.keys(form)).filter(
    (it) => mayEditProfile(client, it) && JSON.stringify(form[it]) !== JSON.stringify(client.user[it]),
  );
  if (fields.length > 0) await client.setProfile(Object.fromEntries(fields.map((it) => [it, form[it]])));
}
