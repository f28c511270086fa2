// The chat page's service worker: the elements' notifications, and a copy of the page's own files for a load without a network.
//
// The cache is written only at installation, from a fixed list, so it never has a user's data. The list names the router's version,
// so an upgrade changes this script, and the browser installs it again.

import "../elements/service-worker/index.js";

/**
 * From bundle.mjs. `hash` covers the files whose URLs have no version.
 * @type {{ hash: string, folder: string, files: string[] }}
 */
// @ts-expect-error The bundler defines it.
const { hash, folder, files } = PAGE_FILES; // eslint-disable-line no-undef

const PREFIX = "tertulia.page.";
const CACHE = PREFIX + hash + folder;
const URLS = files.map((file) => new URL(file, location.href).href);
/** How long a slow network may hold up a file that the cache has. */
const PATIENCE_MS = 3_000;

const worker = /** @type {ServiceWorkerGlobalScope} */ (/** @type {unknown} */ (globalThis));

worker.addEventListener("install", (event) => event.waitUntil(install()));
worker.addEventListener("activate", (event) => event.waitUntil(dropOtherCaches()));
worker.addEventListener("fetch", (event) => {
  const { origin, pathname } = new URL(event.request.url);
  if (event.request.method === "GET" && URLS.includes(origin + pathname))
    event.respondWith(respond(event.request, pathname));
});

async function install() {
  const cache = await caches.open(CACHE);
  await cache.addAll(URLS);
  // During an upgrade, routers of two versions answer. The browser tries again at the next load.
  const script = await (await cache.match("/app.js", { ignoreVary: true }))?.text();
  if (!script?.includes(folder)) throw new Error("the page is of another version than its service worker");
  await worker.skipWaiting();
}

async function dropOtherCaches() {
  for (const name of await caches.keys()) if (name.startsWith(PREFIX) && name !== CACHE) await caches.delete(name);
}

/**
 * A file with a version never changes. For the others the router comes first, so an upgrade shows at the next load.
 * @param {Request} request
 * @param {string} path
 */
async function respond(request, path) {
  const cached = await caches.match(path, { cacheName: CACHE, ignoreVary: true });
  if (!cached) return fetch(request);
  if (`.${path}`.startsWith(folder)) return cached;
  /** @type {Promise<undefined>} */
  const late = new Promise((resolve) => setTimeout(resolve, PATIENCE_MS));
  const fresh = await Promise.race([fetch(request).catch(() => undefined), late]);
  return fresh && fresh.status < 500 ? fresh : cached;
}
