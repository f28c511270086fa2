// The desk for moderators and support: signs a person in, and shows the screen that the address names.

import { addLayer } from "../elements/ui/layers.js";
import { Api } from "./model/api.js";
import { Names } from "./model/names.js";
import * as session from "./model/session.js";
import { frame } from "./view/frame.js";
import { signIn } from "./view/sign-in.js";
import { failureText } from "./words/failures.js";

const root = /** @type {HTMLElement} */ (document.getElementById("root"));
addLayer(document.body, new AbortController().signal);

/** A reload drops all that was read, with the timers and listeners that hold it. */
function leave(notice = "") {
  session.end(notice);
  location.reload();
}

function enter(/** @type {SignedIn} */ { token, staff }, /** @type {Ways} */ ways) {
  const api = new Api(token, (error) => leave(failureText(error)));
  const desk = {
    api,
    staff,
    names: new Names(api),
    isDevelopment: ways.development,
    moderates: staff.role !== "support",
    isAdmin: staff.role === "admin",
  };
  root.replaceChildren(frame(desk, leave));
  // A window that was left open must not go on showing what people wrote.
  setInterval(() => Date.now() > staff.expires_at_ms && leave("Your sign-in has expired."), 5_000);
}

/** @type {Ways} */
let ways = { provider: false, development: false };
let notice = session.takeNotice();
let signedIn = null;
try {
  ways = await session.ways();
  signedIn = await session.resume();
} catch (error) {
  notice = failureText(error);
}
if (signedIn) enter(signedIn, ways);
else root.replaceChildren(signIn(ways, notice, (done) => enter(done, ways)));
