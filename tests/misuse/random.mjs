// The choices of one seed.

import { hash } from "node:crypto";

export class Random {
  #seed;
  #draws = 0;

  /** @param {number | string} seed */
  constructor(seed) {
    this.#seed = seed;
  }

  /** @param {number} end */
  below(end) {
    return hash("sha256", `${this.#seed}/${this.#draws++}`, "buffer").readUInt32BE() % end;
  }

  /** @param {number} percent */
  chance(percent) {
    return this.below(100) < percent;
  }

  /** @template T @param {readonly T[]} items @returns {T | undefined} */
  pick(items) {
    return items[this.below(items.length || 1)];
  }

  /** @template {{ weight?: number }} T @param {readonly T[]} items @returns {T} */
  weighted(items) {
    return this.pick(items.flatMap((item) => Array(item.weight ?? 1).fill(item)));
  }
}
