// React Native's own Metro configuration, for an app that has none of the optional peers.

const path = require("node:path");

const modules = path.join(__dirname, "../../client/react/node_modules");
const { getDefaultConfig, mergeConfig } = require(require.resolve("@react-native/metro-config", { paths: [modules] }));
const optional = Object.keys(require("../../client/react/native/package.json").peerDependenciesMeta);

module.exports = mergeConfig(getDefaultConfig(process.cwd()), {
  watchFolders: [modules],
  resolver: {
    nodeModulesPaths: [modules],
    useWatchman: false,
    blockList: new RegExp(`/node_modules/(@expo|expo-[^/]*|${optional.join("|")})/`),
  },
});
