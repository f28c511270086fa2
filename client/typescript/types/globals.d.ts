// What the client takes for granted of the place where it runs: timers, a console, and nothing of a browser or of Node.
// Checking against this, and not against `lib.dom`, is what shows it. What may be missing is looked up in `environment.js`.

declare function setTimeout(action: () => void, delayMs: number): { readonly timer: unique symbol };
declare function clearTimeout(timer: ReturnType<typeof setTimeout> | undefined): void;
declare function queueMicrotask(action: () => void): void;
declare const console: { warn(...parts: unknown[]): void; error(...parts: unknown[]): void };

// For `files/node.js` only.
declare module "node:fs";
declare module "node:fs/promises";
declare module "node:http";
declare module "node:https";
declare module "node:path";
declare module "node:stream/promises";
declare module "node:url";
