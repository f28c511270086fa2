import assert from "node:assert/strict";
import { test } from "node:test";

import { composes } from "../ui/dom.js";

test("an Enter that ends a composition is the input method's, in every browser", () => {
  assert.ok(composes({ isComposing: true, keyCode: 13 }));
  // Safari has ended the composition by then.
  assert.ok(composes({ isComposing: false, keyCode: 229 }));
  assert.ok(!composes({ isComposing: false, keyCode: 13 }));
});
