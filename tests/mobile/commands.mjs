import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdirSync } from "node:fs";
import { join } from "node:path";

export const ROOT = join(import.meta.dirname, "../..");
export const WORKSPACE = join(ROOT, "client/react");
/** A fixed place, because the caches of Metro and Jest are keyed by path. */
export const WORK = join(ROOT, "target/mobile");

/** Runs bash. Expo's tools are told to stay off the network. */
export async function run(script, cwd, variables = {}) {
  const TMPDIR = join(WORK, "cache");
  mkdirSync(TMPDIR, { recursive: true });
  const env = {
    ...process.env,
    TERTULIA: ROOT,
    TMPDIR,
    CI: "1",
    EXPO_OFFLINE: "1",
    EXPO_NO_TELEMETRY: "1",
    ...variables,
  };
  const child = spawn("bash", ["-euo", "pipefail", "-c", script], { cwd, env, stdio: ["ignore", "pipe", "pipe"] });
  let output = "";
  for (const stream of [child.stdout, child.stderr]) stream.on("data", (chunk) => (output += chunk));
  const [code] = await once(child, "close");
  if (code !== 0) throw new Error(`exit code ${code}: ${script}\n${output}`);
}

export const jest = (words, variables) => run(`npx jest ${words}`, join(WORKSPACE, "native"), variables);
