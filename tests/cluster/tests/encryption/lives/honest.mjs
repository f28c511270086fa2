// Random histories of ordinary use with an honest server, and the guarantee that must hold at their end
// (docs/reference/encryption.md).

import assert from "node:assert/strict";

import { newUlid } from "../../../../../client/typescript/src/index.js";
import { eventually } from "./eventually.mjs";
import { rest } from "./world.mjs";

const DEVICES_MAX = 3;

const hasRecovery = (user) => user.recovery && !user.recovery.isPaused;
const hasSecret = (device) => device.key !== undefined && device.key === device.user.recovery?.key;

export async function begin(world) {
  await world.populate();
  // `recovery` has the key, and the messages that it must open: those sent to it, and those that a device has backed up.
  for (const user of world.users) Object.assign(user, { recovery: null, blocks: new Set(), hasBlocked: new Set() });
  // The last user has no device yet.
  for (const user of world.users.slice(0, -1)) await world.install(user);
}

async function send(world) {
  const device = world.pick(world.working());
  if (!device) return;
  const { user } = device;
  const canRead = (peer) => world.listed(peer).length > 0 || hasRecovery(peer);
  const peers = world.users.filter((it) => it !== user && canRead(it) && !it.blocks.has(user) && !user.blocks.has(it));
  const direct = peers.length > 0 && world.random(2) ? world.direct(user, world.pick(peers)) : null;
  if (!direct && !world.group.members.has(user)) return;
  if (device.key && device.key !== user.recovery.key && device.accepted !== user.recovery.key)
    await answerYes(world, device);
  const message = await world.send(device, direct ?? world.group);
  message.blockedBy = message.to.filter((it) => it.blocks.has(user));
  // The key of the session may have been sent during the block.
  message.onceBlockedBy = message.to.filter((it) => it.hasBlocked.has(user));
  for (const member of message.to) if (hasRecovery(member)) member.recovery.sent.add(message);
  // The message must stay readable even if the sender signs out, breaks or closes right afterwards.
  await world.pick([signOut, breakDown, close, close, () => {}, () => {}, () => {}, () => {}])(world, device);
}

/** The user confirms that they have replaced their recovery key elsewhere. */
async function answerYes(world, device) {
  await world.close(device);
  const { app } = await world.open(device);
  await app.acceptReplacement(await eventually(`${device.name} to ask about the new key`, app.replacement));
  device.accepted = device.user.recovery.key;
}

async function close(world, device = world.pick(world.working())) {
  if (device?.state !== "open") return;
  world.tell(`${device.name} is closed`);
  await world.close(device);
}

async function breakDown(world, device = world.pick(world.working())) {
  if (!device) return;
  world.tell(`${device.name} breaks`);
  await world.close(device, "broken");
}

async function signOut(world, device = world.pick(world.working())) {
  if (!device) return;
  if (hasSecret(device) && world.random(2)) await backUp(world, device);
  world.tell(`${device.name} signs out`);
  await (await world.open(device)).app.signOut();
  device.state = "signed_out";
}

/** Waits until the device says that its backup is complete. It has opened no conversation for that. */
async function backUp(world, device) {
  if (device.user.recovery.isPaused) return;
  world.tell(`${device.name} waits for its backup`);
  await world.drain(device);
  await eventually(`${device.name} to back up`, async () => (await device.app.notInBackup()) === 0);
  for (const message of world.messages) if (wasSentTo(device, message)) device.user.recovery.backedUp.add(message);
}

async function restore(world, device) {
  world.tell(`${device.name} restores`);
  await (await world.open(device)).app.restore(device.user.recovery.key);
  device.key = device.user.recovery.key;
  device.user.hasRestored = true;
}

async function changeMembers(world) {
  const { group, users } = world;
  const user = world.pick(users.slice(1));
  const isMember = group.members.has(user);
  world.tell(`${user.name} ${isMember ? "leaves" : "returns"}`);
  await rest(user, "POST", `conversations/${group.id}/${isMember ? "leave" : "join"}`, { temp_id: newUlid() });
  group.lastSeq = (await rest(users[0], "GET", `conversations/${group.id}`)).last_seq;
  if (isMember) group.members.delete(user);
  else group.members.set(user, group.lastSeq);
}

async function setBlocked(world, user, other, isBlocked) {
  world.tell(`${user.name} ${isBlocked ? "blocks" : "unblocks"} ${other.name}`);
  const device = world.working(user).find((it) => it.state === "open");
  if (device) await device.app.setBlocked(other.id, isBlocked);
  else await rest(user, isBlocked ? "PUT" : "DELETE", `blocks/${other.id}`);
  user.blocks[isBlocked ? "add" : "delete"](other);
  user.hasBlocked.add(other);
}

/** The possible steps, each with its weight in the random choice. */
export const STEPS = {
  send: [12, send],
  close: [1, close],
  breakDown: [2, breakDown],
  signOut: [1, signOut],
  changeMembers: [1, changeMembers],
  passDays: [1, (world) => world.story.length > world.expiredAt + 15 && world.passDays(8)],
  install: [
    6,
    async (world) => {
      const user = world.pick(world.users.filter((it) => world.working(it).length < DEVICES_MAX));
      const device = user && (await world.install(user));
      if (user?.recovery && world.random(2)) await restore(world, device);
    },
  ],
  open: [
    2,
    async (world) => {
      const device = world.pick(world.working().filter((it) => it.state === "closed"));
      if (!device) return;
      world.tell(`${device.name} is opened`);
      await (await world.open(device)).app.events(world.group.id);
    },
  ],
  setUpRecovery: [
    4,
    async (world) => {
      // Usually pick a user without recovery, or a device that has the old key. Otherwise the old key is lost, with the
      // messages that it opened.
      const devices = world.working();
      const device = world.pick(devices.filter((it) => !it.user.recovery || hasSecret(it) || world.random(6) === 0));
      if (!device) return;
      const { user } = device;
      world.tell(`${device.name} makes a recovery key${hasSecret(device) ? ", knowing the old one" : ""}`);
      const opened = hasSecret(device) ? user.recovery : { sent: new Set(), backedUp: new Set() };
      device.key = await (await world.open(device)).app.createBackup();
      user.recovery = { ...opened, key: device.key, isPaused: false };
      if (world.random(2)) await backUp(world, device);
    },
  ],
  remove: [
    1,
    async (world) => {
      const lost = world.pick(world.devices.filter((it) => it.state === "broken"));
      const device = lost && world.pick(world.working(lost.user));
      if (!device) return;
      world.tell(`${device.name} removes ${lost.name}`);
      await world.drain(device);
      // The Rust client pauses only together with a sign-out, which this world does not model.
      const pausesBackup = device.app.pauseBackup && world.random(4) > 0;
      if (pausesBackup) await device.app.pauseBackup();
      await device.app.remove(lost.id);
      lost.state = "removed";
      const { recovery } = device.user;
      if (!recovery || !pausesBackup) return;
      recovery.isPaused = true;
      // What waits for the recovery device goes to the first device with the key, which holds it back.
      if (!hasSecret(device)) recovery.sent.clear();
    },
  ],
  block: [
    2,
    (world) => {
      const blocker = world.users.find((it) => it.blocks.size > 0);
      if (blocker) return setBlocked(world, blocker, [...blocker.blocks][0], false);
      const user = world.pick(world.users);
      return setBlocked(world, user, world.pick(world.users.filter((it) => it !== user)), true);
    },
  ],
};

/** Whether a device must have a message's key from its own queue. */
function wasSentTo(device, message) {
  const { to, at, onceBlockedBy } = message;
  return device.since <= at && to.includes(device.user) && !onceBlockedBy.includes(device.user);
}

/** Whether a device with the user's secret must read a message. */
function isRecovered({ user }, message) {
  if (user.recovery.backedUp.has(message)) return true;
  const isRefused = message.from.state === "removed" || message.blockedBy.includes(user);
  return user.recovery.sent.has(message) && !isRefused;
}

async function reads(world, device, isPromised) {
  for (const message of world.messages.filter((it) => world.canFetch(device.user, it) && isPromised(it))) {
    const isRead = async () => (await world.shown(device, message)).text === message.text;
    await eventually(`${device.name} to read ${message.text}`, isRead);
  }
}

export async function atRest(world) {
  for (const user of world.users) for (const other of user.blocks) await setBlocked(world, user, other, false);
  await world.passDays(1);
  const devices = world.working();

  // Nobody else is online: first a new device with the secret, then each of the others.
  for (const user of world.users.filter((it) => it.recovery)) {
    const device = await world.install(user);
    await restore(world, device);
    await reads(world, device, (message) => isRecovered(device, message));
    await world.close(device, "broken");
  }
  for (const device of devices) {
    await world.open(device);
    await reads(world, device, (it) => wasSentTo(device, it) || (hasSecret(device) && isRecovered(device, it)));
    await world.close(device);
  }

  await world.passDays(1);
  for (const device of devices) await world.open(device);
  // A sender answers members' key requests only while its user is still a member.
  const isAnswered = (message) => devices.includes(message.from) && world.canFetch(message.from.user, message);
  for (const device of devices) {
    const isAfterBlock = (it) => it.onceBlockedBy.includes(device.user) && !it.blockedBy.includes(device.user);
    await reads(world, device, (it) => isAnswered(it) && isAfterBlock(it) && device.since < it.at);
  }
  for (const message of world.messages.filter(isAnswered)) await checkNotices(world, message, devices);
}

/** Checks that a sender is shown the members who cannot read a message, and none who had a device for it. */
async function checkNotices(world, message, devices) {
  const named = async () => (await world.shown(message.from, message)).unreadableBy;
  for (const user of message.to.filter((it) => it !== message.from.user && world.canFetch(it, message))) {
    const own = devices.filter((it) => it.user === user);
    const later = world.devices.filter((it) => it.user === user && it.since > message.at);
    const earlier = world.devices.filter((it) => it.user === user && it.since < message.at);
    if (later.length === 0 && own.length > 0) {
      assert.ok(!(await named()).includes(user.id), `${user.name} is shown as unable to read ${message.text}`);
    }
    if (user.hasRestored || own.length === 0 || own.some((it) => earlier.includes(it))) continue;
    for (const device of own) {
      assert.ok(!(await world.shown(device, message)).text, `${device.name} got the key of ${message.text}`);
    }
    // Once another member has read the message, a request for its key shows nothing, and only a report does. Opening the
    // chat sends none here: the devices' clocks have jumped ahead, so the message seems newer than the device.
    if (!message.conversation.peer) for (const device of own) await device.app.markAsRead(message.conversation.id);
    await eventually(`${user.name} to be shown at ${message.text}`, async () => (await named()).includes(user.id));
  }
}
