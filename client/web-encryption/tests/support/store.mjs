// A key store in memory, which several tabs can share.

export class Profile {
  records = new Map();
  /** Throws in place of a write, if it is set. */
  writeError = null;
  #locks = new Map();
  #tabs = new Set();

  /** The profile as a backup of this moment has it. */
  copy() {
    return Object.assign(new Profile(), { records: new Map(this.records) });
  }

  tab() {
    const listeners = [];
    this.#tabs.add(listeners);
    const turn = () => new Promise(setImmediate);
    return {
      get: async (key) => turn().then(() => this.records.get(key)),
      keys: async (prefix, limit) =>
        [...this.records.keys()]
          .filter((key) => key.startsWith(prefix))
          .sort()
          .slice(0, limit),
      write: async (changes) => {
        await turn();
        if (this.writeError) throw this.writeError;
        for (const [key, value] of changes)
          value === undefined ? this.records.delete(key) : this.records.set(key, value);
      },
      exclusive: (lock, work) => {
        const result = (this.#locks.get(lock) ?? Promise.resolve()).then(work);
        this.#locks.set(
          lock,
          result.catch(() => {}),
        );
        return result;
      },
      tell: (note) => {
        for (const tab of this.#tabs)
          if (tab !== listeners) setImmediate(() => tab.forEach((listener) => listener(note)));
      },
      listen: (listener) => listeners.push(listener),
      close: () => this.#tabs.delete(listeners),
    };
  }
}
