//! A client of the native protocol.

use std::{collections::VecDeque, net::SocketAddr};

use futures_util::{SinkExt, StreamExt};
use tertulia_shard_map::{DevName, UserId};
use tertulia_test_support::HttpResponse;
use tertulia_wire::client::{
    ClientInfo, Command, ErrorReply, Format, Hello, Outbound, Push, Reply, SendMessage, Welcome, decode_outbound,
    encode_commands,
};
use tokio::{
    net::{TcpSocket, TcpStream},
    time::timeout,
};
use tokio_tungstenite::{
    WebSocketStream,
    tungstenite::{Message, client::IntoClientRequest, protocol::CloseFrame},
};

use super::{WITHIN, rest::raw};

const RECEIVE_BUFFER_BYTES: u32 = 16 * 1024;

pub struct TestClient {
    pub socket: WebSocketStream<TcpStream>,
    format: Format,
    received: VecDeque<Outbound>,
    next_id: u64,
}

impl TestClient {
    pub async fn connect(address: SocketAddr, format: Format) -> Self {
        let mut request = format!("ws://{address}/v1/ws").into_client_request().unwrap();
        request.headers_mut().insert("sec-websocket-protocol", format.subprotocol().parse().unwrap());
        let stream = TcpSocket::new_v4().unwrap();
        // A small buffer, so that the router soon blocks on a client that does not read.
        stream.set_recv_buffer_size(RECEIVE_BUFFER_BYTES).unwrap();
        let stream = stream.connect(address).await.unwrap();
        let (socket, response) = tokio_tungstenite::client_async(request, stream).await.unwrap();
        assert_eq!(response.headers()["sec-websocket-protocol"], format.subprotocol());
        Self { socket, format, received: VecDeque::new(), next_id: 0 }
    }

    /// Connects and sends `hello`.
    pub async fn sign_in(address: SocketAddr, name: &str, format: Format) -> (Self, Welcome) {
        let mut client = Self::connect(address, format).await;
        let id = client.send(&hello(Some(token(address, name).await))).await;
        match client.reply(id).await {
            Reply::Welcome(welcome) => (client, welcome),
            other => panic!("no welcome: {other:?}"),
        }
    }

    pub async fn send(&mut self, command: &Command) -> u64 {
        self.next_id += 1;
        self.send_frame(encode_commands(self.format, &[(self.next_id, command)])).await;
        self.next_id
    }

    pub async fn send_frame(&mut self, frame: Vec<u8>) {
        let message = match self.format {
            Format::Json => Message::text(String::from_utf8(frame).unwrap()),
            Format::MessagePack => Message::binary(frame),
        };
        self.socket.send(message).await.unwrap();
    }

    pub async fn next(&mut self) -> Outbound {
        timeout(WITHIN, async {
            loop {
                if let Some(outbound) = self.received.pop_front() {
                    return outbound;
                }
                match self.socket.next().await {
                    Some(Ok(Message::Text(text))) => {
                        self.received.extend(decode_outbound(self.format, text.as_bytes()).unwrap());
                    }
                    Some(Ok(Message::Binary(bytes))) => {
                        self.received.extend(decode_outbound(self.format, &bytes).unwrap());
                    }
                    Some(Ok(Message::Ping(_) | Message::Pong(_))) => {}
                    other => panic!("the session ended: {other:?}"),
                }
            }
        })
        .await
        .expect("nothing came")
    }

    /// The reply to a command; pushes before it are dropped.
    pub async fn reply(&mut self, to: u64) -> Reply {
        loop {
            match self.next().await {
                Outbound::Reply { id, reply } if id == Some(to) => return reply,
                Outbound::Reply { id, reply } => panic!("a reply to {id:?}: {reply:?}"),
                Outbound::Push(_) => {}
            }
        }
    }

    pub async fn push(&mut self) -> Push {
        match self.next().await {
            Outbound::Push(push) => push,
            Outbound::Reply { id, reply } => panic!("a reply to {id:?}: {reply:?}"),
        }
    }

    /// The next envelope, an error without an id.
    pub async fn error(&mut self) -> ErrorReply {
        match self.next().await {
            Outbound::Reply { reply: Reply::Error(error), .. } => error,
            other => panic!("no error: {other:?}"),
        }
    }

    pub async fn closed(&mut self) -> CloseFrame {
        timeout(WITHIN, async {
            loop {
                match self.socket.next().await {
                    Some(Ok(Message::Close(Some(frame)))) => return frame,
                    Some(Ok(Message::Close(None)) | Err(_)) | None => panic!("closed without a reason"),
                    Some(Ok(_)) => {}
                }
            }
        })
        .await
        .expect("it is not closed")
    }
}

pub fn hello(token: Option<String>) -> Command {
    Command::Hello(Hello {
        token,
        client: ClientInfo { platform: "test".into(), version: "1".into() },
        rev: None,
        installation: None,
    })
}

pub fn message(to: UserId, temp_id: &str, text: &str) -> Command {
    let (temp_id, content) = (temp_id.to_owned(), Some(text.to_owned()));
    Command::Send(SendMessage { to: Some(to), temp_id, content, ..SendMessage::default() })
}

pub fn user(name: &str) -> UserId {
    name.parse::<DevName>().unwrap().user_id()
}

pub async fn token(address: SocketAddr, name: &str) -> String {
    let body = format!(r#"{{"name":"{name}"}}"#);
    let login = raw(address, "POST", "/v1/dev/login", &["content-type: application/json"], &body).await;
    login.success()["token"].as_str().unwrap().to_owned()
}

pub async fn get(address: SocketAddr, path: &str) -> HttpResponse {
    raw(address, "GET", path, &[], "").await
}
