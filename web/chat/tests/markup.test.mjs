import assert from "node:assert/strict";
import { test } from "node:test";

import { isLoneEmoji, markupOf, plainText } from "../model/markup.js";

/** `p(a strong(b))`. */
const outline = (nodes) =>
  nodes.map((it) => (typeof it === "string" ? it : `${it.tag}(${outline(it.children)})`)).join("");

test("emphasis, code, lists and quotes are read", () => {
  assert.equal(outline(markupOf("**a** *b* ~~c~~ `<d>`")), "p(strong(a) em(b) del(c) code(<d>))");
  assert.equal(outline(markupOf("- a\n- b\n\n> c\n\n```js\n*d*\n```")), "ul(li(a)li(b))blockquote(p(c))pre(code(*d*))");
  assert.deepEqual(
    markupOf("7. a\n3. b")[0].children.map((item) => item.attributes.value),
    ["7", "3"],
  );
});

test("what people write stays as they wrote it", () => {
  const texts = [
    "<script>alert(1)</script> &lt; &amp;",
    "# 1 of 3",
    "---",
    "a | b\n--|--\n1 | 2",
    "¯\\_(ツ)_/¯ C:\\temp\\*",
    "snake_case_name and __init__",
    "~5 to 6~ minutes",
    "[a]: https://example.org",
    "[press](javascript:alert(1)) [or](data:text/html,x) [or](/here)",
    "![x](https://example.org/tracker.png)",
    "two\nlines",
    "```call me at five",
    "```SELECT * FROM a\nWHERE b\n```",
    "~~~ hello ~~~",
    '[a](https://example.org "b")',
    "-",
    ">",
    "1.",
  ];
  const textOf = (nodes) => nodes.map((it) => (typeof it === "string" ? it : textOf(it.children))).join("");
  for (const text of texts) assert.equal(textOf(markupOf(text)), text);
});

test("a link with a label shows where it leads", () => {
  const [link, , host] = markupOf("[bank.example](https://thief.example/x)")[0].children;
  assert.deepEqual(
    [link.attributes.href, link.children, host.children[0]],
    ["https://thief.example/x", ["bank.example"], "(thief.example)"],
  );
});

test("a text that would keep the parser busy is shown unformatted, and long code is not such a text", () => {
  for (const text of [
    "*a **b ".repeat(1000) + " b** a*".repeat(1000),
    ">".repeat(16_000),
    `${"- ".repeat(8000)}x`,
    `\`\`\`\n\`\`\`\`\n${"*a ".repeat(2600)}b${" a*".repeat(2600)}\n\`\`\``,
    `http://a${")".repeat(16_000)}`,
  ]) {
    assert.deepEqual(markupOf(text), [{ tag: "p", children: [text] }]);
  }
  assert.equal(markupOf(`\`\`\`\n${"a_b(*c)\n".repeat(1000)}\`\`\``)[0].tag, "pre");
});

test("only the names that a message mentions are marked, whatever they are made of", () => {
  assert.equal(
    outline(markupOf("@ana maría, @Anabel, @a.*(b) @x", ["Ana", "Ana María", "a.*(b)"])),
    "p(span(@ana maría), @Anabel, span(@a.*(b)) @x)",
  );
});

test("up to three emoji alone are large, and digits are no emoji", () => {
  assert.deepEqual(["👩‍👩‍👧‍👦", "❤️ 🇪🇸 1️⃣", "😀😀😀😀", "12", "ok 👍", "©", ""].map(isLoneEmoji), [
    true,
    true,
    false,
    false,
    false,
    false,
    false,
  ]);
});

test("a preview is one line without marks", () => {
  assert.equal(plainText("**Plan**:\n- a\n- b"), "Plan: a b");
});
