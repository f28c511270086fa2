#!/usr/bin/env node
// Packs the npm packages. App developers run this on macOS and Windows, so it may use only Node and npm.

import { spawnSync } from "node:child_process";
import { createHash } from "node:crypto";
import { existsSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { basename, dirname, join, resolve } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { fileURLToPath } from "node:url";
import { parseArgs } from "node:util";

const USAGE = `Makes the tarballs of the npm packages, and prints their paths.

  node scripts/pack-npm.mjs [--out DIR] [npm] [elements] [react] [encryption]

  npm         the JavaScript client and back-end packages
  elements    the JavaScript client, and the custom elements for web pages. The first run downloads their compiler
  react       the JavaScript client, and the packages for React and React Native. The first run downloads their compiler,
              React Native and Expo into the checkout, about 1,100 MB
  encryption  those of react, and the two for end-to-end encryption. Build their engines first: scripts/phone-encryption
  --out DIR   write them to this folder (default: target/packages in the checkout)

The default is npm and react.`;

const ROOT = resolve(fileURLToPath(import.meta.url), "../..");
const REACT = ["client/typescript", "client/react/hooks", "client/react/native"];
const GROUPS = new Map([
  ["npm", ["client/typescript", "backend/node"]],
  ["elements", ["client/typescript", "web/elements"]],
  ["react", REACT],
  ["encryption", [...REACT, "client/web-encryption", "client/react/encryption"]],
]);
/** The packages that are compiled, and where their tools are installed. */
const TOOLS = new Map([
  ["client/react/native", { folder: "client/react", megabytes: 1100 }],
  ["web/elements", { folder: "web", megabytes: 100 }],
]);
const ENGINES = ["vodozemac.js", "android", "TertuliaVodozemac.xcframework"];

/** @param {string | Buffer} content */
const sha256 = (content) => createHash("sha256").update(content).digest("hex");

/** @param {unknown} error */
const codeOf = (error) => /** @type {NodeJS.ErrnoException | undefined} */ (error)?.code;

/**
 * Runs npm, and returns its standard output.
 * @param {string} cwd
 * @param {string[]} words
 */
function npm(cwd, ...words) {
  // On Windows `npm` is a batch file, which only a shell can start. Node's installers put the program beside node.exe.
  const script = join(dirname(process.execPath), "node_modules/npm/bin/npm-cli.js");
  const [program, ...first] = process.platform === "win32" ? [process.execPath, script] : ["npm"];
  const options = ["--loglevel=error", "--no-update-notifier"];
  const done = spawnSync(program, [...first, ...words, ...options], { cwd, encoding: "utf8", maxBuffer: 64 << 20 });
  if (codeOf(done.error) === "ENOENT") throw new Error("npm is not on PATH");
  if (done.error) throw new Error(`cannot run npm: ${done.error.message}`);
  if (done.status !== 0) throw new Error(`npm ${words[0]} failed in ${cwd}:\n${done.stdout}${done.stderr}`);
  return done.stdout;
}

/** @param {string} file a lock, which holds the id of its process */
function isHeld(file) {
  try {
    return process.kill(Number(readFileSync(file, "utf8")), 0);
  } catch (error) {
    return codeOf(error) === "EPERM";
  }
}

/** Packages are compiled inside the checkout, so concurrent runs take turns. */
async function lockCheckout() {
  const file = join(ROOT, "target/pack-npm.lock");
  mkdirSync(dirname(file), { recursive: true });
  for (let waits = 0; ; waits++) {
    try {
      writeFileSync(file, String(process.pid), { flag: "wx" });
      process.on("exit", () => rmSync(file, { force: true }));
      return;
    } catch (error) {
      if (codeOf(error) !== "EEXIST") throw error;
    }
    if (!isHeld(file)) rmSync(file, { force: true });
    else if (waits === 0) console.error(`waiting for another run; if there is none, delete ${file}`);
    await sleep(200);
  }
}

/**
 * Shares its marker with install_node_tools in lib/install.sh, so that neither repeats the other's installation.
 * @param {{ folder: string, megabytes: number }} tools
 */
function installTools({ folder, megabytes }) {
  const workspace = join(ROOT, folder);
  const marker = join(workspace, "node_modules/installed");
  const wanted = `${sha256(readFileSync(join(workspace, "package-lock.json")))}  -\n`;
  if (existsSync(marker) && readFileSync(marker, "utf8") === wanted) return;
  console.error(`installing about ${megabytes} MB of build tools in ${workspace}; this can take a few minutes, once`);
  npm(workspace, "ci", "--include=dev");
  writeFileSync(marker, wanted);
}

/**
 * The package.json to publish, without what concerns only the checkout.
 * @param {string} folder
 */
function publicManifest(folder) {
  const manifest = JSON.parse(readFileSync(join(ROOT, folder, "package.json"), "utf8"));
  for (const key of ["files", "private", "scripts", "devDependencies"]) delete manifest[key];
  // npm accepts a package from a workflow only if it names the workflow's repository.
  const { GITHUB_SERVER_URL: server, GITHUB_REPOSITORY: repository } = process.env;
  if (server && repository) {
    manifest.repository = { type: "git", url: `git+${server}/${repository}.git`, directory: folder };
  }
  return manifest;
}

/**
 * The text of CONTENTS, in the form of write_contents in scripts/package.
 * @param {string} version
 * @param {Map<string, string | Buffer>} files
 */
function contents(version, files) {
  const git = spawnSync("git", ["describe", "--always", "--dirty", "--exclude", "*"], { cwd: ROOT, encoding: "utf8" });
  const commit = git.status === 0 ? git.stdout.trim() : "unknown";
  const lines = [...files].sort(([a], [b]) => (a < b ? -1 : 1)).map(([path, content]) => `${sha256(content)}  ${path}`);
  return `Tertulia ${version}, commit ${commit}\n\nFiles, with their SHA-256:\n\n${lines.join("\n")}\n`;
}

/**
 * @param {string} cwd
 * @param {string[]} options
 * @returns {{filename: string, files: {path: string}[]}}
 */
function npmPack(cwd, ...options) {
  return Object.values(JSON.parse(npm(cwd, "pack", "--json", "--offline", "--ignore-scripts", ...options)))[0];
}

/**
 * Packs the files that npm chooses, with the licence and CONTENTS. Returns the tarball's path.
 * @param {string} folder
 * @param {string} out
 */
function pack(folder, out) {
  const source = join(ROOT, folder);
  npm(source, "run", "prepack", "--if-present");
  /** @type {Map<string, string | Buffer>} */
  const files = new Map(npmPack(source, "--dry-run").files.map(({ path }) => [path, readFileSync(join(source, path))]));
  const manifest = publicManifest(folder);
  files.set("package.json", `${JSON.stringify(manifest, null, 2)}\n`);
  files.set("LICENSE", readFileSync(join(ROOT, "LICENSE")));
  files.set("CONTENTS", contents(manifest.version, files));

  const staging = mkdtempSync(join(tmpdir(), "tertulia-"));
  try {
    for (const [path, content] of files) {
      mkdirSync(dirname(join(staging, path)), { recursive: true });
      writeFileSync(join(staging, path), content);
    }
    return join(out, npmPack(staging, "--pack-destination", out).filename);
  } finally {
    rmSync(staging, { recursive: true, force: true });
  }
}

/**
 * `npm install ./vendor/*.tgz` would be given both versions.
 * @param {string} tarball
 */
function warnOfOtherVersions(tarball) {
  const packageOf = (/** @type {string} */ file) => /^(.*?)-\d.*\.tgz$/.exec(file)?.[1];
  const [folder, own] = [dirname(tarball), basename(tarball)];
  for (const file of readdirSync(folder)) {
    if (file !== own && packageOf(file) === packageOf(own))
      console.error(`delete the other version: ${join(folder, file)}`);
  }
}

/** @param {string} folder */
function createFolder(folder) {
  try {
    mkdirSync(folder, { recursive: true });
  } catch (error) {
    throw ["EEXIST", "ENOTDIR"].includes(codeOf(error) ?? "") ? new Error(`${folder} is not a folder`) : error;
  }
}

async function main() {
  const { values, positionals } = parseArgs({
    options: { out: { type: "string" }, help: { type: "boolean", short: "h" } },
    allowPositionals: true,
  });
  if (values.help) return console.log(USAGE);
  const groups = positionals.length > 0 ? positionals : ["npm", "react"];
  const folders = groups.flatMap((name) => {
    const group = GROUPS.get(name);
    if (!group) throw new Error(`unknown package "${name}": expected npm, elements, react or encryption`);
    return group;
  });
  // `npm run package` starts in the checkout, and names the caller's folder in INIT_CWD.
  const caller = (process.env.npm_lifecycle_event === "package" && process.env.INIT_CWD) || ".";
  const out = resolve(caller, values.out ?? join(ROOT, "target/packages"));
  createFolder(out);
  process.umask(0o022);

  if (
    groups.includes("encryption") &&
    !ENGINES.every((it) => existsSync(join(ROOT, "client/react/encryption/engine", it)))
  )
    throw new Error("the engines are not built: run scripts/phone-encryption, which needs Rust");
  const tools = folders.flatMap((folder) => TOOLS.get(folder) ?? []);
  if (tools.length > 0) await lockCheckout();
  tools.forEach(installTools);
  for (const folder of new Set(folders)) {
    const tarball = pack(folder, out);
    console.log(tarball);
    warnOfOtherVersions(tarball);
  }
}

main().catch((error) => {
  console.error(`pack-npm: ${error.message}`);
  process.exitCode = 1;
});
