// Three scripted people, for a first look at the chat. They run in this page, as ordinary clients with the development
// sign-in, so they answer only while it is open. Their messages have fixed `temp_id`s: two windows make no duplicates.

import { files, memoryFiles } from "../../elements/tertulia-client/files/index.js";
import { Client, memoryStorage } from "../../elements/tertulia-client/index.js";
import { messagesView, showsMessage, vote } from "../../elements/tertulia-client/views/index.js";
import { VERSION } from "../../elements/version.js";
import { PEOPLE, answerTo, introduce } from "./script.js";
import { until } from "./waiting.js";

/** @import { DevAccounts } from "../accounts.js" */
/** @typedef {{ client: Client }} Person */

const READING_MS = 500;
const WORD_MS = 120;
const TYPING_MS = 1_100;
/** Older messages were written while the page was closed, or are history. */
const FRESH_MS = 60_000;

const pause = (/** @type {number} */ ms) => new Promise((resolve) => setTimeout(resolve, ms));

/** @type {WeakMap<Client, Promise<Person[]>>} */
const started = new WeakMap();

/**
 * Signs them in, once, and has them answer the page's user until `end`.
 * @param {DevAccounts} accounts the page's: importing their module here would add a file to its first load
 * @param {Client} user
 * @param {AbortSignal} end
 */
export async function samplePeople(accounts, user, end) {
  const starting =
    started.get(user) ?? Promise.all(PEOPLE.map((person, index) => start(accounts, person, index, user.userId, end)));
  started.set(user, starting);
  starting.catch(() => started.delete(user));
  const people = await starting;
  return { introduce: (/** @type {(group: Conversation) => void} */ show) => introduce(people, user, show) };
}

/**
 * @param {DevAccounts} accounts
 * @param {{ login: string, name: string, face: string, streams?: boolean }} person
 * @param {number} index
 * @param {string} userId whom they answer
 * @param {AbortSignal} end
 * @returns {Promise<Person>}
 */
async function start(accounts, { login, name, face, streams }, index, userId, end) {
  // An account has one team, so each team has its own sample people. Only a bot's stream is shown.
  const account = await accounts.signIn(accounts.team ? `${login}-${accounts.team}` : login, { bot: streams });
  const token = accounts.tokensOf(account);
  const client = await Client.open({
    url: location.origin,
    userId: account.user.user_id,
    token,
    platform: "web",
    version: VERSION,
    storage: memoryStorage(),
    cache: null,
    files: files({ store: memoryFiles() }),
  });
  client.on("message", (message, conversation) => {
    if (message.sender_id === userId && Date.now() - message.created_at_ms < FRESH_MS)
      respond(client, index, message, conversation);
  });
  client.start();
  end.addEventListener("abort", () => client.stop());
  await until(client, () => client.state === "online");
  if (client.user.name !== name && !client.features.lockedProfileFields.includes("name"))
    await client.setProfile({ name });
  if (client.user.avatar_url !== face && !client.features.lockedProfileFields.includes("avatar_url"))
    await client.setProfile({ avatar_url: face });
  return { client };
}

/**
 * Everybody reads it, and votes if it is a poll. Those who are mentioned answer; otherwise they take turns.
 * @param {Client} client
 * @param {number} index
 * @param {ChatEvent} message
 * @param {Conversation} conversation
 */
async function respond(client, index, message, conversation) {
  await pause(READING_MS);
  client.show(conversation);
  client.markRead(message);
  const row = messagesView(client, conversation.id, { threads: "inline" })
    .getSnapshot()
    .items.find((it) => showsMessage(it, message.id));
  // Two of them agree. Another window may have cast this vote already.
  if (row?.type === "message" && row.poll && !row.poll.options[index % 2].isChosen)
    await vote(client, conversation, row, index % 2);
  const hasTurn =
    message.mentions?.includes(client.userId) ?? Math.floor(message.message_no / 2) % PEOPLE.length === index;
  if (conversation.isGroup && !hasTurn) return;
  const [content, { thread }, tempId] = [answerTo(message), message, `answer-${message.id}`];
  if (PEOPLE[index].streams) {
    // If she may not write here, she stays silent like the others.
    await client.streams.write(conversation, wordByWord(content), { thread, tempId }).catch(() => {});
    return;
  }
  client.typing.tell(conversation, true);
  await pause(TYPING_MS);
  await client.send(conversation, { content, thread }, { tempId });
}

async function* wordByWord(/** @type {string} */ text) {
  for (const word of text.split(/(?= )/)) {
    yield word;
    await pause(WORD_MS);
  }
}
