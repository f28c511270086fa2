// Packs static libraries for iOS as Xcode's `lipo` and `xcodebuild -create-xcframework` would.
//
//   node xcframework.mjs FOLDER PHONE SIMULATOR_ARM SIMULATOR_INTEL

import { mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { basename, join } from "node:path";

/** The type and subtype of a processor, as in <mach/machine.h>. */
const PROCESSORS = { arm64: [0x0100000c, 0], x86_64: [0x01000007, 3] };
const ALIGNMENT_BITS = 3;

/**
 * One file with a library for each processor, as in <mach-o/fat.h>.
 * @param {[keyof typeof PROCESSORS, Buffer][]} libraries
 */
function universal(libraries) {
  const header = [0xcafebabe, libraries.length];
  const parts = [];
  let offset = 8 + 20 * libraries.length;
  for (const [processor, bytes] of libraries) {
    const padding = -offset & (2 ** ALIGNMENT_BITS - 1);
    header.push(...PROCESSORS[processor], offset + padding, bytes.length, ALIGNMENT_BITS);
    parts.push(Buffer.alloc(padding), bytes);
    offset += padding + bytes.length;
  }
  return Buffer.concat([Buffer.from(Uint32Array.from(header).buffer).swap32(), ...parts]);
}

/** @returns {string} */
function plist(/** @type {unknown} */ value) {
  if (typeof value === "string") return `<string>${value}</string>`;
  if (Array.isArray(value)) return `<array>${value.map(plist).join("")}</array>`;
  const entries = Object.entries(value ?? {}).map(([key, it]) => `<key>${key}</key>${plist(it)}\n`);
  return `<dict>\n${entries.join("")}</dict>`;
}

const [folder, ...paths] = process.argv.slice(2);
const [phone, arm, intel] = paths.map((path) => readFileSync(path));
const name = basename(paths[0]);
const variants = [
  { id: "ios-arm64", bytes: phone, SupportedArchitectures: ["arm64"] },
  {
    id: "ios-arm64_x86_64-simulator",
    bytes: universal([
      ["x86_64", intel],
      ["arm64", arm],
    ]),
    SupportedArchitectures: ["arm64", "x86_64"],
    SupportedPlatformVariant: "simulator",
  },
];

rmSync(folder, { recursive: true, force: true });
const AvailableLibraries = variants.map(({ id, bytes, ...fields }) => {
  mkdirSync(join(folder, id), { recursive: true });
  writeFileSync(join(folder, id, name), bytes);
  return { LibraryIdentifier: id, LibraryPath: name, BinaryPath: name, SupportedPlatform: "ios", ...fields };
});
const info = plist({ AvailableLibraries, CFBundlePackageType: "XFWK", XCFrameworkFormatVersion: "1.0" });
writeFileSync(
  join(folder, "Info.plist"),
  `<?xml version="1.0" encoding="UTF-8"?>\n<plist version="1.0">${info}</plist>\n`,
);
