// The travel agents' processes, and a conversation with one.

import { spawn } from "node:child_process";
import { randomUUID } from "node:crypto";
import { join } from "node:path";
import { createInterface } from "node:readline";

import { chat, newGroup, screenOf } from "./stage.mjs";

const ROOT = join(import.meta.dirname, "../..");
const COMMANDS = {
  openrouter: [process.execPath, "travel-agent.mjs"],
  compatible: [process.execPath, "travel-agent.mjs"],
  python: [join(ROOT, "target/backend-tools/venv/bin/python3"), "travel_agent.py"],
};
export const KINDS = process.env.AGENTS?.split(",") ?? Object.keys(COMMANDS);

/** An agent's process. After a kill, the next event restarts it. */
export class AgentProcess {
  #start;
  #child;
  #pending = new Map();

  constructor(kind, provider, variables = {}) {
    const [program, file] = COMMANDS[kind];
    const python = { PYTHONPATH: join(ROOT, "backend/python/src"), PYTHONDONTWRITEBYTECODE: "1" };
    const env = { ...process.env, ...python, ...variables };
    this.#start = () =>
      spawn(program, [file, provider.url, kind], { cwd: import.meta.dirname, env, stdio: ["pipe", "pipe", "inherit"] });
  }

  /** Resolves with true when `answer` has finished, or false if the process was killed. Rejects if `answer` throws. */
  handle(event, options = {}) {
    if (!this.#child) {
      this.#child = this.#start();
      this.#child.on(
        "exit",
        (code) => code && this.#pending.forEach((it) => it.reject(new Error(`the agent has exited with ${code}`))),
      );
      // A kill can interrupt a write to stdin, so ignore that error.
      this.#child.stdin.on("error", () => {});
      createInterface(this.#child.stdout).on("line", (line) => {
        const { id, error } = JSON.parse(line);
        if (error) this.#pending.get(id)?.reject(new Error(error));
        this.#pending.get(id)?.resolve(true);
      });
    }
    const id = randomUUID();
    this.#pending.set(id, Promise.withResolvers());
    this.#child.stdin.write(`${JSON.stringify({ id, event, options })}\n`);
    return this.#pending.get(id).promise;
  }

  kill() {
    this.#child?.kill("SIGKILL");
    this.#child = undefined;
    for (const { resolve } of this.#pending.values()) resolve(false);
    this.#pending.clear();
  }
}

export const logOf = (id) => Array.fromAsync(chat.history(id));

/** A group whose user has a screen. `frames` has all that the screen's socket has received. */
export async function newTrip(t, provider) {
  const [group, frames] = [await newGroup(), []];
  class Recorded extends WebSocket {
    constructor(...values) {
      super(...values);
      this.addEventListener("message", ({ data }) => frames.push(String(data)));
    }
  }
  const screen = await screenOf(t, group.user, group.id, { WebSocket: Recorded });
  const answers = async () => (await logOf(group.id)).filter((it) => it.kind === "message" && it.answer);
  /** Resolves with the decision's event. */
  async function decide({ id, answer }, as_user = group.user, approved = true) {
    await chat.decide(group.id, id, { approval_id: answer.approvals[0].id, approved, as_user });
    return (await logOf(group.id)).findLast((it) => it.message_id === id);
  }
  return { ...group, ...screen, frames, answers, decide, record: provider.of(group.id) };
}
