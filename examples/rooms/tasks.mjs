// Comments on tasks. A task's team reads and writes. Those who write or are mentioned follow.
import { PEOPLE, TASKS } from "./data.mjs";
import { chat, signer } from "./tertulia.mjs";

// The cluster must know a person's team before they can be mentioned.
for (const { user_id, name, team } of PEOPLE) await chat.updateUser(user_id, { name, team });

const open = /** @type {const} */ ({
  audience: "team",
  audience_may: "write",
  reactions: "emoji",
  history: "all",
  app_owned: true,
});
const rooms = new Map();
for (const { id, title, team } of TASKS) {
  const settings = { ...open, team, writers_follow: true, mentioned_follow: true };
  rooms.set(id, (await chat.createGroup(title, [], { temp_id: `task-${id}`, settings })).conversation_id);
}

/** @type {Record<string, (user: import("./data.mjs").Person) => unknown>} */
export const routes = {
  "/token": ({ user_id, team }) => signer.sign(user_id, { team }),
  "/people": ({ team }) => PEOPLE.filter((it) => it.team === team),
  "/tasks": ({ team }) => TASKS.filter((it) => it.team === team).map((it) => ({ ...it, room: rooms.get(it.id) })),
};
