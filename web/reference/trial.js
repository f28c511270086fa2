// "Try it": sends a request to this router. Tokens and keys stay in memory.

import { block, h } from "./dom.js";

/** @import { Example } from "./examples.js" */

const LABELS = { TOKEN: "A name for the development sign-in, or a token", API_KEY: "An API key" };
const JSON_BODY = { "Content-Type": "application/json" };
/** What was sent last, for the next form. */
const entered = { TOKEN: "ana", API_KEY: "" };

export function trial(/** @type {Example} */ example) {
  const details = h("details", { class: "trial" }, h("summary", {}, "Try it"));
  details.addEventListener("toggle", () => details.append(form(example)), { once: true });
  return details;
}

function form(/** @type {Example} */ { method, path, secret, body }) {
  const verbatim = { required: "", spellcheck: "false", autocapitalize: "none", autocomplete: "off" };
  const who = h("input", { ...verbatim, name: "who", value: entered[secret] });
  const where = h("input", { ...verbatim, name: "path", value: path, pattern: "/v1/.*" });
  const what = body ? h("textarea", { ...verbatim, name: "body", rows: "6" }, JSON.stringify(body, null, 2)) : null;
  const result = h("div", { role: "status" });
  const fields = [h("label", {}, LABELS[secret], who), h("label", {}, "Path", where), what && h("label", {}, "Body", what)];
  const element = h("form", {}, fields, h("button", {}, `Send ${method}`), result);
  element.addEventListener("submit", async (event) => {
    event.preventDefault();
    result.replaceChildren(h("p", {}, "Sending…"));
    entered[secret] = who.value.trim();
    try {
      const bearer = secret === "TOKEN" ? await tokenOf(entered.TOKEN) : entered.API_KEY;
      const headers = { Authorization: `Bearer ${bearer}`, ...(what && JSON_BODY) };
      const response = await fetch(where.value, { method, headers, body: what?.value });
      const isJson = response.headers.get("Content-Type")?.includes("json");
      const text = isJson ? JSON.stringify(await response.json(), null, 2) : await response.text();
      result.replaceChildren(block(`${response.status} ${response.statusText}\n${text}`));
    } catch (error) {
      result.replaceChildren(h("p", {}, `No answer. ${/** @type {Error} */ (error).message}`));
    }
    result.scrollIntoView({ block: "nearest" });
  });
  return element;
}

/** @returns {Promise<string>} */
async function tokenOf(/** @type {string} */ nameOrToken) {
  // Every JWT begins with `{"`, in base64.
  if (nameOrToken.startsWith("eyJ")) return nameOrToken;
  const body = JSON.stringify({ name: nameOrToken.toLowerCase() });
  const response = await fetch("/v1/dev/login", { method: "POST", headers: JSON_BODY, body });
  if (response.status === 404) throw new Error("This server has no development sign-in: paste a token.");
  if (!response.ok) throw new Error(`The sign-in was refused: ${await response.text()}`);
  return (await response.json()).token;
}
