// Patterns are relative to the repository's root, where scripts/lint runs ESLint.

import js from "@eslint/js";
import { defineConfig } from "eslint/config";
import reactHooks from "eslint-plugin-react-hooks";
import globals from "globals";
import typescript from "typescript-eslint";

export default defineConfig(
  js.configs.recommended,
  { files: ["**/*.jsx"], languageOptions: { parserOptions: { ecmaFeatures: { jsx: true } } } },
  { files: ["**/*.{ts,mts,cts,tsx}"], extends: [typescript.configs.recommended] },
  { rules: { eqeqeq: ["error", "smart"], "no-var": "error", "prefer-const": "error" } },
  { ignores: ["web/**/*.js"], languageOptions: { globals: globals.nodeBuiltin } },
  { files: ["{web,client,examples/views,tests/browser}/**"], languageOptions: { globals: globals.browser } },
  {
    files: ["client/react/**", "examples/**/*.{jsx,tsx}"],
    plugins: { "react-hooks": reactHooks },
    rules: { "react-hooks/rules-of-hooks": "error", "react-hooks/exhaustive-deps": "error" },
  },
  { files: ["**/*.cjs", "**/{metro,babel}.config.js"], languageOptions: { globals: globals.node } },
  { files: ["client/react/native/tests/**"], languageOptions: { globals: { ...globals.jest, ...globals.node } } },
);
