// Bundles the packages from their sources.

const path = require("node:path");

const workspace = path.join(__dirname, "../../../..");
const SOURCES = {
  "tertulia-react": "hooks/src/index.ts",
  "tertulia-react-native": "native/src/provider/index.ts",
  "tertulia-react-native-encryption": "encryption/src/index.ts",
  "tertulia-react-native/screens": "native/src/screens/index.ts",
};

const config = require("expo/metro-config").getDefaultConfig(__dirname);
config.watchFolders = [workspace, ...["../typescript", "../web-encryption"].map((it) => path.join(workspace, it))];
config.cacheStores = ({ FileStore }) => [new FileStore({ root: path.join(workspace, "../../target/metro-screens") })];
config.resolver.nodeModulesPaths = [path.join(workspace, "node_modules")];
config.resolver.assetExts.push("wasm");
config.resolver.resolveRequest = (context, name, platform) =>
  SOURCES[name]
    ? { type: "sourceFile", filePath: path.join(workspace, SOURCES[name]) }
    : context.resolveRequest(context, name, platform);
module.exports = config;
