//! How a session begins: from `hello` to `welcome`.

use tertulia_shard_map::{NamedTexts, Rev};
use tertulia_wire::{
    client::{
        ClientInfo, ClientVersion, CloseCode, Command, CommandId, EncryptionPolicy, ErrorCode, ErrorReply, Format,
        Hello, Profile, Reply, SessionLimits, Welcome, encode_commands,
    },
    cluster::{Attached, CallReply, Refusal, SessionDetails},
    limits,
};

use super::{
    ATTACHING_COMMANDS_MAX, Core, DISABLED, Effect, Job, Now, OVERLOADED_RETRY_AFTER_MS, Phase, Waiting,
    dispatch::OVERHEAD_BYTES,
};
use crate::{
    auth::{Identity, TokenError},
    commands::{Failure, Outcome, error_of, internal, overloaded, profile},
    moderation::Restrictions,
};

pub(super) const HELLO: &str = "hello";

pub(super) fn another_user() -> ErrorReply {
    ErrorReply::new(ErrorCode::Unauthorized, "this session belongs to another user; open a new connection")
}

impl Core {
    pub(super) fn hello(&mut self, id: Option<CommandId>, hello: &Hello, now: Now, effects: &mut Vec<Effect>) {
        if let Err(error) = hello.validate() {
            return self.answer(id, HELLO, Reply::Error(error), effects);
        }
        // Check the version first, so that an outdated app gets this error even if its token has expired.
        if let Err(error) = self.check_version(&hello.client) {
            self.answer(id, HELLO, Reply::Error(error), effects);
            return self.close(CloseCode::ClientOutdated, effects);
        }
        let Some(token) = hello.token.as_deref().or(self.bearer.as_deref()) else {
            return self.refuse_hello(id, ErrorReply::new(ErrorCode::Unauthorized, "a token is required"), effects);
        };
        let mut identity = match self.shared.identify(token, now.unix_ms) {
            Ok(identity) => Box::new(identity),
            Err(TokenError::Visitor(visitor)) => return self.begin_visit(id, visitor, now, effects),
            // The client may try again until its time for `hello` is over.
            Err(error @ TokenError::KeyPending) => return self.answer(id, HELLO, Reply::Error(error.into()), effects),
            Err(error) => return self.refuse_hello(id, error.into(), effects),
        };
        identity.install(hello.installation, self.shared.routes.level());
        let (user, name, team) = (identity.user, identity.name.clone(), identity.team.clone());
        if let Phase::AwaitHello { user: Some(first), .. } = self.phase
            && first != user
        {
            return self.refuse_hello(id, another_user(), effects);
        }
        let ClientInfo { platform, version } = hello.client.clone();
        let details = Box::new(SessionDetails {
            sign_in: identity.sign_in,
            platform,
            version,
            since_ms: now.unix_ms,
            team: team.named(),
        });
        let ticket = self.ticket();
        let received = now.instant;
        self.phase = Phase::Attaching { hello: id, received, ticket, identity, waiting: Vec::new(), flags: None };
        // Register for pushes before the mailbox is read, so that an event in between is seen twice instead of missed.
        effects.push(Effect::SignIn(user));
        let deadline = now.instant + self.shared.policy.hold;
        effects.push(Effect::Start {
            ticket,
            job: Job::Attach { user, name, team, details },
            deadline,
            trace: self.trace,
        });
    }

    fn check_version(&self, client: &ClientInfo) -> Result<(), ErrorReply> {
        let Some(oldest) = self.shared.policy.min_client_version.get(&client.platform.to_lowercase()) else {
            return Ok(());
        };
        match client.version.parse::<ClientVersion>() {
            Ok(version) if version >= *oldest => Ok(()),
            _ => {
                let message = format!("{} clients need version {oldest} or later", client.platform);
                Err(ErrorReply::new(ErrorCode::ClientOutdated, message))
            }
        }
    }

    pub(super) fn wait_for_welcome(&mut self, id: Option<CommandId>, command: Command) -> Result<(), ErrorReply> {
        // The encoded size approximates the command's memory. Encoding is affordable because this path is rare.
        let bytes = encode_commands(Format::MessagePack, &[(0, &command)]).len();
        let held = self.hold(bytes + OVERHEAD_BYTES)?;
        match &mut self.phase {
            Phase::Attaching { waiting, .. } if waiting.len() < ATTACHING_COMMANDS_MAX => {
                let named = self.named.clone();
                waiting.push(Waiting { id, command, trace: self.trace, no_reply: self.no_reply, named, held });
                Ok(())
            }
            _ => Err(overloaded(
                &format!("too many commands before `welcome` (limit {ATTACHING_COMMANDS_MAX})"),
                OVERLOADED_RETRY_AFTER_MS,
            )),
        }
    }

    pub(super) fn refuse_hello(&mut self, id: Option<CommandId>, error: ErrorReply, effects: &mut Vec<Effect>) {
        self.answer(id, HELLO, Reply::Error(error), effects);
        self.close(CloseCode::Unauthorized, effects);
    }

    pub(super) fn attached(&mut self, outcome: Outcome, now: Now, effects: &mut Vec<Effect>) {
        let until = now.instant + self.shared.policy.hello_timeout;
        let attaching = std::mem::replace(&mut self.phase, Phase::AwaitHello { until, user: None, origin: None });
        let Phase::Attaching { hello, received, identity, waiting, flags, .. } = attaching else { return };
        self.phase = Phase::AwaitHello { until, user: Some(identity.user), origin: None };
        let disabled = || ErrorReply::new(ErrorCode::Forbidden, DISABLED);
        let error = match outcome {
            Outcome::Answered(CallReply::Attach(attached)) if attached.profile.disabled => {
                return self.refuse_hello(hello, disabled(), effects);
            }
            Outcome::Answered(CallReply::Attach(attached)) if attached.profile.has_signed_out(&identity.sign_in) => {
                let fields = attached.profile.fields.get();
                let installation_ended =
                    fields.is_some_and(|it| it.sign_outs.has_ended_installation(&identity.sign_in));
                return self.refuse_hello(
                    hello,
                    ErrorReply { installation_ended, ..ErrorReply::signed_out() },
                    effects,
                );
            }
            Outcome::Failed(Failure::Refused(Refusal::NotAllowed(_))) => {
                return self.refuse_hello(hello, disabled(), effects);
            }
            Outcome::Failed(Failure::Stopped(error)) => return self.refuse_hello(hello, *error, effects),
            Outcome::Answered(CallReply::Attach(mut attached)) => {
                self.restrictions = Restrictions::of(&attached.profile, now.unix_ms);
                if let Some(flags) = flags {
                    (attached.profile.shares_presence, self.restrictions) = (flags.shares_presence, flags.restrictions);
                }
                if let Some(ban) = self.restrictions.ban() {
                    return self.refuse_hello(hello, ban, effects);
                }
                // The user is not erased, so the attach has stored their id.
                identity.user.confirm_text();
                let welcome = self.welcome(identity, attached, now);
                let after = now.instant.saturating_duration_since(received);
                self.answer_after(after, hello, HELLO, Reply::Welcome(welcome), effects);
                for Waiting { id, command, trace, no_reply, named, held } in waiting {
                    drop(held);
                    (self.trace, self.no_reply, self.named) = (trace, no_reply, named);
                    self.command(id, command, now, effects);
                }
                (self.trace, self.no_reply, self.named) = (None, false, NamedTexts::default());
                return;
            }
            Outcome::Answered(_) => internal(),
            Outcome::Failed(failure) => error_of(failure),
        };
        // The client may try again: a socket never closes because a node is unreachable.
        self.answer(hello, HELLO, Reply::Error(error.clone()), effects);
        for Waiting { id, command, .. } in waiting {
            self.answer(id, command.type_name(), Reply::Error(error.clone()), effects);
        }
    }

    fn welcome(&mut self, identity: Box<Identity>, attached: Attached, now: Now) -> Welcome {
        let shares_presence = attached.profile.shares_presence;
        let locked_profile_fields = self.shared.moderation.fixed_fields(Some(&attached.profile));
        let mut user = profile(attached.profile, identity.user);
        user.name = user.name.or_else(|| identity.name.clone());
        let welcome = self.welcome_without_mailbox(user, identity.expires_in_ms(now.unix_ms), now);
        self.phase = Phase::Active { identity, shares_presence, renewals: None };
        Welcome { rev: attached.rev, in_large_group: attached.in_large_group, locked_profile_fields, ..welcome }
    }

    pub(super) fn welcome_without_mailbox(&mut self, user: Profile, token_expires_in_ms: u64, now: Now) -> Welcome {
        let (policy, conversations) = (&self.shared.policy, self.shared.moderation.conversations());
        self.bearer = None;
        self.level = self.shared.routes.level();
        Welcome {
            user,
            session_id: self.id,
            rev: Rev::ZERO,
            in_large_group: false,
            ping_interval_ms: policy.ping_interval.as_millis() as u64,
            level: Some(self.level),
            slots: Some(policy.slots),
            uploads: self.shared.attachments.as_ref().map(crate::attachments::Attachments::rules),
            users_open_direct: (!conversations.users_open_direct).then_some(false),
            users_create_groups: (!conversations.lets_users_create_groups()).then_some(false),
            users_require_encryption: (conversations.encryption == EncryptionPolicy::Never).then_some(false),
            encryption: Some(conversations.encryption).filter(|policy| !policy.is_unset()),
            locked_profile_fields: self.shared.moderation.fixed_fields(None),
            now_ms: Some(now.unix_ms),
            token_expires_in_ms: Some(token_expires_in_ms),
            limits: SessionLimits {
                frame_bytes: limits::CLIENT_FRAME_BYTES as u64,
                frame_envelopes: limits::CLIENT_FRAME_ENVELOPES as u64,
                content_bytes: limits::CONTENT_BYTES as u64,
                ciphertext_bytes: limits::CIPHERTEXT_BYTES as u64,
                temp_id_bytes: limits::TEMP_ID_BYTES as u64,
                commands_in_flight: policy.commands_in_flight as u64,
            },
        }
    }
}
