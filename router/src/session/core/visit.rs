//! The session of a room's visitor. No node learns of it.

use tertulia_cluster_client::HoldReason;
use tertulia_shard_map::UserId;
use tertulia_wire::client::{CloseCode, Command, CommandId, ErrorCode, ErrorReply, Profile, Renewed, Reply};

use super::{
    Core, Effect, Now, Phase, Shared,
    hello::{HELLO, another_user},
    renew::Renewals,
};
use crate::{
    admission::VisitorPermit,
    auth::{TokenError, Visitor},
    commands::{Failure, error_of, overloaded},
};

const FULL_RETRY_AFTER_MS: u64 = 5_000;

pub(super) struct Visit {
    pub visitor: Visitor,
    renewals: Renewals,
    _permit: VisitorPermit,
}

impl Core {
    /// Answers `hello`.
    pub(super) fn begin_visit(&mut self, id: Option<CommandId>, visitor: Visitor, now: Now, effects: &mut Vec<Effect>) {
        let Phase::AwaitHello { user: None, origin, .. } = self.phase else {
            return self.refuse_hello(id, another_user(), effects);
        };
        if self.shared.routes.map().is_none() {
            return self.answer(id, HELLO, Reply::Error(error_of(Failure::Hold(HoldReason::NoMap))), effects);
        }
        let Some(permit) = self.shared.visitors.admit(origin) else {
            let error = overloaded("too many visitors, in all or from this address; retry later", FULL_RETRY_AFTER_MS);
            self.answer(id, HELLO, Reply::Error(error), effects);
            // Close the session, because it would count against the connection limit that users need.
            return self.close(CloseCode::GoingAway, effects);
        };
        self.phase =
            Phase::Visiting(Box::new(Visit { visitor, renewals: Renewals::new(now.instant), _permit: permit }));
        let nobody = Profile::bare(UserId::from_u128(self.id.to_u128()));
        let welcome = self.welcome_without_mailbox(nobody, visitor.expires_in_ms(now.unix_ms), now);
        self.answer(id, HELLO, Reply::Welcome(welcome), effects);
    }
}

impl Visit {
    /// The reply to a command that is not about watching.
    pub fn reply(&mut self, shared: &Shared, command: &Command, now: Now) -> Reply {
        match command {
            Command::Renew(it) => self.renew(shared, &it.token, now).map_or_else(Reply::Error, Reply::Renewed),
            _ => Reply::Error(ErrorReply::new(ErrorCode::Forbidden, "a visitor can only watch; sign in first")),
        }
    }

    fn renew(&mut self, shared: &Shared, token: &str, now: Now) -> Result<Renewed, ErrorReply> {
        self.renewals.admit(now.instant)?;
        match shared.identify(token, now.unix_ms) {
            Err(TokenError::Visitor(next)) if next.room == self.visitor.room => self.visitor = next,
            Ok(_) => {
                return Err(ErrorReply::new(
                    ErrorCode::Unauthorized,
                    "this session is a visitor's; open a new connection",
                ));
            }
            Err(error) => return Err(error.into()),
        }
        Ok(Renewed { token_expires_in_ms: self.visitor.expires_in_ms(now.unix_ms) })
    }
}
