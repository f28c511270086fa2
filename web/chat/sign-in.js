// The first screen: a name is all it takes.

import { h, setText } from "../elements/ui/dom.js";
import { errorLine, field } from "../elements/ui/fields.js";
import { REFUSED } from "./accounts.js";

const TEAM_HINT = "If the cluster has teams, add ?team=NAME to this page's address. A user stays in their first team.";

/**
 * @param {string} message why the user is here again
 * @param {(name: string) => Promise<void>} [signIn] absent without a development sign-in
 * @param {string} [team]
 */
export function signInView(message, signIn, team) {
  const input = h("input", {
    type: "text",
    name: "name",
    maxlength: 32,
    autocomplete: "username",
    spellcheck: "false",
    placeholder: "Ana",
    required: true,
    dir: "auto",
    testid: "login-name",
  });
  const error = errorLine("login-error");
  const submit = h("button", { class: "primary", testid: "login-submit" }, "Start chatting");
  const hint = h("small", { testid: "login-hint" }, TEAM_HINT);
  const showError = (/** @type {string} */ text) => {
    setText(error, text);
    hint.hidden = text !== REFUSED;
  };
  showError(message);
  const onsubmit = async (/** @type {Event} */ event) => {
    event.preventDefault();
    submit.disabled = true;
    showError("");
    try {
      await signIn?.(input.value);
    } catch (refusal) {
      showError(/** @type {Error} */ (refusal).message);
      submit.disabled = false;
      input.focus();
    }
  };
  document.title = "Tertulia";
  return h(
    "main",
    { class: "centred" },
    h("img", { src: "/favicon.svg", alt: "", width: 56, height: 56 }),
    h("h1", {}, "Tertulia"),
    h(
      "p",
      { class: "quiet" },
      signIn
        ? `This is a development sign-in${team ? ` to the team “${team}”` : ""}: any name will do.`
        : "Open this page from your app, which signs you in with a link that ends in #token=…",
    ),
    signIn ? h("form", { class: "card form", onsubmit }, field("Your name", input), error, hint, submit) : error,
  );
}
