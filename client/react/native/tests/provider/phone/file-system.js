// What the provider uses of expo-file-system, on real files and the real network. Reads and writes are asynchronous, as from SDK 58.

import fs from "node:fs";
import path from "node:path";
import { setImmediate } from "node:timers";
import { fileURLToPath, pathToFileURL } from "node:url";

const later = () => new Promise((resolve) => setImmediate(resolve));

export function fileSystem(root, phone) {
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
    get contentUri() {
      return `content://app${this.path}`;
    }
    create({ overwrite }) {
      fs.writeFileSync(this.path, "", { flag: overwrite ? "w" : "wx" });
    }
    async write(bytes) {
      await later();
      fs.writeFileSync(this.path, bytes);
    }
    async bytes() {
      return Uint8Array.from(fs.readFileSync(this.path));
    }
    open(mode) {
      const descriptor = fs.openSync(this.path, { rw: "r+" }[mode]);
      return {
        offset: 0,
        size: this.size,
        async readBytes(length) {
          await later();
          const bytes = new Uint8Array(length);
          return bytes.slice(0, fs.readSync(descriptor, bytes, 0, length, this.offset));
        },
        async writeBytes(bytes) {
          await later();
          if (phone.isDiskFull) throw new Error("No space left on device");
          fs.writeSync(descriptor, bytes, 0, bytes.length, this.offset);
        },
        close: () => fs.closeSync(descriptor),
      };
    }
    async copy(target, { overwrite } = {}) {
      fs.copyFileSync(this.path, target.path, overwrite ? 0 : fs.constants.COPYFILE_EXCL);
    }
    async move(target) {
      fs.renameSync(this.path, target.path);
    }
    async upload(url, { httpMethod = "POST", headers, signal, onProgress }) {
      await phone.beforeUpload?.();
      if (signal.aborted) throw new Error("the upload was cancelled");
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
  return { File, Directory, FileMode: { ReadWrite: "rw" }, Paths: { cache, document } };
}
