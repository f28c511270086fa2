//! Encrypts secrets in database columns with the app's key.

use std::fmt;

use aws_lc_rs::{
    aead::{AES_256_GCM, Aad, LessSafeKey, NONCE_LEN, Nonce, UnboundKey},
    hkdf::{HKDF_SHA256, Salt},
    rand,
};
use vodozemac::{base64_decode, base64_encode};

/// The key that encrypts stored secrets: 32 bytes from the device's secure storage (Keychain, Keystore), unique to each
/// installation.
#[derive(Clone, PartialEq, Eq)]
pub struct PickleKey([u8; 32]);

impl PickleKey {
    pub const fn new(bytes: [u8; 32]) -> Self {
        Self(bytes)
    }

    pub fn random() -> Self {
        Self(random())
    }

    pub const fn bytes(&self) -> &[u8; 32] {
        &self.0
    }

    /// The cipher for secrets other than vodozemac's pickles.
    pub(crate) fn for_secrets(&self) -> Sealing {
        Sealing::derived(&self.0, &[], b"tertulia/secrets/v1")
    }
}

impl fmt::Debug for PickleKey {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("PickleKey(…)")
    }
}

/// Random bytes from the operating system.
pub fn random<const N: usize>() -> [u8; N] {
    let mut bytes = [0; N];
    rand::fill(&mut bytes).expect("the system has random numbers");
    bytes
}

/// AES-256-GCM with a random nonce before each ciphertext, encoded as base64.
pub struct Sealing(LessSafeKey);

impl Sealing {
    pub fn new(key: &[u8; 32]) -> Self {
        Self(LessSafeKey::new(UnboundKey::new(&AES_256_GCM, key).expect("32 bytes are a key")))
    }

    /// Derives the key by HKDF with SHA-256.
    pub fn derived(secret: &[u8], salt: &[u8], info: &[u8]) -> Self {
        Self::new(&derive(secret, salt, info))
    }

    pub fn seal(&self, plaintext: &[u8], about: &[u8]) -> String {
        let nonce: [u8; NONCE_LEN] = random();
        let mut text = plaintext.to_vec();
        let tag = self
            .0
            .seal_in_place_separate_tag(Nonce::assume_unique_for_key(nonce), Aad::from(about), &mut text)
            .expect("what is sealed here is short");
        base64_encode([nonce.as_slice(), &text, tag.as_ref()].concat())
    }

    /// Decrypts, or returns `None` if the key or the associated data do not match.
    pub fn open(&self, sealed: &str, about: &[u8]) -> Option<Vec<u8>> {
        let mut bytes = base64_decode(sealed).ok()?;
        let (nonce, text) = bytes.split_at_mut_checked(NONCE_LEN)?;
        let nonce = Nonce::try_assume_unique_for_key(nonce).ok()?;
        self.0.open_in_place(nonce, Aad::from(about), text).ok().map(|plaintext| plaintext.to_vec())
    }
}

pub fn derive(secret: &[u8], salt: &[u8], info: &[u8]) -> [u8; 32] {
    let mut key = [0; 32];
    let info = [info];
    let derived = Salt::new(HKDF_SHA256, salt).extract(secret);
    derived.expand(&info, HKDF_SHA256).and_then(|it| it.fill(&mut key)).expect("32 bytes are what SHA-256 gives");
    key
}
