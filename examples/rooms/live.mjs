// A live stream. Anybody watches and sends hearts, users write, and Ana moderates.
import { chat, signer } from "./tertulia.mjs";

const { conversation_id: room } = await chat.createGroup("The final", ["ana"], {
  temp_id: "final",
  settings: {
    audience: "users",
    audience_may: "write",
    visitors: true,
    reactions: "emoji",
    history: "all",
    app_owned: true,
  },
});
await chat.setRole(room, "ana", "admin", { temp_id: "moderator" });

/** @type {Record<string, (user?: import("./data.mjs").Person) => unknown>} */
export const routes = {
  "/room": () => room,
  "/token": (user) => (user ? signer.sign(user.user_id, { name: user.name }) : signer.signVisitor(room)),
};
