// Loaded only for a Spanish locale.

export { default as SPANISH } from "../tertulia-client/texts/es.json" with { type: "json" };
