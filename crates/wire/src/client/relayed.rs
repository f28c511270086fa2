//! Relayed commands. A router validates one, applies the rate limit and passes it whole to the owner of the user's
//! slot, which builds the reply.
//!
//! Its entry in `kinds` is all that routers, REST, OpenAPI and the Rust client need. Routers retry it, so it must be
//! idempotent.

use serde::{Serialize, de::DeserializeOwned};
use tertulia_shard_map::Level;

use super::{Command, ReplyData};

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct CommandDescription {
    /// The `type` of the command, and of its reply.
    pub name: &'static str,
    pub reply: &'static str,
    /// The operation's title and tag in the OpenAPI document.
    pub summary: &'static str,
    pub tag: &'static str,
    /// The lowest cluster level that accepts the command. An entry names it only if the command is new in this release.
    pub level: Level,
    pub rate: RateClass,
}

impl CommandDescription {
    /// The REST path to which the command's `data` is posted.
    pub fn path(&self) -> String {
        format!("/v1/{}", self.name.replace(':', "/"))
    }
}

/// The rate limit in `[limits]` that a command counts against.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum RateClass {
    Read,
    Search,
    Account,
    Report,
}

/// The `data` of a relayed command.
pub trait RelayedCommand: Into<Command> + DeserializeOwned + Send + 'static {
    type Reply: ReplyData + Serialize + Send + Sync + 'static;
    const DESCRIPTION: CommandDescription;
}

/// Visits the types of each relayed command.
#[cfg(feature = "openapi")]
pub trait RelayedVisitor {
    #[must_use]
    fn visit<C: RelayedCommand<Reply: utoipa::ToSchema> + utoipa::ToSchema>(self) -> Self;
}

macro_rules! relayed {
    ($( $command:ident = $name:literal -> $reply:ty {
        summary: $summary:literal, tag: $tag:literal, $(level: $level:expr,)? rate: $rate:expr,
    } )*) => {
        /// Any [`RelayedCommand`]. Serialises as its `data`.
        #[derive(Debug, Clone, PartialEq, Eq, Serialize)]
        #[serde(untagged)]
        pub enum Relayed {
            $( $command($command), )*
        }

        impl Relayed {
            pub const fn description(&self) -> CommandDescription {
                match self {
                    $( Self::$command(_) => $command::DESCRIPTION, )*
                }
            }

            pub fn validate(&self) -> Result<(), ErrorReply> {
                match self {
                    $( Self::$command(it) => it.validate(), )*
                }
            }

            #[cfg(feature = "openapi")]
            pub fn visit_all<V: RelayedVisitor>(visitor: V) -> V {
                visitor $( .visit::<$command>() )*
            }
        }

        $(
            impl RelayedCommand for $command {
                type Reply = $reply;
                const DESCRIPTION: CommandDescription = CommandDescription {
                    name: $name,
                    reply: <$reply>::TYPE,
                    summary: $summary,
                    tag: $tag,
                    level: [$($level,)? tertulia_shard_map::Level::ZERO][0],
                    rate: $rate,
                };
            }

            impl From<$command> for Command {
                fn from(it: $command) -> Self {
                    Self::Relayed(Relayed::$command(it))
                }
            }
        )*
    };
}
pub(super) use relayed;
