// scripts/phone-encryption makes vodozemac.js from the WebAssembly module.

import type { Exports, Imports } from "tertulia-web-encryption/portable";

export function instantiate(imports: Imports): Exports;
export function isTrap(error: unknown): boolean;
