// What the provider uses of expo-file-system, on real files and the real network.

import fs from "node:fs";
import path from "node:path";
import { fileURLToPath, pathToFileURL } from "node:url";

export function fileSystem(root) {
  class Entry {
    constructor(first, ...names) {
      this.path = path.join(first.path ?? fileURLToPath(first.replace("content://documents", "file://")), ...names);
      this.name = path.basename(this.path);
      this.uri = pathToFileURL(this.path).href;
    }
    get exists() {
      return fs.existsSync(this.path);
    }
    delete() {
      fs.rmSync(this.path, { recursive: true });
    }
  }

  class Directory extends Entry {
    uri = `${pathToFileURL(this.path).href}/`;
    create({ idempotent, intermediates }) {
      if (this.exists && !idempotent) throw new Error("it already exists");
      fs.mkdirSync(this.path, { recursive: intermediates });
    }
    list() {
      return fs.readdirSync(this.path).map((name) => new File(this, name));
    }
  }

  class File extends Entry {
    get size() {
      return fs.statSync(this.path).size;
    }
    async copy(target, { overwrite } = {}) {
      fs.copyFileSync(this.path, target.path, overwrite ? 0 : fs.constants.COPYFILE_EXCL);
    }
    async move(target) {
      fs.renameSync(this.path, target.path);
    }
    async upload(url, { httpMethod = "POST", headers, onProgress }) {
      const { status } = await fetch(url, { method: httpMethod, headers, body: fs.readFileSync(this.path) });
      onProgress({ bytesSent: this.size });
      return { status };
    }
    static async downloadFileAsync(url, target, { onProgress }) {
      const response = await fetch(url);
      if (!response.ok) throw new Error(`Unable to download a file: response has status ${response.status}`);
      fs.writeFileSync(target.path, new Uint8Array(await response.arrayBuffer()));
      onProgress({ bytesWritten: target.size });
    }
  }

  const [cache, document] = ["cache", "document"].map((name) => new Directory({ path: root }, name));
  for (const folder of [cache, document]) folder.create({ idempotent: true, intermediates: true });
  return { File, Directory, Paths: { cache, document } };
}
