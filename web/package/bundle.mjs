// Writes web/bundle, the scripts that the router embeds. With --check, it only compares. scripts/bundle-web runs this.
//
// A file's path is its URL, except that the router inserts its version after `static/`.
//
// Exported names are not shortened, and file names have no hash. So a change to a source changes few files, and a page that was open
// during an upgrade can link a newer on-demand module with the code that it already has.

import { hash } from "node:crypto";
import { existsSync, mkdirSync, readdirSync, readFileSync, realpathSync, rmSync, writeFileSync } from "node:fs";
import { basename, dirname, join, parse, relative, resolve } from "node:path";

import { build, transform } from "esbuild";

import { sheet } from "./sheet.mjs";

/** @import { BuildOptions, Metafile, OutputFile, Plugin } from "esbuild" */

const WEB = realpathSync(join(import.meta.dirname, ".."));
const OUT = join(WEB, "bundle");
const CLIENT = resolve(WEB, "../client/typescript/src");
const CHAT = join(WEB, "chat");
const [ELEMENTS, PAGE] = [join(WEB, "elements/index.js"), join(CHAT, "app.js")];
/** One level below `elements`, like the source that finds `../vendor/vodozemac.wasm`. */
const MODULES = "static/elements/modules";

/** URL → the module that it re-exports. These have no code of their own, so a page that imports several gets one client. */
const PUBLIC = {
  "elements.js": ELEMENTS,
  "elements/index.js": ELEMENTS,
  "static/elements/index.js": ELEMENTS,
  "elements/tertulia-client/index.js": join(CLIENT, "index.js"),
  "elements/tertulia-client/files/index.js": join(CLIENT, "files/index.js"),
};

/** @satisfies {BuildOptions} */
const OPTIONS = {
  absWorkingDir: WEB,
  outdir: OUT,
  alias: { "tertulia-client": join(CLIENT, "index.js") },
  tsconfigRaw: {},
  bundle: true,
  format: "esm",
  target: "es2022",
  charset: "utf8",
  minifySyntax: true,
  minifyWhitespace: true,
  legalComments: "eof",
  metafile: true,
  write: false,
};

const isIn = (/** @type {string} */ folder, /** @type {string} */ file) => !relative(folder, file).startsWith("..");

/** `location` for `location/index.js`, and `emoji-picker` for `view/emoji-picker.js`. */
function nameOf(/** @type {string} */ file) {
  const { dir, name } = parse(file);
  return name === "index" ? basename(dir) : name;
}

/** The source files that the elements and the chat page load at once, and those that are the target of an `import()`. */
async function findModules() {
  const { inputs } = (await build({ ...OPTIONS, entryPoints: [PAGE], plugins: [sheet] })).metafile;
  const importsOf = (/** @type {string} */ key, /** @type {string} */ kind) =>
    inputs[key].imports.filter((it) => it.kind === kind && !it.external).map((it) => it.path);
  const first = new Set([relative(WEB, PAGE)]);
  for (const key of first) for (const imported of importsOf(key, "import-statement")) first.add(imported);
  const onDemand = new Set(Object.keys(inputs).flatMap((key) => importsOf(key, "dynamic-import")));
  const both = [...onDemand].find((key) => first.has(key));
  if (both) throw new Error(`${both} is in the first load, so import it statically everywhere`);
  const files = (/** @type {Set<string>} */ keys) => [...keys].map((key) => resolve(WEB, key));
  // Files of other types follow the modules that import them.
  return { first: files(first).filter((file) => file.endsWith(".js")), onDemand: files(onDemand) };
}

/**
 * esbuild makes a chunk for each set of entry points that share a module, which would be dozens. With this plugin every entry point
 * imports the whole first load, or the client's part of it if it is in the client. That leaves two chunks.
 * @param {{ first: string[], onDemand: string[] }} modules
 * @returns {Plugin}
 */
function twoChunks({ first, onDemand }) {
  const importsFor = (/** @type {string} */ entry) =>
    first
      .filter((file) => (isIn(CLIENT, entry) ? isIn(CLIENT, file) : !isIn(CHAT, file)))
      .map((file) => `\nimport ${JSON.stringify(file)};`)
      .join("");
  return {
    name: "two-chunks",
    setup({ onResolve, onLoad }) {
      onResolve({ filter: /^public:/ }, ({ path }) => ({ path: path.replace("public:", ""), namespace: "public" }));
      // Resolving them here keeps these imports, whatever a package says about its side effects.
      onResolve({ filter: /^\// }, ({ path }) => ({ path }));
      onLoad({ filter: /./, namespace: "public" }, ({ path }) => {
        const source = PUBLIC[/** @type {keyof typeof PUBLIC} */ (path)];
        return { contents: `export * from ${JSON.stringify(source)};${importsFor(source)}`, resolveDir: WEB };
      });
      onLoad({ filter: /\.js(on)?$/, namespace: "file" }, ({ path }) => {
        if (path !== PAGE && !onDemand.includes(path)) return null;
        const source = readFileSync(path, "utf8");
        return { contents: (path.endsWith(".json") ? `export default ${source};` : source) + importsFor(path) };
      });
    },
  };
}

/**
 * The files by their path in the bundle. Each chunk's hash is replaced by a name for what is in it.
 * @param {{ outputFiles: OutputFile[], metafile: Metafile }} result
 * @returns {[string, string][]}
 */
function withoutHashes({ outputFiles, metafile }) {
  /** @type {Map<string, string>} */
  const names = new Map();
  for (const [path, { inputs, entryPoint }] of Object.entries(metafile.outputs)) {
    if (!basename(path).startsWith("chunk-")) continue;
    const files = Object.keys(inputs).map((key) => resolve(WEB, key));
    if (files.includes(ELEMENTS)) names.set(basename(path), "elements.js");
    else if (files.includes(join(CLIENT, "client/connection.js"))) names.set(basename(path), "client.js");
    else if (entryPoint) names.set(basename(path), `${nameOf(entryPoint)}.js`);
    else names.set(basename(path), `shared-${nameOf(files.at(-1) ?? "runtime")}.js`);
  }
  const renamed = (/** @type {string} */ text) => text.replace(/chunk-\w{8}\.js/g, (name) => names.get(name) ?? name);
  return outputFiles.map(({ path, text }) => [renamed(relative(OUT, path)), renamed(text)]);
}

/**
 * Shortens the names inside one file. A build would also shorten those that the files share.
 * @param {[string, string]} file
 * @returns {Promise<[string, string]>}
 */
async function withShortNames([path, text]) {
  if (!path.endsWith(".js")) return [path, text];
  const { target, charset, legalComments } = OPTIONS;
  return [path, (await transform(text, { minify: true, target, charset, legalComments })).code];
}

/**
 * What the chat page's service worker caches. The router inserts its version after each `./static/`.
 * @param {[string, string][]} scripts of the chat page and the elements
 */
function pageFiles(scripts) {
  const copied = ["index.html", "page.css", "favicon.svg"].map((name) => readFileSync(join(CHAT, name), "utf8"));
  const versioned = scripts.map(([path]) => path).filter((path) => path.startsWith("static/"));
  const paths = ["", "page.css", "favicon.svg", "app.js", "static/elements/vendor/vodozemac.wasm", ...versioned.sort()];
  return {
    hash: hash("sha256", [...copied, new Map(scripts).get("app.js")].join()).slice(0, 12),
    folder: "./static/",
    files: paths.map((path) => `./${path}`),
  };
}

async function bundle() {
  const modules = await findModules();
  const chat = await build({
    ...OPTIONS,
    entryPoints: [
      { in: PAGE, out: "app" },
      ...Object.keys(PUBLIC).map((url) => ({ in: `public:${url}`, out: url.replace(/\.js$/, "") })),
      // JSON is left to esbuild, for which the import's attribute makes it another module.
      ...modules.onDemand
        .filter((file) => file.endsWith(".js"))
        .map((file) => ({
          in: file,
          out: `${isIn(CHAT, file) ? "static/chat" : MODULES}/${nameOf(file)}`,
        })),
    ],
    splitting: true,
    chunkNames: `${MODULES}/chunk-[hash]`,
    plugins: [sheet, twoChunks(modules)],
  });
  const desk = await build({
    ...OPTIONS,
    entryPoints: { "desk/app": "desk/app.js", "desk/style": "desk/style/index.css" },
  });
  // Classic scripts, for `importScripts` and for browsers without module workers.
  const workers = await build({
    ...OPTIONS,
    entryPoints: {
      "service-worker": "chat/service-worker.js",
      "elements/service-worker": "elements/service-worker/index.js",
    },
    format: "iife",
    define: { PAGE_FILES: JSON.stringify(pageFiles(withoutHashes(chat))) },
  });
  const files = [chat, desk, workers].flatMap(withoutHashes);
  const twice = files.find(([path], index) => files.findIndex(([other]) => other === path) < index);
  if (twice) throw new Error(`two modules would be ${twice[0]}: rename the source of one`);
  return new Map(await Promise.all(files.map(withShortNames)));
}

const wanted = await bundle();
const present = (existsSync(OUT) ? readdirSync(OUT, { recursive: true, withFileTypes: true }) : [])
  .filter((entry) => entry.isFile())
  .map((entry) => relative(OUT, join(entry.parentPath, entry.name)));
const stale = [...new Set([...wanted.keys(), ...present])].filter(
  (path) => !present.includes(path) || readFileSync(join(OUT, path), "utf8") !== wanted.get(path),
);
if (process.argv.includes("--check")) {
  for (const path of stale) console.error(`web/bundle/${path} is out of date: run scripts/bundle-web`);
  process.exitCode = stale.length > 0 ? 1 : 0;
} else {
  // The other files keep their times, so that Cargo does not build the router again for nothing.
  for (const path of stale) {
    const [file, text] = [join(OUT, path), wanted.get(path)];
    mkdirSync(dirname(file), { recursive: true });
    if (text === undefined) rmSync(file);
    else writeFileSync(file, text);
  }
}
