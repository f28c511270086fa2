import { useCallback, useLayoutEffect, useRef } from "react";

/** A function that keeps its identity and calls the latest `handler`, so that rows need not render for a new one. */
export function useStable<Values extends unknown[], Result>(handler: (...values: Values) => Result) {
  const latest = useRef(handler);
  useLayoutEffect(() => {
    latest.current = handler;
  });
  return useCallback((...values: Values) => latest.current(...values), []);
}
