// The parts of the package that need no React Native, for Node.

import { rmSync } from "node:fs";
import { fileURLToPath } from "node:url";

import { buildSync } from "esbuild";

const here = (path) => fileURLToPath(new URL(path, import.meta.url));
const outfile = here(`../../node_modules/.cache/encryption-${process.pid}.mjs`);

buildSync({
  stdin: {
    contents: ["key-store", "primitives", "self-check"].map((name) => `export * from "./${name}.ts";`).join(""),
    resolveDir: here("../src"),
  },
  alias: { "expo-crypto": here("native/expo-crypto.cjs") },
  banner: { js: 'import { createRequire } from "node:module"; const require = createRequire(import.meta.url);' },
  external: ["tertulia-*"],
  ...{ bundle: true, format: "esm", platform: "node", outfile },
});

export const { KeyDatabase, checkEngine, checkPrimitives, expoPrimitives } = await import(outfile);
rmSync(outfile);
