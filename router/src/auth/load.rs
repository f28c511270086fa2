//! Turns `[auth]` into a [`Verifier`] and [`ApiKeys`]: at the start, and whenever the section or its files change.
//!
//! Invariant: a section is taken whole or not at all.

use std::{collections::HashMap, path::Path};

use tertulia_runtime::{
    config::{AuthConfig, IssuerConfig, Secret, Unusable, read_text},
    tasks::Supervisor,
};

use super::{
    ApiKeys, Verifier,
    issuer::Issuer,
    jwks::{Fetcher, Jwks},
    token_key::TokenKey,
};

/// Keeps a verifier and API keys in step with the configuration.
pub struct Loader {
    verifier: Verifier,
    api_keys: ApiKeys,
    supervisor: Supervisor,
    /// The section in use, and the texts of its public keys.
    loaded: Option<(AuthConfig, Vec<String>)>,
    /// Cached key sets by URL. They survive a reload, because their issuer may be unreachable then.
    key_sets: HashMap<String, Jwks>,
}

impl Loader {
    pub fn new(config: &AuthConfig, supervisor: &Supervisor) -> Result<Self, Unusable> {
        let mut loader = Self {
            verifier: Verifier::default(),
            api_keys: ApiKeys::default(),
            supervisor: supervisor.clone(),
            loaded: None,
            key_sets: HashMap::new(),
        };
        loader.load(config)?;
        Ok(loader)
    }

    pub fn verifier(&self) -> Verifier {
        self.verifier.clone()
    }

    pub fn api_keys(&self) -> ApiKeys {
        self.api_keys.clone()
    }

    /// Reads the section's files, and returns whether anything has changed.
    pub fn load(&mut self, config: &AuthConfig) -> Result<bool, Unusable> {
        let (mut files, mut issuers) = (KeyFiles::default(), Vec::new());
        if let Some(file) = &config.public_key_file {
            issuers.push((Issuer::plain(files.public_key("auth", file)?, &config.issuer), None));
        }
        let mut fetchers = HashMap::new();
        for (name, issuer) in &config.issuers {
            let section = format!("auth.issuers.{name}");
            issuers.push((files.issuer(&section, issuer)?, issuer.jwks_url.as_ref()));
            if let Some(url) = issuer.jwks_url.as_ref().filter(|url| !self.key_sets.contains_key(*url)) {
                let fetcher = Fetcher::new(name, url);
                fetchers.insert(url, fetcher.map_err(|error| Unusable::value(format!("{section}.jwks_url"), error))?);
            }
        }
        let loaded = Some((config.clone(), files.texts));
        if loaded == self.loaded {
            return Ok(false);
        }
        self.loaded = loaded;
        self.key_sets.retain(|url, _| issuers.iter().any(|(_, wanted)| *wanted == Some(url)));
        for (url, fetcher) in fetchers {
            self.key_sets.insert(url.clone(), Jwks::start(fetcher, self.verifier.fetched.clone(), &self.supervisor));
        }
        let issuers = issuers
            .into_iter()
            .map(|(issuer, url)| Issuer { jwks: url.and_then(|url| self.key_sets.get(url)).cloned(), ..issuer });
        self.verifier.issuers.set(issuers.collect());
        self.api_keys.set(&config.api_keys);
        Ok(true)
    }
}

/// Reads keys, and keeps what their files held.
#[derive(Default)]
struct KeyFiles {
    texts: Vec<String>,
}

impl KeyFiles {
    /// Builds an issuer with its configured keys. The caller adds its JWKS.
    fn issuer(&mut self, section: &str, config: &IssuerConfig) -> Result<Issuer, Unusable> {
        let mut keys = self.keys(section, config.secret.as_ref(), config.public_key_file.as_deref())?;
        for (kid, key) in &config.keys {
            let section = format!("{section}.keys.{kid}");
            for mut key in self.keys(&section, key.secret.as_ref(), key.public_key_file.as_deref())? {
                key.kid = Some(kid.clone());
                keys.push(key);
            }
        }
        Ok(Issuer { keys, ..Issuer::new(config.clone()) })
    }

    fn keys(&mut self, section: &str, secret: Option<&Secret>, file: Option<&Path>) -> Result<Vec<TokenKey>, Unusable> {
        let of_secret = secret.map(|secret| {
            TokenKey::of_secret(secret.expose()).map_err(|error| Unusable::value(format!("{section}.secret"), error))
        });
        of_secret.into_iter().chain(file.map(|file| self.public_key(section, file))).collect()
    }

    fn public_key(&mut self, section: &str, file: &Path) -> Result<TokenKey, Unusable> {
        let setting = format!("{section}.public_key_file");
        let pem = read_text(file).map_err(|error| Unusable::file(&setting, file, error))?;
        let key = TokenKey::of_pem(pem.as_bytes()).map_err(|error| Unusable::file(&setting, file, error))?;
        self.texts.push(pem);
        Ok(key)
    }
}
