/** @typedef {"known" | "loading" | "gone"} LookUpState */
/**
 * Fetches the conversation if it is unknown, and again on each connection. With the option `rooms`, it watches a room while it has subscribers.
 * @param {import("../client/client.js").Client} client
 * @param {string} id
 * @returns {import("./view.js").View<LookUpState>}
 */
export function lookUpView(client: import("../client/client.js").Client, id: string): import("./view.js").View<LookUpState>;
export type LookUpState = "known" | "loading" | "gone";
