// Applies the server's pushes to the client's state.

import { isPreviewOutdated } from "../model/summary.js";
import { patiently, report } from "./patience.js";

/** @typedef {import("../protocol.js").Event} Event */
/** @typedef {import("./core.js").Core} Core */

/**
 * Applies a push. Unknown types are ignored.
 * @param {Core} core
 * @param {string} type
 * @param {any} data
 */
export function applyPush(core, type, data) {
  if (type.startsWith("room:")) return core.rooms?.apply(type, data);
  if (type === "signal") return core.emitter.emit("signal", data);
  if (type === "dm:new" && data.message) took(core, data.message);
  else if (data.event) took(core, data.event);
  else if (type === "dm:receipt") core.intake.receipt(data);
  else if (type === "dm:typing") core.typing.apply(data);
  else if (type === "stream:delta") core.streams.apply(data);
  else if (type === "presence") core.presence.apply(data);
  else if (type === "profile:changed") core.learnUser(data);
  else if (type === "block:changed") core.blocks.apply(data);
  else if (type === "conversation:kept") applyKept(core, data);
  else if (type === "keys:waiting") core.encryption?.keysWaiting(data.device_id);
  else if (type === "resync") resync(core, data.reason);
  core.changed();
}

export function took(/** @type {Core} */ core, /** @type {Event} */ event) {
  const fresh = core.intake.take(event);
  const conversation = core.conversations.get(event.conversation_id);
  if (conversation) arrived(core, conversation, fresh);
}

/**
 * Handles the events that were appended to a conversation's window.
 * @param {Core} core
 * @param {import("../model/conversation.js").Conversation} conversation
 * @param {Event[]} events
 */
export function arrived(core, conversation, events) {
  core.screen.changed(conversation);
  if (isPreviewOutdated(conversation)) core.previews.recount();
  for (const event of events.filter(({ seq }) => seq > conversation.goneSeq)) {
    if (event.kind === "message" && event.sender_id !== core.userId) core.emitter.emit("message", event, conversation);
  }
}

/**
 * @param {Core} core
 * @param {{ conversation_id: string, kept: import("../protocol.js").Kept }} push
 */
function applyKept(core, { conversation_id: id, kept }) {
  const conversation = core.conversations.get(id);
  if (!conversation) return void core.inbox.sync();
  conversation.applyKept(kept);
  core.touched(conversation);
}

/** Recovers from lost pushes: syncs the list, and refetches the state that sync does not cover. */
async function resync(/** @type {Core} */ core, /** @type {string} */ reason) {
  await core.inbox.resync(reason);
  core.blocks.load();
  core.presence.begin();
  core.watchPresence();
  try {
    const query = { user_ids: [core.userId] };
    const { users } = await patiently(() => core.connection.request("profile:get", query));
    if (users[0]) core.learnUser(users[0]);
  } catch (error) {
    report("profile:get", error);
  }
  core.changed();
}
