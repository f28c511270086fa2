// Who has reacted to a message, a page at a time.

import { infoOf } from "../../model/rights.js";
import { removableReactions } from "../../tertulia-client/views/index.js";
import { avatar } from "../../ui/avatar.js";
import { openDialog } from "../../ui/dialog.js";
import { button, h, iconButton, redraw, setText } from "../../ui/dom.js";
import { errorLine } from "../../ui/fields.js";
import * as icons from "../../ui/icons.js";
import { nameOf, pictureOf } from "../../words/names.js";
import { refusalText } from "../../words/refusals.js";
import { t, words } from "../../words/texts.js";

/**
 * @param {Client} client
 * @param {Conversation} conversation
 * @param {ChatEvent} message
 */
export function openReactorsDialog(client, conversation, message) {
  /** @type {{ user_id: string, emojis: string[] }[]} */
  const users = [];
  const [list, error] = [h("ul", { class: "members" }), errorLine()];
  const remove = async (/** @type {(typeof users)[number]} */ user, /** @type {string} */ emoji) => {
    setText(error, "");
    try {
      await client.removeReaction(conversation, message, emoji, user.user_id);
      user.emojis = user.emojis.filter((it) => it !== emoji);
      render();
    } catch (refusal) {
      setText(error, refusalText(refusal));
    }
  };
  const reactionsOf = (/** @type {(typeof users)[number]} */ user) => {
    const removable = removableReactions(infoOf(client, conversation), message, user.emojis);
    return user.emojis.map((emoji) =>
      h(
        "span",
        { class: "reacted" },
        h("span", {}, emoji),
        removable.includes(emoji) &&
          iconButton(words.removeReaction(emoji), icons.trash, {
            testid: "remove-reaction",
            onclick: () => remove(user, emoji),
          }),
      ),
    );
  };
  const render = () => {
    const rows = users.flatMap((user) => (user.emojis.length > 0 ? { user, name: nameOf(client, user.user_id) } : []));
    redraw(list, rows, () =>
      rows.map(({ user, name }) =>
        h(
          "li",
          { class: "reactor", testid: "reactor" },
          avatar(user.user_id, name, pictureOf(client, user.user_id)),
          h("span", { class: "titles" }, h("span", {}, name)),
          ...reactionsOf(user),
        ),
      ),
    );
  };
  const load = async () => {
    more.hidden = true;
    setText(error, "");
    try {
      const page = await client.reactors(conversation, message, { after: users.at(-1)?.user_id });
      users.push(...page.users);
      more.hidden = !page.has_more;
      setText(more, t.web.showMore);
      render();
    } catch (refusal) {
      more.hidden = false;
      setText(more, t.retry);
      setText(error, refusalText(refusal));
    }
  };
  const more = button({ class: "link", onclick: load });
  const dialog = openDialog({ title: t.whoReacted, testid: "reactors" }, list, error, more);
  dialog.addEventListener("close", client.on("change", render));
  load();
}
