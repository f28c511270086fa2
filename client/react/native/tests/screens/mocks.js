// Stand-ins for the native side of the screens' libraries. Import it first. FlashList is real, with fixed measurements.

import { jest } from "@jest/globals";
import "react-native-gesture-handler/jestSetup";

jest.mock("react-native-keyboard-controller", () => jest.requireActual("react-native-keyboard-controller/jest"));
jest.mock(
  "react-native-safe-area-context",
  () => jest.requireActual("react-native-safe-area-context/jest/mock").default,
);
jest.mock("react-native-reanimated", () => ({
  useReducedMotion: () => true,
  // For Gesture Handler.
  default: { createAnimatedComponent: (component) => component },
  useEvent: () => undefined,
  useSharedValue: (value) => ({ value }),
}));
jest.mock("react-native-zoom-toolkit", () => ({ Gallery: "Gallery" }));
jest.mock("@shopify/flash-list/dist/recyclerview/utils/measureLayout", () => ({
  ...jest.requireActual("@shopify/flash-list/dist/recyclerview/utils/measureLayout"),
  measureParentSize: () => ({ x: 0, y: 0, width: 400, height: 900 }),
  measureFirstChildLayout: () => ({ x: 0, y: 0, width: 400, height: 0 }),
  measureItemLayout: () => ({ x: 0, y: 0, width: 400, height: 40 }),
}));
