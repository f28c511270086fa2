const path = require("node:path");

const preset = require("jest-expo/ios/jest-preset");

const SCRIPTS = "\\.[jt]sx?$";
const babel = {
  ...preset.transform[SCRIPTS][1],
  babelrc: false,
  configFile: false,
  presets: [require.resolve("babel-preset-expo")],
};
const MODULE_ONLY = "tertulia-|thumbhash|intl-messageformat|@formatjs|make-plural|@shopify/flash-list|";

module.exports = {
  ...preset,
  testMatch: ["<rootDir>/tests/**/*.test.{js,jsx,ts,tsx}"],
  testPathIgnorePatterns: process.env.TERTULIA_URL ? [] : ["\\.cluster\\.test\\."],
  setupFiles: [
    require.resolve("./tests/setup/before.cjs"),
    ...preset.setupFiles,
    require.resolve("./tests/setup/after.cjs"),
  ],
  transform: { ...preset.transform, [SCRIPTS]: ["babel-jest", babel], "\\.mjs$": ["babel-jest", babel] },
  transformIgnorePatterns: preset.transformIgnorePatterns.map((pattern) =>
    pattern.replace("(?!(", `(?!(${MODULE_ONLY}`),
  ),
  moduleNameMapper: {
    ...preset.moduleNameMapper,
    "^tertulia-react$": "<rootDir>/../hooks/src",
    "^tertulia-react-native$": "<rootDir>/src/provider",
    "^tertulia-react-native-encryption/core$": "<rootDir>/../encryption/src/core",
    "^tertulia-react-native/screens$": "<rootDir>/src/screens",
    "^tertulia-react-native/(routes|expo-router)$": "<rootDir>/src/screens/navigation/$1",
    "^(\\.{1,2}/.*)\\.js$": ["$1.js", "$1"],
  },
  // The client is linked from outside the workspace, and needs Babel's helpers.
  modulePaths: [path.join(__dirname, "../node_modules")],
  cacheDirectory: path.join(__dirname, "../../../target/jest"),
  testTimeout: 120_000,
  maxWorkers: 1,
  watchman: false,
};
