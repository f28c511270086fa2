/**
 * Texts from a web page are cut to fit. A card without a text gets its address as the text, for clients without cards.
 * @param {import("../protocol.js").NewMessage} message
 * @returns {import("../protocol.js").NewMessage}
 */
export function withCheckedLink(message: import("../protocol.js").NewMessage): import("../protocol.js").NewMessage;
