// Both kits must draw every field that the views compute. This compares names in their sources, so it finds a field
// that one kit never reads.

import assert from "node:assert/strict";
import { readdirSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";

import { isBindingElement, isPropertyAccessExpression } from "@typescript/native/ast";
import { API, ModuleKind } from "@typescript/native/sync";

const ROOT = join(import.meta.dirname, "../../..");
const TYPES = [
  ...[
    "MessageRow",
    "RepliesRow",
    "Quoted",
    "Messages",
    "ConversationRow",
    "ConversationInfo",
    "ConversationList",
    "PinnedBar",
  ],
  ...[
    "Poll",
    "PollOption",
    "Place",
    "ComposerState",
    "ShownAnswer",
    "ShownApproval",
    "ToolBlock",
    "RoomInfo",
    "OpenGroupRow",
  ],
];
/** Functions whose results a kit draws. */
const FUNCTIONS = ["messageActions", "conversationActions", "composerOffers", "pollTexts", "placeTexts", "pinnedTexts"];

/** Fields that only one kit reads, each with the reason. */
const EXCEPTIONS = {
  appData: "The web gives the whole chat to the app, in the event `tertulia-chat`.",
  endsGroup: "The phone's bubbles have the same corners at the end of a run.",
  isLate: "`pollTexts` has it for both. The phone uses the name for something else.",
  number: "`pinnedTexts` has it for both. The phone uses the name for something else.",
  mayOnlyRead: "The web passes the whole chat to `mayReact`.",
  payload: "`typeOf` reads it for both.",
  reaction: "The phone uses it as a key.",
  subtitle: "The web puts it on the title's line, by `fullTitleOf`.",
  unreadableBy: "`unreadableByText` has it for both.",
  vote: "Both ask `mayVote`. The phone uses the name for its action.",
};

function namesIn(...folders) {
  const files = folders
    .flatMap((it) => readdirSync(join(ROOT, it), { recursive: true, withFileTypes: true }))
    .filter((it) => /\.(js|tsx?)$/.test(it.name));
  const names = new Set();
  const visit = (node) => {
    if (isPropertyAccessExpression(node)) names.add(node.name.text);
    if (isBindingElement(node)) names.add((node.propertyName ?? node.name)?.text);
    node.forEachChild(visit);
  };
  using api = new API();
  for (const { parentPath, name } of files) visit(api.createSourceFileFromFile(join(parentPath, name)).sourceFile);
  return names;
}

function fieldsOfViews() {
  const entry = join(ROOT, "client/typescript/dist/views/index.d.ts");
  using api = new API();
  const program = api.createProgram([entry], { strict: true, module: ModuleKind.NodeNext, types: [] });
  const checker = program.getProject().checker;
  const exported = checker.getExportsOfModule(checker.getSymbolAtLocation(program.getSourceFile(entry)));
  const symbolOf = (name) => exported.find((it) => it.name === name) ?? assert.fail(`the views have no ${name}`);
  const types = [
    ...TYPES.map((name) => checker.getDeclaredTypeOfSymbol(symbolOf(name))),
    ...FUNCTIONS.map((name) => checker.getTypeOfSymbol(symbolOf(name)).getCallSignatures()[0].getReturnType()),
  ];
  return new Set(types.flatMap((type) => type.getProperties().map((it) => it.name)));
}

test("no field of the views is read by only one kit", () => {
  const web = namesIn("web/elements/view", "web/elements/model", "web/elements/words");
  const phone = namesIn("client/react/native/src/screens", "client/react/encryption/src/screens");
  const lopsided = [...fieldsOfViews()].filter((name) => web.has(name) !== phone.has(name));
  const described = (names) => names.map((name) => `${name}: ${web.has(name) ? "web" : "phone"}`).sort();
  assert.deepEqual(described(lopsided), described(Object.keys(EXCEPTIONS)));
});
