//! The bucket's credentials: keys from the configuration, or the temporary ones of a role, which are renewed in time.

use std::{
    sync::Arc,
    time::{Duration, Instant, SystemTime},
};

use anyhow::Context as _;
use axum::http;
use bytes::Bytes;
use reqsign_aws_core::{
    AssumeRoleWithWebIdentityCredentialProvider, Credential, ECSCredentialProvider, IMDSv2CredentialProvider,
};
use reqsign_core::{Context, Env, Error, FileRead, HttpSend, ProvideCredential};
use rusty_s3::Credentials;
use tertulia_backoff::Backoff;
use tertulia_runtime::{
    config::{AttachmentsConfig, BucketCredentials},
    reload::Live,
    telemetry::{Recurring, Trouble},
};
use tokio::time::sleep;

const REQUEST_TIMEOUT: Duration = Duration::from_secs(5);
const RETRY: Backoff = Backoff::from_millis(250, 15_000);
/// Credentials are fetched again after half of their remaining time, within these bounds.
const RENEW_AFTER_MIN: Duration = Duration::from_secs(1);
const RENEW_AFTER_MAX: Duration = Duration::from_secs(600);

/// The bucket's current credentials. Clones share them.
#[derive(Clone, Default)]
pub struct BucketKeys(Live<Option<CurrentCredentials>>);

struct CurrentCredentials {
    credentials: Arc<Credentials>,
    expires_at: Option<SystemTime>,
}

impl BucketKeys {
    /// `None` before a role's first credentials, and once they have expired.
    pub fn get(&self) -> Option<Arc<Credentials>> {
        let held = self.0.get();
        let is_valid = |held: &&CurrentCredentials| held.expires_at.is_none_or(|end| end > SystemTime::now());
        Option::as_ref(&held).filter(is_valid).map(|held| held.credentials.clone())
    }

    pub fn take_configured(&self, config: &AttachmentsConfig) {
        self.set(Credential {
            access_key_id: config.access_key_id.clone(),
            secret_access_key: config.secret_access_key.expose().to_owned(),
            session_token: config.session_token.as_ref().map(|token| token.expose().to_owned()),
            expires_in: None,
        });
    }

    /// Keeps renewing the credentials of the role that `variables` name. Never returns.
    pub async fn follow_role(self, source: BucketCredentials, region: String, variables: impl Env) {
        let context = Context::new().with_env(variables).with_file_read(HostIo).with_http_send(HostIo);
        let (mut retry, trouble) = (RETRY, Recurring::default());
        loop {
            let pause = match fetch(source, &region, &context).await {
                Ok(credential) => {
                    retry.reset();
                    trouble.worked(Instant::now());
                    let end = credential.expires_in.map(|end| end.as_system_time());
                    let left = end.map(|end| end.duration_since(SystemTime::now()).unwrap_or_default());
                    self.set(credential);
                    left.map_or(RENEW_AFTER_MAX, |left| (left / 2).clamp(RENEW_AFTER_MIN, RENEW_AFTER_MAX))
                }
                Err(error) => {
                    if let Some(Trouble { failures, .. }) = trouble.failed(Instant::now()) {
                        tracing::warn!(error = format!("{error:#}"), failures, "cannot get the bucket's credentials");
                    }
                    retry.next_delay()
                }
            };
            sleep(pause).await;
        }
    }

    fn set(&self, credential: Credential) {
        let Credential { access_key_id, secret_access_key, session_token, expires_in } = credential;
        let credentials = Arc::new(match session_token {
            Some(token) => Credentials::new_with_token(access_key_id, secret_access_key, token),
            None => Credentials::new(access_key_id, secret_access_key),
        });
        self.0.set(Some(CurrentCredentials { credentials, expires_at: expires_in.map(|end| end.as_system_time()) }));
    }
}

async fn fetch(source: BucketCredentials, region: &str, context: &Context) -> anyhow::Result<Credential> {
    let (found, missing) = match source {
        BucketCredentials::WebIdentity => {
            let sts = AssumeRoleWithWebIdentityCredentialProvider::new().with_role_session_name("tertulia".to_owned());
            let sts = sts.with_region(region.to_owned()).with_regional_sts_endpoint();
            (sts.provide_credential(context).await?, "AWS_ROLE_ARN or AWS_WEB_IDENTITY_TOKEN_FILE is not set")
        }
        BucketCredentials::Container => {
            let found = ECSCredentialProvider::new().provide_credential(context).await?;
            (found, "neither AWS_CONTAINER_CREDENTIALS_RELATIVE_URI nor AWS_CONTAINER_CREDENTIALS_FULL_URI is set")
        }
        BucketCredentials::Instance => {
            (IMDSv2CredentialProvider::new().provide_credential(context).await?, "the machine has no role")
        }
        BucketCredentials::Keys => (None, "attachments.credentials names no role"),
    };
    found.context(missing)
}

/// Gives the credential providers access to files and HTTP.
#[derive(Debug)]
struct HostIo;

impl FileRead for HostIo {
    async fn file_read(&self, path: &str) -> reqsign_core::Result<Vec<u8>> {
        tokio::fs::read(path).await.map_err(|error| Error::unexpected(format!("cannot read {path}")).with_source(error))
    }
}

impl HttpSend for HostIo {
    async fn http_send(&self, request: http::Request<Bytes>) -> reqsign_core::Result<http::Response<Bytes>> {
        let send = async {
            let client =
                reqwest::Client::builder().timeout(REQUEST_TIMEOUT).redirect(reqwest::redirect::Policy::none());
            // Only STS uses HTTPS. The other credential endpoints are link-local, so they must bypass any proxy.
            let client = if request.uri().scheme_str() == Some("https") { client } else { client.no_proxy() };
            let answer = client.build()?.execute(request.try_into()?).await?;
            let status = answer.status();
            let mut response = http::Response::new(answer.bytes().await?);
            *response.status_mut() = status;
            Ok(response)
        };
        send.await.map_err(|error: reqwest::Error| Error::unexpected("the request failed").with_source(error))
    }
}

#[cfg(test)]
mod tests;
