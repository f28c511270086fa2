// The package as npm packs it: what is in it, and that a program in TypeScript and one in Node can use it.

import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { copyFileSync, mkdtempSync, readFileSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test } from "node:test";

const PACKAGE = join(import.meta.dirname, "..");
const TSC = join(PACKAGE, "node_modules/.bin/tsc");
const TSC_6 = join(PACKAGE, "node_modules/.bin/tsc6");
const NPM = ["--silent", "--offline", "--no-audit", "--no-fund", "--no-update-notifier"];

test("a strict program in TypeScript compiles against the installed package, and runs", (t) => {
  const folder = mkdtempSync(join(tmpdir(), "tertulia-client-"));
  t.after(() => rmSync(folder, { recursive: true }));
  const run = (program, ...args) => execFileSync(program, args, { cwd: folder, encoding: "utf8" });
  const [packed] = JSON.parse(run("npm", "pack", ...NPM, "--json", "--pack-destination", folder, PACKAGE));
  writeFileSync(join(folder, "package.json"), '{"private":true,"type":"module"}');
  run("npm", "install", ...NPM, join(folder, packed.filename));

  // They are in the repository, so that it can be installed from there without a compiler: `npm run types` makes them.
  run(TSC_6, "--project", join(PACKAGE, "tsconfig.declarations.json"), "--outDir", join(folder, "types"));
  for (const name of readdirSync(join(folder, "types"), { recursive: true }).filter((name) => name.endsWith(".ts"))) {
    const [made, kept] = [join(folder, "types", name), join(PACKAGE, "dist", name)].map((file) => readFileSync(file, "utf8"));
    assert.equal(kept, made, `${name} is older than the source: npm run types`);
  }

  const files = packed.files.map(({ path }) => path);
  assert.ok(["LICENSE", "README.md", "src/index.js", "dist/index.d.ts"].every((path) => files.includes(path)), files.join());
  assert.deepEqual(files.filter((path) => !/^(src|dist)\/|^(LICENSE|README\.md|package\.json)$/.test(path)), []);
  const manifest = JSON.parse(readFileSync(join(folder, "node_modules/tertulia-client/package.json"), "utf8"));
  assert.equal(manifest.dependencies, undefined, "it needs nothing");

  copyFileSync(join(PACKAGE, "tests/consumer/app.ts"), join(folder, "app.ts"));
  const options = ["--strict", "--target", "ES2022", "--lib", "ES2023", "--module", "NodeNext"];
  run(TSC, ...options, "app.ts");
  // As bundlers of React Native and of browsers look packages up.
  const bundled = ["--strict", "--target", "ES2022", "--lib", "ES2023,DOM", "--noEmit"];
  run(TSC, ...bundled, "--module", "ESNext", "--moduleResolution", "Bundler", "app.ts");
  const result = JSON.parse(run(process.execPath, "app.js"));
  assert.deepEqual(result, { texts: ["day", "sealed", "hola"], code: "lost", id: true, state: "pending", kept: 2 });
});
