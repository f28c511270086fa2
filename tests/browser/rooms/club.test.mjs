// examples/rooms/club, with its phone app in jest-expo.

import { test } from "node:test";

import { jest } from "../../mobile/commands.mjs";
import { startSite } from "./stage.mjs";

await startSite("club");

test("the announcement channel", () => jest("provider/announcements.cluster"));
