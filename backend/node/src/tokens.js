// Tokens with which the app's users sign in.

import { createPrivateKey, createSecretKey, randomBytes } from "node:crypto";
import { SignJWT } from "jose";
import { teamText, userText } from "./ids.js";

/** @import { SignerOptions, TokenOptions, UserId } from "./types.js" */

const SECRET_BYTES_MIN = 32;
const RSA_BITS_MIN = 2048;

/** Signs with a `secret` (HS256) or a `privateKey` in PEM, whose type selects ES256, RS256 or EdDSA. */
export class TokenSigner {
  #key;
  #header;
  #claims;
  #lifetimeS;

  /** @param {SignerOptions} options */
  constructor({ secret, privateKey, kid, issuer, audience = "tertulia", lifetimeS = 3600 }) {
    const material = secret ?? privateKey;
    if (material == null || (secret != null && privateKey != null))
      throw new TypeError("pass either secret or privateKey");
    const { alg, key } = (secret == null ? fromPem : fromSecret)(Buffer.from(material));
    this.#key = key;
    this.#header = { alg, typ: "JWT", kid };
    this.#claims = { iss: issuer, aud: audience ?? undefined };
    this.#lifetimeS = lifetimeS;
  }

  /**
   * A token for the user.
   * @param {UserId} user
   * @param {TokenOptions} [options]
   */
  async sign(user, { name, team, sid, lifetimeS, claims } = {}) {
    const membership = team == null ? {} : { team: teamText(team) };
    return this.#sign({ name, sid, ...membership, ...claims, sub: userText(user) }, lifetimeS);
  }

  /**
   * A token for somebody without an account. It can only watch this room, which needs the setting `visitors`.
   * @param {string} conversationId
   * @param {{ lifetimeS?: number }} [options]
   */
  async signVisitor(conversationId, { lifetimeS } = {}) {
    return this.#sign({ tertulia_room: conversationId }, lifetimeS);
  }

  #sign(/** @type {object} */ claims, lifetimeS = this.#lifetimeS) {
    const iat = Math.floor(Date.now() / 1000);
    const payload = {
      ...this.#claims,
      iat,
      exp: iat + lifetimeS,
      jti: randomBytes(12).toString("base64url"),
      ...claims,
    };
    return new SignJWT(payload).setProtectedHeader(this.#header).sign(this.#key);
  }
}

function fromSecret(/** @type {Buffer} */ secret) {
  if (secret.includes("-----BEGIN")) throw new RangeError("secret holds a PEM key: pass it as privateKey");
  if (secret.length < SECRET_BYTES_MIN) throw new RangeError(`secret needs at least ${SECRET_BYTES_MIN} bytes`);
  return { alg: "HS256", key: createSecretKey(secret) };
}

function fromPem(/** @type {Buffer} */ pem) {
  let key;
  try {
    key = createPrivateKey(pem);
  } catch (cause) {
    throw new RangeError("privateKey must be the content of an unencrypted private key in PEM", { cause });
  }
  const { namedCurve, modulusLength = 0 } = key.asymmetricKeyDetails ?? {};
  if (namedCurve === "prime256v1") return { alg: "ES256", key };
  if (key.asymmetricKeyType === "rsa" && modulusLength >= RSA_BITS_MIN) return { alg: "RS256", key };
  if (key.asymmetricKeyType === "ed25519") return { alg: "EdDSA", key };
  throw new RangeError(`privateKey must be P-256, Ed25519, or RSA of at least ${RSA_BITS_MIN} bits`);
}
