//! Handles the app's requests: applies them to the database at once, and passes them to the engine.

use std::sync::mpsc as reply;

use tertulia_client_engine::{Effect, Input, OPTIONAL_PREFIX, Order, Reachability, RequestFailure, Stage, Ticket};
use tertulia_client_store::{Draft, EnqueueError, MessageId, NewFile, TurningOn};
use tertulia_shard_map::{ConversationId, DeviceId};
use tertulia_wire::client::{Command, ErrorCode, ErrorReply, Reply};
use tokio::{sync::mpsc::UnboundedSender, time::Instant};

use super::{Driver, explain};
use crate::{
    changes::{ClientEvent, Closed},
    client::{ClientError, Upload},
    encryption::KeysRequest,
};

/// A request from the app to the client's thread.
#[allow(clippy::large_enum_variant, reason = "few are there at once, and the largest are the most frequent")]
pub enum Request {
    Input(Input),
    Enqueue {
        draft: Box<Draft>,
        files: Vec<NewFile>,
        temp_id: String,
        now_ms: i64,
        answer: reply::SyncSender<Result<(Order, Option<MessageId>), ClientError>>,
    },
    See {
        conversation: ConversationId,
        seen: super::Seen,
        answer: reply::SyncSender<Result<(), ClientError>>,
    },
    Retry {
        order: Order,
        answer: reply::SyncSender<Result<bool, ClientError>>,
    },
    Withdraw {
        order: Order,
        answer: reply::SyncSender<Result<bool, ClientError>>,
    },
    Call {
        command: Box<Command>,
        answer: reply::SyncSender<Result<Reply, RequestFailure>>,
    },
    Uploads {
        order: Order,
        answer: reply::SyncSender<Result<Vec<Upload>, ClientError>>,
    },
    Push {
        wanted: Option<(DeviceId, serde_json::Value)>,
        answer: reply::SyncSender<Result<(), ClientError>>,
    },
    Keys(KeysRequest),
    #[cfg(test)]
    Panic,
    Close,
}

/// The channel to the client's thread. Writes and queries block until answered, so each app thread has at most one
/// queued; the other requests are hints.
#[derive(Debug, Clone)]
pub struct Requests(UnboundedSender<Request>);

impl Requests {
    pub(super) const fn to(thread: UnboundedSender<Request>) -> Self {
        Self(thread)
    }

    pub fn send(&self, request: Request) -> Result<(), Closed> {
        self.0.send(request).map_err(|_| Closed)
    }

    /// Sends a hint. It is dropped if the thread has ended.
    pub fn send_input(&self, input: Input) {
        let _ = self.0.send(Request::Input(input));
    }

    /// The error for a request that got no answer.
    pub fn unanswered(&self) -> ClientError {
        if self.0.is_closed() {
            return ClientError::Closed;
        }
        ClientError::Refused(ErrorReply::new(ErrorCode::Internal, "recovered from an internal client error"))
    }

    pub fn close(&self) {
        let _ = self.0.send(Request::Close);
    }
}

impl Driver {
    /// If this fails, the next message tries again.
    fn set_encryption_on(&mut self, conversation: ConversationId, now_ms: i64, effects: &mut Vec<Effect>) {
        let temp_id = format!("{OPTIONAL_PREFIX}{}", ulid::Ulid::generate());
        if let Ok((command, _)) = self.store.enqueue(Draft::encryption_on(conversation), &temp_id, now_ms) {
            self.step(Input::Enqueued(command), effects);
        }
    }

    pub(super) fn requested(&mut self, request: Request, effects: &mut Vec<Effect>) {
        // Errors in sending an answer are ignored: the caller has stopped waiting.
        match request {
            Request::Input(input) => {
                self.app_state.observe(&input, Instant::now());
                if let Input::Shown(conversation) = input {
                    self.late_readers.check(conversation);
                }
                // The user is back or the network is, so retry a failed database now.
                if matches!(input, Input::Stage(Stage::Foreground) | Input::Network(Reachability::Up)) {
                    self.load_soon();
                }
                self.step(input, effects);
            }
            Request::Enqueue { draft, files, temp_id, now_ms, answer } => {
                if let Err(error) = self.encrypter.observe_command(&draft, &temp_id, &mut self.store, now_ms) {
                    self.announcer.notify(ClientEvent::StorageFailed { reason: explain(&error) });
                    return drop(answer.send(Err(error.into())));
                }
                let conversation = draft.conversation;
                let always = self.setup.always_encrypt;
                let encrypts = self.store.reads().encrypts(conversation).map(|encrypts| encrypts || always);
                let is_message = matches!(draft.command, Command::Send(_) | Command::Edit(_));
                let mut turning_on = None;
                let enqueued = encrypts.map_err(EnqueueError::from).and_then(|encrypts| {
                    if encrypts && is_message {
                        turning_on = self.store.reads().turning_on(conversation)?;
                    }
                    if turning_on == Some(TurningOn::BeforeMessage) {
                        self.set_encryption_on(conversation, now_ms, effects);
                    }
                    self.store.enqueue_with_files(Draft { encrypts, ..*draft }, &files, &temp_id, now_ms)
                });
                match &enqueued {
                    // The write succeeded, so the disk works again.
                    Ok(_) => self.load_soon(),
                    Err(EnqueueError::Store(error)) => {
                        self.announcer.notify(ClientEvent::StorageFailed { reason: explain(error) });
                    }
                    Err(_) => {}
                }
                let enqueued = enqueued.map_err(ClientError::from);
                let _ = answer.send(enqueued.map(|(command, message)| {
                    self.touched.conversation(conversation);
                    let order = command.order;
                    self.step(Input::Enqueued(command), effects);
                    if turning_on == Some(TurningOn::AfterMessage) {
                        self.set_encryption_on(conversation, now_ms, effects);
                    }
                    (order, message)
                }));
            }
            Request::See { conversation, seen, answer } => {
                let seen = self.see(conversation, &seen);
                let _ = answer.send(seen.map(|input| input.into_iter().for_each(|it| self.step(it, effects))));
            }
            Request::Retry { order, answer } => {
                let command = self.store.retry(order);
                let _ = answer.send(command.map_err(ClientError::from).map(|command| {
                    command.is_some_and(|command| {
                        self.touched.conversation(command.conversation);
                        self.step(Input::Enqueued(command), effects);
                        true
                    })
                }));
            }
            Request::Withdraw { order, answer } => {
                let touched = self.store.withdraw(order);
                let _ = answer.send(touched.map_err(ClientError::from).map(|touched| {
                    touched.is_some_and(|touched| {
                        self.touched.merge(touched);
                        self.step(Input::Withdrawn(order), effects);
                        true
                    })
                }));
            }
            Request::Call { answer, .. } if self.loads_at.is_some() => {
                let _ = answer.send(Err(RequestFailure::Offline));
            }
            Request::Call { command, answer } => {
                let ticket = Ticket(self.next_ticket);
                self.next_ticket += 1;
                self.in_flight.insert(ticket, answer);
                self.step(Input::Request { ticket, command: *command }, effects);
            }
            Request::Uploads { order, answer } => {
                let _ = answer.send(self.uploads_of(order).map_err(ClientError::from));
            }
            Request::Push { wanted, answer } => {
                self.registrar.is_idle = false;
                let _ = answer.send(self.store.want_push(wanted).map_err(ClientError::from));
            }
            Request::Keys(request) => self.encrypter.handle_request(request, &mut self.store),
            #[cfg(test)]
            Request::Panic => panic!("as a test wants it"),
            Request::Close => {}
        }
    }
}
