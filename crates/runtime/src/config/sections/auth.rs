//! `[auth]`: how clients and the app's back end authenticate.

use std::{
    collections::BTreeMap,
    fmt,
    path::{Path, PathBuf},
};

use serde::{
    Deserialize, Deserializer,
    de::{self, MapAccess, Visitor, value::MapAccessDeserializer},
};

use crate::config::{Expiry, Network, Scope, Secret, Sha256Hash};

/// Where `tertuliactl pki` puts the public key for tokens, unless `tls.dir` is changed.
const DEVELOPMENT_PUBLIC_KEY_FILE: &str = ".tertulia/pki/jwt.pub.pem";

#[derive(Debug, Clone, PartialEq, Eq, Deserialize)]
#[serde(deny_unknown_fields, default)]
pub struct AuthConfig {
    pub public_key_file: Option<PathBuf>,
    pub issuer: String,
    pub dev_signing_key_file: Option<PathBuf>,
    pub dev_sign_in_off_loopback: bool,
    pub issuers: BTreeMap<String, IssuerConfig>,
    #[serde(deserialize_with = "api_keys")]
    pub api_keys: BTreeMap<String, ApiKeyConfig>,
}

impl Default for AuthConfig {
    fn default() -> Self {
        Self {
            public_key_file: None,
            issuer: "tertulia-dev".to_owned(),
            dev_signing_key_file: None,
            dev_sign_in_off_loopback: false,
            issuers: BTreeMap::new(),
            api_keys: BTreeMap::new(),
        }
    }
}

impl AuthConfig {
    /// Resolves relative paths against `folder`. It falls back on the development key if the development sign-in needs
    /// it, or if that key exists and no other is configured.
    pub(in crate::config) fn resolve_paths(&mut self, folder: &Path) {
        let of_issuers = self.issuers.values_mut().flat_map(|issuer| {
            issuer.keys.values_mut().map(|key| &mut key.public_key_file).chain([&mut issuer.public_key_file])
        });
        for path in of_issuers.chain([&mut self.public_key_file, &mut self.dev_signing_key_file]).flatten() {
            *path = folder.join(&*path);
        }
        let fallback = folder.join(DEVELOPMENT_PUBLIC_KEY_FILE);
        if self.dev_signing_key_file.is_some() || self.issuers.is_empty() && fallback.exists() {
            self.public_key_file.get_or_insert(fallback);
        }
    }
}

/// `[auth.issuers.NAME]`: a source of tokens.
#[derive(Debug, Clone, PartialEq, Eq, Deserialize)]
#[serde(deny_unknown_fields, default)]
pub struct IssuerConfig {
    pub issuer: Option<String>,
    pub audience: Option<String>,
    pub audience_claim: String,
    pub user_claim: String,
    /// `None` means `name`, unless names are locked: users can often write that claim.
    pub name_claim: Option<String>,
    pub team_claim: Option<String>,
    /// Makes the user's id `TEAM:USER`.
    pub user_per_team: bool,
    pub session_claim: String,
    /// The values that claims must have.
    pub require: BTreeMap<String, Vec<String>>,
    pub jwks_url: Option<String>,
    pub secret: Option<Secret>,
    pub public_key_file: Option<PathBuf>,
    pub keys: BTreeMap<String, TokenKeyConfig>,
}

impl Default for IssuerConfig {
    fn default() -> Self {
        Self {
            issuer: None,
            audience: None,
            audience_claim: "aud".to_owned(),
            user_claim: "sub".to_owned(),
            name_claim: None,
            team_claim: None,
            user_per_team: false,
            session_claim: "sid".to_owned(),
            require: BTreeMap::new(),
            jwks_url: None,
            secret: None,
            public_key_file: None,
            keys: BTreeMap::new(),
        }
    }
}

/// `[auth.issuers.NAME.keys.KID]`: has exactly one of its two fields.
#[derive(Debug, Clone, Default, PartialEq, Eq, Deserialize)]
#[serde(deny_unknown_fields, default)]
pub struct TokenKeyConfig {
    pub secret: Option<Secret>,
    pub public_key_file: Option<PathBuf>,
}

/// An entry of `[auth.api_keys]`: a table, or only the hash.
#[derive(Debug, Clone, PartialEq, Eq, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct ApiKeyConfig {
    pub hash: Sha256Hash,
    #[serde(default, deserialize_with = "limit")]
    pub scopes: Option<Vec<Scope>>,
    #[serde(default, deserialize_with = "limit")]
    pub expires_at: Option<Expiry>,
    #[serde(default, deserialize_with = "limit")]
    pub networks: Option<Vec<Network>>,
}

/// Reads a limit of an API key. An empty variable is an error here, instead of unsetting the limit, so that a mistake
/// in a script cannot widen the key's rights.
fn limit<'de, D: Deserializer<'de>, T: Deserialize<'de>>(deserializer: D) -> Result<Option<T>, D::Error> {
    T::deserialize(deserializer).map(Some)
}

fn api_keys<'de, D: Deserializer<'de>>(deserializer: D) -> Result<BTreeMap<String, ApiKeyConfig>, D::Error> {
    let entries = BTreeMap::<String, HashOrTable>::deserialize(deserializer)?;
    Ok(entries.into_iter().map(|(name, HashOrTable(key))| (name, key)).collect())
}

/// Not an untagged enum, whose errors would name neither the key nor the line.
struct HashOrTable(ApiKeyConfig);

impl<'de> Deserialize<'de> for HashOrTable {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        deserializer.deserialize_any(HashOrTableVisitor).map(Self)
    }
}

struct HashOrTableVisitor;

impl<'de> Visitor<'de> for HashOrTableVisitor {
    type Value = ApiKeyConfig;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("a hash, or a table with hash, scopes, expires_at and networks")
    }

    fn visit_str<E: de::Error>(self, text: &str) -> Result<ApiKeyConfig, E> {
        let hash = Sha256Hash::try_from(text.to_owned()).map_err(E::custom)?;
        Ok(ApiKeyConfig { hash, scopes: None, expires_at: None, networks: None })
    }

    fn visit_map<A: MapAccess<'de>>(self, table: A) -> Result<ApiKeyConfig, A::Error> {
        ApiKeyConfig::deserialize(MapAccessDeserializer::new(table))
    }
}
