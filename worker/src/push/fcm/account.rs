//! The service account: Google's JSON file with the key used to request access tokens.

use std::{
    fmt,
    time::{Duration, SystemTime, UNIX_EPOCH},
};

use jsonwebtoken::{Algorithm, EncodingKey, Header};
use serde::{Deserialize, Serialize};

/// The only OAuth scope that our access tokens need.
const SCOPE: &str = "https://www.googleapis.com/auth/firebase.messaging";
/// The longest that Google allows.
const ASSERTION_LIFE: Duration = Duration::from_secs(3600);
/// Assertions are backdated by this, because Google rejects an `iat` in the future and our clock may be ahead.
const SIGNED_AGO: Duration = Duration::from_secs(10);

/// An invalid service account. The error never quotes the file, which is secret.
#[derive(Debug, thiserror::Error)]
pub enum AccountError {
    #[error("invalid service account JSON at line {line}, column {column}")]
    Json { line: usize, column: usize },
    #[error("the service account has no \"{0}\"")]
    Missing(&'static str),
    #[error("the service account's \"token_uri\" is not an http(s) address")]
    TokenUri,
    #[error("the service account's \"private_key\" is not an RSA key in PEM form")]
    PrivateKey(#[source] jsonwebtoken::errors::Error),
}

/// The fields that we use from the service account's file.
#[derive(Deserialize)]
struct File {
    project_id: Option<String>,
    private_key_id: Option<String>,
    private_key: Option<String>,
    client_email: Option<String>,
    token_uri: Option<String>,
}

#[derive(Serialize)]
struct Claims<'a> {
    iss: &'a str,
    scope: &'a str,
    aud: &'a str,
    /// Seconds since 1970, like `exp`.
    iat: u64,
    exp: u64,
}

pub(super) struct ServiceAccount {
    pub project: String,
    /// Where assertions are exchanged for access tokens.
    pub token_uri: reqwest::Url,
    /// `token_uri` exactly as in the file. It is used as `aud`, which a normalised URL would not match.
    audience: String,
    email: String,
    key_id: Option<String>,
    key: EncodingKey,
}

impl ServiceAccount {
    pub fn parse(json: &str) -> Result<Self, AccountError> {
        let file: File = serde_json::from_str(json)
            .map_err(|error| AccountError::Json { line: error.line(), column: error.column() })?;
        let audience = present(file.token_uri, "token_uri")?;
        let private_key = present(file.private_key, "private_key")?;
        Ok(Self {
            project: present(file.project_id, "project_id")?,
            token_uri: crate::push::http_url(&audience).ok_or(AccountError::TokenUri)?,
            audience,
            email: present(file.client_email, "client_email")?,
            key_id: file.private_key_id,
            key: EncodingKey::from_rsa_pem(private_key.as_bytes()).map_err(AccountError::PrivateKey)?,
        })
    }

    /// A signed statement that this account wants an access token.
    pub fn assertion(&self, now: SystemTime) -> Result<String, jsonwebtoken::errors::Error> {
        let signed_at = now.duration_since(UNIX_EPOCH).unwrap_or_default().saturating_sub(SIGNED_AGO);
        let claims = Claims {
            iss: &self.email,
            scope: SCOPE,
            aud: &self.audience,
            iat: signed_at.as_secs(),
            exp: (signed_at + ASSERTION_LIFE).as_secs(),
        };
        let header = Header { kid: self.key_id.clone(), ..Header::new(Algorithm::RS256) };
        jsonwebtoken::encode(&header, &claims, &self.key)
    }
}

impl fmt::Debug for ServiceAccount {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("ServiceAccount")
            .field("project", &self.project)
            .field("email", &self.email)
            .finish_non_exhaustive()
    }
}

fn present(value: Option<String>, name: &'static str) -> Result<String, AccountError> {
    value.filter(|value| !value.is_empty()).ok_or(AccountError::Missing(name))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_file_that_is_no_service_account_is_refused_without_being_quoted() {
        let refused = |json: &str| ServiceAccount::parse(json).unwrap_err().to_string();
        assert!(refused("\"secret\"").contains("line 1"), "{}", refused("\"secret\""));
        assert!(!refused("\"secret\"").contains("secret"));
        assert!(refused("{}").contains("token_uri"));
        assert!(refused(r#"{"token_uri": "https://t", "type": "authorized_user"}"#).contains("private_key"));
        let file = |token_uri: &str| {
            format!(
                r#"{{"token_uri": "{token_uri}", "private_key": "secret", "project_id": "p", "client_email": "e@p"}}"#
            )
        };
        assert!(refused(&file("file:///etc/passwd")).contains("token_uri"));
        assert!(refused(&file("https://t")).contains("private_key"));
        assert!(!refused(&file("https://t")).contains("secret"));
    }
}
