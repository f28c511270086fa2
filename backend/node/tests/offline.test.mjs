// Ids, tokens and webhooks, which need no server.

import assert from "node:assert/strict";
import { generateKeyPairSync } from "node:crypto";
import { test } from "node:test";
import { decodeJwt, jwtVerify } from "jose";
import { Webhook as Reference } from "standardwebhooks";
import { TokenSigner, WebhookVerifier, directConversationId, internalUserId } from "../src/index.js";

const [ANA, BRUNO] = ["01ARZ3NDEKTSV4RRFFQ69G5FAV", "01BX5ZZKBKACTAV9WEVGEMMVRZ"];
const secret = "s".repeat(32);
const [OLD, NEW, OTHER] = [1, 251, 3].map((byte) => `whsec_${Buffer.alloc(32, byte).toString("base64")}`);
const BODY = JSON.stringify({ type: "user.first_seen", timestamp: 7, data: { user_id: "José" } });

test("ids are derived as on the server", () => {
  for (const user of [42, 42n, "42", "tertulia:5CFBYFH4AJ91RAB2B0JQHDQ72J"]) {
    assert.equal(internalUserId(user), "5CFBYFH4AJ91RAB2B0JQHDQ72J");
  }
  assert.equal(internalUserId("ana@example.org"), "5N8PJEF0N4MW8KFG3G7480ZVDC");
  assert.equal(internalUserId("José Ñ/1,2"), "6QMG167C5FZF1KTM981MAABWJC");
  assert.equal(internalUserId("7ZZZZZZZZZZZZZZZZZZZZZZZZZ"), "5MDBHPSH2R78SMHF2FFPXV2TKV");
  assert.equal(directConversationId(ANA, BRUNO), "6MNRABV4JAQK84KD7DKFJANS4C");
  assert.equal(directConversationId(BRUNO, ANA.toLowerCase()), "6MNRABV4JAQK84KD7DKFJANS4C");
});

test("what is no user id gets no token", async () => {
  for (const user of [undefined, null, true, {}, 4.2, 2 ** 53, "", "é".repeat(65), "a\n", "\x85", "\ud800"]) {
    await assert.rejects(new TokenSigner({ secret }).sign(user), /a user id/);
  }
});

test("a token has the claims that routers read", async () => {
  const signer = new TokenSigner({ secret, issuer: "app", kid: "k1" });
  const token = await signer.sign("🐕", {
    name: "Ana",
    sid: "phone",
    lifetimeS: 60,
    claims: { sub: "other", plan: "free" },
  });
  const { payload, protectedHeader } = await jwtVerify(token, Buffer.from(secret), {
    issuer: "app",
    audience: "tertulia",
  });
  assert.deepEqual([payload.sub, payload.name, payload.plan, payload.exp - payload.iat], ["🐕", "Ana", "free", 60]);
  assert.equal(payload.sid, "phone");
  assert.deepEqual(protectedHeader, { alg: "HS256", typ: "JWT", kid: "k1" });
  const bare = decodeJwt(await new TokenSigner({ secret, audience: null }).sign(42));
  assert.deepEqual(Object.keys(bare).sort(), ["exp", "iat", "jti", "sub"]);
});

const pem = ({ privateKey }) => privateKey.export({ type: "pkcs8", format: "pem" });

test("the key selects the algorithm", async () => {
  const pairs = {
    ES256: generateKeyPairSync("ec", { namedCurve: "P-256" }),
    RS256: generateKeyPairSync("rsa", { modulusLength: 2048 }),
    EdDSA: generateKeyPairSync("ed25519"),
  };
  for (const [algorithm, pair] of Object.entries(pairs)) {
    const token = await new TokenSigner({ privateKey: pem(pair) }).sign(42);
    assert.equal((await jwtVerify(token, pair.publicKey, { algorithms: [algorithm] })).payload.sub, "42");
  }
});

test("keys that routers would refuse are refused at once", () => {
  const p384 = pem(generateKeyPairSync("ec", { namedCurve: "P-384" }));
  for (const [options, reason] of [
    [{}, /either/],
    [{ secret, privateKey: p384 }, /either/],
    [{ secret: "short" }, /32 bytes/],
    [{ secret: p384 }, /as privateKey/],
    [{ privateKey: p384 }, /P-256/],
    [{ privateKey: pem(generateKeyPairSync("rsa", { modulusLength: 1024 })) }, /2048/],
    [{ privateKey: "jwt.key.pem" }, /content/],
  ]) {
    assert.throws(() => new TokenSigner(options), reason);
  }
});

/** Headers from the specification's own library. */
function signed(secret, body = BODY, ageS = 0) {
  const seconds = Math.floor(Date.now() / 1000) - ageS;
  const signature = new Reference(secret).sign("id_1", new Date(seconds * 1000), body);
  return { "Webhook-Id": "id_1", "Webhook-Timestamp": String(seconds), "Webhook-Signature": signature };
}

test("a webhook is accepted with any secret, among other signatures, and in each framework's form", () => {
  const verifier = new WebhookVerifier([OLD, `${NEW}\n`]);
  const expected = { id: "id_1", type: "user.first_seen", timestampMs: 7, data: { user_id: "José" } };
  const headers = signed(NEW);
  headers["Webhook-Signature"] = `v2,eA== v1,é ${headers["Webhook-Signature"]}`;
  assert.deepEqual(verifier.verify(Buffer.from(BODY), headers), expected);
  assert.deepEqual(verifier.verify(new TextEncoder().encode(BODY).buffer, new Headers(signed(OLD))), expected);
  assert.deepEqual(new WebhookVerifier(OLD, { toleranceS: 900 }).verify(BODY, signed(OLD, BODY, 600)), expected);
});

test("a request to the moderation hook is verified, and a webhook is none", () => {
  const verifier = new WebhookVerifier(OLD);
  const check = JSON.stringify({ type: "message.check", timestamp: 7, data: { content: "hi" } });
  assert.deepEqual(verifier.verifyCheck(check, signed(OLD, check)), { content: "hi" });
  assert.throws(() => verifier.verifyCheck(check, signed(OTHER, check)), /no signature/);
  assert.throws(() => verifier.verifyCheck(BODY, signed(OLD)), /not a message to check/);
});

test("forged, altered and replayed webhooks are refused", () => {
  const verifier = new WebhookVerifier(OLD);
  for (const [body, headers, message] of [
    [BODY, signed(OTHER), /no signature/],
    [`${BODY} `, signed(OLD), /no signature/],
    [BODY, { ...signed(OLD), "Webhook-Id": "id_2" }, /no signature/],
    [BODY, signed(OLD, BODY, 400), /from now/],
    [BODY, signed(OLD, BODY, -400), /from now/],
    [BODY, { ...signed(OLD), "Webhook-Timestamp": "NaN" }, /malformed/],
    [BODY, { get: "a header of this name" }, /missing/],
    ["null", signed(OLD, "null"), /not a Tertulia event/],
  ]) {
    assert.throws(() => verifier.verify(body, headers), { name: "InvalidWebhookError", message });
  }
  assert.throws(() => verifier.verify(JSON.parse(BODY), signed(OLD)), /raw body/);
  for (const secrets of [undefined, "", "whsec_", "whsec_not base64", []]) {
    assert.throws(() => new WebhookVerifier(secrets), /webhook secret/);
  }
});
