/** @type {NonNullable<import("../types.js").ClientOptions["fetch"]>} */
export const plainFetch: NonNullable<import("../types.js").ClientOptions["fetch"]>;
