export const PORT = Number(process.env.PORT ?? 3000);
const ORIGIN = process.env.ORIGIN ?? `http://127.0.0.1:${PORT}`;

/** @type {Record<string, string>} */
export const PICTURES = {
  lamp: '<path fill="#f3e3c3" d="M0 0h96v96H0z"/><path fill="#c9822b" d="M36 22h24l10 28H26z"/><path fill="#5b4632" d="M46 50h4v22h10v4H36v-4h10z"/>',
  sofa: '<path fill="#d5e5f0" d="M0 0h96v96H0z"/><path fill="#3f6c8f" d="M24 32h48v16h8v20H16V48h8z"/><path fill="#6d98b8" d="M26 52h44v8H26z"/>',
};

export const ITEMS = [
  { id: "lamp", title: "Brass lamp", price: 120 },
  { id: "sofa", title: "Blue sofa", price: 240 },
].map((item) => ({ ...item, seller: "ana", picture: `${ORIGIN}/pictures/${item.id}.svg` }));

/** @returns {never} */
export function refuse(/** @type {string} */ code) {
  throw Object.assign(new Error(code), { code });
}
