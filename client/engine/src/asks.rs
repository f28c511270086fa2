//! Requests whose results are not stored: a group's members, blocks, the user's profile. They are not retried; if one
//! cannot be answered now, it fails at once.

use tertulia_wire::client::{Command, ErrorCode, ErrorReply, Reply};

use crate::{
    AskFailure, Notice, Ticket,
    engine::{Asked, Engine, Step},
};

impl Engine {
    pub(crate) fn ask_for_app(&mut self, ticket: Ticket, command: Command, step: &mut Step<'_>) {
        let failure = if !self.link.is_online() {
            AskFailure::Offline
        } else if !self.has_room() {
            AskFailure::Refused(ErrorReply::new(ErrorCode::Overloaded, "too many concurrent requests: retry later"))
        } else {
            if let Command::AppendStream(append) = &command {
                self.streams.writes(append);
            }
            return self.ask(command, Asked::App(ticket), step);
        };
        step.tell(Notice::Answered { ticket, answer: Err(failure) });
    }

    pub(crate) fn answered_app(ticket: Ticket, reply: Reply, step: &mut Step<'_>) {
        let answer = match reply {
            Reply::Error(error) => Err(AskFailure::Refused(error)),
            reply => Ok(reply),
        };
        step.tell(Notice::Answered { ticket, answer });
    }
}
