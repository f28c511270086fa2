// The workspace's Jest, with the guide's App.tsx and installed packages in place of the sources.

const path = require("node:path");

const config = require("../../client/react/native/jest.config.cjs");

const { PACKED } = process.env;
const installed = (name) => require.resolve(name, { paths: [PACKED] });
const ENTRIES = [
  "client",
  "client/files",
  "client/push",
  "client/sqlite",
  "client/text",
  "client/views",
  "react",
  "react-native",
  "react-native/screens",
];

module.exports = {
  ...config,
  rootDir: path.join(__dirname, "../../client/react/native"),
  moduleNameMapper: {
    // jest-expo also maps the packages to their sources, by the paths in tsconfig.json.
    ...Object.fromEntries(Object.entries(config.moduleNameMapper).filter(([name]) => !name.startsWith("^tertulia"))),
    ...Object.fromEntries(ENTRIES.map((name) => [`^tertulia-${name}$`, installed(`tertulia-${name}`)])),
    "/examples/expo/App$": path.join(PACKED, "App.tsx"),
  },
};
