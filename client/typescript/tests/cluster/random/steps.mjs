// What the user and the peer do. Each step gets the world and a device, and may find nothing to do.

const messagesOf = (device) => device.rows.filter((row) => row.type === "message" && row.event && !row.isDeleted);
const ownOf = (device) => messagesOf(device).filter((row) => row.mine);

function type(world, composer, padding = "") {
  const { text } = composer.getSnapshot();
  composer.actions.setText(`${text}${text && " "}${world.newWord()}${padding}`);
}

function react(world, device) {
  const row = world.pick(messagesOf(device).slice(-5));
  const change = row?.reactions.some((it) => it.mine) ? "remove" : "add";
  return row && device.client.react(device.conversation, row.event, "👍", change);
}

/** The user's steps, each with its weight in the random choice. */
export const USER_STEPS = {
  type: [8, (world, { chat }) => type(world, chat.composer)],
  typeMuch: [
    1,
    (world, { chat }) => {
      const isShort = chat.composer.getSnapshot().text.length < 1_000;
      type(world, chat.composer, isShort ? ` ${"ж".repeat(2_100)}` : "");
    },
  ],
  send: [
    8,
    (world, { chat }) => {
      type(world, chat.composer);
      return chat.composer.actions.send();
    },
  ],
  reply: [
    2,
    (world, device) => {
      const row = world.pick(messagesOf(device));
      if (row) device.chat.composer.actions.reply(row);
    },
  ],
  writeInThread: [
    2,
    async (world, device) => {
      const thread = world.pick(messagesOf(device).filter((row) => !row.thread))?.event.id;
      if (!thread) return;
      const composer = device.composerOf(device.chat.id, thread);
      const leave = composer.subscribe(() => {});
      world.threads.push([device.chat.id, thread]);
      type(world, composer);
      if (world.random(2)) await composer.actions.send();
      leave();
    },
  ],
  edit: [
    3,
    async (world, device) => {
      const [row, { composer }] = [world.pick(ownOf(device).slice(-3)), device.chat];
      if (!row) return;
      composer.actions.edit(row);
      if (!composer.getSnapshot().editing) return;
      type(world, composer);
      const { text } = composer.getSnapshot();
      if (await composer.actions.send()) return world.wrote(row.event.id, text);
      world.giveUp(text);
      composer.actions.cancel();
    },
  ],
  erase: [
    2,
    (world, device) => {
      const row = world.pick(ownOf(device).slice(-3));
      if (!row) return;
      world.wrote(row.event.id, row.text);
      world.erased.add(row.event.id);
      return device.client.erase(device.conversation, row.event);
    },
  ],
  react: [2, react],
  keep: [
    3,
    (world, { client, conversation }) => {
      const { pinned, archived, muted_until_ms } = conversation.kept;
      const mute = { muted_until_ms: muted_until_ms ? 0 : Date.now() + 3_600_000 };
      return client.keep(conversation, world.pick([{ pinned: !pinned }, { archived: !archived }, mute]));
    },
  ],
  read: [3, (_, { client }) => client.markRead()],
  clear: [1, (world, { client, conversation }) => world.random(3) === 0 && client.clear(conversation)],
  scroll: [1, (_, { chat }) => chat.messages.loadOlder()],
  openOther: [4, (world, device) => device.open(world.pick(world.ids))],
  handleFailure: [
    1,
    (world, { client }) => {
      const item = world.pick(client.unsent.filter((it) => it.state === "failed"));
      if (item && world.random(2)) return client.retry(item);
      world.giveUp(item?.data.content ?? "");
      if (item) client.discard(item);
    },
  ],
  renameGroup: [1, (world, { client }) => client.groups.rename(client.conversation(world.group), world.newName())],
  renameSelf: [1, (world, { client }) => client.setProfile({ name: world.newName() }).catch(() => {})],
  network: [6, (_, device) => device.setOffline(!device.isOffline)],
  restart: [3, (_, device) => device.restart()],
};

const write = (world, { client, conversation }, more) =>
  client.send(conversation, { content: world.newName(), ...more });

export const PEER_STEPS = {
  write: [6, write],
  // More than a screenful, so that quotes lie before the window.
  writeMany: [1, (world, peer) => Promise.all(Array.from({ length: 55 }, () => write(world, peer)))],
  reply: [3, (world, peer) => write(world, peer, { reply_to: world.pick(messagesOf(peer).slice(0, 9))?.event.id })],
  edit: [
    3,
    (world, peer) => {
      const row = world.pick([ownOf(peer).at(0), ownOf(peer).at(-1)]);
      return row && peer.client.edit(peer.conversation, row.event, world.newName());
    },
  ],
  erase: [
    2,
    (world, peer) => {
      const row = world.pick([ownOf(peer).at(0), ownOf(peer).at(-1)]);
      return row && peer.client.erase(peer.conversation, row.event);
    },
  ],
  react: [2, react],
  read: [2, (_, { client }) => client.markRead()],
  renameGroup: USER_STEPS.renameGroup,
  renameSelf: USER_STEPS.renameSelf,
  removeAndAdd: [
    1,
    async ({ group, userId }, { client }) => {
      await client.groups.remove(client.conversation(group), [userId]);
      await client.groups.add(client.conversation(group), [userId]);
    },
  ],
  block: [2, ({ userId }, { client }) => client.setBlocked(userId, !client.blocks.has(userId))],
  silence: [
    2,
    (world, { client }) => {
      const group = client.conversation(world.group);
      const who_writes = group.settings.who_writes === "admin" ? "member" : "admin";
      return client.update(group, { settings: { who_writes } });
    },
  ],
};
