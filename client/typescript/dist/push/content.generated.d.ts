/** @type {checks.Shape} */
export const CONTENT_SHAPE: checks.Shape;
import * as checks from "./checks.js";
