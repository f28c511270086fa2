// tests/cluster/tests/web/mobile.rs runs this file.

import { test } from "node:test";

import { jest } from "./commands.mjs";

test("the provider", () => jest("provider/online.cluster"));
test("the matching app", () => jest("provider/matching.cluster"));
