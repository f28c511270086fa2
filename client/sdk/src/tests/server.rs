//! A fake server that welcomes clients, and records and acknowledges their commands.

use std::{
    sync::{Arc, Mutex},
    thread,
    time::{Duration, Instant},
};

use futures_util::{SinkExt, StreamExt};
use serde_json::json;
use tertulia_shard_map::{DirectPair, EventId, Level, Rev, SessionId, UserId};
use tertulia_wire::{
    client::{
        Ack, Command, ErrorCode, ErrorReply, Format, Profile, ProfileChanges, ProfileList, Reply, SendMessage,
        SessionLimits, SyncPage, Welcome, decode_commands, encode_reply,
    },
    cluster::OLDEST,
};
use tokio::net::{TcpListener, TcpStream};
use tokio_tungstenite::{
    accept_hdr_async,
    tungstenite::{
        Message,
        handshake::server::{ErrorResponse, Request, Response},
        http::HeaderValue,
    },
};

use super::{ANA, DEADLINE};

/// The commands received, each with the number of its connection.
type Received = Arc<Mutex<Vec<(u32, Command)>>>;

pub struct Server {
    pub url: String,
    received: Received,
    level: Arc<Mutex<Level>>,
}

impl Server {
    pub fn start() -> Self {
        let listener = std::net::TcpListener::bind(("127.0.0.1", 0)).unwrap();
        listener.set_nonblocking(true).unwrap();
        let url = format!("ws://{}/v1/ws", listener.local_addr().unwrap());
        let received = Received::default();
        let log = received.clone();
        let level = Arc::new(Mutex::new(OLDEST));
        let announced = level.clone();
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap();
        thread::spawn(move || {
            runtime.block_on(async {
                let listener = TcpListener::from_std(listener).unwrap();
                for connection in 1..u32::MAX {
                    let (stream, _) = listener.accept().await.unwrap();
                    tokio::spawn(serve(stream, connection, log.clone(), announced.clone()));
                }
            });
        });
        Self { url, received, level }
    }

    /// Sets the level in the `welcome` of later connections.
    pub fn set_level(&self, level: Level) {
        *self.level.lock().unwrap() = level;
    }

    /// Waits for a matching command on a connection whose number is above `after`, and returns that number.
    pub fn wait_for(&self, after: u32, what: &str, is_it: impl Fn(&Command) -> bool) -> u32 {
        let end = Instant::now() + DEADLINE;
        while Instant::now() < end {
            let received = self.received.lock().unwrap();
            if let Some((connection, _)) = received.iter().find(|(number, command)| *number > after && is_it(command)) {
                return *connection;
            }
            drop(received);
            thread::sleep(Duration::from_millis(5));
        }
        panic!("not heard: {what}");
    }

    /// The messages received, including retries.
    pub fn messages(&self) -> Vec<SendMessage> {
        let received = self.received.lock().unwrap();
        let messages = received.iter().filter_map(|(_, command)| match command {
            Command::Send(message) => Some(message.clone()),
            _ => None,
        });
        messages.collect()
    }
}

async fn serve(stream: TcpStream, connection: u32, received: Received, level: Arc<Mutex<Level>>) {
    #[allow(clippy::result_large_err, reason = "the library's own type")]
    let subprotocol = |_: &Request, mut response: Response| -> Result<Response, ErrorResponse> {
        let name = HeaderValue::from_static(Format::MessagePack.subprotocol());
        response.headers_mut().insert("Sec-WebSocket-Protocol", name);
        Ok(response)
    };
    // Plain HTTP requests are ignored.
    let Ok(mut socket) = accept_hdr_async(stream, subprotocol).await else { return };
    while let Some(Ok(message)) = socket.next().await {
        let Message::Binary(frame) = message else { continue };
        for command in decode_commands(Format::MessagePack, &frame).unwrap() {
            let reply = command.command.map_or_else(Reply::Error, |command| {
                received.lock().unwrap().push((connection, command.clone()));
                answer(command, *level.lock().unwrap())
            });
            let mut frame = Vec::new();
            encode_reply(Format::MessagePack, command.id, &reply, &mut frame);
            if socket.send(Message::Binary(frame.into())).await.is_err() {
                return;
            }
        }
    }
}

fn answer(command: Command, level: Level) -> Reply {
    match command {
        Command::Hello(_) => Reply::Welcome(welcome(level)),
        Command::Sync(query) => Reply::SyncPage(SyncPage {
            conversations: Vec::new(),
            rev: query.rev,
            has_more: false,
            reset: false,
            unread_total: 0,
            badge: None,
        }),
        Command::Profiles(_) => Reply::Profiles(ProfileList { users: Vec::new() }),
        Command::SyncProfiles(_) => Reply::ProfileChanges(ProfileChanges::new(Vec::new(), Vec::new())),
        Command::Send(message) => acked(&message),
        _ => Reply::Error(ErrorReply::new(ErrorCode::NotFound, "this server knows nothing")),
    }
}

fn acked(message: &SendMessage) -> Reply {
    let peer = message.to.unwrap();
    let conversation = DirectPair::new(ANA, peer).conversation_id();
    // Each test sends only one message, so the ids are fixed.
    let event = json!({
        "id": EventId::from_u128(1), "conversation_id": conversation, "seq": 1, "message_no": 1, "kind": "message",
        "sender_id": ANA, "created_at_ms": 1, "temp_id": message.temp_id, "content": message.content,
    });
    Reply::Ack(Ack { temp_id: message.temp_id.clone(), message: serde_json::from_value(event).unwrap() })
}

fn welcome(level: Level) -> Welcome {
    let user = Profile::bare(UserId::from_u128(ANA.to_u128()));
    let limits = SessionLimits {
        frame_bytes: 65_536,
        frame_envelopes: 64,
        content_bytes: 16_384,
        ciphertext_bytes: 32_768,
        temp_id_bytes: 64,
        commands_in_flight: 64,
    };
    Welcome {
        user,
        session_id: SessionId::from_u128(1),
        rev: Rev::ZERO,
        in_large_group: false,
        ping_interval_ms: 25_000,
        token_expires_in_ms: None,
        level: Some(level),
        uploads: None,
        users_require_encryption: None,
        encryption: None,
        users_open_direct: None,
        locked_profile_fields: Vec::new(),
        now_ms: None,
        users_create_groups: None,
        slots: None,
        limits,
    }
}
