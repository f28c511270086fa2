// The native library of this machine, as an engine. `scripts/phone-encryption host kotlin` builds its programs.

const { spawn } = require("node:child_process");
const path = require("node:path");
const { createInterface } = require("node:readline");

const FOLDER = path.join(__dirname, "../../../../../target/wasm/phone");
const COMMANDS = {
  c: [path.join(FOLDER, "engine")],
  kotlin: ["java", "-Xcheck:jni", `-Djava.library.path=${FOLDER}`, "-jar", path.join(FOLDER, "engine.jar")],
};

exports.nativeEngine = (through = "c") => {
  const [program, ...words] = COMMANDS[through];
  const child = spawn(program, words, { stdio: ["pipe", "pipe", "inherit"] });
  const waiting = [];
  createInterface({ input: child.stdout }).on("line", (line) => waiting.shift()(line));
  return {
    call: (request) => new Promise((resolve) => waiting.push(resolve) && child.stdin.write(`${request}\n`)),
    stop: () => child.stdin.end(),
  };
};
