// Builds web/elements/dist, the content of the npm package. The router embeds web/bundle instead: see bundle.mjs.

import { cpSync, existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";

import { build } from "esbuild";

import { manifest, SOURCE } from "./manifest.mjs";
import { sheet } from "./sheet.mjs";
import { declarationFiles } from "./types.mjs";

const OUT = join(SOURCE, "dist");
/** An entry point of the client, as the source imports it through its link. */
const CLIENT_PATH = /^[./]+\/(tertulia-client(?:\/\w+)?)\/index\.js$/;
const WASM = "vendor/vodozemac.wasm";
/**
 * The licences of the crates in the WebAssembly module. scripts/web-encryption collects them with Cargo, and a release
 * runs it first.
 */
const LICENCES = join(SOURCE, "../../client/web-encryption/dist/THIRD-PARTY-LICENSES");

/** @type {import("esbuild").Plugin} */
const imports = {
  name: "imports",
  setup({ onResolve, onLoad }) {
    // The app's own copy of the client is used.
    onResolve({ filter: /tertulia-client/ }, ({ path }) => {
      // Not every app's bundler takes import attributes.
      if (path.endsWith(".json")) return undefined;
      const name = path.replace(CLIENT_PATH, "$1");
      if (name.startsWith(".")) throw new Error(`${path} is not an entry point of the client`);
      return { path: name, external: true };
    });
    // An app's bundler fails on the encryption's default URL of its WebAssembly module, unless the file is there.
    onLoad({ filter: /encryption.*browser\.js$/ }, ({ path }) => ({
      contents: readFileSync(path, "utf8").replace("../dist/vodozemac.wasm", `../${WASM}`),
    }));
  },
};

/**
 * @param {string} path
 * @param {string} text
 */
function write(path, text) {
  mkdirSync(dirname(join(OUT, path)), { recursive: true });
  writeFileSync(join(OUT, path), text);
}

rmSync(OUT, { recursive: true, force: true });
await build({
  absWorkingDir: SOURCE,
  entryPoints: ["index.js"],
  outdir: join(OUT, "modules"),
  bundle: true,
  splitting: true,
  format: "esm",
  target: "es2022",
  charset: "utf8",
  plugins: [imports, sheet],
});
// A classic script without imports, so that an app can also serve it as it is.
await build({
  absWorkingDir: SOURCE,
  entryPoints: ["service-worker/index.js"],
  outfile: join(OUT, "service-worker.js"),
  bundle: true,
  target: "es2022",
});
cpSync(join(SOURCE, WASM), join(OUT, WASM));
if (existsSync(LICENCES)) cpSync(LICENCES, join(OUT, "vendor/THIRD-PARTY-LICENSES"));
write("custom-elements.json", JSON.stringify(manifest, null, 2));
for (const [path, text] of declarationFiles()) write(`types/${path}`, text);
