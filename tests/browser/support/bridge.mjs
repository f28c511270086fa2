// Lets Rust tests (tests/support/src/browser.rs) use Playwright: node bridge.mjs SOCKET
//
// A connection carries one line, {"page": ID, "action": [NAME, ARGUMENT…]}, and its reply, {"Ok": VALUE} or
// {"Err": TEXT}. The caller enforces time limits and ends this process.

/** @import { Page } from "playwright-core" */

import { createServer } from "node:net";
import { createInterface } from "node:readline";

import { launch } from "./chromium.mjs";

const ERRORS_PER_PAGE_MAX = 200;
/** After this time the caller looks the element up again: the page may have replaced it. */
const CLICK_ATTEMPT_MS = 5000;

const browser = await launch();
/** @type {Page[]} */
const pages = [];
/** @type {Map<Page, string[]>} */
const errorsOf = new Map();

/**
 * Returns the new page's id.
 * @param {Page} [beside] The page whose storage it shares.
 */
async function open(beside) {
  const context = beside?.context() ?? (await browser.newContext({ viewport: { width: 800, height: 600 } }));
  const page = await context.newPage();
  page.setDefaultTimeout(0);
  /** @type {string[]} */
  const errors = [];
  const record = (/** @type {string} */ text) => errors.length < ERRORS_PER_PAGE_MAX && errors.push(text);
  page.on("pageerror", (error) => record(`exception: ${error.stack || error.message}`));
  page.on("console", (line) => line.type() === "error" && record(`${line.text()} (${line.location().url})`));
  errorsOf.set(page, errors);
  await page.addInitScript(closeSocketsWhenOffline);
  await page.addInitScript(defineQueries);
  return pages.push(page) - 1;
}

/** Runs in the page. Unlike the document's own queries, these see into shadow roots. */
function defineQueries() {
  /** @returns {ParentNode[]} */
  const roots = (/** @type {ParentNode} */ root) => [
    root,
    ...[...root.querySelectorAll("*")].flatMap(({ shadowRoot }) => (shadowRoot ? roots(shadowRoot) : [])),
  ];
  const queryAll = (/** @type {string} */ selector) =>
    roots(document).flatMap((it) => [...it.querySelectorAll(selector)]);
  const query = (/** @type {string} */ selector) => queryAll(selector)[0] ?? null;
  const pageText = () =>
    roots(document.body)
      .map((it) => it.textContent)
      .join("\n");
  Object.assign(window, { query, queryAll, pageText });
}

/** Runs in the page. Chromium's offline mode leaves WebSockets open. */
function closeSocketsWhenOffline() {
  window.WebSocket = class extends WebSocket {
    /** @param {ConstructorParameters<typeof WebSocket>} parameters */
    constructor(...parameters) {
      super(...parameters);
      addEventListener("offline", () => this.close(3000), { once: true });
    }
  };
}

/**
 * Runs in the page. Playwright checks the target of the press only, but a live page may move it before the release.
 * Returns a function that removes the guard and tells whether the element was clicked.
 * @param {Node} element
 */
function blockStrayClicks(element) {
  const removal = new AbortController();
  let clicked = false;
  const guard = (/** @type {Event} */ event) => {
    if (event.composedPath().includes(element)) {
      clicked ||= event.type === "click";
    } else if (!clicked) {
      event.preventDefault();
      event.stopImmediatePropagation();
    }
  };
  for (const type of ["pointerdown", "mousedown", "pointerup", "mouseup", "click"]) {
    addEventListener(type, guard, { capture: true, signal: removal.signal });
  }
  return () => {
    removal.abort();
    return clicked;
  };
}

/**
 * Returns whether the element was clicked.
 * @param {Page} page
 * @param {string} expression
 */
async function tryClick(page, expression) {
  const element = (await page.evaluateHandle(expression).catch(() => null))?.asElement();
  if (!element) return false;
  const guard = await element.evaluateHandle(blockStrayClicks);
  await element.click({ timeout: CLICK_ATTEMPT_MS }).catch((error) => console.error(error.message));
  // The guard is gone if the click led to another document.
  return guard.evaluate((remove) => remove()).catch(() => true);
}

/** @type {Record<string, (page: Page, ...parameters: never[]) => unknown>} */
const ACTIONS = {
  open,
  tryClick,
  goto: async (page, url) => void (await page.goto(url)),
  reload: async (page) => void (await page.reload()),
  evaluate: (page, expression) => page.evaluate(expression),
  fill: (page, testId, text) => page.getByTestId(testId).first().fill(text),
  press: (page, key) => page.keyboard.press(key),
  setOffline: (page, offline) => page.context().setOffline(offline),
  resize: (page, width, height) => page.setViewportSize({ width, height }),
  prefer: (page, colorScheme) => page.emulateMedia({ colorScheme }),
  screenshot: async (page, path) => void (await page.screenshot({ path, animations: "disabled" })),
  errors: (page) => errorsOf.get(page),
};

/** @param {{ page: number, action: [string, ...never[]] }} request */
async function reply({ page, action: [name, ...parameters] }) {
  try {
    return JSON.stringify({ Ok: (await ACTIONS[name](pages[page], ...parameters)) ?? null });
  } catch (error) {
    return JSON.stringify({ Err: String(error) });
  }
}

createServer((socket) => {
  // A caller that has timed out closes its connection.
  const close = () => socket.destroy();
  createInterface(socket.on("error", close))
    .on("error", close)
    .once("line", async (line) => socket.end(await reply(JSON.parse(line))));
}).listen(process.argv[2], () => console.log("ready"));
