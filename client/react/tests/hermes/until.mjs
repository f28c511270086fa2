import { select } from "tertulia-client/views";

/** Resolves at the client's first change after which `isReached`. */
export function until(client, isReached) {
  const state = select(client, () => Boolean(isReached()));
  return new Promise((resolve) => {
    const check = () => state.getSnapshot() && resolve();
    state.subscribe(check);
    check();
  });
}
