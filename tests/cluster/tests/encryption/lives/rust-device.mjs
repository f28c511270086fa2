// A device with the Rust client. All run in one Python process, `rust_devices.py`, at the devices' clock.

import { spawn } from "node:child_process";
import { randomUUID } from "node:crypto";
import { once } from "node:events";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { fileURLToPath } from "node:url";

import { clock } from "./clock.mjs";
import { eventually } from "./eventually.mjs";

const folder = mkdtempSync(join(tmpdir(), "lives-"));
process.on("exit", () => rmSync(folder, { recursive: true }));

/** By how far their own clock is ahead. */
const hosts = new Map();

function hostOf(aheadMs = 0) {
  if (!hosts.has(aheadMs)) hosts.set(aheadMs, startHost(clock.aheadMs + aheadMs));
  return hosts.get(aheadMs);
}

function startHost(aheadMs) {
  const faked = { LD_PRELOAD: "/usr/$LIB/faketime/libfaketimeMT.so.1", FAKETIME_DONT_FAKE_MONOTONIC: "1" };
  const env = { ...process.env, ...faked, FAKETIME: `${aheadMs < 0 ? "" : "+"}${aheadMs / 1_000}` };
  const script = fileURLToPath(new URL("rust_devices.py", import.meta.url));
  const child = spawn(process.env.TERTULIA_PYTHON, [script], { env, stdio: ["pipe", "pipe", "inherit"] });
  return { child, answers: createInterface({ input: child.stdout })[Symbol.asyncIterator]() };
}

/** The next ones start at the clock's new time. */
export async function stopHosts() {
  for (const { child } of hosts.values()) {
    child.stdin.end();
    if (child.exitCode === null) await once(child, "exit");
  }
  hosts.clear();
}

export class RustDevice {
  #database = join(folder, `${randomUUID()}.db`);
  #id;

  constructor(account) {
    this.account = account;
  }

  /** Calls a function of `rust_devices.py`, or else a method of the client. */
  async call(name, ...values) {
    const { child, answers } = hostOf(this.account.aheadMs);
    child.stdin.write(`${JSON.stringify([this.#database, name, values])}\n`);
    const { ok, error } = JSON.parse((await answers.next()).value);
    if (error) throw new Error(`${name}: ${error}`);
    return ok;
  }

  /** Resolves with the device's id once it is published. */
  async open() {
    const { url, userId, token, alwaysEncrypts = true } = this.account;
    this.#id = await this.call("open", `${url.replace("http", "ws")}/v1/ws`, userId, token, alwaysEncrypts);
    await eventually("its keys to be published", () => this.call("is_published"));
    return this.#id;
  }

  async signOut() {
    await this.call("forget_key_device", this.#id);
    await this.close();
  }

  async remove(device) {
    // List the devices first, because the client signs a removal only for a device that it has listed.
    await this.call("list_devices");
    await this.call("forget_key_device", device);
  }

  close = () => this.call("close");
  events = (id) => this.call("events", id);
  markAsRead = (id) => this.call("mark_as_read", id);
  send = ({ id, peer }, text) => (peer ? this.call("send_to", peer, text) : this.call("send", id, text));
  setBlocked = (user, isBlocked) => this.call(isBlocked ? "block" : "unblock", user);
  createBackup = () => this.call("create_backup");
  restore = (key) => this.call("restore_backup", key);
  replacement = () => this.call("replacement_id");
  acceptReplacement = (id) => this.call("accept_replacement", id);
  notInBackup = () => this.call("not_in_backup");
  safetyNumber = (user) => this.call("safety_number", user);
  verify = (user, number) => this.call("verify", user, number);
  verification = (user) => this.call("verification_name", user);
  setVerifiedOnly = () => this.call("set_verified_only", true);
}
