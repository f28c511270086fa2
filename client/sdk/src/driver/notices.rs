//! Passes the engine's notices to the parts of the driver that they concern, and to the app as events.

use tertulia_client_engine::{Connection, Notice};

use super::{
    Driver,
    late_readers::{self, LateReaders},
    push, reading,
};
use crate::{changes::ClientEvent, encryption::Encrypter};

const SERVER_TOO_OLD: &str = "the server is too old for this client: upgrade it to 0.6.0 or later";

impl Driver {
    pub(super) fn notify(&mut self, notice: Notice) {
        let event = match notice {
            Notice::Connection(connection) => {
                self.on_connection_changed(connection);
                ClientEvent::Connection(connection)
            }
            Notice::ServerTooOld => return self.report_problem(SERVER_TOO_OLD.to_owned()),
            Notice::Typing(it) => ClientEvent::Typing {
                conversation: it.conversation_id,
                user: it.user_id,
                is_typing: it.typing,
                expires_ms: it.expires_in_ms,
            },
            Notice::Signal(signal) => return self.setup.live.signal(signal),
            Notice::Streams(conversation) => {
                self.setup.live.set_streams(conversation, self.engine.streams(conversation));
                ClientEvent::Conversation(conversation)
            }
            Notice::Presence(presence) => ClientEvent::Presence(presence),
            Notice::Answered { ticket: reading::TICKET, answer } => return self.report_answered(answer),
            Notice::Answered { ticket: late_readers::TICKET, answer } => return self.members_answered(answer),
            Notice::Answered { ticket, answer } if Encrypter::owns_ticket(ticket) => {
                return self.encrypter.answered(ticket, answer);
            }
            Notice::Answered { ticket, answer } => {
                if let Some(waiting) = self.in_flight.remove(&ticket) {
                    let _ = waiting.send(answer);
                }
                return;
            }
            Notice::LeftOut { conversation, users } => ClientEvent::LeftOut { conversation, users },
            Notice::OwnProfile(profile) => ClientEvent::OwnProfile(profile),
            Notice::Block(block) => {
                self.encrypter.blocks_changed();
                ClientEvent::Block(block)
            }
            Notice::Flushed { settled } => {
                self.app_state.flushed();
                ClientEvent::Flushed { settled }
            }
            Notice::TokenRenewed => return self.encrypter.set_token(self.engine.token().unwrap_or_default()),
            // A resync means that server pushes were lost. One of them may have announced new encryption keys.
            Notice::Resync => {
                self.encrypter.blocks_changed();
                return self.encrypter.keys_waiting();
            }
            Notice::KeysWaiting => return self.encrypter.keys_waiting(),
        };
        self.announcer.notify(event);
    }

    fn on_connection_changed(&mut self, connection: Connection) {
        let was_online = std::mem::replace(&mut self.connection, connection) == Connection::Online;
        self.reading.connection_changed();
        self.late_readers = LateReaders::of(self.app_state.shown());
        if was_online || connection == Connection::Online {
            self.keep_clock(self.engine.welcomed_at_ms().filter(|_| !was_online));
        }
        if connection == Connection::Online {
            self.setup.problem.set(None);
            self.setup.live.state().permissions = self.engine.permissions();
            self.encrypter.online(&self.router, self.engine.token().unwrap_or_default(), self.engine.installation());
        } else {
            self.encrypter.offline();
            self.uploads.offline();
            self.registrar = push::Registrar::default();
        }
        if let Some(ban) = self.engine.ban() {
            self.setup.problem.set(Some(ban.to_owned()));
        }
    }
}
