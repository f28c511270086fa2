// People on the development cluster at TERTULIA_URL: in a page, or by REST.

import { randomUUID } from "node:crypto";

import axe from "axe-core";

export const URL_OF_ROUTER = new URL(process.env.TERTULIA_URL ?? "http://127.0.0.1:8001").origin;
export const PHONE = { viewport: { width: 390, height: 780 }, hasTouch: true, isMobile: true };

const DEADLINE_MS = Number(process.env.TERTULIA_DEADLINE_MS ?? 60_000);

/** Letters that no earlier run has used. */
export const unique = () =>
  randomUUID()
    .replaceAll("-", "")
    .slice(0, 10)
    .replace(/\d/g, (digit) => "ghijklmnop"[digit]);

/** A user who acts by REST. */
export class User {
  static async named(name, login = unique()) {
    const user = new User();
    const account = await user.call("POST", "/v1/dev/login", { name: login });
    Object.assign(user, { name, id: account.user.user_id, account: { ...account, login } });
    await user.call("PATCH", "/v1/profile", { name });
    return user;
  }

  async call(method, path, body) {
    const headers = { "content-type": "application/json", authorization: `Bearer ${this.account?.token}` };
    const response = await fetch(URL_OF_ROUTER + path, { method, headers, body: JSON.stringify(body) });
    if (!response.ok) throw new Error(`${method} ${path}: ${await response.text()}`);
    return response.status === 204 ? undefined : response.json();
  }

  /** Resolves with the ack. */
  write(to, content) {
    const fields = typeof content === "string" ? { content } : content;
    return this.call("POST", `/v1/users/${to.id}/messages`, { temp_id: randomUUID(), ...fields });
  }

  async writeMany(to, count, textOf) {
    for (let number = 1; number <= count; number++) await this.write(to, textOf(number));
  }
}

/** A browser profile of its own, signed in as `user` if there is one. `page.errors` has what its console complained of. */
export async function openPage(browser, user, options = {}) {
  const session = user ? [{ name: "tertulia.session", value: JSON.stringify(user.account) }] : [];
  const storageState = { cookies: [], origins: [{ origin: URL_OF_ROUTER, localStorage: session }] };
  const context = await browser.newContext({
    viewport: { width: 1280, height: 800 },
    locale: "en-GB",
    storageState,
    ...options,
  });
  context.setDefaultTimeout(DEADLINE_MS);
  // For scripts in the page: unlike locators, `document` does not reach into a shadow tree.
  await context.addInitScript(
    () => (globalThis.messenger = () => document.querySelector("tertulia-messenger")?.shadowRoot ?? document),
  );
  const page = await context.newPage();
  page.errors = [];
  page.on("pageerror", (error) => page.errors.push(error.stack));
  page.on("console", (line) => line.type() === "error" && page.errors.push(line.text()));
  await page.goto(URL_OF_ROUTER);
  if (user) await page.locator("[data-testid=connection][data-state=online]").waitFor({ state: "attached" });
  return page;
}

export const rowOf = (page, name) => page.locator(`[data-testid=conversation][data-name="${name}"]`);
export const messageWith = (page, text) =>
  page.getByTestId("message").filter({ has: page.getByTestId("message-text").filter({ hasText: text }) });

export async function openConversation(page, name) {
  await rowOf(page, name).locator(".row").click();
}

export async function write(page, text) {
  await page.getByTestId("composer").last().fill(text);
  await page.getByTestId("send").last().click();
}

/** Chooses from the menu of the newest message that has this text. */
export async function choose(page, text, item) {
  await messageWith(page, text).last().press("Enter");
  await page.getByRole("menuitem", { name: item, exact: true }).click();
}

/** What axe finds, one line each. */
export async function violations(page) {
  if (!(await page.evaluate(() => "axe" in globalThis))) await page.evaluate(axe.source);
  const options = { resultTypes: ["violations"], rules: { "target-size": { enabled: true } } };
  const result = await page.evaluate((options) => globalThis.axe.run(options), options);
  return result.violations.flatMap(({ id, nodes }) =>
    nodes.map((node) => `${id}: ${node.target} ${node.failureSummary}`),
  );
}
