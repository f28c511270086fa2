// The end of a seed: the others still have all that was theirs, and nothing that is gone.

import { download, eventually } from "./cluster.mjs";
import { checkNothingGone } from "./leaks.mjs";

/** @import { Conversation, Person } from "./model.mjs" */
/** @import { World } from "./world.mjs" */

/** @param {World} world */
export async function audit(world) {
  const { people, conversations } = world.model;
  const living = people.filter((it) => !it.isErased);
  await Promise.all(living.map((person) => checkAccount(world, person)));
  for (const conversation of conversations.values()) {
    const person = world.random.pick(living.filter((it) => conversation.members.has(it.id)));
    if (person) await checkConversation(world, person, conversation);
  }
  await checkBucket(world);
}

/** @param {World} world @param {Person} person */
async function checkAccount(world, person) {
  const list = await person.session.ask("sync", { rev: 0, previews: true });
  if (list.error) world.fault("somebody has lost their session", `${person.name}: ${list.text}`);
  checkNothingGone(world, list.text);
  const devices = await world.network.rest(person.token, "GET /v1/keys/devices");
  if (!devices.text.includes(person.identityKey)) world.fault("somebody has lost their keys", person.name);
}

/** @param {World} world @param {Person} person @param {Conversation} conversation */
async function checkConversation(world, person, conversation) {
  const { model } = world;
  const where = `${person.name} in ${conversation.name}`;
  const history = await person.session.ask("history", { conversation_id: conversation.id, limit: 200 });
  checkNothingGone(world, history.text);
  const isKept = (it) => it.text && !it.isGone && !it.mayBeGone && it.seq >= conversation.members.get(person.id);
  const kept = [...model.messages.values()].filter((it) => it.conversation === conversation && isKept(it));
  const lost = kept.filter((it) => !history.text.includes(it.text));
  if (history.error || lost.length > 0)
    world.fault("somebody has lost history", `${where}: ${lost.map((it) => it.seq)}`);

  const peer = conversation.pair && model.people.find((it) => it !== person && conversation.pair.includes(it.id));
  const isBlocked = model.peer(conversation) && (person.isBlockedByEve || person.blocksEveSinceStep !== undefined);
  const isRestricted = conversation.isRuledByEve || ["vault", "lobby"].includes(conversation.name);
  if (isBlocked || isRestricted || peer?.isErased) return;
  if (!(await world.write(person, conversation))) world.fault("somebody can no longer write", where);
}

/** A file is in the bucket as long as a message has it, and no longer. @param {World} world */
async function checkBucket(world) {
  const { files } = world.model;
  const isDue = (file) => file.uploader.isErased || (file.isGone && !file.isReported);
  const isKept = (file) =>
    !file.uploader.isErased && file.messages.some((it) => it.text && !it.isGone && !it.mayBeGone);
  for (const file of files.values().filter((it) => it.url)) {
    if (isKept(file) && !(await download(file.url))) world.fault("somebody has lost a file", file.url);
    if (!isDue(file)) continue;
    const went = eventually("a file to go", async () => !(await download(file.url)));
    if (!(await went.catch(() => false))) return world.fault("a file stays in the bucket after its messages", file.url);
  }
}
