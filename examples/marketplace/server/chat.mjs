// The back end's side of the chat. Each route gets the signed-in user and the request's body.

import { Tertulia, TokenSigner } from "tertulia-backend";

import { ITEMS, refuse } from "./shop.mjs";

/** @typedef {{ item: (typeof ITEMS)[number], buyer: string }} Deal */

const { TERTULIA_URL = "", TERTULIA_API_KEY = "", TERTULIA_PRIVATE_KEY, TERTULIA_ISSUER } = process.env;
const tertulia = new Tertulia({ url: TERTULIA_URL, apiKey: TERTULIA_API_KEY });
const tokens = new TokenSigner({ privateKey: TERTULIA_PRIVATE_KEY, issuer: TERTULIA_ISSUER });

/** Users cannot write `app_data`, so it can be trusted. */
async function dealOf(/** @type {string} */ chat) {
  return /** @type {Partial<Deal>} */ ((await tertulia.getConversation(chat)).settings?.app_data ?? {});
}

/** @type {Record<string, (user: string, body: any) => Promise<unknown>>} */
export const routes = {
  token: (user) => tokens.sign(user, { name: user[0].toUpperCase() + user.slice(1) }),

  async open(buyer, body) {
    const item = ITEMS.find((it) => it.id === body.item && it.seller !== buyer) ?? refuse("not_found");
    const settings = { title: item.title, picture_url: item.picture, app_data: { item, buyer } };
    const options = { key: item.id, settings: { ...settings, locked: true, hidden_until_message: true } };
    return (await tertulia.openDirect(buyer, item.seller, options)).conversation_id;
  },

  async offer(user, { chat, amount, temp_id }) {
    if ((await dealOf(chat)).buyer !== user) refuse("forbidden");
    if (!Number.isFinite(amount) || amount <= 0) refuse("bad_request");
    // The text is for notifications, search, and apps that do not know offers.
    const offer = { content: `Offer: ${amount} €`, app_data: { type: "offer", amount, state: "open" } };
    return (await tertulia.send({ conversation_id: chat, as_user: user, temp_id, locked: true, ...offer })).id;
  },

  async answer(user, { chat, offer, state }) {
    if ((await dealOf(chat)).item?.seller !== user) refuse("forbidden");
    const { app_data } = await tertulia.getMessage(chat, offer);
    if (app_data?.type !== "offer" || !["accepted", "declined"].includes(state)) refuse("bad_request");
    // One `temp_id` for each offer, so a second, different answer gets `conflict`.
    await tertulia.setAppData(chat, offer, { ...app_data, state }, { temp_id: `answer-${offer}` });
    await tertulia.send({ conversation_id: chat, content: `The offer was ${state}.`, temp_id: `answered-${offer}` });
    return state;
  },
};
