import { expect, test } from "@jest/globals";

import { safePlaceholder } from "../../src/screens/message/files";
import { isLoneEmoji, linksOf, markupOf, plainText } from "../../src/screens/message/markup";
import * as design from "../../src/screens/style/design";
import { wordsOf } from "../../src/screens/words/context";
import { errorText, eventText } from "../../src/screens/words/sentences";
import page from "./design.cjs";

const outline = (nodes) =>
  nodes.map((it) => (typeof it === "string" ? it : `${it.tag}(${outline(it.children)})`)).join("");

test("colours, sizes and icons are the chat page's: if not, run design.cjs", () => {
  expect({ ...design }).toEqual(page);
});

test("Markdown is read as on the chat page, and everything else stays as it was typed", () => {
  expect(outline(markupOf("**a** *b* ~~c~~ `<d>`\n- e\n\n> f\n\n```js\n*g*\n```"))).toBe(
    "p(strong(a) em(b) del(c) code(<d>))li(p(e))blockquote(p(f))pre(*g*)",
  );
  for (const text of [
    "<b>a</b> &lt;",
    "# 1 of 3",
    "¯\\_(ツ)_/¯",
    "__init__",
    "![x](https://example.org/a.png)",
    "-",
    ">",
    "1.",
    "- [x] done",
  ])
    expect(plainText(text)).toBe(text);
});

test("text that would be costly to parse or to draw is one plain paragraph", () => {
  for (const text of ["*a ".repeat(5000), `${">".repeat(5000)} a`, "- a\n".repeat(4000), "a\n\n".repeat(5000)])
    expect(outline(markupOf(text))).toBe(`p(${text})`);
});

test("a link shows where it leads, and opens no other app", () => {
  expect(plainText("[bank.example](https://other.example/@bank.example)")).toBe("bank.example (other.example)");
  const text =
    "[a](javascript:x) [b](intent://x) [c](file:///x) [d](https://bank.example@other.example) www.example.org";
  expect(linksOf(markupOf(text))).toEqual(["http://www.example.org"]);
});

test("up to three emoji stand alone", () => {
  const lone = ["👍🏽", "👨‍👩‍👧‍👦 ❤️", "🇪🇸🇲🇽🇦🇷", "1️⃣"];
  expect([...lone, "", "12", "©", "ok 👍", "👍👍👍👍"].filter(isLoneEmoji)).toEqual(lone);
});

test("a placeholder reaches the native decoder at full length and with a size, or not at all", () => {
  expect(safePlaceholder("3OcRJYB4").thumbhash).toBe("3OcRJYB4".padEnd(64, "A"));
  expect([undefined, "AA==", "AAAAAAAAAAAA", "../../secret"].map(safePlaceholder).filter(Boolean)).toEqual([]);
});

test("Spanish sentences agree with their subject", () => {
  const client = { userId: "Ana", nameOf: (id) => id };
  const added = (sender_id, ...ids) =>
    eventText(client, wordsOf("es"), { kind: "joined", sender_id, members: ids.map((user_id) => ({ user_id })) });
  expect([added("Ana", "Omar", "Inés"), added("Omar", "Ana"), added("Ana", "Ana")]).toEqual([
    "Añadiste a Omar e Inés",
    "Omar te añadió",
    "Te uniste",
  ]);
});

test("unknown errors, endless sanctions and malformed locales have a text", () => {
  const t = wordsOf("not a locale");
  expect(errorText(t, { code: "constructor", message: "for developers" })).toBe(t.errorHint);
  expect(errorText(t, { moderation: { kind: "later", until_ms: 2 ** 63 } })).toMatch(
    /^That is not allowed here. This ends on/,
  );
});
