import { join } from "node:path";

import { build } from "esbuild";

const STYLES = join(import.meta.dirname, "../elements/style/index.css");

/**
 * Makes `style/sheet.js`, a module with the text of the elements' styles.
 * @type {import("esbuild").Plugin}
 */
export const sheet = {
  name: "sheet",
  setup({ onResolve, onLoad }) {
    onResolve({ filter: /\/sheet\.js$/ }, () => ({ path: "style/index.css", namespace: "sheet" }));
    onLoad({ filter: /./, namespace: "sheet" }, async () => {
      const css = await build({ entryPoints: [STYLES], bundle: true, minifyWhitespace: true, write: false });
      return { contents: css.outputFiles[0].text, loader: "text" };
    });
  },
};
