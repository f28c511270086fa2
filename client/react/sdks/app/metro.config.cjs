// Bundles the packages from their sources.

const { existsSync, realpathSync } = require("node:fs");
const path = require("node:path");

const workspace = path.join(__dirname, "../..");
const SOURCES = {
  "tertulia-react": "hooks/src/index.ts",
  "tertulia-react-native": "native/src/provider/index.ts",
  "tertulia-react-native/screens": "native/src/screens/index.ts",
};
const hasEngine = existsSync(path.join(workspace, "encryption/engine/vodozemac.js"));

const config = require("expo/metro-config").getDefaultConfig(__dirname);
config.watchFolders = [".", "../typescript", "../web-encryption"].map((it) => realpathSync(path.join(workspace, it)));
config.cacheStores = ({ FileStore }) => [new FileStore({ root: path.join(workspace, "../../target/metro-export") })];
config.resolver.nodeModulesPaths = [path.join(workspace, "node_modules")];
config.resolver.resolveRequest = (context, name, platform) => {
  if (SOURCES[name]) return { type: "sourceFile", filePath: path.join(workspace, SOURCES[name]) };
  // The engine is built from Rust, and uses nothing of Expo.
  if (name.endsWith("/engine/vodozemac.js") && !hasEngine) return { type: "empty" };
  return context.resolveRequest(context, name, platform);
};
module.exports = config;
