//! The user's account: its data folder and its sign-in.

mod folder;
mod sign_in;

use std::{
    fs::{self, File},
    path::{Path, PathBuf},
    sync::Arc,
};

use tertulia_client::{Client, ClientError, ConversationId, Options, Trust, UserId};
use tertulia_shard_map::{DevName, InvalidDevName};

use crate::arguments::AccountArgs;
use sign_in::{SignIn, Tokens};

/// Why the account cannot be opened.
#[derive(Debug, thiserror::Error)]
pub enum AccountError {
    #[error("no user specified: pass --as NAME in development, or --token-command COMMAND")]
    Nobody,
    #[error("--as")]
    Name(#[from] InvalidDevName),
    #[error("--router: {0} is not ws://HOST/v1/ws or wss://HOST/v1/ws")]
    Router(String),
    #[error("no default data folder: pass --data")]
    NoFolder,
    #[error("{}", .path.display())]
    Folder { path: PathBuf, source: std::io::Error },
    #[error("--ca {}", .path.display())]
    Authority { path: PathBuf, source: std::io::Error },
    #[error("another tertulia{holder} uses this user's data in {}: close it first", .path.display())]
    InUse { path: PathBuf, holder: String },
    #[error("{0}; no earlier sign-in is saved on this device")]
    NoToken(String),
    #[error(transparent)]
    Client(#[from] ClientError),
}

impl AccountError {
    /// Whether the command-line arguments are at fault.
    pub const fn is_misuse(&self) -> bool {
        matches!(self, Self::Nobody | Self::Name(_) | Self::Router(_) | Self::NoFolder | Self::Authority { .. })
            || matches!(self, Self::Client(ClientError::Tls(_)))
    }
}

/// The device name that other users see. It is not the host name, which the server should not learn.
const DEVICE_NAME: &str = "terminal";

/// Called with the result of each attempt to get a token.
pub type SignInListener = Arc<dyn Fn(Result<(), String>) + Send + Sync>;

pub struct Account {
    pub client: Client,
    pub people: Directory,
    /// The name of a development user.
    pub name: Option<String>,
    /// Held as long as the account is used.
    _lock: File,
}

impl Account {
    /// # Errors
    /// If the arguments, the folder or the database are unusable, or another process holds the lock.
    pub fn open(arguments: &AccountArgs, on_sign_in: SignInListener) -> Result<Self, AccountError> {
        for router in &arguments.router {
            if !["ws", "wss", "http", "https"].iter().any(|scheme| router.trim().starts_with(&format!("{scheme}://"))) {
                return Err(AccountError::Router(router.clone()));
            }
        }
        let trust = arguments.ca.as_deref().map(trust).transpose()?.unwrap_or_default();
        let folder = folder::of(arguments)?;
        let name = arguments.development.as_deref().map(str::parse::<DevName>).transpose()?;
        let (user, sign_in, first) = match (&name, &arguments.token_command) {
            (Some(name), _) => (name.user_id(), SignIn::Development(name.clone()), None),
            (None, Some(command)) => {
                let claim = arguments.user_claim.as_deref().unwrap_or("sub");
                let (user, token) = sign_in::who(command, claim, &folder).map_err(AccountError::NoToken)?;
                (user, SignIn::Command { command: command.clone(), claim: claim.to_owned() }, token)
            }
            (None, None) => return Err(AccountError::Nobody),
        };
        let lock = folder::lock(&folder, user)?;
        let options = Options {
            trust: trust.clone(),
            device_name: Some(DEVICE_NAME.into()),
            ..Options::new(folder.join(format!("{user}.db")), user, arguments.router.clone())
        };
        let tokens = Tokens::new(sign_in, arguments.router.clone(), trust, first, on_sign_in);
        let client = Client::open(options, tokens)?;
        let people = Directory { client: client.clone(), is_development: name.is_some() };
        Ok(Self { client, people, name: name.map(|name| name.as_str().to_owned()), _lock: lock })
    }
}

/// Trusts only the certificate authorities in this file.
fn trust(path: &Path) -> Result<Trust, AccountError> {
    let pem = fs::read(path).map_err(|source| AccountError::Authority { path: path.to_owned(), source })?;
    Ok(Trust::Only(pem))
}

/// Resolves names to users and conversations.
#[derive(Clone)]
pub struct Directory {
    client: Client,
    /// With the development sign-in, a user's id is derived from the name.
    is_development: bool,
}

impl Directory {
    /// # Errors
    /// A message for the user, if the name does not match exactly one user.
    pub fn user(&self, name: &str) -> Result<UserId, String> {
        if let Some(id) = name.strip_prefix("id:") {
            return UserId::named(id).map_err(|error| format!("{name}: {error}"));
        }
        if let Some(user) = name.parse::<UserId>().ok().filter(|user| !user.is_mapped()) {
            return Ok(user);
        }
        if self.is_development {
            return name.parse::<DevName>().map(|name| name.user_id()).map_err(|error| format!("{name}: {error}"));
        }
        let known = self.client.users_named(name).map_err(|error| explain(&error))?;
        match known.as_slice() {
            [user] => Ok(*user),
            [] => Err(format!("user {name} not found on this device: use the user's id, as id:TEXT")),
            several => {
                let ids: Vec<String> = several.iter().map(|user| format!("id:{}", user.text())).collect();
                Err(format!("several users are called {name}: use one of the ids {}", ids.join(", ")))
            }
        }
    }

    /// # Errors
    /// A message for the user, if any name does not match exactly one user.
    pub fn users(&self, names: &[String]) -> Result<Vec<UserId>, String> {
        names.iter().map(|name| self.user(name)).collect()
    }

    /// Resolves a conversation's id, a group's name, or a user, which means the direct conversation.
    ///
    /// # Errors
    /// A message for the user, if the name does not match exactly one conversation.
    pub fn conversation(&self, name: &str) -> Result<(ConversationId, Option<UserId>), String> {
        if let Ok(conversation) = name.parse::<ConversationId>() {
            let is_here = self.client.conversation(conversation).map_err(|error| explain(&error))?.is_some();
            if is_here || conversation.is_direct() {
                return Ok((conversation, None));
            }
        }
        let all = all_conversations(&self.client).map_err(|error| explain(&error))?;
        let wanted = name.to_lowercase();
        let groups: Vec<ConversationId> = all
            .iter()
            .filter(|item| !item.id.is_direct() && item.title.as_ref().is_some_and(|it| it.to_lowercase() == wanted))
            .map(|item| item.id)
            .collect();
        match groups.as_slice() {
            [group] => Ok((*group, None)),
            [] => {
                let user = self.user(name).map_err(|_| format!("there is no conversation {name} on this device"))?;
                Ok((self.client.direct(user), Some(user)))
            }
            several => {
                let ids: Vec<String> = several.iter().map(ConversationId::to_string).collect();
                Err(format!("several groups are called {name}: use one of the ids {}", ids.join(", ")))
            }
        }
    }

    /// The user's name, if it is known on this device.
    pub fn name(&self, user: UserId) -> Option<String> {
        self.client.name_of(user).ok().flatten()
    }
}

/// # Errors
/// If the database cannot be read.
pub fn all_conversations(client: &Client) -> Result<Vec<tertulia_client::ConversationSummary>, ClientError> {
    const PAGE: u32 = 200;
    let mut all = Vec::new();
    loop {
        let page = client.conversations(all.last(), PAGE)?;
        let is_last = page.len() < PAGE as usize;
        all.extend(page);
        if is_last {
            return Ok(all);
        }
    }
}

/// Formats an error and its causes on one line.
pub fn explain(error: &dyn std::error::Error) -> String {
    let mut text = error.to_string();
    let mut source = error.source();
    while let Some(error) = source {
        text = format!("{text}: {error}");
        source = error.source();
    }
    text
}
