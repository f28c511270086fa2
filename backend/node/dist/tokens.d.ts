/** Signs with a `secret` (HS256) or a `privateKey` in PEM, whose type selects ES256, RS256 or EdDSA. */
export class TokenSigner {
    /** @param {SignerOptions} options */
    constructor({ secret, privateKey, kid, issuer, audience, lifetimeS }: SignerOptions);
    /**
     * A token for the user.
     * @param {UserId} user
     * @param {TokenOptions} [options]
     */
    sign(user: UserId, { name, team, sid, lifetimeS, claims }?: TokenOptions): Promise<string>;
    /**
     * A token for somebody without an account. It can only watch this room, which needs the setting `visitors`.
     * @param {string} conversationId
     * @param {{ lifetimeS?: number }} [options]
     */
    signVisitor(conversationId: string, { lifetimeS }?: {
        lifetimeS?: number;
    }): Promise<string>;
    #private;
}
import type { UserId } from "./types.js";
import type { TokenOptions } from "./types.js";
import type { SignerOptions } from "./types.js";
