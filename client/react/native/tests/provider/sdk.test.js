import { afterEach, expect, jest, test } from "@jest/globals";

import TESTED from "../../src/provider/expo/tested-sdks.json";

jest.mock("../../src/provider/expo/installed", () => ({ installed: {} }));
afterEach(() => void (globalThis.__DEV__ = true));

/** Starts an app on this version of Expo, opens two clients' modules, and returns the warnings. */
function warningsOn(version) {
  const warn = jest.spyOn(console, "warn").mockImplementation(() => {});
  jest.resetModules();
  jest.doMock("expo/package.json", () => {
    if (!version) throw new Error("Cannot find module");
    return { version };
  });
  const { defaultModules } = jest.requireActual("../../src/provider/expo");
  for (const name of ["first", "second"]) defaultModules(name);
  const warnings = warn.mock.calls.flat();
  warn.mockRestore();
  return warnings;
}

test("an app on an untested SDK gets one warning that names the tested ones, in development only", () => {
  const next = TESTED.at(-1) + 1;
  expect(warningsOn(`${next}.0.0-preview.1`)).toEqual([
    expect.stringContaining(`Expo SDK ${next}. The tested SDKs are ${TESTED.join(", ")}.`),
  ]);
  for (const sdk of TESTED) expect(warningsOn(`${sdk}.1.5`)).toEqual([]);
  expect(warningsOn(undefined)).toEqual([]);
  globalThis.__DEV__ = false;
  expect(warningsOn(`${next}.0.0`)).toEqual([]);
});
