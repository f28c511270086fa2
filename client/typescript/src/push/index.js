// `tertulia-client/push`: device registration, notification preferences, and the data of notifications.

import { Push } from "./push.js";

export { parseNotification, withdraws } from "./payload.js";

/** @typedef {import("./device.js").Registration} Registration */
/** @typedef {import("./payload.js").PushData} PushData */
/** @typedef {import("./push.js").QuietHours} QuietHours */

/** The value of the client's option `push`. */
export const push = () => ({ attach: Push.open });
