// An app on an earlier release's package of the TypeScript client: says something to a user, waits for the answer, reacts to it, and edits what
// it said. Prints the events that it holds in the end.
//
//   chat.mjs PACKAGE URL USER_ID TOKEN PEER_ID     the unpacked package; of a router; who it is; whom it writes to
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';

const PATIENCE_MS = 20_000;
const [folder, url, userId, token, peerId] = process.argv.slice(2);
const { Client } = await import(pathToFileURL(join(folder, 'src/index.js')).href);
const { WebSocket } = createRequire(new URL('../../../../../client/typescript/package.json', import.meta.url))('ws');

setTimeout(() => {
  console.error('not everything was answered in time');
  process.exit(1);
}, PATIENCE_MS);

const client = await Client.open({ url, userId, token: () => token, platform: 'bot', version: '1.0', WebSocket });
const conversation = () => client.direct(peerId);
const events = () => conversation().log.events;

/** Resolves once so many events are held. */
const held = (count) =>
  new Promise((resolve) => {
    const look = () => events().length === count && resolve();
    client.on('change', look);
    look();
  });

// The window begins with the answer if the answer comes in one read with the ack. An app's view then scrolls up.
client.on('message', () => client.loadOlder(conversation()));
client.start();
await client.send(conversation(), { content: 'hola' });
await held(2);
const [own, answer] = events();
await client.react(conversation(), answer, '👍');
await client.edit(conversation(), own, 'hola, Carla');
await held(4);
console.log(JSON.stringify(events()));
await client.stop();
process.exit(0);
