//! Starts the traces of a session and its commands.

use tertulia_wire::{Trace, TraceId};

use super::write_order::Ticket;

/// A command that names a trace itself is part of that one.
#[derive(Debug, Clone, Copy)]
pub enum SessionTrace {
    /// The client's, of the handshake: all of the session is part of it.
    Named(Trace),
    /// The router's. Each command has one of its own, which differs in the last 8 digits: so a message can be followed
    /// by itself, and a session by the first 24.
    Made(TraceId),
}

/// The last digits of a made trace: the command's ticket, and 0 for the session itself.
const COMMAND_BITS: u32 = 32;

impl SessionTrace {
    pub fn new(named: Option<Trace>) -> Self {
        named.map_or_else(|| Self::Made(generate()), Self::Named)
    }

    /// The session's own trace id.
    pub fn id(self) -> TraceId {
        match self {
            Self::Named(trace) => trace.id,
            Self::Made(id) => id,
        }
    }

    /// The trace of one command, shared by all its attempts.
    pub fn of(self, command: Ticket) -> Trace {
        match self {
            Self::Named(trace) => trace,
            Self::Made(id) => TraceId::new(id.get() | u128::from(command.0)).unwrap_or(id).into(),
        }
    }
}

fn generate() -> TraceId {
    let random: u128 = rand::random();
    TraceId::new((random | 1 << 127) >> COMMAND_BITS << COMMAND_BITS).expect("one bit is set")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn commands_have_traces_of_their_own_unless_the_client_has_named_one() {
        let session = SessionTrace::new(None);
        let (id, command) = (session.id().to_string(), session.of(Ticket(0x1f)).to_string());
        assert_eq!((&id[24..], &command[24..]), ("00000000", "0000001f"));
        assert_eq!(id[..24], command[..24]);
        assert_ne!(SessionTrace::new(None).id(), session.id());

        let named = Trace::from(TraceId::new(7).unwrap());
        let session = SessionTrace::new(Some(named));
        assert_eq!((session.id(), session.of(Ticket(1))), (named.id, named));
    }
}
