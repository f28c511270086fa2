// A poll inside its bubble.

import { pollTexts, vote, votersText } from "../tertulia-client/views/index.js";
import { attempt } from "../ui/announce.js";
import { button, h, redraw, spoken } from "../ui/dom.js";
import * as icons from "../ui/icons.js";
import { t, words } from "../words/texts.js";

export class PollView {
  #in;
  #showsVoters = false;
  /** @type {[MessageRow, boolean] | undefined} */
  #last;
  element = h("div", { class: "poll", role: "group", testid: "poll" });

  constructor(/** @type {Surroundings} */ surroundings) {
    this.#in = surroundings;
  }

  /**
   * @param {MessageRow} message
   * @param {boolean} mayVote
   */
  update(message, mayVote) {
    const { poll } = message;
    if (!poll) return;
    this.#last = [message, mayVote];
    const voters = poll.options.map((it) => (this.#showsVoters ? votersText(this.#in.app.client, words, it) : ""));
    const options = poll.options.map(({ text, count, share, isChosen }) => ({ text, count, share, isChosen }));
    const { status, note } = pollTexts(words, poll);
    const focused = [...this.element.querySelectorAll("button")].findIndex((it) => it.matches(":focus"));
    this.element.ariaLabel = `${t.poll}: ${poll.question}`;
    this.element.classList.toggle("multiple", poll.multiple);
    redraw(this.element, [poll.question, options, voters, status, note, mayVote, poll.listsVoters], () => [
      h("strong", { class: "question" }, poll.question),
      h("p", { class: "about-poll", testid: "poll-status" }, status),
      ...options.flatMap((option, index) => [
        this.#option(option, index, mayVote),
        voters[index] && h("p", { class: "about-poll voters", testid: "voters" }, voters[index]),
      ]),
      note && h("p", { class: "about-poll", testid: "poll-note" }, note),
      // It keeps its room without votes, or the first vote would move the options under the pointer.
      poll.listsVoters &&
        button(
          { class: "link", disabled: poll.voterCount === 0, onclick: () => this.#toggleVoters() },
          this.#showsVoters ? t.hideVotes : t.showVotes,
        ),
    ]);
    this.element.querySelectorAll("button")[focused]?.focus({ preventScroll: true });
  }

  /**
   * @param {{ text: string, count: number, share: number, isChosen: boolean }} option
   * @param {number} index
   * @param {boolean} mayVote
   */
  #option({ text, count, share, isChosen }, index, mayVote) {
    const { app, conversation } = this.#in;
    // The second half of a double click would take the vote back.
    const onclick = (/** @type {MouseEvent} */ { detail }) =>
      detail < 2 && mayVote && this.#last && attempt(vote(app.client, conversation, this.#last[0], index));
    const state = { "aria-pressed": String(isChosen), "aria-disabled": String(!mayVote) };
    const element = button(
      { class: "poll-option", testid: "poll-option", ...state, onclick },
      h("i", { class: "mark" }, isChosen && icons.check()),
      h("span", {}, text),
      h("b", { "aria-hidden": "true" }, String(count)),
      spoken(`, ${words.votes(count)}`),
    );
    element.style.setProperty("--share", `${share * 100}%`);
    return element;
  }

  #toggleVoters() {
    this.#showsVoters = !this.#showsVoters;
    if (this.#last) this.update(...this.#last);
  }
}
