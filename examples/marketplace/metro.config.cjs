const config = require("expo/metro-config").getDefaultConfig(__dirname);
config.resolver.assetExts.push("wasm"); // expo-sqlite on the web
module.exports = config;
