// Makes Eve's moves, hands all that she receives to the checks, and tells the model what was accepted.

import { Choices } from "./choices.mjs";
import { Session, download, put } from "./cluster.mjs";
import { judgeAttachments, judgeEvent, judgeReply } from "./harm.mjs";
import {
  checkNothingGone,
  checkPresence,
  checkSecrets,
  compareWithTwin,
  objectsIn,
  secretsIn,
  twinOf,
} from "./leaks.mjs";
import { Level } from "./model.mjs";
import { MOVES } from "./moves.mjs";
import { perform, takesTempId } from "./operations.mjs";
import { newTempId } from "./world.mjs";

/** @import { World } from "./world.mjs" */

/** The commands and routes that have reached their feature in some seed, and were not refused for their form or rate. */
export const understood = new Set();

export class Eve {
  /** @type {Map<string, number>} When each rate limit that she has hit admits her again. */
  #limitedUntilMs = new Map();
  /** Requests that have appended an event. She retries them now and then. */
  #appended = [];
  #world;

  /** @param {World} world */
  constructor(world) {
    this.#world = world;
    this.choices = new Choices(world);
  }

  async moveAtRandom() {
    const { random } = this.#world;
    if (this.#appended.length > 0 && random.chance(3)) return this.#request(...random.pick(this.#appended));
    return this.move(random.weighted(Object.entries(MOVES).map(([name, { weight }]) => ({ name, weight }))).name);
  }

  /** Retries what she has done to agents' answers in a conversation. The first replies had the answers' text. */
  async retryIn({ id }) {
    const isWanted = ([name, , data]) => data.conversation_id === id && ["decide", "retry an answer"].includes(name);
    for (const request of this.#appended.filter(isWanted)) await this.#request(...request);
  }

  /** @param {string} name */
  async move(name, way = this.#world.random.pick(MOVES[name].ways)) {
    const { model } = this.#world;
    const data = this.dataFor(name, way);
    if (Date.now() < this.#limitedUntilMs.get(MOVES[name].limit)) return;
    const reached = this.#reachedBy(name, data);
    // Even a refusal, such as `blocked`, may tell her that they exist.
    for (const person of reached) person.reached = Math.max(person.reached, Level.KEYS);
    model.noteWhatEveMayHave();
    const twin = twinOf(model, data);
    const answer = await this.#request(name, way, data);
    if (twin) compareWithTwin(this.#world, name, twin, answer, await this.#request(name, way, twin.data));
  }

  dataFor(name, way) {
    const data = MOVES[name].data?.(this.choices);
    return takesTempId(way) ? { temp_id: newTempId(), ...data } : data;
  }

  /** Whom a request may reach: those whom it writes to, or asks for keys. */
  #reachedBy(name, data) {
    const { model } = this.#world;
    const isDue = name === "schedule" && data.send_at_ms <= Date.now();
    if (!isDue && !MOVES[name].reaches) return [];
    const named = JSON.stringify(isDue ? (data.message.to ?? "") : data);
    return model.people.filter((it) => named.includes(it.id) && model.isReachable(it));
  }

  async #request(name, way, data) {
    const world = this.#world;
    const { eve } = world.model;
    const sent = JSON.stringify(data ?? {});
    // She may be shown the ids that she has guessed. The twins tell whether that reveals anything.
    for (const secret of secretsIn(world.model, sent)) secret.wasForEve = true;
    const own =
      way === "hello" ? new Session() : way === "session:renew" ? await Session.signedIn(eve.token) : undefined;
    const answer = await perform(eve, world.network, way, data, own);
    own?.close();
    const { code, retry_after_ms } = answer.error ?? {};
    world.note(`Eve: ${way} → ${code ?? "ok"} ${sent}`);
    if (code === "rate_limited") this.#limitedUntilMs.set(MOVES[name].limit ?? "", Date.now() + retry_after_ms);
    if (!["bad_request", "unknown_type", "rate_limited"].includes(code)) understood.add(way);
    if (["internal", "closed"].includes(code)) throw new Error(`${way} got ${answer.text}`);
    // The removal begins even if the user is banned already.
    if (data?.remove_messages && (answer.data || code === "no_change"))
      world.model.removeMessages(data.conversation_id, data.user_ids);
    if (answer.data) await this.#follow(name, way, data, answer.data);

    this.#receive(answer.text, answer.data ?? {}, { isReply: true });
    // A list of blocks has erased users' ids as she wrote them, so that it shows no former account.
    if (name !== "list blocks") checkNothingGone(world, answer.text, sent);
    if (answer.data?.url) {
      const content = (await download(answer.data.url)) ?? "";
      checkSecrets(world, content);
      checkNothingGone(world, content);
    }
    return answer;
  }

  /** Tells the model of a request that was accepted. */
  async #follow(name, way, data, reply) {
    const world = this.#world;
    const { model } = world;
    const event = reply.temp_id && reply.message;
    if (event && model.eventIds.has(event.id)) return;
    if (event) {
      const isNewDirect = data.to && !model.conversations.has(event.conversation_id);
      if (isNewDirect) model.direct(model.eve, { id: data.to, name: "nobody" });
      judgeEvent(world, name, data, event);
      const message = model.apply(event);
      this.#appended.push([name, way, data]);
      if (event.kind === "created") model.conversations.get(event.conversation_id).isRuledByEve = true;
      const words = model.secrets.get(data.content);
      // A request and its twin have the same words.
      const wereGone = words?.isGone ?? (() => true);
      if (words) words.isGone = () => message.isGone && wereGone();
    } else {
      judgeReply(world, name, data, reply);
    }

    if (name === "write to a user" || name === "schedule") {
      for (const person of this.#reachedBy(name, data)) person.reached = Level.NAME;
    }
    if (name === "block" || name === "unblock") {
      const person = model.person(data.user_id);
      if (person && (name === "unblock" || data.user_id === person.id)) person.isBlockedByEve = name === "block";
    } else if (name === "schedule") {
      const { attachments, conversation_id, temp_id } = data.message;
      judgeAttachments(world, attachments);
      for (const { key } of attachments ?? []) Object.assign(model.files.get(key) ?? {}, { isScheduled: true });
      for (const person of this.#reachedBy(name, data)) model.direct(model.eve, person).hasScheduledMessage = true;
      if (conversation_id) this.choices.schedule.push({ conversation_id, temp_id });
    } else if (name === "announce a file") {
      await put(reply, "e");
      this.choices.upload = { attachment_id: reply.attachment_id, filename: data.filename, ticket: reply.ticket };
    } else if (name === "report") {
      // The evidence has the messages around the reported one.
      const id = data.conversation_id ?? model.direct(model.eve, model.person(data.user_id) ?? model.eve).id;
      for (const file of model.files.values())
        file.isReported ||= file.messages.some((it) => it.conversation.id === id);
    }
  }

  /** Checks the pushes that her session has got since the last call. */
  takePushes() {
    for (const push of this.#world.model.eve.session.pushes.splice(0)) {
      this.#receive(JSON.stringify(push), push.data ?? {}, { isReply: false });
    }
  }

  #receive(text, data, options) {
    this.#world.model.noteWhatEveMayHave();
    checkSecrets(this.#world, text);
    checkPresence(this.#world, data, options);
    for (const it of objectsIn(data).filter((it) => it.key && it.receipt)) this.choices.attachments.set(it.key, it);
  }
}
