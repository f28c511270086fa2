/** @import { MessageCheck, RequestHeaders, Webhook } from "./types.js" */
export class WebhookVerifier {
    /**
     * Accepts what was signed with any of `secrets` (`whsec_…`), at most `toleranceS` before or after now.
     * @param {string | readonly string[]} secrets
     * @param {{ toleranceS?: number }} [options]
     */
    constructor(secrets: string | readonly string[], { toleranceS }?: {
        toleranceS?: number;
    });
    /**
     * The webhook in a request. Throws `InvalidWebhookError` if there is none.
     * @template [T=Webhook] the webhooks that `webhooks.events` lists
     * @param {string | Uint8Array | ArrayBuffer} body the raw body, not parsed JSON
     * @param {RequestHeaders} headers
     * @returns {T}
     */
    verify<T = Webhook>(body: string | Uint8Array | ArrayBuffer, headers: RequestHeaders): T;
    /**
     * The message in a request to the moderation hook. Throws `InvalidWebhookError` if there is none. Answer with a `Verdict`.
     * With `moderation.hook.names`, call `verify<HookRequest>` instead.
     * @param {string | Uint8Array | ArrayBuffer} body the raw body, not parsed JSON
     * @param {RequestHeaders} headers
     * @returns {MessageCheck}
     */
    verifyCheck(body: string | Uint8Array | ArrayBuffer, headers: RequestHeaders): MessageCheck;
    #private;
}
import type { Webhook } from "./types.js";
import type { RequestHeaders } from "./types.js";
import type { MessageCheck } from "./types.js";
