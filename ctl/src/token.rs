//! `tertuliactl token`: creates the same token as the development sign-in, without a router, or one for any user id or a
//! room's visitor.

use clap::Args;
use jsonwebtoken::{Algorithm, EncodingKey, Header};
use serde::Serialize;
use tertulia_runtime::{
    clock::unix_time,
    config::{Config, Unusable, read_text},
    pki::JWT_KEY_FILE,
};
use tertulia_shard_map::{ConversationId, DevName, InvalidExternalId, UserId};

#[derive(Debug, Args)]
pub struct TokenArgs {
    /// A development user: 1 to 32 characters of a-z, 0-9, _ and -. Its id is derived from the name
    #[arg(value_name = "NAME", required_unless_present_any = ["user", "room"], conflicts_with = "user")]
    development_user: Option<DevName>,
    /// Instead of NAME: a user id as your app writes it, such as 42 or ana@example.org
    #[arg(long, value_name = "ID", value_parser = user, allow_hyphen_values = true)]
    user: Option<String>,
    /// Instead of NAME: a visitor without an account, who can watch this room
    #[arg(long, value_name = "ID", conflicts_with_all = ["development_user", "user", "name", "team"])]
    room: Option<ConversationId>,
    /// The display name. Default: NAME, or none
    #[arg(long, value_name = "TEXT")]
    name: Option<String>,
    /// The user's team
    #[arg(long, value_name = "ID")]
    team: Option<String>,
    /// How long the token is valid
    #[arg(long, value_name = "SECONDS", default_value_t = 43_200, value_parser = clap::value_parser!(u32).range(1..))]
    ttl: u32,
}

const AUDIENCE: &str = "tertulia";
const KEY: &str = "auth.dev_signing_key_file";

#[derive(Debug, Serialize)]
struct Claims<'a> {
    #[serde(skip_serializing_if = "Option::is_none")]
    sub: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    tertulia_room: Option<ConversationId>,
    #[serde(skip_serializing_if = "Option::is_none")]
    name: Option<&'a str>,
    #[serde(skip_serializing_if = "Option::is_none")]
    team: Option<&'a str>,
    iss: &'a str,
    aud: &'a str,
    /// Seconds since 1970.
    iat: u64,
    exp: u64,
}

fn user(text: &str) -> Result<String, InvalidExternalId> {
    UserId::of_text(text).map(|_| text.to_owned())
}

pub fn mint(config: &Config, args: &TokenArgs) -> anyhow::Result<String> {
    // Fall back on the key of `tertuliactl pki`, so that this works while the routers' development sign-in is off.
    let of_pki = Some(config.tls.dir.join(JWT_KEY_FILE)).filter(|file| file.exists());
    let Some(path) = &config.auth.dev_signing_key_file.clone().or(of_pki) else {
        return Err(Unusable::value(
            KEY,
            "not set, and tls.dir has no development key: run `tertuliactl pki` to create one",
        )
        .into());
    };
    let pem = read_text(path).map_err(|error| Unusable::file(KEY, path, error))?;
    let key = EncodingKey::from_ec_pem(pem.as_bytes()).map_err(|error| Unusable::file(KEY, path, error))?;
    let now = unix_time().as_secs();
    let development_user = args.development_user.as_ref();
    let claims = Claims {
        sub: args.user.clone().or_else(|| development_user.map(|name| name.user_id().to_string())),
        tertulia_room: args.room,
        name: args.name.as_deref().or(development_user.map(DevName::as_str)),
        team: args.team.as_deref(),
        iss: &config.auth.issuer,
        aud: AUDIENCE,
        iat: now,
        exp: now + u64::from(args.ttl),
    };
    Ok(jsonwebtoken::encode(&Header::new(Algorithm::ES256), &claims, &key)?)
}
