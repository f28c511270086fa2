//! The module's calls, each a few lines around vodozemac. `src/crypto/vodozemac.js` has the types of their results.
//!
//! Keys, signatures and messages are base64. A result is `null` if vodozemac rejects input from another device.

use serde::Deserialize;
use serde_json::{Value, json};
use vodozemac::{
    Curve25519PublicKey, Ed25519PublicKey, Ed25519Signature, KeyId, base64_decode, base64_encode,
    megolm::{
        self, DecryptionError, ExportedSessionKey, GroupSession, GroupSessionPickle, InboundGroupSession,
        InboundGroupSessionPickle, MegolmMessage,
    },
    olm::{self, Account, AccountPickle, OlmMessage, Session, SessionPickle},
};
use zeroize::Zeroizing;

use crate::account::StoredAccount;

/// The pickle key, and the call.
#[derive(Deserialize)]
pub struct Request([u8; 32], Call);

#[derive(Deserialize)]
#[serde(rename_all = "camelCase", rename_all_fields = "camelCase")]
enum Call {
    NewAccount {},
    // The private keys of a recovery device.
    AccountFrom { signing: [u8; 32], identity: [u8; 32], fallback: [u8; 32] },
    RenewKeys { account: String, are_published: bool, one_time_keys: usize, has_new_fallback: bool },
    Sign { account: String, messages: Vec<String> },
    IsSigned { message: String, key: String, signature: String },
    IsIdentityKey { key: String },
    BeginOlm { account: String, identity_key: String, one_time_key: String },
    InspectOlm { message: Olm },
    // `other_keys` are ids of one-time keys that the message does not use.
    AcceptOlm { account: String, message: Olm, other_keys: Vec<String> },
    EncryptOlm { pickle: String, plaintext: String },
    DecryptOlm { pickle: String, message: Olm },
    NewMegolm {},
    EncryptMegolm { pickle: String, plaintext: String },
    InspectMegolm { ciphertext: String },
    DecryptMegolm { pickle: String, ciphertext: String },
    ImportMegolm { session_key: String },
    ExportMegolm { pickle: String, index: u32 },
    MergeMegolm { pickle: String, other: String },
}

#[derive(Deserialize)]
struct Olm {
    kind: usize,
    body: String,
}

enum Failure {
    /// The input from another device is not valid.
    Rejected,
    /// The pickle key does not open a pickle.
    WrongKey,
}

/// Returns `{"ok": RESULT}` or `{"error": CODE}`.
pub fn answer(request: &[u8]) -> Vec<u8> {
    let answer = match serde_json::from_slice(request) {
        Ok(Request(key, call)) => match Pickles(Zeroizing::new(key)).run(call) {
            Ok(result) => json!({ "ok": result }),
            Err(Failure::Rejected) => json!({ "ok": null }),
            Err(Failure::WrongKey) => json!({ "error": "wrong_key" }),
        },
        Err(_) => json!({ "error": "bad_call" }),
    };
    answer.to_string().into_bytes()
}

struct Pickles(Zeroizing<[u8; 32]>);

impl Pickles {
    fn run(&self, call: Call) -> Result<Value, Failure> {
        let key = &*self.0;
        let (olm_version, megolm_version) = (olm::SessionConfig::version_1(), megolm::SessionConfig::version_1());
        let all = |_| true;
        Ok(match call {
            Call::NewAccount {} => {
                let account = Account::new();
                json!({
                    "pickle": account.pickle().encrypt(key),
                    "identityKey": account.curve25519_key().to_base64(),
                    "signingKey": account.ed25519_key().to_base64(),
                    "oneTimeKeysMax": account.max_number_of_one_time_keys(),
                })
            }
            Call::AccountFrom { signing, identity, fallback } => {
                let account = opened(StoredAccount::from_keys(&signing, &identity, &fallback).load(all))?;
                json!({
                    "pickle": account.pickle().encrypt(key),
                    "identityKey": account.curve25519_key().to_base64(),
                    "signingKey": account.ed25519_key().to_base64(),
                    "fallback": listed(account.fallback_key()),
                })
            }
            Call::RenewKeys { account, are_published, one_time_keys, has_new_fallback } => {
                let stored = self.account(&account)?;
                let mut account = opened(stored.load(all))?;
                if are_published {
                    account.mark_keys_as_published();
                }
                account.generate_one_time_keys(one_time_keys);
                if has_new_fallback {
                    account.generate_fallback_key();
                }
                json!({
                    "pickle": opened(stored.save(&account, all))?.encrypt(key),
                    "oneTime": listed(account.one_time_keys()),
                    "fallback": listed(account.fallback_key()),
                })
            }
            Call::Sign { account, messages } => {
                let account = opened(self.account(&account)?.load(all))?;
                let sign = |message| Ok(account.sign(valid(base64_decode(message))?).to_base64());
                messages.iter().map(sign).collect::<Result<_, _>>()?
            }
            Call::IsSigned { message, key, signature } => {
                // `Ed25519PublicKey::from_base64` of vodozemac 0.11 panics where the text decodes to 33 bytes.
                let key = valid(Ed25519PublicKey::from_slice(&valid(valid(base64_decode(key))?.try_into())?))?;
                let signature = valid(Ed25519Signature::from_base64(&signature))?;
                key.verify(&valid(base64_decode(message))?, &signature).is_ok().into()
            }
            Call::IsIdentityKey { key } => Curve25519PublicKey::from_base64(&key).is_ok().into(),
            Call::BeginOlm { account, identity_key, one_time_key } => {
                let identity = valid(Curve25519PublicKey::from_base64(&identity_key))?;
                let one_time = valid(Curve25519PublicKey::from_base64(&one_time_key))?;
                let account = opened(self.account(&account)?.load(all))?;
                let session = valid(account.create_outbound_session(olm_version, identity, one_time))?;
                json!({ "id": session.session_id(), "pickle": session.pickle().encrypt(key) })
            }
            Call::InspectOlm { message } => match message.parsed()? {
                OlmMessage::Normal(_) => json!({}),
                OlmMessage::PreKey(first) => json!({
                    "sessionId": first.session_id(),
                    "identityKey": first.identity_key().to_base64(),
                    "oneTimeKey": first.one_time_key().to_base64(),
                }),
            },
            Call::AcceptOlm { account, message, other_keys } => {
                let OlmMessage::PreKey(first) = message.parsed()? else { return Err(Failure::Rejected) };
                let is_other = |id: u64| other_keys.contains(&base64_encode(id.to_be_bytes()));
                let stored = self.account(&account)?;
                let mut account = opened(stored.load(is_other))?;
                let begun = valid(account.create_inbound_session(olm_version, first.identity_key(), &first))?;
                json!({
                    "account": opened(stored.save(&account, is_other))?.encrypt(key),
                    "pickle": begun.session.pickle().encrypt(key),
                    "plaintext": text(begun.plaintext),
                })
            }
            Call::EncryptOlm { pickle, plaintext } => {
                let mut session = self.olm(&pickle)?;
                let (kind, body) = valid(session.encrypt(plaintext))?.to_parts();
                json!({ "pickle": session.pickle().encrypt(key), "kind": kind, "body": base64_encode(body) })
            }
            Call::DecryptOlm { pickle, message } => {
                let mut session = self.olm(&pickle)?;
                let plaintext = valid(session.decrypt(&message.parsed()?))?;
                json!({ "pickle": session.pickle().encrypt(key), "plaintext": text(plaintext) })
            }
            Call::NewMegolm {} => {
                let session = GroupSession::new(megolm_version);
                let inbound = InboundGroupSession::new(&session.session_key(), megolm_version);
                json!({ "pickle": session.pickle().encrypt(key), "inbound": self.described(&inbound) })
            }
            Call::EncryptMegolm { pickle, plaintext } => {
                let mut session = GroupSession::from_pickle(opened(GroupSessionPickle::from_encrypted(&pickle, key))?);
                let ciphertext = session.encrypt(plaintext).to_base64();
                json!({ "pickle": session.pickle().encrypt(key), "ciphertext": ciphertext })
            }
            Call::InspectMegolm { ciphertext } => {
                json!({ "index": valid(MegolmMessage::from_base64(&ciphertext))?.message_index() })
            }
            Call::DecryptMegolm { pickle, ciphertext } => {
                match self.inbound(&pickle)?.decrypt(&valid(MegolmMessage::from_base64(&ciphertext))?) {
                    Err(DecryptionError::UnknownMessageIndex(..)) => json!({}),
                    decrypted => json!({ "plaintext": text(valid(decrypted)?.plaintext) }),
                }
            }
            Call::ImportMegolm { session_key } => {
                let session_key = valid(ExportedSessionKey::from_base64(&session_key))?;
                self.described(&InboundGroupSession::import(&session_key, megolm_version))
            }
            Call::ExportMegolm { pickle, index } => {
                self.inbound(&pickle)?.export_at(index).ok_or(Failure::Rejected)?.to_base64().into()
            }
            Call::MergeMegolm { pickle, other } => {
                self.described(&self.inbound(&pickle)?.merge(&mut self.inbound(&other)?).ok_or(Failure::Rejected)?)
            }
        })
    }

    fn account(&self, pickle: &str) -> Result<StoredAccount, Failure> {
        opened(StoredAccount::new(&opened(AccountPickle::from_encrypted(pickle, &self.0))?))
    }

    fn olm(&self, pickle: &str) -> Result<Session, Failure> {
        opened(SessionPickle::from_encrypted(pickle, &self.0)).map(Session::from_pickle)
    }

    fn inbound(&self, pickle: &str) -> Result<InboundGroupSession, Failure> {
        opened(InboundGroupSessionPickle::from_encrypted(pickle, &self.0)).map(InboundGroupSession::from_pickle)
    }

    fn described(&self, session: &InboundGroupSession) -> Value {
        let pickle = session.pickle().encrypt(&self.0);
        json!({ "id": session.session_id(), "pickle": pickle, "firstIndex": session.first_known_index() })
    }
}

impl Olm {
    fn parsed(&self) -> Result<OlmMessage, Failure> {
        valid(OlmMessage::from_parts(self.kind, &valid(base64_decode(&self.body))?))
    }
}

fn valid<T, E>(result: Result<T, E>) -> Result<T, Failure> {
    result.map_err(|_| Failure::Rejected)
}

fn opened<T, E>(result: Result<T, E>) -> Result<T, Failure> {
    result.map_err(|_| Failure::WrongKey)
}

/// Plaintexts are JSON. One that is not UTF-8 becomes the empty text, which is no JSON either.
fn text(plaintext: Vec<u8>) -> String {
    String::from_utf8(plaintext).unwrap_or_default()
}

fn listed(keys: impl IntoIterator<Item = (KeyId, Curve25519PublicKey)>) -> Value {
    keys.into_iter().map(|(id, key)| json!({ "id": id.to_base64(), "key": key.to_base64() })).collect()
}
