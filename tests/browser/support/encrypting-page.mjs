// The chat page with encryption.

import { openPage } from "./stage.mjs";

export const press = (page, name) => page.getByRole("button", { name, exact: true }).last().click();

/** A new browser profile of this user, whose keys the server has. */
export async function encryptingPage(browser, user, options) {
  const page = await openPage(browser, user, options);
  for (const name of ["Settings", "End-to-end encryption"]) await press(page, name);
  const isPublished = (it) => it.request().method() === "PUT" && it.url().includes("/v1/keys/devices/");
  await Promise.all([page.waitForResponse(isPublished), press(page, "Turn on in this browser")]);
  return page;
}
