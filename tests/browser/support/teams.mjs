// A new team on the cluster at TERTULIA_URL, whose app owns the names.

import { randomUUID } from "node:crypto";

import { User, unique } from "./stage.mjs";

const app = Object.assign(new User(), { account: { token: process.env.TERTULIA_API_KEY } });

/** Appends an event as the back end. */
export const append = (path, body, method = "POST") =>
  app.call(method, `/v1/app${path}`, { temp_id: randomUUID(), ...body });

export const clear = (path, user) => app.call("POST", `/v1/app${path}/members/${user.id}/clear`);

export class Team {
  name = unique();

  async user(name) {
    const [user, login, team] = [new User(), unique(), this.name];
    const account = await user.call("POST", "/v1/dev/login", { name: login, team });
    await app.call("PATCH", `/v1/app/users/${account.user.user_id}`, { name, team });
    return Object.assign(user, { name, id: account.user.user_id, account: { ...account, login, team } });
  }

  /** Creates an open group of the app, and resolves with its path. */
  async group(name, members = [], more = {}) {
    const settings = { team: this.name, open: true, app_owned: true, history: "all", ...more };
    const { message } = await append("/conversations", { name, user_ids: members.map((it) => it.id), settings });
    return `/conversations/${message.conversation_id}`;
  }

  /** A job that keeps its record, with a contractor, a bot and a former colleague. Resolves with its path and the contractor. */
  async sampleJob(user) {
    const [guest, bot, former] = [await new Team().user("Carl"), await this.user("Dispatch"), await this.user("Fred")];
    const job = await this.group("Boiler repair", [user, guest, bot, former]);
    await app.call("PATCH", `/v1/app/users/${bot.id}`, { bot: true, app_data: { badge: "24 h" } });
    await append(`${job}/messages?as_user=${former.id}`, { content: "The gate code is on the order" });
    await app.call("PATCH", `/v1/app/users/${former.id}`, { disabled: true });
    await append(`${job}/settings`, { change: { settings: { keeps_record: true } } }, "PATCH");
    await append(`${job}/messages?as_user=${bot.id}`, { content: "Carl is on his way" });
    await append(`${job}/messages?as_user=${guest.id}`, { content: "Here in ten minutes" });
    await append(`${job}/messages?as_user=${user.id}`, { content: "Ring twice" });
    return { job, guest };
  }

  /** General, Design of the type `project`, and Board, from which `user` is banned. Another team has a group too. */
  async sampleGroups(user, colleague) {
    const general = await this.group("General", [colleague], { description: "News and questions for everybody" });
    const design = await this.group("Design", [colleague], { type: "project" });
    await append(`${await this.group("Board")}/bans`, { user_ids: [user.id] });
    await append(`${general}/messages?as_user=${colleague.id}`, { content: "The budget for lunch" });
    await append(`${design}/messages?as_user=${colleague.id}`, { content: "The budget for icons" });
    await new Team().group("Elsewhere");
    return { general };
  }
}
