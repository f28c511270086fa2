//! The connection: chooses the next router in the list, receives and sends.

use tertulia_client_engine::{Effect, Input};
use tertulia_wire::{
    client::{Command, CommandId, Format, encode_commands},
    limits::{CLIENT_FRAME_BYTES, CLIENT_FRAME_ENVELOPES},
};

use super::Driver;
use crate::{
    changes::ClientEvent,
    socket::{self, Generation, SocketEvent},
};

impl Driver {
    pub(super) fn on_socket_event(&mut self, generation: Generation, event: SocketEvent, effects: &mut Vec<Effect>) {
        if generation != self.generation {
            return;
        }
        match event {
            SocketEvent::Opened(frames) => {
                self.frames = Some(frames);
                self.step(Input::Opened, effects);
            }
            SocketEvent::NotOpened { retry_after_ms, why } => {
                self.report_problem(why);
                self.step(Input::NotOpened { retry_after_ms }, effects);
            }
            SocketEvent::Received(envelopes) => {
                envelopes.into_iter().for_each(|envelope| self.step(Input::Received(envelope), effects));
            }
            SocketEvent::Alive => self.step(Input::Alive, effects),
            SocketEvent::Closed { code } => {
                self.frames = None;
                self.step(Input::Closed { code }, effects);
            }
        }
    }

    /// Records why there is no connection. The app is notified once for each reason, not for each attempt.
    pub(super) fn report_problem(&mut self, why: String) {
        if self.setup.problem.set(Some(why)) {
            self.announcer.notify(ClientEvent::Connection(self.connection));
        }
    }

    pub(super) fn open(&mut self) {
        self.disconnect();
        let Some(url) = self.setup.routers.get(self.next_router).cloned() else { return };
        self.next_router = (self.next_router + 1) % self.setup.routers.len();
        self.router.clone_from(&url);
        self.connections.spawn(socket::serve(url, self.setup.tls.clone(), self.generation, self.events.clone()));
    }

    /// Closes the connection, and ignores anything that still arrives from it.
    pub(super) fn disconnect(&mut self) {
        self.frames = None;
        self.generation = Generation(self.generation.0 + 1);
    }

    /// Sends the commands in as few frames as possible.
    pub(super) fn send(&mut self, commands: &mut Vec<(CommandId, Command)>) {
        let mut rest: &[(CommandId, Command)] = commands;
        while let Some(frames) = &self.frames
            && !rest.is_empty()
        {
            let (frame, taken) = frame(rest);
            rest = &rest[taken..];
            if frames.try_send(frame).is_err() {
                // The send queue is full or closed, so treat the connection as lost.
                self.disconnect();
                let _ = self.events.try_send((self.generation, SocketEvent::Closed { code: None }));
            }
        }
        commands.clear();
    }
}

/// Encodes as many commands as fit in one frame, at least one. Returns the frame and their number.
fn frame(commands: &[(CommandId, Command)]) -> (Vec<u8>, usize) {
    let mut taken = commands.len().min(CLIENT_FRAME_ENVELOPES);
    loop {
        let some: Vec<(CommandId, &Command)> = commands[..taken].iter().map(|(id, command)| (*id, command)).collect();
        let frame = encode_commands(Format::MessagePack, &some);
        if frame.len() <= CLIENT_FRAME_BYTES || taken == 1 {
            return (frame, taken);
        }
        taken = (taken / 2).max(1);
    }
}
