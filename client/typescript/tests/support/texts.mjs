// Random texts that are full of markup, and the notation of client/vectors for trees.

const PIECES = [
  ...["*", "*", "**", "**", "***", "_", "__", "~", "~~", "`", "`", "``", "\\", "[", "]", "(", ")", "#", "!", "/", '"'],
  ...[" ", " ", " ", " ", "\n", "\n", "\n\n", "\n- ", "\n  - ", "\n* ", "\n+ ", "\n2. ", "\n> ", "\n## ", "\n  ", "\t"],
  ...["\n```\n", "\n```js\n", "```", "](https://t.example/p)", "](mailto:m@t.example)", " [", " **", "** ", " *", "* "],
  ...[
    "a",
    "b",
    "Zed",
    "7",
    "50",
    "é",
    "e\u0301",
    "中",
    "文",
    "한",
    "ب",
    "𝐇",
    "😀",
    "€",
    ".",
    ",",
    ":",
    "-",
    "，",
    "）",
  ],
  ...["@", " @Ana", "@all", "＠田中", " https://x.example/", "www.x.example", " +34 600 123 456", "\r\n", "\u00a0"],
];

/** An endless sequence that depends only on the seed. */
export function* randomTexts(seed) {
  const below = (limit) => {
    seed = (Math.imul(seed, 1_664_525) + 1_013_904_223) >>> 0;
    return Math.floor((seed / 2 ** 32) * limit);
  };
  for (;;) yield Array.from({ length: 1 + below(24) }, () => PIECES[below(PIECES.length)]).join("");
}

export const outline = (nodes) =>
  nodes
    .map((it) =>
      typeof it === "string" ? it : `<${it.tag}${it.value ? ` ${it.value}` : ""}>${outline(it.children)}</>`,
    )
    .join("");
