// Shows the OpenAPI document of this router.

import { block, byId, h, prose } from "./dom.js";
import { LANGUAGES, exampleOf, sample } from "./examples.js";
import { about, shape, table, typeOf } from "./fields.js";
import { jsonOf, operationsOf, resolved, wordsOf } from "./openapi.js";
import { trial } from "./trial.js";

/** @import { Api, Operation, Types } from "./openapi.js" */

const badge = (/** @type {string} */ method) => h("span", { class: `method ${method}` }, method.toUpperCase());

function answers(/** @type {Operation} */ { responses }, /** @type {Types} */ types) {
  const [good, bad] = [true, false].map((isGood) => Object.keys(responses).filter((it) => it < "400" === isGood));
  const shown = good.flatMap((status) => {
    const schema = jsonOf(responses[status]);
    const what = [...prose(responses[status].description), ...(schema ? [": ", ...typeOf(schema), ". An example of this type:"] : [])];
    return [h("p", {}, h("strong", {}, status), " ", what), schema && block(JSON.stringify(sample(schema, types), null, 2))];
  });
  return [...shown, h("p", { class: "quiet" }, h("a", { href: "#errors" }, "Errors"), `: ${bad.join(", ")}`)];
}

function code(/** @type {import("./examples.js").Example} */ example) {
  const shown = h("div", { class: "code" });
  const buttons = Object.keys(LANGUAGES).map((language) => h("button", { value: language }, language));
  const choose = (/** @type {string} */ language) => {
    for (const button of buttons) button.ariaPressed = String(button.value === language);
    shown.replaceChildren(block(LANGUAGES[language](example, location.origin)));
  };
  for (const button of buttons) button.addEventListener("click", () => choose(button.value));
  choose("curl");
  return [h("div", { class: "languages", role: "group", "aria-label": "Language" }, buttons), shown];
}

function article(/** @type {Operation} */ operation, /** @type {Types} */ types) {
  const [body, example] = [jsonOf(operation.requestBody), exampleOf(operation, types)];
  return h(
    "article",
    { id: operation.operationId },
    h("h3", {}, operation.summary),
    h("p", { class: "route" }, badge(operation.method), h("code", {}, operation.path)),
    operation.description && h("p", {}, prose(operation.description)),
    operation.parameters && [h("h4", {}, "Parameters"), table(operation.parameters)],
    body && [h("h4", {}, "Body: ", typeOf(body)), ...shape(resolved(body, types))],
    code(example),
    h("h4", {}, "Answer"),
    answers(operation, types),
    trial(example),
  );
}

/** Returns a function that hides the operations that lack one of some words, and counts the others. */
function chapter(/** @type {Api} */ api, /** @type {Api["tags"][number]} */ { name, description }) {
  const section = byId("operations").appendChild(h("section", {}, h("h2", {}, name), h("p", { class: "quiet" }, description)));
  const links = byId("menu").appendChild(h("details", { open: "" }, h("summary", {}, name)));
  const operations = operationsOf(api).filter((it) => it.tags.includes(name));
  const entries = operations.map((it) => ({
    words: wordsOf(it, api.components.schemas),
    shown: section.appendChild(article(it, api.components.schemas)),
    link: links.appendChild(h("a", { href: `#${it.operationId}` }, badge(it.method), it.summary)),
  }));
  return (/** @type {string[]} */ wanted) => {
    for (const { words, shown, link } of entries) shown.hidden = link.hidden = !wanted.every((it) => words.includes(it));
    const count = entries.filter(({ shown }) => !shown.hidden).length;
    section.hidden = links.hidden = count === 0;
    return count;
  };
}

function render(/** @type {Api} */ api) {
  byId("about").append(...prose(api.info.description));
  const filters = api.tags.map((tag) => chapter(api, tag));
  for (const [name, schema] of Object.entries(api.components.schemas)) {
    byId("types").append(h("article", { id: `type-${name}` }, h("h3", {}, name), h("p", {}, about(schema)), shape(schema)));
  }
  const find = /** @type {HTMLInputElement} */ (byId("find"));
  find.addEventListener("input", () => {
    const wanted = find.value.toLowerCase().split(/\s+/).filter(Boolean);
    const count = filters.reduce((sum, filter) => sum + filter(wanted), 0);
    byId("found").textContent = wanted.length ? `${count} found` : "";
    scrollTo(0, 0);
  });
  // The place in the address did not exist when the page was loaded.
  document.getElementById(location.hash.slice(1))?.scrollIntoView();
}

const fold = byId("fold");
fold.addEventListener("click", () => (fold.ariaExpanded = String(fold.ariaExpanded !== "true")));
byId("contents").addEventListener("click", ({ target }) => {
  if (target instanceof Element && target.closest("a")) fold.ariaExpanded = "false";
});

const response = await fetch("/v1/openapi.json").catch(() => null);
if (response?.ok) render(await response.json());
else byId("operations").append(h("p", { role: "alert" }, "The reference could not be loaded. Reload the page."));
byId("operations").removeAttribute("aria-busy");
