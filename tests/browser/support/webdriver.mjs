// Firefox and WebKit, by W3C WebDriver. Playwright drives only its own builds of them, which it would have to download.

import { execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { delimiter, dirname, join } from "node:path";
import { setTimeout } from "node:timers/promises";

const DEADLINE_MS = Number(process.env.TERTULIA_DEADLINE_MS ?? 60_000);
const POLL_MS = 100;
const DRAG_MS = 200;
/** Where scripts/test installs it. */
const GECKODRIVER_FOLDER = join(import.meta.dirname, "../../../target/geckodriver/bin");

export const KEYS = { control: "\uE009", enter: "\uE007", backspace: "\uE003" };

const FIREFOX_PREFERENCES = {
  "media.navigator.streams.fake": true,
  "media.navigator.permission.disabled": true,
  // No traffic in the background.
  "app.normandy.enabled": false,
  "browser.region.network.url": "",
  "dom.push.connection.enabled": false,
  "extensions.getAddons.cache.enabled": false,
  "media.gmp-manager.updateEnabled": false,
  "network.captive-portal-service.enabled": false,
  "network.connectivity-service.enabled": false,
  "services.settings.server": "data:,#remote-settings-dummy/v1",
  "toolkit.telemetry.enabled": false,
};

const outputOf = (script) => execFileSync("sh", ["-c", script], { encoding: "utf8" }).trim();

/** Each browser's driver, and its capabilities. */
const BROWSERS = {
  firefox: (port) => ({
    command: ["geckodriver", `--port=${port}`],
    capabilities: {
      "moz:firefoxOptions": {
        binary: outputOf("command -v firefox-esr"),
        args: ["-headless"],
        prefs: FIREFOX_PREFERENCES,
      },
    },
  }),
  webkit: (port) => ({
    command: ["xvfb-run", "-a", "-s", "-screen 0 1280x900x24", "dbus-run-session", "WebKitWebDriver", `--port=${port}`],
    capabilities: {
      "webkitgtk:browserOptions": {
        binary: outputOf("ls /usr/lib/*/webkit2gtk-4.1/MiniBrowser"),
        args: ["--automation", "--enable-media-stream=true", "--enable-mock-capture-devices=true"],
      },
    },
  }),
};

/** Resolves with the first truthy result of `attempt`. */
export async function eventually(what, attempt) {
  const end = Date.now() + DEADLINE_MS;
  let cause;
  while (Date.now() < end) {
    const result = await attempt().catch((error) => void (cause = error));
    if (result) return result;
    await setTimeout(POLL_MS);
  }
  throw new Error(`waited in vain for ${what}`, { cause });
}

/** Starts a browser with a new profile. `open(url)` resolves with a window of it, and `close()` ends it. */
export async function launch(name, port) {
  const { command, capabilities } = BROWSERS[name](port);
  const home = mkdtempSync(join(tmpdir(), "tertulia-"));
  const env = {
    ...process.env,
    HOME: home,
    TMPDIR: home,
    PATH: [GECKODRIVER_FOLDER, process.env.PATH].join(delimiter),
    NO_AT_BRIDGE: "1",
    WEBKIT_DISABLE_COMPOSITING_MODE: "1",
    WEBKIT_DISABLE_DMABUF_RENDERER: "1",
  };
  // In a process group of its own, which includes the browser and the display.
  const driver = spawn(command[0], command.slice(1), { env, detached: true, stdio: "ignore" });
  await once(driver, "spawn");
  const exit = once(driver, "exit");
  const stop = async () => {
    if (driver.exitCode === null) process.kill(-driver.pid);
    await exit;
    rmSync(home, { recursive: true, force: true, maxRetries: 5 });
  };

  async function request(method, path, body) {
    const response = await fetch(`http://127.0.0.1:${port}${path}`, {
      method,
      headers: { "content-type": "application/json" },
      body: JSON.stringify(body),
      signal: AbortSignal.timeout(DEADLINE_MS),
    });
    const { value } = await response.json();
    if (!response.ok) throw new Error(`${method} ${path}: ${value.error}: ${value.message}`);
    return value;
  }

  const { sessionId } = await eventually(command.join(" "), () => request("GET", "/status"))
    .then(() => request("POST", "/session", { capabilities: { alwaysMatch: capabilities } }))
    .catch((error) => stop().then(() => Promise.reject(error)));
  const session = (method, path, body) => request(method, `/session/${sessionId}${path}`, body);
  let current;
  return {
    async open(url) {
      const handle = current
        ? (await session("POST", "/window/new", { type: "window" })).handle
        : await session("GET", "/window");
      const window = new BrowserWindow(async (...command) => {
        if (current !== handle) await session("POST", "/window", { handle });
        current = handle;
        return session(...command);
      });
      await window.visit(url);
      return window;
    },
    close: () => session("DELETE", "").finally(stop),
  };
}

/** Finds the visible elements of the page and of its messenger. Runs in the page. */
function findAll(selector, text = "") {
  const roots = [document, document.querySelector("tertulia-messenger")?.shadowRoot];
  const all = roots.flatMap((root) => [...(root?.querySelectorAll(selector) ?? [])]);
  return all.filter((it) => it.checkVisibility() && it.textContent.includes(text));
}

/** Its clicks and keys are the browser's real input. */
class BrowserWindow {
  #send;

  constructor(send) {
    this.#send = send;
  }

  visit(url) {
    return this.#send("POST", "/url", { url });
  }

  reload() {
    return this.#send("POST", "/refresh", {});
  }

  /** Calls `script` in the page, with `findAll` and then `args`. */
  run(script, ...args) {
    return this.#send("POST", "/execute/sync", { script: `return (${script})(${findAll}, ...arguments)`, args });
  }

  count(selector, text = "") {
    return this.run((all, ...query) => all(...query).length, selector, text);
  }

  /** Waits for a visible element that has this text, and resolves with the box of the last one. */
  find(selector, text = "") {
    const boxOf = (all, ...query) =>
      all(...query)
        .at(-1)
        ?.getBoundingClientRect()
        .toJSON();
    return eventually(`${selector} ${text}`, () => this.run(boxOf, selector, text));
  }

  async click(selector, text) {
    const { x, y, width, height } = await this.find(selector, text);
    await this.drag({ x: x + width / 2, y: y + height / 2 });
  }

  /** Presses the mouse's button at the first point, and releases it at the last. */
  drag(...points) {
    const [first, ...others] = points.map(({ x, y }) => ({ type: "pointerMove", x: Math.round(x), y: Math.round(y) }));
    const moves = others.map((move) => ({ ...move, duration: DRAG_MS }));
    const actions = [first, { type: "pointerDown", button: 0 }, ...moves, { type: "pointerUp", button: 0 }];
    return this.#send("POST", "/actions", { actions: [{ type: "pointer", id: "mouse", actions }] });
  }

  /** Types into the focused element, while the key `held` is down. */
  type(text, held) {
    const press = (value, inner = []) => [{ type: "keyDown", value }, ...inner, { type: "keyUp", value }];
    const keys = [...text].flatMap((key) => press(key));
    const actions = held ? press(held, keys) : keys;
    return this.#send("POST", "/actions", { actions: [{ type: "key", id: "keyboard", actions }] });
  }

  async screenshot(path) {
    mkdirSync(dirname(path), { recursive: true });
    writeFileSync(path, await this.#send("GET", "/screenshot"), "base64");
  }
}
