// One seed's users and back end, with what honest users do, and the record of steps and faults.

import { HAS_TEAMS, Network, Session, accepted, sign } from "./cluster.mjs";
import { MARKERS, newMarker, newUlid, pseudonym } from "./ids.mjs";
import { Level, Model, StoredFile } from "./model.mjs";
import { Random } from "./random.mjs";

/** @import { Conversation, Message, Person } from "./model.mjs" */

export const DAY_MS = 86_400_000;

export const newTempId = () => newUlid();

export class World {
  model = new Model();
  network = new Network();
  /** @type {string[]} */
  steps = [];
  /** @type {Map<string, string>} The first fault against each rule. */
  faults = new Map();

  constructor(seed) {
    this.random = new Random(seed);
  }

  /** @param {string} rule What went wrong, in words that are the same for all seeds. */
  fault(rule, detail = "") {
    this.faults.getOrInsert(rule, `step ${this.model.step}: ${this.readable(detail).slice(0, 1200)}`);
  }

  note(line) {
    this.steps.push(`${this.model.step} ${this.readable(line).slice(0, 400)}`);
  }

  /** Replaces ids by names. */
  readable(text) {
    const { eve, people, conversations } = this.model;
    for (const { id, twin, name } of [eve, ...people]) text = text.replaceAll(id, name).replaceAll(twin, `no-${name}`);
    for (const { id, name } of conversations.values()) text = text.replaceAll(id, name);
    return text;
  }

  app(request, body) {
    return this.network.app(request, body);
  }

  /** A request of the back end that must append an event. */
  async appends(request, body) {
    const { message } = accepted(await this.app(request, { temp_id: newTempId(), ...body }));
    this.model.apply(message);
    return message;
  }

  /** A user's command. Returns its event, unless it was refused. @param {Person} person */
  async tries(person, type, data) {
    const event = (await person.session.ask(type, { temp_id: newTempId(), ...data })).data?.message;
    if (event) this.model.apply(event);
    return event;
  }

  /** @param {Person} person */
  async signIn(person, name) {
    person.claims = { sub: person.id, name, sid: newUlid(), team: person.team };
    person.token = sign(person.claims);
    person.session = await Session.signedIn(person.token);
  }

  /** An account that is online, and has all that an account can have. @param {Person} person */
  async signUp(person) {
    const personal = (what, level, marker) => this.model.personalSecret(person, what, level, marker);
    const put = async (path, body) => accepted(await this.network.rest(person.token, `PUT /v1/keys/${path}`, body));
    personal("id", Level.KEYS, person.id.match(MARKERS)[0]);
    await this.signIn(person, personal("name", Level.NAME));
    await this.changeProfile(person);
    person.identityKey = personal("device's key", Level.KEYS);
    const device = { identity_key: person.identityKey, signing_key: "s", signature: "x" };
    const fallback_key = { key_id: "1", key: personal("fallback key", Level.KEYS), signature: "x" };
    await put(`devices/${person.deviceId}`, { ...device, fallback_key, name: personal("device's name", Level.ALL) });
    await put("backup", { body: this.model.secret({ what: `${person.name}'s key backup` }) });
    person.signInId = accepted(await person.session.ask("session:list", {})).sessions[0].sign_in_id;
  }

  /** @param {Person} person */
  async changeProfile(person) {
    const personal = (what, level) => this.model.personalSecret(person, what, level);
    const avatar_url = `https://app.example/${personal("picture", Level.NAME)}`;
    const profile = {
      avatar_url,
      app_data: { a: personal("app_data", Level.ALL) },
      custom: { a: personal("custom", Level.ALL) },
    };
    accepted(await this.app(`PATCH users/${person.id}`, profile));
  }

  /** The settings that the guide to teams asks for. */
  get teamSettings() {
    return HAS_TEAMS ? { team: this.model.eve.team } : {};
  }

  /** The back end creates a group: the app's own, unless it has an owner. @param {Person[]} members */
  async createGroup(name, members, { owner, settings } = {}) {
    const isForEve = () => conversation.settings.open || this.model.isEveIn(conversation);
    const group = { name: newMarker(), settings: { ...this.teamSettings, ...settings } };
    const user_ids = members.map((it) => it.id);
    const created = await this.appends(
      `POST conversations${owner ? `?as_user=${owner.id}` : ""}`,
      owner ? group : { ...group, user_ids },
    );
    const conversation = Object.assign(this.model.conversations.get(created.conversation_id), { name, owner });
    this.model.secret({ what: `the name of ${name}`, isForEve, isGone: () => conversation.isDeleted }, group.name);
    if (owner) await this.appends(`POST conversations/${conversation.id}/members`, { user_ids });
    return conversation;
  }

  /** The back end opens a direct conversation. @param {Person[]} pair */
  async openDirect(...pair) {
    const [one, other] = pair.map((it) => it.id);
    const conversation = this.model.direct(...pair);
    const settings = conversation.everMembers.size > 0 ? {} : this.teamSettings;
    const { last_seq } = accepted(await this.app(`PUT direct/${one}/${other}`, { settings }));
    this.model.join(conversation, conversation.pair, last_seq);
    const peer = this.model.peer(conversation);
    if (peer) peer.hasAccepted = true;
    return conversation;
  }

  /**
   * Returns the message, unless it was refused.
   * @param {Person} person @param {Conversation} conversation @returns {Promise<Message | undefined>}
   */
  async write(person, conversation, { hasFile = false, thread } = {}) {
    const { model } = this;
    const to = conversation.pair?.find((id) => id !== person.id);
    const text = newMarker();
    const attachments = hasFile ? [await this.#upload(person)] : undefined;
    const target = to ? { to } : { conversation_id: conversation.id };
    const event = await this.tries(person, "dm:send", { ...target, content: `note ${text}`, attachments, thread });
    if (!event) return undefined;
    if (to === model.eve.id) person.hasAccepted = true;
    if (hasFile) {
      const link = await this.app(`GET conversations/${conversation.id}/messages/${event.seq}/attachments/0`);
      model.files.get(attachments[0].key).url = link.data?.url;
    }
    return this.setText(model.messages.get(event.id), text);
  }

  /** @param {Message} message @param {string} marker */
  setText(message, marker) {
    const what = `a text in ${message.conversation.name}`;
    const isForEve = () => this.model.canEveRead(message);
    message.text = this.model.secret({ what, isForEve, isGone: () => message.isGone }, marker);
    return message;
  }

  async #upload(person) {
    const file = new StoredFile(person);
    const isForEve = () => file.messages.some((it) => this.model.canEveRead(it));
    const name = this.model.secret({ what: "a file's name", isForEve, isGone: () => file.isGone });
    const content = this.model.secret({ what: "a file", isForEve, isGone: () => file.isGone || person.isErased });
    const attachment = await this.network.upload(person.token, `${name}.txt`, content);
    this.model.files.set(attachment.key, file);
    return attachment;
  }

  /** The conversation's newest events, as the back end reads them. @param {Conversation} conversation */
  async events(conversation) {
    return (await this.app(`GET conversations/${conversation.id}/messages?limit=200`)).data?.events ?? [];
  }

  /** Whether routers still know the text of an erased user's id. @param {Person} person */
  async isRemembered(person) {
    return (await this.app(`GET users/${pseudonym(person.id)}`)).text.includes(person.id);
  }

  close() {
    for (const person of [this.model.eve, ...this.model.people]) person.session?.close();
  }
}
