// The declarations in `dist`. They are in the repository, so that the package can be installed without a compiler.

import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { mkdtempSync, readFileSync, readdirSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test } from "node:test";

const PACKAGE = join(import.meta.dirname, "..");

function compile(compiler, ...options) {
  const program = join(PACKAGE, "node_modules/.bin", compiler);
  const { status, stdout } = spawnSync(program, options, { cwd: PACKAGE, encoding: "utf8" });
  assert.equal(status, 0, stdout);
}

test("the declarations are those of the source", (t) => {
  const folder = mkdtempSync(join(tmpdir(), "tertulia-backend-"));
  t.after(() => rmSync(folder, { recursive: true }));
  compile("tsc6", "--project", "tsconfig.declarations.json", "--outDir", folder);
  const files = (folder) =>
    readdirSync(folder, { recursive: true })
      .filter((name) => name.endsWith(".ts"))
      .map((name) => [name, readFileSync(join(folder, name), "utf8")]);
  assert.deepEqual(files(join(PACKAGE, "dist")), files(folder), "run: npm run types");
});

test("a strict program in TypeScript compiles against them, even without Node's types", () => {
  compile(
    "tsc",
    "--ignoreConfig",
    "--noEmit",
    "--strict",
    "--lib",
    "ES2023",
    "--module",
    "NodeNext",
    "tests/consumer.ts",
  );
});
