// Checks the dashboards against Grafana's schema. The package has only TypeScript types, so each dashboard is compiled as a literal.

import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { mkdtempDisposableSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";

const HERE = import.meta.dirname;
const FOLDER = join(HERE, "../../deploy/grafana/dashboards");
const PLUGINS = "@grafana/schema/dist/esm/raw/composable";
const TYPES = `
  import type { Dashboard, FieldConfig } from "@grafana/schema";
  import type * as stat from "${PLUGINS}/stat/panelcfg/x/StatPanelCfg_types.gen";
  import type * as table from "${PLUGINS}/table/panelcfg/x/TablePanelCfg_types.gen";
  import type * as timeseries from "${PLUGINS}/timeseries/panelcfg/x/TimeSeriesPanelCfg_types.gen";

  // JSON has an enum's values, not its members.
  type Json<T> = T extends string ? \`\${T}\` : T extends object ? { [K in keyof T]: Json<T[K]> } : T;
`;

const read = (file) => JSON.parse(readFileSync(join(FOLDER, file), "utf8"));
const panelOf = (dashboard, type) => dashboard.panels.find((panel) => panel.type === type);

/** The dashboard's type leaves open what depends on a panel's plug-in, so those parts are declared again with their own types. */
function* parts(dashboard) {
  yield ["Dashboard", dashboard];
  for (const { type, options, fieldConfig } of dashboard.panels) {
    yield [`${type}.Options`, options];
    if (fieldConfig.defaults.custom) yield [`${type}.FieldConfig`, fieldConfig.defaults.custom];
    for (const { id, value } of fieldConfig.overrides.flatMap((override) => override.properties)) {
      yield ["FieldConfig", { [id]: value }];
    }
  }
}

const OPTIONS = "--strict --noEmit --skipLibCheck --lib es2022 --module esnext --moduleResolution bundler".split(" ");

/** The compiler's errors, one per line. */
function errors(dashboard) {
  // Here the compiler finds Grafana's package, and git ignores the file.
  using folder = mkdtempDisposableSync(join(HERE, "node_modules/.dashboard-"));
  const file = join(folder.path, "dashboard.ts");
  const declarations = [...parts(dashboard)].map(
    ([type, value], at) => `const part${at}: Json<${type}> = ${JSON.stringify(value)};`,
  );
  writeFileSync(file, TYPES + declarations.join("\n"));
  const tsc = spawnSync(join(HERE, "node_modules/.bin/tsc"), [...OPTIONS, file], { encoding: "utf8" });
  assert.ifError(tsc.error);
  return tsc.stdout + tsc.stderr;
}

const files = readdirSync(FOLDER);
assert.ok(files.includes("overview.json"));

for (const file of files) {
  test(`${file} matches Grafana's schema`, () => assert.equal(errors(read(file)), ""));

  test(`${file} takes its data source from a variable, and shows no old value as current`, () => {
    const { panels, templating } = read(file);
    const [source, ...variables] = templating.list;
    assert.equal(source.type, "datasource");
    for (const user of [...variables, ...panels, ...panels.flatMap((panel) => panel.targets)]) {
      assert.equal(user.datasource.uid, `\${${source.name}}`);
    }
    for (const { title, targets } of panels.filter((panel) => panel.type !== "timeseries")) {
      assert.ok(
        targets.every((target) => target.instant && !target.range),
        title,
      );
    }
  });
}

const MISTAKES = {
  refresh_every: (dashboard) => (dashboard.refresh_every = "10s"),
  source: (dashboard) => (dashboard.templating.list[0].type = "source"),
  noValues: (dashboard) => (panelOf(dashboard, "stat").fieldConfig.defaults.noValues = "none"),
  sparkline: (dashboard) => (panelOf(dashboard, "stat").options.graphMode = "sparkline"),
  tiny: (dashboard) => (panelOf(dashboard, "table").options.cellHeight = "tiny"),
  lineWith: (dashboard) => (panelOf(dashboard, "timeseries").fieldConfig.defaults.custom.lineWith = 1),
  pinned: (dashboard) =>
    panelOf(dashboard, "timeseries").fieldConfig.overrides.push({
      matcher: { id: "byName", options: "ok" },
      properties: [{ id: "color", value: { mode: "pinned" } }],
    }),
};

for (const [word, plant] of Object.entries(MISTAKES)) {
  test(`the schema rejects a planted "${word}"`, () => {
    const dashboard = read("overview.json");
    plant(dashboard);
    assert.match(errors(dashboard), new RegExp(`["']${word}["']`));
  });
}
