// The composer's rules are tested with `tertulia-client/views`.

import assert from "node:assert/strict";
import { test } from "node:test";

import { useComposer, useComposerActions } from "tertulia-react";

import { DIRECT, hook, stage } from "./stage.mjs";

test("both hooks share one composer, whose draft is stored when the last of them unmounts", async (t) => {
  const { client, conversation } = await (await stage(t)).showing("question");
  await client.stop();
  const [field, actions] = [useComposer, useComposerActions].map((useIt) => hook(t, client, () => useIt(DIRECT)));
  actions.now.reply(client.preview(conversation));
  actions.now.setText("answer");
  assert.deepEqual([field.now.text, field.now.replyTo.text], ["answer", "question"]);
  field.unmount();
  assert.equal(conversation.kept.draft, "");
  actions.unmount();
  assert.equal(conversation.kept.draft, "answer");
});
