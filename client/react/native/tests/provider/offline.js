// What the tests without a cluster share.

import { phone } from "./phone";

export const [CHAT, OTHER] = ["01JAAAAAAAAAAAAAAAAAAAAAAA", "01JBBBBBBBBBBBBBBBBBBBBBBB"];
export const idOf = (seq) => `01JCCCCCCCCCCCCCCCCCCCCCC${seq}`;
export const tray = () => phone.tray.map((it) => it.request.identifier);
export const drawnByAndroid = (tag) => `expo-notifications://foreign_notifications?tag=${tag}&id=0`;

export function message(seq, conversation_id = CHAT, user_id = "ana") {
  const event = {
    kind: "message",
    id: idOf(seq),
    conversation_id,
    seq,
    message_no: seq,
    sender_id: "bruno",
    created_at_ms: Date.now(),
    content: `text ${seq}`,
  };
  return {
    type: "message",
    user_id,
    conversation_id,
    event_id: event.id,
    seq: String(seq),
    event: JSON.stringify(event),
  };
}

let count = 0;

/** Takes the phone offline, and returns the provider's props for Ana with an empty storage. */
export function offlineAna() {
  phone.isOnline = false;
  return { url: "http://chat.invalid", userId: "ana", token: () => "a token", storage: { name: `ana${count++}` } };
}
