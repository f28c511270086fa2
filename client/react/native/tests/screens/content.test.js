import { execFileSync } from "node:child_process";
import { readFileSync } from "node:fs";

import { expect, jest, test } from "@jest/globals";
import { eventText, filesOf, summaryOf } from "tertulia-client/views";

import { safePlaceholder } from "../../src/screens/message/files";
import { chatPath, placeOfLink } from "../../src/screens/navigation/places";
import * as design from "../../src/screens/style/design";
import { themeOf } from "../../src/screens/style/theme";
import { decodeWaveform, encodeWaveform } from "../../src/screens/voice/waveform";
import { wordsOf } from "../../src/screens/words/context";
import en from "tertulia-client/texts/en.json";
import es from "tertulia-client/texts/es.json";
import { errorText } from "../../src/screens/words/sentences";
import page from "./design.cjs";

const read = (path) => readFileSync(require.resolve(path), "utf8");

test("colours, sizes, icons and emoji are the chat page's: if not, run design.cjs", () => {
  expect({ ...design }).toEqual(page);
  expect(read("../../src/screens/vendor/emoji.ts")).toBe(read("../../../../../web/elements/vendor/emoji.js"));
});

test("a placeholder hash reaches the native decoder only if it is complete and has a size", () => {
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

test("an unknown error or a never-ending sanction is still described, even with a malformed locale", () => {
  const t = wordsOf("not a locale");
  expect(errorText(t, { code: "constructor", message: "for developers" })).toBe(t.errorHint);
  expect(errorText(t, { moderation: { kind: "later", until_ms: 2 ** 63 } })).toMatch(
    /^That is not allowed here. This ends on/,
  );
});

test("every built-in text with arguments can be formatted", () => {
  const warned = jest.spyOn(console, "warn");
  for (const [locale, source] of Object.entries({ en, es })) {
    for (const [key, text] of Object.entries(source).filter(([, it]) => /\{/.test(it)))
      expect([key, wordsOf(locale)[key]("1", "2", "3")]).toEqual([key, expect.not.stringContaining(text)]);
  }
  expect(warned).not.toHaveBeenCalled();
  expect([wordsOf("es").lastSeenToday("1:05"), wordsOf("en").timerOn(null, "1 day", "reading")]).toEqual([
    "última vez a la 1:05",
    "You set messages to disappear 1 day after reading",
  ]);
});

test("a translation is JSON with its language's plurals, and a faulty text falls back", () => {
  const warned = jest.spyOn(console, "warn").mockImplementation(() => {});
  const t = wordsOf("pl-PL", {
    replies: "{count, plural, one {# odpowiedź} few {# odpowiedzi} other {# innych}}",
    members: "{cont} członków",
    others: (count) => `jeszcze ${count}`,
    errors: { bad_request: "Odrzucono" },
  });
  expect([1, 22, 25].map((it) => t.replies(it))).toEqual(["1 odpowiedź", "22 odpowiedzi", "25 innych"]);
  expect([t.members(2), t.others(2), t.errors.bad_request, t.errors.full]).toEqual([
    "2 members",
    "jeszcze 2",
    "Odrzucono",
    en.errors.full,
  ]);
  expect(warned).toHaveBeenCalledTimes(1);
  warned.mockRestore();
});

test("times use the phone's 24-hour setting, sizes round up to the next unit, and old dates show the year", () => {
  const noon = new Date(2020, 11, 24, 16, 36).getTime();
  const { format } = wordsOf("en-US", {}, { uses24HourClock: true });
  expect([format.clock(noon), format.size(999_960), format.size(999_900)]).toEqual(["16:36", "1 MB", "999.9 kB"]);
  expect(format.lastSeen(noon, noon / 86_400_000 + 730)).toBe("last seen on Dec 24, 2020");
});

test("only the back end's data makes a typed message, unless the type is open to users", () => {
  const preview = (data) => data.text.toUpperCase();
  const t = wordsOf("en", {}, {}, { messageTypes: { offer: { preview }, poll: { preview, fromUsers: true } } });
  const summaries = [
    { appData: { type: "offer", text: "real" } },
    { custom: { type: "offer", text: "forged" } },
    { custom: { type: "poll", text: "lunch" } },
    { custom: { type: "poll" } },
    { custom: { type: "constructor" } },
  ].map((it) => summaryOf(t, { text: "**text**", ...it }));
  expect(summaries).toEqual(["REAL", "text", "LUNCH", "text", "text"]);
  expect(summaryOf(wordsOf("en", {}, {}, { markup: false }), { text: "**text**" })).toBe("**text**");
});

test("a picture is hidden from the files only if it is a video's thumbnail or a link card's picture", () => {
  const file = (content_type, more) => ({ name: "a", content_type, ...more });
  const attachments = [
    file("video/mp4"),
    file("image/jpeg", { thumbnail_of: 0 }),
    file("image/png", { thumbnail_of: 2 }),
    file("application/pdf", { thumbnail_of: 0 }),
    file("image/heif"),
  ];
  const shown = filesOf({ attachments, link: { picture: 4 } });
  expect(shown.map((it) => [it.index, it.thumbnail?.index])).toEqual([
    [0, 1],
    [2, undefined],
    [3, undefined],
  ]);
});

test("a waveform keeps its peaks, and a malformed one is silence", () => {
  const levels = Array.from({ length: 1000 }, (_, at) => Number(at === 999));
  expect(decodeWaveform(encodeWaveform(levels)).slice(-2)).toEqual([0, 1]);
  expect(decodeWaveform("not base64!")).toEqual([]);
});

test("an app's accent replaces the built-in tints", () => {
  const { colors } = themeOf("light", false, { light: { accent: "#0b66a8", mine: "#dcecf9" } });
  expect([colors.selected, colors.accentStrong]).toEqual(["#dcecf9", "#0b66a8"]);
});

test("chat and thread links are recognised, and other links are ignored", () => {
  const id = "01JDDDDDDDDDDDDDDDDDDDDDDD";
  const links = [
    `tertulia://chat/${id}`,
    `https://shop.example/chat/${id}/thread/${id}?a`,
    `shop://item?next=/chat/${id}`,
  ];
  expect(links.map(placeOfLink).map((it) => it && chatPath(it))).toEqual([
    `/chat/${id}`,
    `/chat/${id}/thread/${id}`,
    null,
  ]);
});

test("the reference of props is current: if not, run reference.cjs", () => {
  const text = execFileSync("node", ["-p", "require(process.argv[1]).text", require.resolve("./reference.cjs")]);
  expect(String(text)).toBe(`${read("../../../../../docs/reference/components.md")}\n`);
});

test("what a translation tool exports as null stays English", () => {
  const t = wordsOf("de", { back: null, lastSeenToday: null, members: "", errors: { too_large: null }, chats: "" });
  expect([t.back, t.members(2), t.errors.too_large, t.chats]).toEqual([
    en.back,
    "2 members",
    en.errors.too_large,
    en.chats,
  ]);
  expect(t.lastSeenToday("9:00")).toContain("9:00");
});
