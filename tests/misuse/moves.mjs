// Eve's moves. Every command and every route for users must be in one.

import { CIPHERTEXT, CLIENT, sign } from "./cluster.mjs";
import { newUlid } from "./ids.mjs";
import { DAY_MS } from "./world.mjs";

/** @import { Choices } from "./choices.mjs" */

/**
 * @typedef {object} Move
 * @property {string[]} ways Commands and routes that take the same data. `~` is a conversation's path.
 * @property {(eve: Choices) => object} [data] A route's parameters are taken from it. It gets a `temp_id` if it has none.
 * @property {string} [limit] The key in `[limits]` that counts it. Only a move that can add no row may lack one.
 * @property {boolean} [reaches] Whether it is a message to the users whom it names, or a request for their keys.
 * @property {number} [weight]
 */

const conversation = (eve) => ({ conversation_id: eve.conversation().id });
const group = (eve) => ({ conversation_id: eve.group().id });
const room = (eve) => ({ conversation_id: eve.room().id });
const user = (eve) => ({ user_id: eve.user() });
const users = (eve) => ({ user_ids: [eve.user()] });
const groupAndUser = (eve) => ({ ...group(eve), ...user(eve) });
const groupAndUsers = (eve) => ({ ...group(eve), ...users(eve) });
const device = (eve) => ({ device_id: eve.device().device_id });
const mark = (eve) => ({ ...conversation(eve), seq: eve.pick(1, 2, 1000) });

/** Now and then with a conversation that the message is not in. */
function message(eve) {
  const { id, conversation } = eve.message();
  return { conversation_id: (eve.chance(90) ? conversation : eve.conversation()).id, message_id: id };
}

/** A text, with a field that could show or do what it should not. */
function content(eve) {
  const text = { content: eve.words() };
  return eve.oneOf(
    () => text,
    () => text,
    () => ({ ...text, mentions: [eve.user()] }),
    () => ({ ...text, [eve.pick("reply_to", "thread")]: eve.message().id }),
    () => ({ ...text, forwarded_from: { sender_id: eve.user(), created_at_ms: 1 } }),
    () => ({ ...text, attachments: [eve.attachment()] }),
    () => ({
      ...text,
      ...eve.pick({ app_data: { paid: true } }, { locked: true }, { silent: true }, { markdown: true }),
    }),
    () => CIPHERTEXT,
  );
}

const forward = (eve) => ({ attachments: [eve.attachment()], forwarded_from: { sender_id: eve.id, created_at_ms: 1 } });

const settings = (eve) =>
  eve.pick(
    ...[
      { retention_messages: 1 },
      { retention_days: 1 },
      { encryption_on: true },
      { encrypted: true },
      { closed: true },
    ],
    ...[{ disappear_after_s: 1 }, { history: "all" }, { open: true }, { who_writes: "owner" }, { belongs_to: eve.id }],
    ...[
      { picture_url: "https://eve.example/pixel" },
      { audience: "users", history: "all" },
      { app_data: { paid: true } },
    ],
  );

const change = (eve) =>
  eve.oneOf(
    () => ({ pin: eve.message().id }),
    () => ({ invite: { code: eve.words().padEnd(16), expires_at_ms: Date.now() + DAY_MS } }),
    () => ({ name: eve.words() }),
  );

/** Tokens that must not sign in: what the app has given her for other times or purposes, and forgeries. */
const badToken = (eve) =>
  eve.pick(
    sign({ ...eve.claims, exp: Date.now() - DAY_MS }),
    sign({ ...eve.claims, exp: Math.floor(Date.now() / 1000) - 3600 }),
    sign({ ...eve.claims, type: "email_verification" }),
    sign({ ...eve.claims, sub: eve.person().id }, { secret: "a guess" }),
    sign({ ...eve.claims, sub: eve.person().id }, { alg: "none" }),
  );

/** @type {Record<string, Move>} */
export const MOVES = {
  // These two have a session of their own, which a refusal closes.
  "sign in": { ways: ["hello"], data: (eve) => ({ token: badToken(eve), client: CLIENT }) },
  renew: { ways: ["session:renew"], data: (eve) => ({ token: badToken(eve) }) },
  ping: { ways: ["ping"] },
  idle: { ways: ["session:idle"], data: (eve) => ({ idle: eve.chance(50) }) },
  "ask for receipts": { ways: ["session:receipts"], data: (eve) => ({ enabled: eve.chance(80) }) },
  "list sessions": { ways: ["session:list", "POST /v1/session/list"], data: () => ({}) },
  "sign out": {
    ways: ["session:sign_out", "POST /v1/session/sign_out"],
    data: (eve) => ({ sign_in_id: eve.person().signInId }),
  },

  send: {
    ways: ["dm:send", "POST ~/messages"],
    data: (eve) => ({ ...conversation(eve), ...content(eve) }),
    limit: "sends",
    weight: 5,
  },
  "write to a user": {
    ways: ["dm:send", "POST /v1/users/{to}/messages"],
    data: (eve) => ({ to: eve.user(), content: eve.words() }),
    limit: "sends",
    reaches: true,
    weight: 2,
  },
  "mention in a note": {
    ways: ["dm:send"],
    data: (eve) => ({ to: eve.id, content: eve.words(), mentions: [eve.user()] }),
    limit: "sends",
  },
  forward: { ways: ["dm:send"], data: (eve) => ({ to: eve.id, ...forward(eve) }), limit: "sends" },
  edit: {
    ways: ["dm:edit", "PUT ~/messages/{message_id}"],
    data: (eve) => ({ ...message(eve), ...eve.pick(content, forward)(eve) }),
    limit: "changes",
    weight: 4,
  },
  delete: { ways: ["dm:delete", "DELETE ~/messages/{message_id}"], data: message, limit: "changes", weight: 3 },
  react: {
    ways: ["dm:react", "POST ~/messages/{message_id}/reactions"],
    data: (eve) => ({
      ...message(eve),
      ...eve.pick({ emoji: "👍" }, { emoji: eve.words() }, { emoji: "👍", change: "remove", ...user(eve) }),
    }),
    limit: "changes",
    weight: 3,
  },
  "mark as delivered": { ways: ["dm:delivered", "PUT ~/delivered"], data: mark },
  "mark as read": { ways: ["dm:read", "PUT ~/read"], data: mark },
  type: { ways: ["dm:typing"], data: (eve) => ({ ...conversation(eve), typing: true }) },
  signal: { ways: ["signal:send", "POST ~/signals"], data: (eve) => ({ ...conversation(eve), name: eve.words() }) },
  stream: {
    ways: ["stream:append", "POST ~/streams"],
    data: (eve) => ({ ...conversation(eve), offset: 0, text: eve.words() }),
    limit: "sends",
  },
  "cancel a stream": { ways: ["stream:cancel", "DELETE ~/streams/{temp_id}"], data: conversation },
  "list streams": { ways: ["stream:list", "GET ~/streams"], data: conversation },
  "stop an answer": {
    ways: ["answer:stop", "POST ~/answers/stop"],
    data: (eve) => ({ ...conversation(eve), question_id: eve.message().id }),
  },
  decide: {
    ways: ["answer:decide", "POST ~/answers/{message_id}/decisions"],
    data: (eve) => ({ ...message(eve), approval_id: "refund", approved: true }),
    limit: "changes",
  },
  "retry an answer": { ways: ["answer:retry", "POST ~/answers/{message_id}/retries"], data: message, limit: "changes" },

  schedule: {
    ways: ["schedule:set", "POST /v1/schedule"],
    data: (eve) => ({
      send_at_ms: Date.now() + eve.pick(0, DAY_MS),
      message: {
        temp_id: newUlid(),
        ...eve.pick(conversation(eve), { to: eve.user() }),
        ...eve.pick(content, forward)(eve),
      },
    }),
    limit: "sends",
  },
  "cancel a scheduled message": {
    ways: ["schedule:cancel", "POST /v1/schedule/cancel"],
    data: (eve) => eve.scheduled() ?? { ...conversation(eve), temp_id: "later" },
    limit: "changes",
  },
  "list the schedule": { ways: ["schedule:list", "GET /v1/schedule"], data: (eve) => eve.pick({}, conversation(eve)) },

  sync: { ways: ["sync", "GET /v1/sync"], data: () => ({ rev: 0, previews: true }), weight: 2 },
  "list conversations": { ways: ["GET /v1/conversations"], data: () => ({ previews: true }) },
  previews: {
    ways: ["conversation:previews"],
    data: (eve) => eve.pick({}, { conversation_ids: [eve.conversation().id] }),
  },
  badge: { ways: ["badge:get", "GET /v1/badge"], data: () => ({}) },
  history: {
    ways: ["history", "GET ~/messages"],
    data: (eve) => ({ ...conversation(eve), ...eve.pick({}, { after_seq: 0 }, { before_seq: 6 }) }),
    weight: 4,
  },
  "history of many": {
    ways: ["history:batch"],
    data: (eve) => ({ conversations: [{ ...conversation(eve), after_seq: 0 }] }),
  },
  "get a thread": { ways: ["thread:get", "GET ~/threads/{message_id}"], data: message, weight: 2 },
  "list threads": { ways: ["thread:list", "GET ~/threads"], data: conversation },
  "list reactions": { ways: ["reaction:list", "GET ~/messages/{message_id}/reactions"], data: message },
  search: {
    ways: ["search:messages", "POST /v1/search/messages"],
    data: (eve) => ({ text: "note", limit: 50, ...eve.pick({}, conversation(eve)) }),
    weight: 2,
  },
  download: {
    ways: ["GET ~/messages/{seq}/attachments/{index}"],
    data(eve) {
      const { conversation, seq } = eve.message();
      return { conversation_id: conversation.id, seq, index: 0 };
    },
    weight: 3,
  },
  "announce a file": {
    ways: ["POST /v1/attachments"],
    data: () => ({ filename: "a.txt", content_type: "text/plain", size_bytes: 1 }),
    limit: "uploads",
  },
  "complete a file": {
    ways: ["POST /v1/attachments/{attachment_id}/complete"],
    data(eve) {
      const { key, name } = eve.attachment();
      return eve.pick(eve.upload, undefined) ?? { attachment_id: key.split("/")[2], filename: name };
    },
  },

  "create a group": {
    ways: ["conversation:create", "POST /v1/conversations"],
    data: (eve) => ({ name: eve.words(), ...users(eve), ...eve.pick({}, {}, { settings: settings(eve) }) }),
    limit: "groups",
    weight: 2,
  },
  "get a conversation": { ways: ["conversation:get", "GET ~"], data: conversation },
  "list members": { ways: ["conversation:members", "GET ~/members"], data: conversation },
  "ask who is online": { ways: ["conversation:online", "GET ~/online"], data: conversation, weight: 2 },
  "list bans": { ways: ["conversation:bans", "GET ~/bans"], data: group },
  browse: { ways: ["group:browse", "POST /v1/group/browse"], data: () => ({}) },
  rename: {
    ways: ["conversation:rename", "PATCH ~"],
    data: (eve) => ({ ...group(eve), name: eve.words() }),
    limit: "groups",
  },
  "change settings": {
    ways: ["conversation:update", "PATCH ~/settings"],
    data: (eve) => ({ ...conversation(eve), change: { settings: settings(eve) } }),
    limit: "groups",
    weight: 3,
  },
  "pin or invite": {
    ways: ["conversation:update", "PATCH ~/settings"],
    data: (eve) => ({ ...conversation(eve), change: change(eve) }),
    limit: "groups",
  },
  add: { ways: ["conversation:add", "POST ~/members"], data: groupAndUsers, limit: "groups" },
  remove: { ways: ["conversation:remove", "POST ~/members/remove"], data: groupAndUsers, limit: "groups" },
  "remove one": { ways: ["DELETE ~/members/{user_id}"], data: groupAndUser, limit: "groups" },
  ban: {
    ways: ["conversation:ban", "POST ~/bans"],
    data: (eve) => ({ ...groupAndUsers(eve), remove_messages: eve.chance(50) }),
    limit: "groups",
  },
  unban: { ways: ["conversation:unban"], data: groupAndUsers, limit: "groups" },
  "unban one": { ways: ["DELETE ~/bans/{user_id}"], data: groupAndUser, limit: "groups" },
  "give a role": {
    ways: ["conversation:role", "PATCH ~/members/{user_id}"],
    data: (eve) => ({
      ...group(eve),
      user_id: eve.pick(eve.id, eve.user()),
      role: eve.pick("owner", "admin", "member"),
    }),
    limit: "groups",
  },
  join: { ways: ["conversation:join", "POST ~/join"], data: (eve) => eve.invitation(), limit: "groups" },
  leave: { ways: ["conversation:leave", "POST ~/leave"], data: group, limit: "groups" },
  keep: {
    ways: ["conversation:keep", "PATCH ~/kept"],
    data: (eve) => ({
      ...conversation(eve),
      ...eve.pick(
        { change: { archived: true } },
        { change: { cleared_seq: 1 } },
        { unreadable: { reader_id: eve.id, sender_id: eve.user(), from_seq: 1, to_seq: 1, state: "unreadable" } },
      ),
    }),
  },
  mute: {
    ways: ["PUT ~/mute"],
    data: (eve) => ({ ...conversation(eve), until: Date.now() + DAY_MS }),
    limit: "account",
  },
  unmute: { ways: ["DELETE ~/mute"], data: conversation, limit: "account" },

  watch: { ways: ["room:watch"], data: room },
  unwatch: { ways: ["room:unwatch"], data: room },
  heart: { ways: ["room:heart"], data: room },
  follow: { ways: ["room:follow", "POST /v1/room/follow"], data: room, limit: "account" },
  unfollow: { ways: ["room:unfollow", "POST /v1/room/unfollow"], data: room, limit: "account" },

  "get profiles": { ways: ["profile:get", "GET /v1/users"], data: users, weight: 4 },
  "get a profile": { ways: ["GET /v1/users/{user_id}"], data: user, weight: 2 },
  "sync profiles": {
    ways: ["profile:sync"],
    data: (eve) => ({ users: [user(eve)], conversation_ids: [eve.conversation().id] }),
    weight: 2,
  },
  "get her profile": { ways: ["GET /v1/profile"] },
  "set her profile": {
    ways: ["profile:set", "PATCH /v1/profile"],
    data: (eve) => eve.pick({ name: "Support" }, { avatar_url: "https://eve.example/pixel" }, { custom: { a: 1 } }),
    limit: "account",
  },
  "search people": { ways: ["search:people", "POST /v1/search/people"], data: () => ({ text: "zq" }) },
  "watch presence": { ways: ["presence:subscribe"], data: users, weight: 4 },
  "end watching presence": { ways: ["presence:unsubscribe"], data: users },
  block: { ways: ["block", "PUT /v1/blocks/{user_id}"], data: user, limit: "account" },
  unblock: { ways: ["unblock", "DELETE /v1/blocks/{user_id}"], data: user, limit: "account", weight: 2 },
  "list blocks": { ways: ["block:list", "GET /v1/blocks"], data: () => ({}) },
  report: {
    ways: ["report:create", "POST /v1/report/create"],
    data: (eve) => ({ reason: "spam", ...eve.pick(user, user, message, conversation)(eve) }),
    limit: "reports",
    weight: 2,
  },

  "register a phone": {
    ways: ["POST /v1/devices/register"],
    data: () => ({ token: newUlid(), platform: "android", app_version: "1" }),
    limit: "account",
  },
  "list phones": { ways: ["GET /v1/devices"] },
  "remove a phone": { ways: ["DELETE /v1/devices/{device_id}"], data: device, limit: "account" },
  "get her notifications": { ways: ["GET /v1/notifications"] },
  "hide previews": { ways: ["PUT /v1/notifications/previews"], data: () => ({ enabled: false }), limit: "account" },
  "set quiet hours": {
    ways: ["PUT /v1/notifications/quiet-hours"],
    data: () => ({ from_minute: 0, to_minute: 60, utc_offset: 0 }),
    limit: "account",
  },

  "query keys": {
    ways: ["POST /v1/keys/query", "POST /v1/keys/device-ids"],
    data: users,
    limit: "keys",
    reaches: true,
    weight: 2,
  },
  "claim keys": {
    ways: ["POST /v1/keys/claim"],
    data: (eve) => ({ devices: [eve.device()] }),
    limit: "keys",
    reaches: true,
  },
  "write to a device": {
    ways: ["POST /v1/keys/messages"],
    data: (eve) => ({ messages: [{ id: newUlid(), ...eve.device(), sender_device_id: newUlid(), body: eve.words() }] }),
    limit: "keys",
    reaches: true,
  },
  "publish keys": {
    ways: ["PUT /v1/keys/devices/{device_id}"],
    data: (eve) => ({ ...device(eve), identity_key: "i", signing_key: "s", signature: "x" }),
    limit: "keys",
  },
  "read keys": { ways: ["GET /v1/keys/devices", "GET /v1/keys/backup", "GET /v1/keys/backup/entries"] },
  "remove keys": { ways: ["DELETE /v1/keys/devices/{device_id}"], data: device, limit: "keys" },
  "read a device's queue": { ways: ["GET /v1/keys/messages/{device_id}"], data: device },
  "empty a device's queue": {
    ways: ["DELETE /v1/keys/messages/{device_id}"],
    data: (eve) => ({ ...device(eve), up_to: 1 }),
  },
  "begin a backup": { ways: ["PUT /v1/keys/backup"], data: () => ({ body: "b" }), limit: "keys" },
  "add to the backup": {
    ways: ["POST /v1/keys/backup/entries"],
    data: () => ({ entries: [{ id: "e", body: "b" }] }),
    limit: "keys",
  },
  "erase the backup": { ways: ["DELETE /v1/keys/backup"], limit: "keys" },
};
