// A club's announcements. Ana is the coach. The others follow and react, and cannot list each other.
import { PEOPLE } from "./data.mjs";
import { chat, signer } from "./tertulia.mjs";

const { conversation_id: room } = await chat.createGroup("Club news", ["ana"], {
  temp_id: "club-news",
  settings: { audience: "users", audience_may: "react", reactions: "emoji", history: "all", app_owned: true },
});
// An app does this once, when it enrols somebody.
for (const { user_id } of PEOPLE) await chat.addFollowers(room, [user_id]);

/** @type {Record<string, (user: import("./data.mjs").Person) => unknown>} */
export const routes = { "/token": ({ user_id, name }) => signer.sign(user_id, { name }) };
