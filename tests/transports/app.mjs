// An app on the official socket.io-client, without a screen and without a package of Tertulia's: what its authors write
// themselves so that it keeps logs without a hole while its network comes and goes. Commands come in as lines of JSON,
// `{"id", "do", …}`; each is answered by `{"id", "ok"}` or `{"id", "error": {code, message}}`.
//
//   open    url, user_id, token
//   send    conversation_id, content            react   conversation_id, seq, emoji
//   log     conversation_id                     → the events that are held, messages as they are now
//   status  → state: online or offline, waiting: how many commands are not acknowledged, behind: conversations that lack events
import { randomUUID } from 'node:crypto';
import { createInterface } from 'node:readline';
import { io } from 'socket.io-client';

const ANSWER_MS = 5_000;
const AGAIN_MS = 300;
const PAGE = 200;
const CONTENT = ['content', 'ciphertext', 'nonce', 'tag', 'key_version', 'algorithm'];

const say = (line) => process.stdout.write(`${JSON.stringify(line)}\n`);
const sleep = (ms) => new Promise((resolve) => setTimeout(resolve, ms));

let socket;
/** Of each conversation: its events, from seq 1 on. */
const logs = new Map();
/** Conversations of which there is more than is held. */
const behind = new Set();
/** Not acknowledged yet, in order. */
const outbox = [];

const logOf = (id) => logs.get(id) ?? logs.set(id, []).get(id);

/** The data of an answer; an error where it is one, or none comes. */
async function ask(type, data) {
  const answer = await socket.timeout(ANSWER_MS).emitWithAck(type, data);
  if (answer.type === 'error') throw Object.assign(new Error(answer.error.message), answer.error);
  return answer.data;
}

/** Whether it is held now. */
function take(event) {
  const log = logOf(event.conversation_id);
  if (event.seq > log.length + 1) return false;
  if (event.seq <= log.length) return true;
  log.push(event);
  // Where the message came later than its change, it has it already: the newest change is the last to be applied.
  if (event.kind === 'edit') for (const name of CONTENT) log[event.message_seq - 1][name] = event[name];
  return true;
}

/** One after the other, for as long as there is a connection; what is not done by then is tried again. */
function loop(isWanted, step) {
  let isRunning = false;
  return async () => {
    if (isRunning) return;
    isRunning = true;
    while (isWanted() && socket.connected) {
      try {
        await step();
      } catch (error) {
        if (error.retryable === false) throw error;
        console.error(`app.mjs: again: ${error.message}`);
        await sleep(AGAIN_MS);
      }
    }
    isRunning = false;
  };
}

const sendAll = loop(
  () => outbox.length > 0,
  async () => {
    // The event comes with its ack, and no second time to who has made it.
    const { message } = await ask(outbox[0].type, outbox[0].data);
    outbox.shift();
    hear(message);
  },
);

const repair = loop(
  () => behind.size > 0,
  async () => {
    const [id] = behind;
    behind.delete(id);
    try {
      const page = await ask('history', { conversation_id: id, after_seq: logOf(id).length, limit: PAGE });
      page.events.forEach(take);
      if (page.has_more) behind.add(id);
    } catch (error) {
      behind.add(id);
      throw error;
    }
  },
);

/** Of every conversation, whatever there is. */
async function sync() {
  for (let rev = 0, page; socket.connected && (!page || page.has_more); rev = page.rev) {
    page = await ask('sync', { rev }).catch(() => null);
    if (!page) return void setTimeout(sync, AGAIN_MS);
    for (const { conversation_id: id, last_seq: last } of page.conversations) if (last > logOf(id).length) behind.add(id);
  }
  repair();
}

function hear(event) {
  if (take(event)) return;
  behind.add(event.conversation_id);
  repair();
}

function keep(type, data) {
  outbox.push({ type, data: { ...data, temp_id: randomUUID() } });
  sendAll();
}

const COMMANDS = {
  open: ({ url, token }) => {
    socket = io(url, { auth: { token }, reconnectionDelay: 200, reconnectionDelayMax: 2_000 });
    socket.on('connect_error', (error) => console.error(`app.mjs: ${error.message}`));
    // Who was told to go does not come back by itself.
    socket.on('disconnect', (reason) => reason === 'io server disconnect' && setTimeout(() => socket.connect(), AGAIN_MS));
    socket.on('welcome', () => {
      sync();
      sendAll();
    });
    socket.on('resync', sync);
    socket.on('dm:new', ({ message }) => hear(message));
    for (const change of ['dm:edited', 'dm:deleted', 'dm:reacted', 'conversation:changed']) {
      socket.on(change, ({ event }) => hear(event));
    }
  },
  send: ({ conversation_id, content }) => keep('dm:send', { conversation_id, content }),
  react: ({ conversation_id, seq, emoji }) => {
    keep('dm:react', { conversation_id, message_id: logOf(conversation_id)[seq - 1].id, emoji });
  },
  log: ({ conversation_id }) => logOf(conversation_id),
  status: () => ({ state: socket.connected ? 'online' : 'offline', waiting: outbox.length, behind: [...behind] }),
};

createInterface({ input: process.stdin })
  .on('line', (line) => {
    const command = JSON.parse(line);
    try {
      say({ id: command.id, ok: COMMANDS[command.do](command) ?? null });
    } catch (error) {
      say({ id: command.id, error: { code: error.code ?? error.name, message: error.message } });
    }
  })
  .on('close', () => process.exit(0));
