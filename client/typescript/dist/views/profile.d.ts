/**
 * Saves the fields of a form that have changed and are not locked. A locked field, or under a sanction even an unchanged
 * name, would make the server refuse all of them.
 * @param {Client} client
 * @param {ProfileChange} form
 */
export function saveProfile(client: Client, form: ProfileChange): Promise<void>;
export function mayEditProfile(client: Client, field: keyof ProfileChange): boolean;
/** The choices for `who_adds_me`. Each is also a key of the texts in `whoAdds`. */
export const WHO_ADDS_ME: readonly ["everybody", "contacts", "nobody"];
export function whoAddsMe(client: Client): import("../schemas.generated.js").WhoAddsMe;
export type ProfileChange = Parameters<Client["setProfile"]>[0];
import type { Client } from "../index.js";
