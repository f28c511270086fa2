//! REST's calls to the cluster. Commands that sessions also have go through `commands::execute`. REST-only calls are
//! here, except those about keys.

use std::{sync::Arc, time::Duration};

use futures_util::{FutureExt as _, future::BoxFuture};
use tertulia_cluster_client::{Key, Routes, Unanswered, read_answer};
use tertulia_runtime::clock::unix_ms;
use tertulia_shard_map::{DeviceId, SessionId, UserId};
use tertulia_wire::{
    Trace,
    client::{Command, ErrorCode, Reply, ReplyData},
    cluster::{
        Attach, DeviceChange, DeviceRecord, DeviceWork, InboxPosition, InboxRead, InboxRows, NotificationSettings,
        ProfileRecord, SessionDetails, SetNotifications, SetProfile,
        call::{self, Request},
    },
};
use tokio::time::Instant;

use super::{AllowanceCell, Problem};
use crate::{
    attachments::Attachments,
    auth::{Identity, TeamClaim},
    commands::{self, Caller, Checks, Failure, Outcome, Routed, Steps, Work},
    limits::{Allowance, LimitKey, Limited, Limits},
    moderation::Screen,
};

/// The longest hold of a request, whatever the sessions' setting. The client port allows 15 s for a whole request.
pub const HOLD_MAX: Duration = Duration::from_secs(5);

/// One request's access to the cluster.
pub struct ClusterAccess<'a> {
    pub routes: &'a Arc<Routes>,
    pub limits: &'a Limits,
    pub attachments: Option<&'a Attachments>,
    /// Moderation for the calling user. `None` for other callers.
    pub screen: Option<Screen<'a>>,
    /// Shared by all calls of the request.
    pub deadline: Instant,
    pub trace: Option<Trace>,
    /// Receives the remaining rate limit, for the response's headers.
    pub left: Option<&'a AllowanceCell>,
}

/// The reply `ok`.
pub struct Done;

impl ReplyData for Done {
    const TYPE: &str = "ok";

    fn of(reply: Reply) -> Option<Self> {
        (reply == Reply::Ok).then_some(Self)
    }
}

impl ClusterAccess<'_> {
    pub async fn command<T: ReplyData>(&self, caller: &Caller, command: Command) -> Result<T, Problem> {
        data_of(command.type_name(), self.execute(caller, command).await)
    }

    /// Boxed, like the other deep calls that many handlers await: the compiler would prove each `Send` for every handler.
    pub(super) fn execute<'a>(&'a self, caller: &'a Caller, command: Command) -> BoxFuture<'a, Reply> {
        Box::pin(async move {
            let checks = Checks { receipts: self.attachments.map(Attachments::receipts), screen: self.screen };
            let (reply, left) =
                commands::execute(self.routes, self.limits, checks, caller, command, self.deadline, self.trace).await;
            self.record_allowance(left);
            reply
        })
    }

    fn carry_out(&self, work: Work) -> BoxFuture<'_, Outcome> {
        Box::pin(async move {
            let (outcome, left) = commands::carry_out(self.routes, self.limits, &work, self.deadline, self.trace).await;
            self.record_allowance(left);
            outcome
        })
    }

    pub fn steps(&self) -> Steps<'_> {
        Steps { routes: self.routes, limits: self.limits, deadline: self.deadline, trace: self.trace }
    }

    /// Applies a rate limit to an action that the router performs itself.
    pub async fn count(&self, limit_key: LimitKey) -> Result<(), Problem> {
        let left = self.limits.admit_all(&[limit_key]).boxed().await.map_err(|limited| self.refused_by(limited))?;
        self.record_allowance(left);
        Ok(())
    }

    /// The refusal by a limit, which the response's headers then report.
    pub fn refused_by(&self, limited: Limited) -> Problem {
        self.record_allowance(Some(limited.allowance));
        limited.error().into()
    }

    /// The conversation list, newest first.
    pub async fn inbox(&self, user: UserId, before: Option<InboxPosition>, limit: u32) -> Result<InboxRows, Problem> {
        self.limited(Key::User(user), InboxRead { user, before, limit }).await
    }

    /// Returns a user's profile, or `None` if the user has never signed in.
    pub async fn profile(&self, user: UserId) -> Result<Option<ProfileRecord>, Problem> {
        Ok(self.routes.profile(user, self.deadline, self.trace).await?)
    }

    pub async fn set_profile(&self, change: &SetProfile) -> Result<ProfileRecord, Problem> {
        self.call(Key::User(change.user), change.clone()).await
    }

    /// Returns the user's push devices.
    pub async fn devices(&self, user: UserId) -> Result<Vec<DeviceRecord>, Problem> {
        self.call(Key::User(user), call::Devices { user }).await
    }

    pub async fn change_device(&self, change: &DeviceChange) -> Result<DeviceId, Problem> {
        self.limited(Key::User(change.user), change.clone()).await
    }

    /// Removes a device that another user has registered since. Not rate-limited.
    pub async fn take_device(&self, user: UserId, device: DeviceId) -> Result<(), Problem> {
        let change = DeviceChange { user, change: DeviceWork::Remove(device) };
        match self.call(Key::User(user), change).await {
            Ok(_) => Ok(()),
            Err(problem) if problem.code() == ErrorCode::NotFound => Ok(()),
            Err(problem) => Err(problem),
        }
    }

    pub async fn notification_settings(&self, user: UserId) -> Result<NotificationSettings, Problem> {
        self.call(Key::User(user), call::NotificationSettings { user }).await
    }

    pub async fn set_notifications(&self, change: &SetNotifications) -> Result<(), Problem> {
        self.limited(Key::User(change.user), change.clone()).await
    }

    /// Returns the profile that decides whether the user may sign in. An unknown user is signed in first.
    pub async fn profile_for_sign_in(&self, identity: &Identity) -> Result<ProfileRecord, Problem> {
        match self.profile(identity.user).await? {
            Some(profile) if profile.disabled || profile.has_signed_out(&identity.sign_in) => Ok(profile),
            Some(profile) if identity.team != TeamClaim::NotNeeded && profile.team().is_none() => {
                self.sign_in(identity).await
            }
            Some(profile) if profile.name.is_some() || identity.name.is_none() => Ok(profile),
            _ => self.sign_in(identity).await,
        }
    }

    /// Attaches and detaches a session, so that the cluster learns the user and the token's name and team.
    async fn sign_in(&self, identity: &Identity) -> Result<ProfileRecord, Problem> {
        let (user, session) = (identity.user, SessionId::from_u128(rand::random()));
        if let Some(refusal) = identity.team.look_up_refusal(self.routes, user, self.deadline, self.trace).await? {
            return Err(refusal.into());
        }
        let details = identity.team.named().map(|team| {
            let (platform, version) = ("rest".to_owned(), "1".to_owned());
            Box::new(SessionDetails {
                sign_in: identity.sign_in,
                platform,
                version,
                since_ms: unix_ms(),
                team: Some(team),
            })
        });
        let attach = Attach { user, session, name: identity.name.clone(), details };
        let attached = self.call(Key::User(user), attach).await?;
        // If the detach is lost, the mailbox drops the session when this router disconnects.
        let _ = self.call(Key::User(user), call::Detach { user, session }).await;
        Ok(attached.profile)
    }

    /// Makes a call that counts against one of the user's rate limits.
    async fn limited<R: Request>(&self, key: Key, request: R) -> Result<R::Reply, Problem> {
        match self.carry_out(Work::Call(Routed { key, call: request.into_call() })).await {
            Outcome::Answered(answer) => Ok(read_answer::<R>(answer)?),
            Outcome::Failed(failure) => Err(commands::error_of(failure).into()),
        }
    }

    pub fn record_allowance(&self, left: Option<Allowance>) {
        if let (Some(left), Some(cell)) = (left, self.left) {
            *cell.lock() = Some(left);
        }
    }

    pub(super) async fn call<R: Request>(&self, key: Key, request: R) -> Result<R::Reply, Problem> {
        Ok(self.routes.ask(key, request, self.deadline, self.trace).await?)
    }
}

/// The data of the reply to a command of the type `what`.
pub(super) fn data_of<T: ReplyData>(what: &str, reply: Reply) -> Result<T, Problem> {
    match reply {
        Reply::Error(error) => Err(error.into()),
        reply => T::of(reply).ok_or_else(|| {
            tracing::error!(what, "unexpected reply type for a command");
            Problem::internal()
        }),
    }
}

impl From<Failure> for Problem {
    fn from(failure: Failure) -> Self {
        commands::error_of(failure).into()
    }
}

impl From<Unanswered> for Problem {
    fn from(unanswered: Unanswered) -> Self {
        commands::error_of(unanswered.into()).into()
    }
}

/// For an answer of the right type whose content makes no sense.
pub fn unexpected() -> Problem {
    tracing::error!("unexpected response from a node");
    Problem::internal()
}
