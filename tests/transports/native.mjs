// Drives the TypeScript client (client/typescript) on Node for tests: an app without a screen. Commands come in as lines
// of JSON, `{"id", "do", …}`; each is answered by `{"id", "ok"}` or `{"id", "error": {code, message}}`, and what the client
// tells by itself goes out as `{"event", "data"}`.
//
//   open      url, user_id, token, folder?, cut?   a client with the storage in this folder, and started
//   send      to | conversation_id, content | the five fields of an encrypted message   → conversation_id, temp_id
//   edit      conversation_id, seq, content        erase   conversation_id, seq
//   react     conversation_id, seq, emoji, change?
//   group     name, user_ids                       → conversation_id
//   update, keep   conversation_id, change         forward   conversation_id, seq, to
//   invite    conversation_id, expires_at_ms → code           join   conversation_id, code?
//   thread    conversation_id, seq                 → its newest page, which is read then
//   threads   conversation_id                      fields    conversation_id → name, settings, kept
//   schedule  conversation_id, message, send_at_ms → temp_id  scheduled  → all      cancel   conversation_id, temp_id
//   search    text                                 → hits, users
//   show      conversation_id?                     what is on screen, and is read from now on; none if left out
//   retry, discard   temp_id                       of what has failed
//   log       conversation_id                      → the events that are held
//   outgoing  conversation_id                      → what is in the outbox: temp_id, type, state, content, reason
//   list      → conversations, the latest first    status   → state, stopped_by, unread_total, badge
//   route     url                                  connect there from the next time on
//   cut       the network is gone, until           restore   it is back
//   online, offline, background                    the app's hints
//   close     resolves once all is kept; so does the end of the input, which also ends the process
import { createRequire } from 'node:module';
import { mkdir, readFile, readdir, rename, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { createInterface } from 'node:readline';

/** Of an earlier release, where the variable names it. */
const { Client, memoryStorage } = await import(process.env.TERTULIA_CLIENT ?? '../../client/typescript/src/index.js');
const { WebSocket } = createRequire(new URL('../../client/typescript/package.json', import.meta.url))('ws');
const NOWHERE = 'ws://127.0.0.1:1/v1/ws';

const say = (line) => process.stdout.write(`${JSON.stringify(line)}\n`);

const network = { url: null, isCut: false, sockets: new Set() };

/** Goes where the network of the test leads at the moment. */
class Socket extends WebSocket {
  constructor(url, protocols) {
    super(network.isCut ? NOWHERE : (network.url ?? url), protocols);
    network.sockets.add(this);
    this.on('close', () => network.sockets.delete(this));
  }
}

/** A file for each key, replaced as a whole. */
async function folderStorage(folder) {
  await mkdir(folder, { recursive: true });
  const path = (key) => join(folder, encodeURIComponent(key));
  return {
    get: (key) => readFile(path(key), 'utf8').catch(() => null),
    set: async (key, value) => {
      await writeFile(`${path(key)}~`, value);
      await rename(`${path(key)}~`, path(key));
    },
    remove: (key) => rm(path(key), { force: true }),
    keys: async () => (await readdir(folder)).filter((name) => !name.endsWith('~')).map(decodeURIComponent),
  };
}

let client;

function conversationOf({ conversation_id: id, to }) {
  const conversation = to ? client.direct(to) : client.conversation(id);
  if (!conversation) throw Object.assign(new Error('no such conversation'), { code: 'unknown' });
  return conversation;
}

function eventOf(command) {
  const event = conversationOf(command).log.events.find(({ seq }) => seq === command.seq);
  if (!event) throw Object.assign(new Error('no such event is held'), { code: 'unknown' });
  return event;
}

const itemOf = ({ temp_id: tempId }) =>
  client
    .list()
    .flatMap((conversation) => client.outgoing(conversation))
    .find((item) => item.data.temp_id === tempId);

const written = (item) => ({ conversation_id: item.conversationId, temp_id: item.data.temp_id });

const COMMANDS = {
  open: async ({ url, user_id: userId, token, folder, cut }) => {
    network.isCut = cut === true;
    const storage = folder ? await folderStorage(folder) : memoryStorage();
    client = await Client.open({
      ...{ url, userId, token: () => token, platform: 'bot', version: '1.0', storage, WebSocket: Socket },
      fetch: (url, init) => (network.isCut || network.url ? Promise.reject(new Error('no network')) : fetch(url, init)),
    });
    client.on('message', (event) => say({ event: 'message', data: event }));
    client.on('connection', (state) => say({ event: 'connection', data: state }));
    client.on('stopped', (code) => say({ event: 'stopped', data: code }));
    client.on('failed', (item) => say({ event: 'failed', data: { ...written(item), reason: item.reason } }));
    client.on('storage', (error) => say({ event: 'storage', data: error.message }));
    client.on('change', () => client.markRead());
    client.start();
  },
  send: async ({ id: _id, do: _do, to, conversation_id: conversationId, ...content }) => {
    return written(await client.send(conversationOf({ to, conversation_id: conversationId }), content));
  },
  edit: async (command) => written(await client.edit(conversationOf(command), eventOf(command), command.content)),
  erase: async (command) => written(await client.erase(conversationOf(command), eventOf(command))),
  react: async (command) =>
    written(await client.react(conversationOf(command), eventOf(command), command.emoji, command.change)),
  group: async ({ name, user_ids: userIds }) => ({ conversation_id: (await client.groups.create(name, userIds)).id }),
  update: async (command) => written(await client.update(conversationOf(command), command.change)),
  keep: (command) => client.keep(conversationOf(command), command.change),
  forward: async ({ to, ...command }) => written(await client.forward(client.direct(to), eventOf(command))),
  invite: (command) => client.groups.invite(conversationOf(command), command.expires_at_ms),
  join: async (command) => void (await client.groups.join(command.conversation_id, command.code)),
  thread: async (command) => {
    await client.threads.markRead(conversationOf(command), eventOf(command));
    return client.threads.page(conversationOf(command), eventOf(command).id);
  },
  threads: (command) => client.threads.list(conversationOf(command)),
  fields: async (command) => {
    const { name, settings, kept } = client.conversation(command.conversation_id) ?? {};
    return { name, settings, kept };
  },
  schedule: (command) => client.schedule.set(conversationOf(command), command.message, command.send_at_ms),
  scheduled: () => client.schedule.list(),
  cancel: (command) => client.schedule.cancel(conversationOf(command), command.temp_id),
  search: async ({ text }) => ({ ...(await client.search.messages(text)), users: await client.search.people(text) }),
  show: async (command) => client.show(command.conversation_id ? conversationOf(command) : null),
  retry: async (command) => written(await client.retry(itemOf(command))),
  discard: async (command) => client.discard(itemOf(command)),
  log: async (command) => client.conversation(command.conversation_id)?.log.events ?? [],
  outgoing: async (command) =>
    client.outgoing(conversationOf(command)).map(({ type, state, reason, data }) => {
      return { type, state, reason, temp_id: data.temp_id, content: data.content };
    }),
  list: async () =>
    client.list().map(({ id, kind, name, peerId, unread, unreadVisible, exists, isMember }) => {
      const counts = { unread, unread_visible: unreadVisible };
      return { conversation_id: id, kind, name, peer_id: peerId, ...counts, exists, is_member: isMember };
    }),
  status: async () => ({
    state: client.state,
    stopped_by: client.stoppedBy,
    unread_total: client.unreadTotal,
    badge: client.badge,
  }),
  route: async ({ url }) => void (network.url = `${url.replace(/^http/, 'ws')}/v1/ws`),
  cut: async () => {
    network.isCut = true;
    for (const socket of network.sockets) socket.terminate();
  },
  restore: async () => {
    network.isCut = false;
    client.online();
  },
  online: async () => client.online(),
  offline: async () => client.offline(),
  background: () => client.background(),
  close: () => client.stop(),
};

createInterface({ input: process.stdin })
  .on('line', async (line) => {
    const command = JSON.parse(line);
    try {
      say({ id: command.id, ok: (await COMMANDS[command.do](command)) ?? null });
    } catch (error) {
      say({ id: command.id, error: { code: error.code ?? error.name, message: error.message } });
    }
  })
  .on('close', async () => {
    await client?.stop();
    process.exit(0);
  });
