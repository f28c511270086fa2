// Reads the chat page's colours, sizes and icons. Run it to write src/screens/style/design.ts and to copy the page's emoji, then
// `scripts/lint --fix`.

const { readFileSync, writeFileSync } = require("node:fs");
const { runInNewContext } = require("node:vm");

const read = (path) => readFileSync(`${__dirname}/../../../../../web/elements/${path}`, "utf8");
const css = read("style/tokens.css");
const camel = (name) => name.replace(/-(.)/g, (_, letter) => letter.toUpperCase());
const table = (pattern, valueOf) =>
  Object.fromEntries([...css.matchAll(pattern)].map(([, name, ...values]) => [camel(name), valueOf(values)]));

const LMS_OF_OKLAB = [
  [0.3963377774, 0.2158037573],
  [-0.1055613458, -0.0638541728],
  [-0.0894841775, -1.291485548],
];
const RGB_OF_LMS = [
  [4.0767416621, -3.3077115913, 0.2309699292],
  [-1.2684380046, 2.6097574011, -0.3413193965],
  [-0.0041960863, -0.7034186147, 1.707614701],
];

/** React Native has no `oklch()`. */
function hexOf(lightness, chroma, hue) {
  const [a, b] = [Math.cos, Math.sin].map((part) => chroma * part((hue * Math.PI) / 180));
  const lms = LMS_OF_OKLAB.map(([x, y]) => (lightness + x * a + y * b) ** 3);
  const linear = RGB_OF_LMS.map((row) =>
    Math.min(
      1,
      Math.max(
        0,
        row.reduce((sum, it, at) => sum + it * lms[at], 0),
      ),
    ),
  );
  const bytes = linear.map((it) => Math.round(255 * (it > 0.0031308 ? 1.055 * it ** (1 / 2.4) - 0.055 : 12.92 * it)));
  return `#${Buffer.from(bytes).toString("hex")}`;
}

function colors(side) {
  const resolved = css.replaceAll("var(--person-chroma)", /--person-chroma: (.*);/.exec(css)[1]);
  const person = (part, hue) => {
    const [, lightness, chroma] = [...resolved.match(`--person-${part}:.*`)[0].matchAll(/oklch\((\S+) (\S+)/g)][side];
    return hexOf(Number(lightness), Number(chroma), Number(hue));
  };
  return {
    ...table(/--(?!code-)([\w-]+): (?:var\([\w-]+, )*light-dark\((#\w+), (#\w+)\)/g, (values) => values[side]),
    people: [...css.matchAll(/--hue: (\d+)/g)].map(([, hue]) => ({
      text: person("text", hue),
      ground: person("ground", hue),
    })),
  };
}

/** Apart from the theme's colours, because an app that defines all of those would break with each new one. */
const codeColors = (side) =>
  table(/--code-(\w+): (?:var\([\w-]+, )*light-dark\((#\w+), (#\w+)\)/g, (values) => values[side]);

function icons() {
  const source = read("ui/icons.js");
  const icon = (...paths) => ({ path: paths.join("") });
  const scope = { all: {}, icon, directed: (...paths) => ({ ...icon(...paths), isDirected: true }) };
  runInNewContext(
    source.slice(source.indexOf("const CIRCLE")).replace(/export const (\w+) = \(\) =>/g, "all.$1 ="),
    scope,
  );
  // The phone draws these itself. Apps map every `IconName`, so a new one would break them.
  for (const name of ["spinner", "stop"]) delete scope.all[name];
  return scope.all;
}

// Where a size is given twice, the later one is for touch screens.
const pixels = ([rem]) => rem * 16;
module.exports = {
  COLORS: { light: colors(0), dark: colors(1) },
  CODE_COLORS: { light: codeColors(0), dark: codeColors(1) },
  SIZES: table(/--size-([\w-]+): ([\d.]+)rem/g, pixels),
  MEASURES: table(/--(radius[\w-]*|control|bar|bubble|picture): ([\d.]+)rem/g, pixels),
  ICONS: icons(),
};

if (require.main === module) {
  const constants = Object.entries(module.exports).map(
    ([name, it]) => `export const ${name} = ${JSON.stringify(it)};\n`,
  );
  const head = "// Generated from the chat page's tokens and icons by tests/screens/design.cjs.\n";
  writeFileSync(`${__dirname}/../../src/screens/style/design.ts`, [head, ...constants].join("\n"));
  writeFileSync(`${__dirname}/../../src/screens/vendor/emoji.ts`, read("vendor/emoji.js"));
}
