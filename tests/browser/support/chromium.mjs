// Launches the system's Chromium, for all tests and tools.

import { existsSync } from "node:fs";
import { delimiter, join } from "node:path";

import { chromium } from "playwright-core";

const FLAGS = [
  "--disable-gpu",
  "--disable-quic",
  "--disable-background-networking",
  "--disable-component-update",
  "--disable-sync",
];

export function launch(/** @type {string[]} */ moreFlags = []) {
  const onPath = process.env.PATH?.split(delimiter).map((folder) => join(folder, "chromium"));
  const executablePath = process.env.CHROMIUM ?? onPath?.find(existsSync);
  if (!executablePath) throw new Error("there is no chromium on PATH: install it, or set CHROMIUM");
  return chromium.launch({ executablePath, args: [...FLAGS, ...moreFlags] });
}
