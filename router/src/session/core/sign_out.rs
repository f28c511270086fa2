//! How a session ends when its token is signed out.

use tertulia_wire::client::{CloseCode, ErrorReply};

use super::{Core, Effect, Phase};
use crate::commands::ReplyContext;

impl Core {
    /// Closes the session. The sign-out's push can overtake the reply to the session's own sign-out. The session then
    /// waits for that reply, and meanwhile accepts no command and gets no push.
    pub(super) fn signed_out(&mut self, effects: &mut Vec<Effect>) {
        if self.queries.iter().any(|query| query.asked == ReplyContext::SignOut && query.waiting.is_none()) {
            self.queries.retain(|query| query.waiting.is_none());
            self.phase = Phase::SignedOut;
            return;
        }
        // An attaching session's error answers its `hello`.
        let hello = if let Phase::Attaching { hello, .. } = self.phase { hello } else { None };
        self.send_error(hello, ErrorReply::signed_out(), effects);
        self.close(CloseCode::Unauthorized, effects);
    }
}
