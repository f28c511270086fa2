// Runs client/vectors/encryption.json. It needs nothing of Node, so that it also runs in Hermes.

import { fromBase64 } from "../../src/crypto/bytes.js";
import { decryptFile } from "../../src/crypto/files.js";
import { franked } from "../../src/crypto/franking.js";
import { safetyNumber } from "../../src/crypto/numbers.js";
import { entryKeyOf, recoveryDeviceId, recoveryKeys, secretOf } from "../../src/crypto/recovery.js";
import { Vodozemac } from "../../src/crypto/vodozemac.js";

/** Resolves with what was computed and what the vectors expect, which must be equal. */
export async function runVectors({ pickle_key, calls, message, devices, backup }, engine) {
  const vodozemac = new Vodozemac(engine, fromBase64(pickle_key));
  const results = [];
  for (const { input } of calls) results.push(await vodozemac.attempt(...Object.entries(input)[0]));

  const { pickle } = await vodozemac.call("importMegolm", { sessionKey: message.session_key });
  const opened = await vodozemac.call("decryptMegolm", { pickle, ciphertext: message.ciphertext });
  const plaintext = JSON.parse(opened.plaintext);
  const context = { conversation: plaintext.conversation_id, sender: plaintext.sender_id };
  const { content, files } = await franked(plaintext, context, message.nonce);
  const part = async (name) => String.fromCharCode(...(await decryptFile(files[0], name, fromBase64(message.object))));

  const keys = Object.entries(devices.signing_keys).map(([id, signingKey]) => ({ id, signingKey }));
  const number = await safetyNumber(keys.map((key) => ({ user: devices.user_id, keys: [key] })));
  const entryKey = await entryKeyOf(backup.header, await secretOf(backup.recovery_key));
  const { identityKey, signingKey, fallback } = await vodozemac.call("accountFrom", await recoveryKeys(entryKey));
  const device_id = await recoveryDeviceId(JSON.stringify({ ...backup.header, replaced: undefined }));
  const recovery = { device_id, identity_key: identityKey, signing_key: signingKey, fallback_key: fallback[0].key };
  return [
    [results, content, await part("file"), await part("thumbnail"), number, recovery],
    [
      calls.map((it) => it.result),
      message.content,
      message.file,
      message.thumbnail,
      devices.number,
      backup.recovery_device,
    ],
  ];
}
