// This package's own module for iOS, in ios/. Expo Go lacks it, and so does an app that excludes it from autolinking.

import { installed } from "./installed";

interface TertuliaModule {
  beginBackgroundTime(id: string): Promise<void>;
  endBackgroundTime(id: string): Promise<void>;
  /** Shows a file in Quick Look. Resolves with `false` if it cannot. */
  preview(uri: string): Promise<boolean>;
}

export const nativeModule = installed.expo?.requireOptionalNativeModule?.<TertuliaModule>("Tertulia") ?? undefined;

export const keepAwake =
  nativeModule &&
  (() => {
    // The id is random, because a counter would restart after a reload while the native side keeps its ids.
    const id = Math.random().toString(36).slice(2);
    nativeModule.beginBackgroundTime(id).catch(console.warn);
    return () => void nativeModule.endBackgroundTime(id).catch(console.warn);
  });
