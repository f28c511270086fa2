/** Remembers the results that the last round used, so that the next one computes only what is new. */
export class Memo {
    nextRound(): void;
    /**
     * @template T
     * @param {string} key
     * @param {() => T} compute
     * @returns {T}
     */
    get<T>(key: string, compute: () => T): T;
    #private;
}
