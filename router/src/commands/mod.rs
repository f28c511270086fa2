//! The meaning of each command, shared by all transports: the call to the cluster, and the reply to the client.
//!
//! [`plan`] turns a validated command into work, and each [`Planned`] item builds the reply from its [`Outcome`]. Both
//! are pure. A session starts the work itself, because it has its own ordering and bounds. A transport without sessions uses
//! [`execute`].
//!
//! Not here: commands that need a session (`hello`, `ping`, subscriptions, throttles), and encoding.

mod contacts;
mod event;
mod execute;
mod followers;
mod forwards;
mod lists;
mod live;
mod outcome;
mod people;
mod plan;
mod profiles;
mod query;
mod reads;
mod refusal;
mod reply;
mod schedule;
mod screened;
mod screened_profile;
mod steps;
mod strangers;
#[cfg(test)]
mod tests;
mod viewers;

use std::time::Duration;

use tertulia_shard_map::{SessionId, UserId};
use tertulia_wire::cluster::{Authority, Reader, RelayOrigin};

pub use self::{
    event::{Ordered, reserve_group_id},
    execute::{Checks, carry_out, execute},
    outcome::{Failure, Outcome},
    plan::{Planned, Query, Routed, Work, plan},
    refusal::{error_of, internal, overloaded},
    reply::{ReplyContext, conversation_row, presence_state, profile, shown},
    schedule::listed as schedule_of,
    screened::Screened,
    steps::Steps,
};

/// A typing indicator that takes longer than this to reach the owner is stale.
const TYPING_DEADLINE: Duration = Duration::from_secs(1);

/// The caller, and whose rights apply.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Caller {
    pub user: UserId,
    pub session: Option<SessionId>,
    pub authority: Authority,
    pub origin: RelayOrigin,
}

impl Caller {
    /// The reader whose access rights apply to the caller's reads.
    fn reader(&self) -> Reader {
        match self.authority {
            Authority::Member => Reader::Member(self.user),
            Authority::App => Reader::App,
        }
    }
}
