// The guide's React and Vue components, in a project that has installed the packed tarballs.

import assert from "node:assert/strict";
import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { basename, join } from "node:path";
import { after, test } from "node:test";

import { build } from "esbuild";
import { compileScript, parse } from "vue/compiler-sfc";

import { ROOT, run } from "../../mobile/commands.mjs";
import { blocksOf } from "../support/manual.mjs";
import { messageWith, openConversation, URL_OF_ROUTER } from "../support/stage.mjs";
import { sendTo, twoUsers, visit } from "./site.mjs";

const [commands, react, vue] = blocksOf("docs/build/web.md", "package.test.mjs");
const WORK = mkdtempSync(join(tmpdir(), "elements-"));
const APP = join(WORK, "app");
const PACKAGE = join(APP, "node_modules/tertulia-elements");
const save = (name, text) => writeFileSync(join(APP, name), text);
after(() => rmSync(WORK, { recursive: true }));

test("the guide's commands install the package", async () => {
  // The app finds React and Vue in its parent folder.
  symlinkSync(join(ROOT, "tests/browser/node_modules"), join(WORK, "node_modules"));
  mkdirSync(APP);
  save("package.json", '{ "type": "module" }');
  await run(commands, APP, { npm_config_prefer_offline: "true", npm_config_audit: "false" });
  save("Inbox.tsx", react);
  const templateOptions = { compilerOptions: { isCustomElement: (tag) => tag.startsWith("tertulia-") } };
  const { descriptor } = parse(vue, { templateParseOptions: templateOptions.compilerOptions });
  save("Inbox.vue.js", compileScript(descriptor, { id: "inbox", inlineTemplate: true, templateOptions }).content);
});

test("the package has a manifest, and every file that its modules refer to", () => {
  const read = (...path) => readFileSync(join(PACKAGE, ...path), "utf8");
  const [{ declarations }] = JSON.parse(read(JSON.parse(read("package.json")).customElements)).modules;
  assert.equal(declarations.filter((it) => it.tagName).length, 5);
  const launcher = declarations.find((it) => it.tagName === "tertulia-launcher");
  const expected = {
    attributes: "user-id",
    members: "token",
    events: "tertulia-open",
    slots: "chat-card",
    cssParts: "bubble",
  };
  for (const [list, name] of Object.entries(expected))
    assert.ok(
      launcher[list].some((it) => it.name === name),
      name,
    );

  assert.doesNotMatch(read(JSON.parse(read("package.json")).exports["./service-worker"]), /^(import|export) /m);

  const source = readdirSync(join(PACKAGE, "dist/modules"))
    .map((it) => read("dist/modules", it))
    .join("\n");
  const assets = [...source.matchAll(/new URL\("(.*?)", import\.meta\.url\)/g)].map((it) => it[1]);
  assert.ok(assets.length > 0);
  for (const asset of assets) assert.ok(existsSync(join(PACKAGE, "dist/modules", asset)), asset);
});

test("the package's types accept the guide's code, and reject mistakes", async () => {
  save(
    "types.tsx",
    `import type { Client } from "tertulia-client";
    import { configure } from "tertulia-elements";
    export const use = (client: Client) => configure({ client });
    document.querySelector("tertulia-launcher")?.open("id");
    document.addEventListener("tertulia-unread", ({ detail }) => detail.count.toFixed());
    // @ts-expect-error
    configure({ token: 1 });
    // @ts-expect-error
    document.addEventListener("tertulia-chat", ({ detail }) => detail.chat?.missing);
    // @ts-expect-error
    <tertulia-chat scheme="blue" />;`,
  );
  await run('"$TERTULIA/web/node_modules/.bin/tsc" --noEmit --strict --module nodenext --jsx react-jsx *.tsx', APP);
});

const bundle = (contents, options) =>
  build({
    stdin: { contents, resolveDir: APP, loader: "jsx" },
    bundle: true,
    format: "esm",
    jsx: "automatic",
    ...options,
  });

test("React and Vue render the elements on a server", async () => {
  const source = `import { renderToString } from "react-dom/server";
    import { createSSRApp } from "vue";
    import * as vue from "vue/server-renderer";
    import Inbox from "./Inbox.tsx";
    import VueInbox from "./Inbox.vue.js";
    export default renderToString(<Inbox />) + (await vue.renderToString(createSSRApp(VueInbox)));`;
  const outfile = join(APP, "server.js");
  await bundle(source, { packages: "external", outfile });
  assert.match((await import(outfile)).default, /<tertulia-chat>.*<tertulia-messenger url=/);
});

const APPS = {
  React: `import { StrictMode } from "react";
    import { createRoot } from "react-dom/client";
    import Inbox from "./Inbox.tsx";
    createRoot(root).render(<StrictMode><Inbox {...account} /></StrictMode>);`,
  Vue: `import { createApp } from "vue";
    import Inbox from "./Inbox.vue.js";
    createApp(Inbox, account).mount(root);`,
  "an app with its own client": `import { Client } from "tertulia-client";
    import { TertuliaMessenger } from "tertulia-elements";
    const client = await Client.open({ url: "${URL_OF_ROUTER}", ...account, platform: "web", version: "1" });
    client.start();
    root.append(Object.assign(new TertuliaMessenger(), { client }));`,
};

for (const [name, source] of Object.entries(APPS)) {
  test(`the packaged elements chat in ${name}`, async () => {
    const { ana, bruno, id } = await twoUsers();
    const account = `const account = { userId: "${ana.id}", token: async () => "${ana.account.token}" };`;
    const { outputFiles } = await bundle(account + source, { splitting: true, outdir: "out", write: false });
    const files = Object.fromEntries(outputFiles.map((it) => [`/${basename(it.path)}`, it.text]));
    const page = await visit('<div id="root"></div><script type="module" src="/stdin.js"></script>', { files });
    await openConversation(page, "Bruno");
    await sendTo(bruno, id, page, `From ${name}`);
    // The menu and its styles are in the bundle too.
    await messageWith(page, "Hello").press("Enter");
    assert.equal(
      await page
        .getByRole("menuitem")
        .first()
        .evaluate((it) => getComputedStyle(it).cursor),
      "pointer",
    );
    assert.deepEqual(
      page.urls.filter((it) => it.startsWith(URL_OF_ROUTER) && !it.includes("/v1/")),
      [],
    );
    assert.equal(page.sockets.length, 1);
    assert.deepEqual(page.errors, []);
  });
}
