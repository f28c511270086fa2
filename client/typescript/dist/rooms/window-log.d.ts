export class WindowLog extends Log {
    /** @param {import("./window.js").MessageWindow} window */
    constructor(window: import("./window.js").MessageWindow);
    window: import("./window.js").MessageWindow;
    /** Call it after each change of the window. */
    update(): void;
    #private;
}
import { Log } from "../model/log.js";
