import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test } from "node:test";

import { wasmEngine } from "../src/browser.js";
import { wasm } from "./support/stage.mjs";
import { runVectors } from "./support/vectors.mjs";

test("WebAssembly and WebCrypto give the shared vectors", async () => {
  const vectors = JSON.parse(readFileSync(new URL("../../vectors/encryption.json", import.meta.url)));
  assert.deepEqual(...(await runVectors(vectors, wasmEngine(wasm))));
});
