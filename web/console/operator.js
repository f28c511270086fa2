// What an operator may do here. The token is kept for as long as the tab is open, and shown to this node alone. What
// changes the cluster is said first, and then done by a button of its own.

import { h, setText } from "./dom.js";
import { count, nodeName, parseSlots } from "./words.js";

/** @typedef {{ title?: string, text: string, fields?: Element[], action: string, isDanger?: boolean, act: () => unknown }} DialogPart */

const KEY = "tertulia-operator-token";
/** A change waits for a majority of the nodes. */
const ANSWER_WITHIN_MS = 10_000;
/** The node takes no more at a time. */
const MOVED_SLOTS_MAX = 16;

export class Operator {
  #token = sessionStorage.getItem(KEY);
  #changed;

  /**
   * `changed()` is called after each change, and whenever the token came or went.
   * @param {() => void} changed
   */
  constructor(changed) {
    this.#changed = changed;
    this.#show();
  }

  get isOn() {
    return this.#token !== null;
  }

  signIn() {
    // No other characters can be in a header.
    const rules = { autocomplete: "off", required: true, autofocus: true, pattern: "[!-~]+" };
    const field = h("input", { type: "password", testid: "token", ...rules });
    openDialog({
      title: "Operator token",
      text: "The token lets this page drain nodes, set weights, and start and abort moves. It is kept until the tab closes.",
      fields: [h("label", {}, "Token", field)],
      action: "Unlock",
      act: async () => {
        await this.#ask("GET", "console/operator", field.value);
        this.#keep(field.value);
      },
    });
  }

  signOut() {
    this.#keep(null);
  }

  /**
   * @param {number} node
   * @param {State} state
   */
  changeNode(node, state) {
    const line = state.nodes.find((it) => it.node === node);
    if (!line) return;
    const name = nodeName(node);
    const owned = count(line.slots_owned, "slot");
    const isLast = !state.nodes.some((it) => it.node !== node && it.answers && !it.draining);
    const weight = h("input", {
      type: "number",
      testid: "weight",
      min: "0.01",
      max: "16",
      step: "any",
      value: `${line.weight}`,
      required: true,
    });
    const drain = line.draining
      ? { text: `${name} is draining. If you stop that, it gets its share of the slots back.`, action: "Stop draining" }
      : {
          text: isLast
            ? `No other node is available to take the ${owned} of ${name}.`
            : `Draining hands its ${owned} to other nodes, 16 at a time, without downtime. It stays a Raft voter.`,
          action: `Drain ${name}`,
        };
    openDialog(
      {
        title: name,
        text: drain.text,
        action: drain.action,
        isDanger: !line.draining,
        act: () => this.#change({ change: line.draining ? "undrain" : "drain", node }),
      },
      {
        text: "The weight sets its share of the slots, relative to the other nodes with the same home store.",
        fields: [h("label", {}, "Weight", weight)],
        action: "Set the weight",
        act: () => this.#change({ change: "weight", node, weight: weight.valueAsNumber }),
      },
    );
  }

  /**
   * @param {MoveLine} line
   * @param {State} state
   */
  abort(line, state) {
    const source = state.stores.find((store) => store.store === line.source)?.name;
    openDialog({
      title: `Abort move ${line.move}?`,
      text: `The slots stay in store ${source}. The partial copy is deleted.`,
      action: "Abort the move",
      isDanger: true,
      act: () => this.#change({ change: "abort", move: line.move }),
    });
  }

  /**
   * `slot`: the one that is looked at, or `null`.
   * @param {number | null} slot
   * @param {State} state
   */
  move(slot, state) {
    const slots = h("input", {
      testid: "slots",
      value: slot === null ? "" : `${slot}`,
      placeholder: "3,17,40-47",
      required: true,
      autocomplete: "off",
    });
    // The likely ones first: slots of another store may be typed in place of the chosen one.
    /** @param {StoreLine} store */
    const isHere = (store) => slot !== null && store.store === state.slots.store[slot];
    const open = state.stores.filter((store) => !store.draining);
    const targets = [...open.filter((store) => !isHere(store)), ...open.filter(isHere)];
    const options = targets.map(({ store, name }) => h("option", { value: `${store}` }, name));
    const target = h("select", { testid: "target", required: true }, ...options);
    openDialog({
      title: "Move slots to another store",
      text:
        "The slots stay in service while they are copied. Writes then pause for some tens of milliseconds. " +
        `To move more than ${MOVED_SLOTS_MAX}, use tertuliactl move or rebalance.`,
      fields: [h("label", {}, "Slots", slots), h("label", {}, "To store", target)],
      action: "Move them",
      act: () => {
        const wanted = parseSlots(slots.value);
        if (wanted === null) throw new Error("Write slots as 3,17,40-47.");
        if (wanted.length > MOVED_SLOTS_MAX) throw new Error(`The console moves at most ${MOVED_SLOTS_MAX} slots.`);
        return this.#change({ change: "move", slots: wanted, store: Number(target.value) });
      },
    });
  }

  /** @param {object} change */
  async #change(change) {
    await this.#ask("POST", "console/changes", this.#token, change);
    this.#changed();
  }

  /**
   * Throws what the node says against it.
   * @param {string} method
   * @param {string} path
   * @param {string | null} token
   * @param {object} [body]
   */
  async #ask(method, path, token, body) {
    /** @type {Record<string, string>} */
    const headers = { authorization: `Bearer ${token}` };
    if (body) headers["content-type"] = "application/json";
    const signal = AbortSignal.timeout(ANSWER_WITHIN_MS);
    let answer;
    try {
      answer = await fetch(path, { method, headers, body: body && JSON.stringify(body), signal });
    } catch {
      throw new Error("The node did not answer. Check the timeline to see whether the change was made.");
    }
    if (answer.ok) return;
    const { reason } = await answer.json().catch(() => ({}));
    if (answer.status === 401 && token === this.#token) this.#keep(null);
    throw new Error(sentence(reason ?? `The node answered with status ${answer.status}.`));
  }

  /** @param {string | null} token */
  #keep(token) {
    this.#token = token;
    if (token === null) sessionStorage.removeItem(KEY);
    else sessionStorage.setItem(KEY, token);
    this.#show();
    this.#changed();
  }

  #show() {
    document.body.classList.toggle("is-operator", this.isOn);
  }
}

/** @param {string} text */
const sentence = (text) => text[0].toUpperCase() + text.slice(1) + (/[.?!]$/.test(text) ? "" : ".");

/**
 * A window over the page with one form for each thing that can be done in it: `{ title, text, fields, action, isDanger,
 * act }`. It closes when `act` is through, and says what it throws. Escape closes it, as does a click beside it.
 * @param {DialogPart[]} parts
 */
function openDialog(...parts) {
  const [{ title }] = parts;
  const dialog = h("dialog", { class: "dialog", testid: "dialog", "aria-label": title });
  const cancel = h("button", { type: "button", class: "secondary", onclick: () => dialog.close() }, "Cancel");
  const forms = parts.map((part) => form(part, () => dialog.close()));
  dialog.append(h("h2", {}, title), ...forms, h("footer", {}, cancel));
  dialog.addEventListener("pointerdown", ({ target, clientX: x, clientY: y }) => {
    const box = dialog.getBoundingClientRect();
    const isBeside = x < box.left || x > box.right || y < box.top || y > box.bottom;
    if (target === dialog && isBeside) dialog.close();
  });
  dialog.addEventListener("close", () => dialog.remove());
  document.body.append(dialog);
  dialog.showModal();
  // What cannot be taken back is not one key away.
  if (parts[0].isDanger) cancel.focus();
}

/** @type {(part: DialogPart, close: () => void) => HTMLFormElement} */
function form({ text, fields = [], action, isDanger = false, act }, close) {
  const error = h("p", { class: "bad-text", role: "alert" });
  const button = h("button", { class: isDanger ? "primary danger" : "primary", testid: "do" }, action);
  /** @param {Event} event */
  const submit = async (event) => {
    event.preventDefault();
    button.disabled = true;
    setText(error, "");
    try {
      await act();
      close();
    } catch (failed) {
      setText(error, /** @type {Error} */ (failed).message);
    }
    button.disabled = false;
  };
  return h("form", { onsubmit: submit }, h("p", {}, text), ...fields, error, button);
}
