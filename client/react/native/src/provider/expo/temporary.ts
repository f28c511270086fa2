// Copies that pickers and the share sheet need. They live in one folder, which each start and sign-out empties.

import type { Libraries } from "./installed";
import { withOpenFile } from "./open-file";

/** The most characters in a file name. At four bytes each, they fit the limit of 255 bytes. */
const NAME_CHARACTERS_MAX = 60;

export class TemporaryFiles {
  readonly #fs;
  readonly #folder;

  constructor(fs: Libraries["fileSystem"]) {
    this.#fs = fs;
    this.#folder = new fs.Directory(fs.Paths.cache, "tertulia-temporary");
    try {
      this.clear();
    } catch {
      // If the removal fails, the next start tries again.
    }
  }

  clear() {
    if (this.#folder.exists) this.#folder.delete();
  }

  has(uri: string) {
    return uri.startsWith(this.#folder.uri);
  }

  /**
   * Moves a picker's copy into the folder. The user's own file stays in place, and is copied if it has a `content:`
   * URI.
   */
  async adopt(uri: string) {
    return uri.startsWith("content://") || this.#isCached(uri) ? this.own(uri) : uri;
  }

  /** Like `adopt`, but always copies the user's own file. */
  async own(uri: string) {
    this.#folder.create({ intermediates: true, idempotent: true });
    const file = new this.#fs.File(uri);
    const target = new this.#fs.File(this.#folder, Math.random().toString(36).slice(2) + safeName(file.name));
    await (this.#isCached(uri) ? file.move(target) : file.copy(target));
    return target.uri;
  }

  #isCached(uri: string) {
    return uri.startsWith(this.#fs.Paths.cache.uri);
  }

  remove(uri: string) {
    const file = this.has(uri) ? new this.#fs.File(uri) : null;
    if (file?.exists) file.delete();
  }

  /** The first bytes of a copy in the folder. Any other file is the user's own, and is refused. */
  async head(uri: string, length: number) {
    if (!this.has(uri)) throw new Error("only a temporary copy can be opened");
    return withOpenFile(this.#fs, uri, (file) => file.read(0, length));
  }

  /** Runs the image picker, and removes what it leaves behind: on iOS, the original of each video that it converts. */
  async withoutLeftovers<T>(pick: () => Promise<T>) {
    const folder = new this.#fs.Directory(this.#fs.Paths.cache, "ImagePicker");
    const list = () => (folder.exists ? folder.list() : []);
    const before = new Set(list().map((it) => it.uri));
    try {
      return await pick();
    } finally {
      for (const file of list()) if (!before.has(file.uri)) file.delete();
    }
  }

  /** A copy under the name that its sender chose. It stays until the next one, because another app may be reading it. */
  async copyAs(uri: string, name: string) {
    const folder = new this.#fs.Directory(this.#folder, "shared");
    if (folder.exists) folder.delete();
    folder.create({ intermediates: true });
    const target = new this.#fs.File(folder, safeName(name));
    await new this.#fs.File(uri).copy(target);
    return target.uri;
  }
}

function safeName(name: string) {
  const characters = [...name.replace(/[^\p{L}\p{M}\p{N} ().,+_-]/gu, "_")];
  return (
    characters
      .slice(-NAME_CHARACTERS_MAX)
      .join("")
      .replace(/^[. ]+/, "") || "file"
  );
}
