//! Requests outside the outbox: a group's members, blocks, a profile, an approval. They are not retried; if one
//! cannot be answered now, it fails at once.

use tertulia_wire::client::{Command, ErrorCode, ErrorReply, Reply};

use crate::{
    Notice, RequestFailure, Ticket,
    engine::{Engine, InFlight, Step},
};

impl Engine {
    pub(crate) fn send_app_request(&mut self, ticket: Ticket, command: Command, step: &mut Step<'_>) {
        let failure = if !self.link.is_online() {
            RequestFailure::Offline
        } else if !self.has_room() {
            RequestFailure::Refused(ErrorReply::new(ErrorCode::Overloaded, "too many concurrent requests: retry later"))
        } else {
            if let Command::AppendStream(append) = &command {
                self.streams.writes(append);
            }
            self.blocks.note_request(ticket, &command);
            return self.send_command(command, InFlight::App(ticket), step);
        };
        step.notify(Notice::Answered { ticket, answer: Err(failure) });
    }

    pub(crate) fn on_app_reply(&mut self, ticket: Ticket, reply: Reply, step: &mut Step<'_>) {
        // Take the event from the ack, because the session that creates an event gets no push of it.
        if let Reply::Ack(ack) = &reply {
            self.take(&ack.message, step);
        }
        self.on_block_reply(ticket, &reply, step);
        let answer = match reply {
            Reply::Error(error) => Err(RequestFailure::Refused(error)),
            reply => Ok(reply),
        };
        step.notify(Notice::Answered { ticket, answer });
    }
}
