//! Signs staff in at an OpenID Connect provider: the authorization code flow with PKCE (RFC 7636).
//!
//! Routers keep nothing between the two steps, so each may go to another router: the browser holds the verifier, and
//! the nonce is derived from it. The provider's tokens never leave the router, and none is accepted from a browser.

mod claims;
mod discovery;

use anyhow::Context as _;
use base64::{Engine, engine::general_purpose::URL_SAFE_NO_PAD};
use percent_encoding::{NON_ALPHANUMERIC, utf8_percent_encode};
use reqwest::{RequestBuilder, StatusCode, header};
use serde::Serialize;
use serde_json::{Map, Value};
use sha2::{Digest, Sha256};
use tertulia_runtime::{clock::unix_ms, config::DeskConfig};

use self::discovery::Endpoints;
pub use self::{claims::Person, discovery::Provider};
use super::{TokenError, http, signer, token::Token};

const NONCE_DOMAIN: &str = "tertulia/desk-nonce/v1";

/// Where to send a browser, and what it must keep until it is back.
#[derive(Serialize)]
pub struct AuthorizationRequest {
    url: String,
    state: String,
    verifier: String,
}

#[derive(Debug, thiserror::Error)]
pub enum SignInError {
    #[error("the identity provider is not available")]
    Provider(#[from] anyhow::Error),
    #[error("the identity provider refused the sign-in: {0}")]
    Refused(String),
    #[error("the provider's ID token is not valid: {0}")]
    Token(#[from] TokenError),
    #[error("the identity provider has not verified this email address")]
    Unverified,
    #[error("the identity provider sends no `email_verified`; set desk.id_claim to `sub`, or to `oid` for Entra ID")]
    Unverifiable,
}

impl Provider {
    pub async fn begin(&self, config: &DeskConfig) -> Result<AuthorizationRequest, SignInError> {
        let [state, verifier] = [(); 2].map(|()| URL_SAFE_NO_PAD.encode(rand::random::<[u8; 32]>()));
        let mut url = self.endpoints().await?.authorization.clone();
        let scopes = config.scopes.iter().filter(|scope| *scope != "openid");
        let scope = scopes.fold("openid".to_owned(), |all, scope| format!("{all} {scope}"));
        url.query_pairs_mut().extend_pairs([
            ("response_type", "code"),
            ("client_id", self.client_id.as_str()),
            ("redirect_uri", config.url.as_deref().unwrap_or_default()),
            ("scope", scope.as_str()),
            ("state", state.as_str()),
            ("nonce", digest(NONCE_DOMAIN, &verifier).as_str()),
            ("code_challenge", digest("", &verifier).as_str()),
            ("code_challenge_method", "S256"),
        ]);
        Ok(AuthorizationRequest { url: url.into(), state, verifier })
    }

    /// Redeems the code with which a browser has come back.
    pub async fn finish(&self, config: &DeskConfig, code: &str, verifier: &str) -> Result<Person, SignInError> {
        let endpoints = self.endpoints().await?;
        let tokens = ask(self.redemption(&endpoints, config, code, verifier)).await?;
        let field = |name: &str| tokens.get(name).and_then(Value::as_str);
        let id_token = field("id_token").context("the token endpoint returned no `id_token`")?;
        endpoints.verifier.wait_for_key(id_token).await;
        let mut token = Token::parse(id_token)?;
        signer(&endpoints.verifier.issuers.get(), &token)?;
        claims::check(&token, &self.client_id, &digest(NONCE_DOMAIN, verifier), unix_ms())?;
        // A provider may return some claims only from its UserInfo endpoint (OpenID Connect Core, 5.4).
        if let (Some(url), Some(access)) = (&endpoints.user_info, field("access_token"))
            && claims::lacks_some(&token, config)
        {
            claims::add(&mut token, ask(endpoints.http.get(url.clone()).bearer_auth(access)).await?)?;
        }
        claims::person(&token, config)
    }

    fn redemption(&self, endpoints: &Endpoints, config: &DeskConfig, code: &str, verifier: &str) -> RequestBuilder {
        let encoded = |text: &str| utf8_percent_encode(text, FORM).to_string();
        let mut request = endpoints.http.post(endpoints.token.clone());
        let mut form = vec![
            ("grant_type", "authorization_code"),
            ("code", code),
            ("code_verifier", verifier),
            ("redirect_uri", config.url.as_deref().unwrap_or_default()),
        ];
        match &config.client_secret {
            Some(secret) if endpoints.takes_basic => {
                request = request.basic_auth(encoded(&self.client_id), Some(encoded(secret.expose())));
            }
            Some(secret) => form.extend([("client_id", self.client_id.as_str()), ("client_secret", secret.expose())]),
            None => form.push(("client_id", self.client_id.as_str())),
        }
        let fields: Vec<String> = form.iter().map(|(name, value)| format!("{name}={}", encoded(value))).collect();
        request.header(header::CONTENT_TYPE, "application/x-www-form-urlencoded").body(fields.join("&"))
    }
}

/// Leaves the unreserved characters alone, because some providers do not decode a client's credentials.
const FORM: &percent_encoding::AsciiSet = &NON_ALPHANUMERIC.remove(b'-').remove(b'_').remove(b'.').remove(b'~');

fn digest(domain: &str, text: &str) -> String {
    URL_SAFE_NO_PAD.encode(Sha256::new().chain_update(domain).chain_update(text).finalize())
}

/// The JSON object that the provider answers with.
async fn ask(request: RequestBuilder) -> Result<Map<String, Value>, SignInError> {
    let sent = request.header(header::ACCEPT, "application/json").send().await;
    let mut response = sent.map_err(reqwest::Error::without_url).context("no response")?;
    let object = serde_json::from_slice::<Map<String, Value>>(&http::body(&mut response).await?);
    match (response.status(), object) {
        (StatusCode::OK, object) => Ok(object.context("the response is not a JSON object")?),
        (StatusCode::BAD_REQUEST | StatusCode::UNAUTHORIZED, Ok(object)) => {
            let error = object.get("error").and_then(Value::as_str).unwrap_or_default();
            Err(SignInError::Refused(format!("{error:.64}")))
        }
        (status, _) => Err(anyhow::anyhow!("unexpected HTTP status {status}").into()),
    }
}
