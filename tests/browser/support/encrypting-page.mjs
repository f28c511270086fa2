// The chat page with encryption.

import assert from "node:assert/strict";
import { join } from "node:path";

import { openPage, violations } from "./stage.mjs";

export const press = (page, name) => page.getByRole("button", { name, exact: true }).last().click();

/** A new browser profile of this user, whose keys the server has. */
export async function encryptingPage(browser, user, options) {
  const page = await openPage(browser, user, options);
  for (const name of ["Settings", "End-to-end encryption"]) await press(page, name);
  const isPublished = (it) => it.request().method() === "PUT" && it.url().includes("/v1/keys/devices/");
  await Promise.all([page.waitForResponse(isPublished), press(page, "Turn on in this browser")]);
  return page;
}

/** Takes a picture, and checks the accessibility. */
export async function see(page, state) {
  await page.screenshot({ path: join(import.meta.dirname, `../../../target/screenshots/page-${state}.png`) });
  assert.deepEqual(await violations(page), []);
}

/** Confirms the new recovery key that the page shows, and returns it. */
export async function keepKey(page) {
  const key = await page.getByTestId("recovery-key").innerText();
  await press(page, "I have saved it");
  await page.getByRole("textbox", { name: /last four/ }).fill(key.slice(-4).toLowerCase());
  await press(page, "Confirm");
  await page.getByRole("textbox", { name: /last four/ }).waitFor({ state: "hidden" });
  return key;
}
