// examples/matching: the phone app with its Flask back end.

import "../screens/mocks";
import { phone } from "./phone";

import { afterAll, expect, jest, test } from "@jest/globals";
import { fireEvent, render, screen, waitFor } from "@testing-library/react-native";
import { spawn } from "node:child_process";
import { createHmac, randomBytes } from "node:crypto";
import path from "node:path";
import "tertulia-react-native/screens"; // compiled here, outside the test's time limit

import { connect, url } from "./cluster";
import { becomes, textsOf } from "./mount";

const SECRET = randomBytes(32).toString("base64");
let flask;
afterAll(() => flask?.kill());

function startBackEnd() {
  const env = {
    ...process.env,
    PYTHONPATH: "backend/python/src",
    JWT_SECRET_KEY: SECRET,
    TERTULIA_WEBHOOK_SECRET: `whsec_${SECRET}`,
    DATABASE: `${phone.root}/app.db`,
  };
  const words = "-B -m flask --app examples/matching/app.py run --port 0".split(" ");
  flask = spawn("target/backend-tools/venv/bin/python3", words, { cwd: path.join(__dirname, "../../../../.."), env });
  let log = "";
  flask.stderr.on("data", (chunk) => (log += chunk));
  return waitFor(() => {
    expect(log).toContain("Press CTRL+C");
    return /http:\/\/127\.0\.0\.1:\d+/.exec(log)[0];
  });
}

function appToken(name) {
  const parts = [{ alg: "HS256" }, { sub: name, name, email: `${name}@example.org` }];
  const signed = parts.map((it) => Buffer.from(JSON.stringify(it)).toString("base64url")).join(".");
  return `${signed}.${createHmac("sha256", SECRET).update(signed).digest("base64url")}`;
}

const press = async (name) => fireEvent.press(await screen.findByRole("button", { name, disabled: false }));
const type = async (label, text) => fireEvent.changeText(await screen.findByLabelText(label), text);

test("the matching app opens a chat on a match, and removes its composer on an unmatch", async () => {
  const appUrl = await startBackEnd();
  const [ana, bea] = ["ana", "bea"].map((name) => name + randomBytes(4).toString("hex"));
  const asBea = async (method, path) =>
    (await fetch(appUrl + path, { method, headers: { authorization: `Bearer ${appToken(bea)}` } })).json();
  const beaClient = await connect({ userId: bea, ...(await asBea("POST", "/chat/token")) });
  await asBea("PUT", `/likes/${ana}`);

  Object.assign(process.env, {
    EXPO_PUBLIC_TERTULIA_URL: url,
    EXPO_PUBLIC_APP_URL: appUrl,
    EXPO_PUBLIC_APP_USER: ana,
    EXPO_PUBLIC_APP_TOKEN: appToken(ana),
  });
  const App = jest.requireActual("../../../../../examples/matching/phone/App").default;
  await render(<App />);
  await type("Person", bea);
  expect(phone.prompts).toBe(0);
  await press("Like");
  await press(new RegExp(`^${bea}`));
  await type("Message", "Coffee?");
  await press("Send");
  await becomes(() => [textsOf(beaClient, beaClient.direct(ana)), phone.prompts], [["You matched!", "Coffee?"], 1]);

  await press("Back");
  await type("Person", bea);
  await press("Unmatch");
  await press(new RegExp(`^${bea}`));
  await screen.findAllByText(/This match has ended/);
  await becomes(() => screen.queryAllByLabelText("Message").length, 0);
});
