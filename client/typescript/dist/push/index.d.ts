export function push(): {
    attach: typeof Push.open;
};
export type Registration = import("./device.js").Registration;
export type PushData = import("./payload.js").PushData;
export type QuietHours = import("./push.js").QuietHours;
import { Push } from "./push.js";
export { parseNotification, withdraws } from "./payload.js";
