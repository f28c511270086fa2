// Failures as sentences. Pure.

/** @type {Record<string, string>} */
const TEXTS = {
  offline: "The server cannot be reached. Check your connection and try again.",
  token_expired: "Your sign-in has expired.",
  rate_limited: "Too many requests. Try again in a moment.",
  internal: "The server failed. Try again.",
};

export function failureText(/** @type {any} */ error) {
  const detail = String(error?.message || "something went wrong");
  // An address keeps its case.
  const sentence = /^\S*[@:]/.test(detail) ? detail : detail[0].toUpperCase() + detail.slice(1);
  return TEXTS[error?.code] ?? `${sentence}.`;
}
