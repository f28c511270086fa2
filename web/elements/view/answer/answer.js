// The inside of the bubble of an agent's answer: its blocks, its sources, and how it ended.

import { KeyedList, h } from "../../ui/dom.js";
import * as icons from "../../ui/icons.js";
import { patch, shape } from "../../ui/patch.js";
import { t, words } from "../../words/texts.js";
import { BlockView, referenceShape } from "./block.js";
import { Commands, Fold } from "./controls.js";

/** @import { Reference, ShownAnswer } from "../../tertulia-client/views/index.js" */
/** @typedef {{ message: MessageRow, answer: NonNullable<MessageRow["answer"]>, shown: ShownAnswer, mentions: string[] }} AnswerProps */

export class AnswerView {
  #in;
  /** @type {AnswerProps | undefined} */
  #props;
  #redraw = () => this.#props && this.update(this.#props);
  #earlier = new Fold(this.#redraw);
  #sources = new Fold(this.#redraw);
  #commands = new Commands(this.#redraw);
  #head = h("div");
  #body = h("div", { class: "flow" });
  #foot = h("div", { class: "flow" });
  /** @type {KeyedList<import("./block.js").BlockProps>} */
  #blocks = new KeyedList(
    this.#body,
    ({ block }) => `${block.key} ${block.type}`,
    (it) => new BlockView(this.#in, it),
  );
  element = h("div", { class: "answer flow", testid: "answer" }, this.#head, this.#body, this.#foot);

  constructor(/** @type {Surroundings} */ surroundings) {
    this.#in = surroundings;
  }

  update(/** @type {AnswerProps} */ props) {
    const { shown, answer } = (this.#props = props);
    const isOpen = !shown.isFolded || this.#earlier.isOpen;
    this.element.dataset.status = answer.status;
    patch(this.#head, [shown.isFolded && this.#earlier.button(t.answer.earlier)]);
    this.#blocks.show(isOpen ? shown.blocks.map((block) => ({ ...props, block })) : []);
    patch(this.#foot, isOpen ? [this.#sourceList(shown.sources), this.#status(props)] : []);
    for (const part of [this.#head, this.#body, this.#foot])
      part.hidden = !part.querySelector(":scope > :not([hidden])");
  }

  #sourceList(/** @type {Reference[]} */ sources) {
    if (sources.length === 0) return null;
    return shape("div", { part: "sources" }, [
      this.#sources.button(words.sources(sources.length)),
      ...(this.#sources.isOpen ? sources.map(referenceShape) : []),
    ]);
  }

  #status(/** @type {AnswerProps} */ { answer, shown: { status, isBusy, canStop, canRetry } }) {
    if (!status && !canStop && !canRetry) return null;
    const [{ answers }, { conversation }] = [this.#in.app.client, this.#in];
    const look = { class: "secondary" };
    return shape("p", { class: "answer-status", "data-status": status }, [
      status && shape("span", { class: isBusy && "busy" }, [t.answer[status]]),
      canStop && this.#commands.button(look, [icons.stop, t.answer.stop], () => answers.stop(conversation, answer)),
      canRetry && this.#commands.button(look, [icons.refresh, t.retry], () => answers.retry(conversation, answer)),
    ]);
  }
}
