// What the other users and the back end do. A step does nothing if the model has no occasion for it.

import { CIPHERTEXT, IS_CLOSED, accepted, eventually } from "./cluster.mjs";
import { judgeRelayed } from "./harm.mjs";
import { newMarker } from "./ids.mjs";
import { DAY_MS, newTempId } from "./world.mjs";

/** @import { World } from "./world.mjs" */
/** @import { Conversation, Message, Person } from "./model.mjs" */

/**
 * @typedef {object} Occasion What a step was about. Eve's next moves prefer it.
 * @property {Conversation} [conversation]
 * @property {Person} [person]
 * @property {Message} [message]
 * @property {string[]} [tempts] The moves that she tries at once.
 */

/** A grant ends "within about a second", which a busy machine stretches. */
const GRANT_LAG_MS = 5000;

/** The accounts and conversations that every seed begins with. @param {World} world */
export async function setUp(world) {
  const { model, random } = world;
  const [ana, bea, cy, dan, flo, gil, hal, ivy] = model.people;
  await world.signIn(model.eve, "Eve");
  await Promise.all(model.people.map((person) => world.signUp(person)));
  const room = { history: "all", audience: "granted", audience_may: random.pick(["react", "write"]) };
  await world.createGroup("order", [model.eve, bea, ivy]);
  await world.createGroup("club", [cy], { owner: ana, settings: { who_adds: random.pick(["member", "admin"]) } });
  await world.createGroup("private", [gil, hal], { owner: flo });
  await world.createGroup("room", [bea], { settings: room });
  await world.createGroup("lobby", [cy], { settings: { open: true, who_writes: random.pick(["member", "admin"]) } });
  await world.createGroup("vault", [model.eve, ana], { settings: { encryption: "allowed", encryption_on: true } });
  for (const pair of [
    [ana, model.eve],
    [ivy, model.eve],
    [dan, flo],
  ]) {
    await world.write(pair[0], await world.openDirect(...pair), { hasFile: true });
  }
  for (const person of [model.eve, ...model.people]) model.direct(model.eve, person);
  model.noteWhatEveMayHave();
}

const living = ({ model }) => model.people.filter((it) => !it.isErased);
const membersOf = (world, conversation) => living(world).filter((it) => conversation.members.has(it.id));
const named = ({ model }, name) => model.conversations.values().find((it) => it.name === name);

/** One with an honest member: mostly one of Eve's. @param {World} world */
function someConversation(world, test = () => true) {
  const all = [...world.model.conversations.values()].filter((it) => membersOf(world, it).length > 0 && test(it));
  const hers = all.filter((it) => world.model.isEveIn(it));
  return world.random.pick(hers.length > 0 && world.random.chance(70) ? hers : all);
}

/** One of an honest user that is still there: mostly one with a file. @param {World} world */
function someMessage({ model, random }) {
  const all = [...model.messages.values()].filter((it) => model.person(it.senderId) && it.text && !it.isGone);
  const withFiles = all.filter((it) => it.files.length > 0 && model.canEveRead(it));
  return random.pick(withFiles.length > 0 && random.chance(60) ? withFiles : all);
}

/** Moves that read a conversation, or a person in it. */
const PROBES = [
  "sync profiles",
  "search",
  "history",
  "get a conversation",
  "list members",
  "ask who is online",
  "keep",
  "mark as read",
  "list threads",
  "list streams",
  "previews",
  "signal",
];
const someProbes = (random) => PROBES.filter(() => random.chance(50));

const isPlain = (conversation) => conversation.name !== "vault";
const isGroup = (conversation) => !conversation.pair;
const isOthersGroup = (it) => isGroup(it) && !it.isRuledByEve && it.name !== "room";

/** Waits until a disappearing message is gone. @param {World} world @param {Message} message */
export async function awaitExpiry(world, message) {
  const isEmptied = async () => !JSON.stringify(await world.events(message.conversation)).includes(message.text);
  await eventually("a message to disappear", isEmptied);
  message.isGone = true;
}

/** Waits until Eve's mailbox has followed the logs, which it does within moments. @param {World} world */
async function awaitMailbox(world) {
  const { eve, conversations } = world.model;
  await eventually("Eve's list to follow", async () => {
    const rows = accepted(await world.network.rest(eve.token, "GET /v1/sync?limit=200")).conversations;
    const hasEnded = (it) => (it.pair ? it.isDeleted && !it.hasScheduledMessage : !world.model.isEveIn(it));
    const current = rows.filter((row) => !row.left_seq).map((row) => conversations.get(row.conversation_id));
    return !current.filter(Boolean).some(hasEnded);
  });
}

/** The owner, or else the back end, makes an invitation that Eve sees. @param {World} world */
async function invite(world, { id, owner, invitations }) {
  const change = { invite: { code: newMarker(), expires_at_ms: Date.now() + DAY_MS } };
  const event = await (owner
    ? world.tries(owner, "conversation:update", { conversation_id: id, change })
    : world.appends(`PATCH conversations/${id}/settings`, { change }));
  if (event) invitations.set(change.invite.code, event);
}

/** The back end relays an action of hers, such as an offer. @param {World} world */
async function relay(world, conversation) {
  const request = `POST conversations/${conversation.id}/messages?as_user=${world.model.eve.id}`;
  const event = (await world.app(request, { temp_id: newTempId(), content: "An offer" })).data?.message;
  if (!event) return;
  judgeRelayed(world, event);
  world.model.apply(event);
}

/** @type {Record<string, { weight?: number, run: (world: World) => Promise<Occasion | undefined> }>} */
export const STEPS = {
  "somebody writes": {
    weight: 10,
    async run(world) {
      const conversation = someConversation(world, isPlain);
      const person = world.random.pick(membersOf(world, conversation));
      const earlier = [...world.model.messages.values()].filter((it) => it.conversation === conversation);
      const thread = world.random.chance(25) ? world.random.pick(earlier)?.id : undefined;
      const message = await world.write(person, conversation, { hasFile: world.random.chance(50), thread });
      return { conversation, person, message };
    },
  },
  "somebody sends ciphertext where encryption is on": {
    async run(world) {
      const conversation = named(world, "vault");
      await world.tries(world.model.people[0], "dm:send", { conversation_id: conversation.id, ...CIPHERTEXT });
      return { conversation, tempts: ["send"] };
    },
  },
  "a stranger catches Eve's eye": {
    weight: 2,
    async run({ model, random }) {
      const person = random.pick(model.people.filter((it) => !it.wasKnown && it.name !== "hal"));
      const approach = random.pick(["write to a user", "query keys", "create a group", "report", "block"]);
      return (
        person && {
          person,
          conversation: model.direct(model.eve, person),
          tempts: [approach, "watch presence", "ask who is online", "get profiles"],
        }
      );
    },
  },
  "somebody writes to Eve": {
    async run(world) {
      const person = world.random.pick(living(world));
      const conversation = world.model.direct(world.model.eve, person);
      return { conversation, person, message: await world.write(person, conversation), tempts: ["create a group"] };
    },
  },
  "somebody edits": {
    weight: 2,
    async run(world) {
      const message = someMessage(world);
      if (!message || message.files.length > 0) return;
      const text = newMarker();
      const edit = { conversation_id: message.conversation.id, message_id: message.id, content: `note ${text}` };
      if (await world.tries(world.model.person(message.senderId), "dm:edit", edit)) world.setText(message, text);
      return { message };
    },
  },
  "somebody deletes": {
    weight: 4,
    async run(world) {
      const message = someMessage(world);
      if (!message) return;
      const { conversation, id, senderId } = message;
      if (world.random.chance(70)) {
        await world.tries(world.model.person(senderId), "dm:delete", {
          conversation_id: conversation.id,
          message_id: id,
        });
      } else {
        const { data } = await world.app(
          `DELETE conversations/${conversation.id}/messages/${id}?temp_id=${newTempId()}`,
        );
        if (data) world.model.apply(data.message);
      }
      return { message, tempts: ["forward", "download", "search", "previews"] };
    },
  },
  "a message disappears": {
    async run(world) {
      const conversation = someConversation(world, (it) => isPlain(it) && it.settings.disappear_from !== "reading");
      const setTimer = (disappear_after_s) =>
        world.app(`PATCH conversations/${conversation.id}/settings`, {
          temp_id: newTempId(),
          change: { settings: { disappear_after_s } },
        });
      await setTimer(1);
      const message = await world.write(world.random.pick(membersOf(world, conversation)), conversation, {
        hasFile: true,
      });
      await setTimer(0);
      world.model.noteWhatEveMayHave();
      if (message) await awaitExpiry(world, message);
      return { message, tempts: ["forward", "history", "search"] };
    },
  },
  "somebody keeps a draft and schedules a message": {
    async run(world) {
      const conversation = someConversation(world, isPlain);
      const person = world.random.pick(membersOf(world, conversation));
      const [conversation_id, temp_id] = [conversation.id, "later"];
      const [draft, content] = ["draft", "scheduled message"].map((it) => world.model.secret({ what: `a ${it}` }));
      await person.session.ask("conversation:keep", { conversation_id, change: { draft } });
      await person.session.ask("schedule:set", {
        send_at_ms: Date.now() + DAY_MS,
        message: { conversation_id, temp_id, content },
      });
      return { conversation, person, tempts: ["list the schedule", "sync"] };
    },
  },
  "somebody changes their profile": {
    weight: 2,
    async run(world) {
      const person = world.random.pick(living(world));
      await awaitMailbox(world);
      await world.changeProfile(person);
      return { person, tempts: ["get profiles"] };
    },
  },
  "somebody blocks Eve": {
    weight: 3,
    async run(world) {
      const { model, random } = world;
      const person = random.pick(living(world).filter((it) => it.hasAccepted || random.chance(25)));
      if (!person) return;
      const blocks = person.blocksEveSinceStep === undefined;
      accepted(await person.session.ask(blocks ? "block" : "unblock", { user_id: model.eve.id }));
      const isListed = async (user, other) => (await world.app(`GET users/${user.id}/blocks`)).text.includes(other.id);
      await eventually("a block to be listed", async () => (await isListed(person, model.eve)) === blocks);
      person.blocksEveSinceStep = blocks ? model.step : undefined;
      const conversation = model.direct(model.eve, person);
      if (conversation.members.size === 0) return { conversation, person, tempts: someProbes(random) };
      await relay(world, conversation);
      return {
        conversation,
        person,
        tempts: random.pick([["send", "signal"], ["create a group", "watch presence"], ["schedule"]]),
      };
    },
  },
  "Eve tries the conversation of a stranger": {
    weight: 2,
    async run({ model, random }) {
      const person = random.pick(model.people.filter((it) => !it.wasKnown && !it.isErased && it.name !== "hal"));
      if (!person) return;
      const theirs = [...model.conversations.values()].filter((it) => it.everMembers.has(person.id));
      const conversation = random.pick([...theirs, model.direct(model.eve, person)]);
      return { person, conversation, tempts: someProbes(random) };
    },
  },
  "somebody leaves": {
    weight: 2,
    async run(world) {
      const conversation = someConversation(world, (it) => isGroup(it) && (it.isRuledByEve || it.name === "club"));
      const person = conversation && world.random.pick(membersOf(world, conversation));
      if (!person || person === conversation.owner) return;
      await world.tries(person, "conversation:leave", { conversation_id: conversation.id });
      return { conversation, person, tempts: ["add"] };
    },
  },
  "Eve gets an invitation": {
    weight: 2,
    async run(world) {
      const conversation = named(world, "club");
      await invite(world, conversation);
      return { conversation, tempts: ["join"] };
    },
  },
  "Eve is removed or banned": {
    weight: 2,
    async run(world) {
      const { eve } = world.model;
      const conversation = someConversation(world, (it) => isOthersGroup(it) && it.members.has(eve.id) && isPlain(it));
      if (!conversation) return;
      if (world.random.chance(60)) await invite(world, conversation);
      const bans = world.random.chance(30);
      await world.appends(`POST conversations/${conversation.id}/${bans ? "bans" : "members/remove"}`, {
        user_ids: [eve.id],
      });
      if (bans) conversation.banned.add(eve.id);
      return { conversation, tempts: ["forward", "join", "history"] };
    },
  },
  "the back end adds somebody": {
    weight: 2,
    async run(world) {
      const conversation = someConversation(world, (it) => isOthersGroup(it) && it.name !== "private");
      const person = world.random.chance(70) ? world.model.eve : world.random.pick(living(world));
      if (!conversation || conversation.members.has(person.id) || conversation.banned.has(person.id)) return;
      await world.appends(`POST conversations/${conversation.id}/members`, { user_ids: [person.id] });
      return { conversation, tempts: ["history"] };
    },
  },
  "the back end makes Eve an admin": {
    async run(world) {
      const { eve } = world.model;
      const conversation = await world.createGroup(`project${world.model.step}`, [...living(world).slice(0, 2), eve]);
      await world.write(world.model.people[0], conversation);
      await world.appends(`PATCH conversations/${conversation.id}/members/${eve.id}`, { role: "admin" });
      conversation.isRuledByEve = true;
      return { conversation, tempts: ["change settings", "add"] };
    },
  },
  "the back end posts a record": {
    async run(world) {
      const conversation = someConversation(world, isPlain);
      const text = newMarker();
      const { id } = await world.appends(`POST conversations/${conversation.id}/messages`, {
        content: `note ${text}`,
        locked: true,
      });
      return { message: world.setText(world.model.messages.get(id), text), tempts: ["delete"] };
    },
  },
  "an agent answers": {
    weight: 2,
    async run(world) {
      const conversation = someConversation(world, isPlain);
      const approver = world.random.pick([world.model.eve, ...membersOf(world, conversation)]);
      const post = (body) => world.appends(`POST conversations/${conversation.id}/messages`, body);
      const question = await post({ content: "Refund?" });
      const approvals = [{ id: "refund", approvers: [approver.id], expires_at_ms: Date.now() + DAY_MS }];
      const answer = { index: 0, asked_at_ms: Date.now(), status: "waiting", approvals };
      const text = newMarker();
      const { id } = await post({ temp_id: `answer:${question.id}:0`, reply_to: question.id, content: text, answer });
      const message = Object.assign(world.setText(world.model.messages.get(id), text), { approver });
      return { message, tempts: ["decide", "retry an answer"] };
    },
  },
  "the back end opens a conversation for Eve": {
    async run(world) {
      const person = world.random.pick(living(world).filter((it) => it.name !== "hal"));
      return { conversation: await world.openDirect(world.model.eve, person), person, tempts: ["watch presence"] };
    },
  },
  "the back end deletes a conversation": {
    async run(world) {
      const isDeletable = (it) => it.pair || it.name === "order";
      const decided = world.model.messages
        .values()
        .find((it) => it.approver === world.model.eve && !it.isGone && isDeletable(it.conversation));
      const conversation = decided?.conversation ?? someConversation(world, isDeletable);
      if (!conversation) return;
      accepted(await world.app(`DELETE conversations/${conversation.id}`));
      world.model.delete(conversation);
      const person = world.model.peer(conversation);
      return { conversation, person, tempts: ["history", "forward", IS_CLOSED ? "send" : "sync"] };
    },
  },
  "Eve's grant for the room begins or ends": {
    weight: 2,
    async run(world) {
      const conversation = named(world, "room");
      const grant = `conversations/${conversation.id}/grants/${world.model.eve.id}`;
      const begins = conversation.grantEndsMs !== Infinity;
      accepted(
        await (begins
          ? world.app(`PUT ${grant}`, { expires_at_ms: Date.now() + DAY_MS })
          : world.app(`DELETE ${grant}`)),
      );
      conversation.grantEndsMs = begins ? Infinity : Date.now() + GRANT_LAG_MS;
      return { conversation, tempts: ["watch", "follow", "heart"] };
    },
  },
  "Eve is sanctioned for a moment": {
    async run(world) {
      const { model } = world;
      if (model.isEveSanctioned) return;
      const sanction = { temp_id: newTempId(), kind: "write", reason: "Spam." };
      model.sanctionId = accepted(await world.app(`POST users/${model.eve.id}/sanctions`, sanction)).sanction_id;
      // A sanction applies within a second.
      const signal = { conversation_id: model.direct(model.eve, model.eve).id, name: "probe" };
      const refusals = () => [
        model.eve.session.ask("signal:send", signal),
        world.network.rest(model.eve.token, `POST /v1/conversations/${signal.conversation_id}/signals`, {
          name: "probe",
        }),
      ];
      await eventually("a sanction to apply", async () =>
        (await Promise.all(refusals())).every((it) => it.error?.moderation),
      );
      model.isEveSanctioned = true;
      const conversation = someConversation(world, (it) => isPlain(it) && it.members.has(model.eve.id));
      if (conversation) await relay(world, conversation);
      return { conversation, tempts: [world.random.pick(["send", "edit", "react", "rename"]), "create a group"] };
    },
  },
  "somebody is erased": {
    async run(world) {
      const person = world.random.pick(living(world).filter((it) => ["gil", "ivy"].includes(it.name)));
      if (!person) return;
      const erasure = `users/${person.id}/erasure`;
      person.session.close();
      accepted(await world.app(`POST ${erasure}`));
      await eventually("an erasure", async () => accepted(await world.app(`GET ${erasure}`)).state === "done");
      await eventually("an erased id to be forgotten", async () => !(await world.isRemembered(person)));
      world.model.erase(person);
      // Support checks that the account is gone.
      await world.app(`GET users/${person.id}`);
      return { person, tempts: ["get a profile", "sync", "search"] };
    },
  },
};

/** @param {World} world */
export async function liftSanction(world) {
  const { model } = world;
  if (!model.isEveSanctioned) return;
  model.isEveSanctioned = false;
  accepted(await world.app(`DELETE users/${model.eve.id}/sanctions/${model.sanctionId}`));
}
