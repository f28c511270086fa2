import { existsSync, readFileSync, writeFileSync } from "node:fs";

/** Writes a generated file, or with --check fails if it is out of date. @param {string} path @param {string} text */
export function output(path, text) {
  if (existsSync(path) && readFileSync(path, "utf8") === text) return;
  if (process.argv.includes("--check")) {
    console.error(`${path} is out of date: run scripts/generate`);
    process.exitCode = 1;
  } else {
    writeFileSync(path, text);
    console.log(`wrote ${path}`);
  }
}
