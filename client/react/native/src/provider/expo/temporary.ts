// Copies that pickers and the share sheet need. They live in one folder, which each start and sign-out empties.

import type { Libraries } from "./installed";

/** At four bytes each, these fit the 255 bytes of a file name. */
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
      // The next start tries again.
    }
  }

  clear() {
    if (this.#folder.exists) this.#folder.delete();
  }

  has(uri: string) {
    return uri.startsWith(this.#folder.uri);
  }

  /** Moves a picker's copy into the folder. The user's own file stays, and is copied if Android only lends it. */
  async adopt(uri: string) {
    const isLent = uri.startsWith("content://");
    if (!isLent && !uri.startsWith(this.#fs.Paths.cache.uri)) return uri;
    this.#folder.create({ intermediates: true, idempotent: true });
    const file = new this.#fs.File(uri);
    const target = new this.#fs.File(this.#folder, Math.random().toString(36).slice(2) + safeName(file.name));
    await (isLent ? file.copy(target) : file.move(target));
    return target.uri;
  }

  remove(uri: string) {
    const file = this.has(uri) ? new this.#fs.File(uri) : null;
    if (file?.exists) file.delete();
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
