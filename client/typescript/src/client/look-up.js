// Fetches a conversation that the client does not know yet, as after a link or a call to the app's back end.

import { asError, lost } from "../errors.js";
import { patiently } from "./patience.js";

/**
 * @param {import("./core.js").Core} core
 * @param {string} id
 */
export async function lookUp(core, id) {
  const { connection, conversations, inbox } = core;
  const known = conversations.get(id);
  if (known) return known;
  if (!connection.isOnline && conversations.deletedSeqOf(id)) return null;
  try {
    id = (await patiently(() => connection.request("conversation:get", { conversation_id: id }))).conversation_id;
  } catch (error) {
    if (!["not_found", "bad_request"].includes(asError(error).code ?? "")) throw error;
    // A former member cannot fetch the conversation, but gets its row from the sync.
    await inbox.settled();
    if (!connection.isOnline) throw lost();
    return conversations.get(id);
  }
  await inbox.syncUntil(() => conversations.get(id) !== null);
  return conversations.get(id) ?? Promise.reject(lost());
}
