// Who has reacted to a message, a page at a time.

import { avatar } from "../ui/avatar.js";
import { openDialog } from "../ui/dialog.js";
import { button, h, redraw, setText } from "../ui/dom.js";
import { errorLine } from "../ui/fields.js";
import { nameOf, pictureOf } from "../words/names.js";
import { refusalText } from "../words/refusals.js";
import { t } from "../words/texts.js";

/**
 * @param {Client} client
 * @param {Conversation} conversation
 * @param {ChatEvent} message
 */
export function openReactorsDialog(client, conversation, message) {
  /** @type {{ user_id: string, emojis: string[] }[]} */
  const users = [];
  const [list, error] = [h("ul", { class: "members" }), errorLine()];
  const render = () => {
    const rows = users.map(({ user_id: id, emojis }) => [id, nameOf(client, id), emojis.join(" ")]);
    redraw(list, rows, () =>
      rows.map(([id, name, emojis]) =>
        h(
          "li",
          { testid: "reactor" },
          avatar(id, name, pictureOf(client, id)),
          h("span", { class: "titles" }, h("span", {}, name)),
          emojis,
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
