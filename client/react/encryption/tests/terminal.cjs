// A user of the terminal chat at TERTULIA_TERMINAL, on the cluster at TERTULIA_URL.

const { execFile } = require("node:child_process");
const path = require("node:path");
const { env } = require("node:process");
const { promisify } = require("node:util");

/** Resolves once the device has published its keys. Its data is below `folder`. */
exports.terminalOf = async (name, folder) => {
  const router = `${env.TERTULIA_URL.replace("http", "ws")}/v1/ws`;
  const options = ["--router", router, "--as", name, "--data", path.join(folder, name)];
  const run = async (...words) => (await promisify(execFile)(env.TERTULIA_TERMINAL, [...options, ...words])).stdout;
  await run("sync");
  const texts = async (id) =>
    (await run("tail", "--conversation", id, "--json"))
      .trim()
      .split("\n")
      .flatMap((line) => JSON.parse(line).content || []);
  return { run, texts };
};
