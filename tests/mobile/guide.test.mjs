// Runs the commands of docs/start/mobile.md in an empty folder, and tests the app that they make.
// tests/cluster/tests/web/mobile.rs starts the cluster. The app stays in target/mobile, so that stages can be repeated:
//
//   MOBILE_STAGES=export,browser scripts/test web::mobile::the_guide

import assert from "node:assert/strict";
import {
  appendFileSync,
  cpSync,
  existsSync,
  mkdirSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { join } from "node:path";
import { test } from "node:test";

import { chatInBrowsers } from "./browser.mjs";
import { jest, ROOT, run, WORK, WORKSPACE } from "./commands.mjs";

const GUIDE = "docs/start/mobile.md";
const APP = join(WORK, "app");
const { MOBILE_STAGES, TERTULIA_URL } = process.env;

const read = (...path) => readFileSync(join(...path), "utf8");

function blocks(page, language) {
  const marked = read(ROOT, page).matchAll(/<!-- tested: tests\/mobile\/guide.test.mjs -->\n```(\w+)\n(.*?)```/gs);
  return [...marked].filter((it) => it[1] === language).map((it) => it[2]);
}

function emptied(folder) {
  rmSync(folder, { recursive: true, force: true });
  mkdirSync(folder, { recursive: true });
  return folder;
}

/** A PATH with only these programs, because a Mac has no GNU tools. */
function pathWith(...programs) {
  const folder = emptied(join(WORK, "bin"));
  for (const program of programs) {
    const candidates = process.env.PATH.split(":").map((it) => join(it, program));
    symlinkSync(candidates.find(existsSync), join(folder, program));
  }
  return folder;
}

/** The app with only Tertulia's packages. The workspace lends the others. */
function packed() {
  const folder = emptied(join(WORK, "packed"));
  for (const name of [
    "App.tsx",
    "package.json",
    ...["client", "react", "react-native"].map((it) => `node_modules/tertulia-${it}`),
  ]) {
    cpSync(join(APP, name), join(folder, name), { recursive: true });
  }
  return folder;
}

const stage = (name, claim, body) =>
  test(`${name}: ${claim}`, { skip: MOBILE_STAGES?.split(",").includes(name) === false }, body);
const [install, bundle, ...unknown] = blocks(GUIDE, "sh");
assert.deepEqual(unknown, []);

stage("install", "the commands make the app that the guide shows, in at most 40 lines", async () => {
  const PATH = pathWith("bash", "cp", "node", "npm", "sh");
  await run(install, emptied(APP), { PATH, npm_config_prefer_offline: "true", npm_config_audit: "false" });
  assert.equal(read(APP, "App.tsx"), blocks(GUIDE, "tsx")[0]);
  assert.ok(
    ["App.tsx", "index.ts", "metro.config.cjs"]
      .map((it) => read(APP, it))
      .join("")
      .split("\n").length <= 40,
  );
  const tested = JSON.parse(read(WORKSPACE, "package.json")).devDependencies;
  for (const [name, version] of Object.entries(JSON.parse(read(ROOT, "examples/expo/package.json")).dependencies)) {
    assert.equal(version, tested[name] ?? version, name);
  }
});

stage(
  "types",
  "the examples fit the packages' declarations, and Expo finds the plugin and the native module",
  async () => {
    const folder = emptied(join(APP, "examples"));
    const examples = [GUIDE, "docs/build/react.md", "README.md"].flatMap((page) => blocks(page, "tsx"));
    examples.push(read(ROOT, "examples/matching/phone/App.tsx"));
    examples.forEach((code, index) => writeFileSync(join(folder, `${index}.tsx`), code));
    await run("npx tsc --noEmit; npx expo config --type introspect --json >examples/config.json", APP);
    const { infoPlist } = JSON.parse(read(folder, "config.json")).ios;
    assert.deepEqual(infoPlist.UIBackgroundModes.sort(), ["fetch", "processing", "remote-notification"]);
    assert.match(infoPlist.NSPhotoLibraryAddUsageDescription, /chat/);
    await run("npx expo-modules-autolinking resolve --platform apple --json >examples/modules.json", APP);
    const own = JSON.parse(read(folder, "modules.json")).modules.find(
      (it) => it.packageName === "tertulia-react-native",
    );
    assert.match(read(own.pods[0].podspecDir, "TertuliaModule.swift"), /beginBackgroundTask/);
  },
);

stage("export", "it compiles to Hermes bytecode for Android and iOS", async () => {
  // Metro's cache would keep the address of an earlier run's cluster.
  appendFileSync(join(APP, "App.tsx"), `// ${TERTULIA_URL}\n`);
  await run(bundle, APP, { EXPO_PUBLIC_TERTULIA_URL: TERTULIA_URL });
  const { fileMetadata } = JSON.parse(read(APP, "dist/metadata.json"));
  for (const platform of ["android", "ios"]) {
    const bytecode = readFileSync(join(APP, "dist", fileMetadata[platform].bundle));
    assert.equal(bytecode.toString("hex", 0, 8), "c61fbc03c103191f");
    for (const text of [
      TERTULIA_URL,
      "tertulia.v1.json",
      "tertulia-notifications",
      "tertulia-outbox",
      "ExpoSQLite",
      "ExpoPushTokenManager",
    ]) {
      assert.ok(bytecode.includes(text), `${text} for ${platform}`);
    }
  }
});

stage("browser", "two people chat, and a photo survives a restart without a network", (context) =>
  chatInBrowsers(context, join(APP, "dist")),
);

stage("phone", "the same in its iOS code, with a Spanish notification that names the group", () =>
  jest('--config "$TERTULIA/tests/mobile/jest.config.cjs" provider/guide.cluster', { PACKED: packed() }),
);

stage("bare", "the provider bundles without Expo and without any optional peer", async () => {
  const folder = packed();
  writeFileSync(join(folder, "index.js"), 'export { TertuliaProvider } from "tertulia-react-native";');
  await run(
    '"$TERTULIA/client/react/node_modules/.bin/metro" build index.js --config "$TERTULIA/tests/mobile/bare.config.cjs" --platform android --minify false --out bare.js',
    folder,
  );
  const code = read(folder, "bare.js");
  assert.deepEqual(
    ["tertulia.v1.json", "ExpoSQLite", "RNCNetInfo"].map((it) => code.includes(it)),
    [true, false, false],
  );
});
