// Builds web/elements/dist, the content of the npm package. The router embeds the sources instead: see router/build.rs.

import { cpSync, mkdirSync, rmSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";

import { build } from "esbuild";

import { manifest, SOURCE } from "./manifest.mjs";
import { CLIENT_PATH, declarationFiles } from "./types.mjs";

const OUT = join(SOURCE, "dist");

/** @type {import("esbuild").Plugin} */
const imports = {
  name: "imports",
  setup({ onResolve, onLoad }) {
    // The app's own copy of the client is used.
    onResolve({ filter: /tertulia-client/ }, ({ path }) => {
      const name = path.replace(CLIENT_PATH, "$1");
      if (name.startsWith(".")) throw new Error(`${path} is not an entry point of the client`);
      return { path: name, external: true };
    });
    onResolve({ filter: /\/sheet\.js$/ }, () => ({ path: "style/index.css", namespace: "sheet" }));
    onLoad({ filter: /./, namespace: "sheet" }, async ({ path }) => {
      const css = await build({ entryPoints: [join(SOURCE, path)], bundle: true, minifyWhitespace: true, write: false });
      return { contents: css.outputFiles[0].text, loader: "text" };
    });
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
  plugins: [imports],
});
// The modules find it at `../vendor`, as in the source.
cpSync(join(SOURCE, "vendor/vodozemac.wasm"), join(OUT, "vendor/vodozemac.wasm"));
write("custom-elements.json", JSON.stringify(manifest, null, 2));
for (const [path, text] of declarationFiles()) write(`types/${path}`, text);
