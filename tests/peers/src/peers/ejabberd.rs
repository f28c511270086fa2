//! XMPP over TCP, which ejabberd does best. A message counts as acked when stream management (XEP-0198) says that the server has handled it: by then
//! it is in the archive.

use std::{collections::VecDeque, net::SocketAddr};

use anyhow::{Context as _, ensure};
use base64::{Engine as _, prelude::BASE64_STANDARD};

use super::{Heard, Pair, Session};
use crate::{
    traffic::{MARK, Member, Post},
    xml_stream::XmlStream,
};

/// Of `scripts/bench peers`, which makes the users.
const HOST: &str = "localhost";
const PASSWORD: &str = "secret";
const OPEN: &str = "<stream:stream xmlns='jabber:client' xmlns:stream='http://etherx.jabber.org/streams' to='localhost' \
     version='1.0'>";
const BIND: &str = "<iq type='set' id='bind'><bind xmlns='urn:ietf:params:xml:ns:xmpp-bind'/></iq>";
const REQUEST_ACK: &str = "<r xmlns='urn:xmpp:sm:3'/>";
const MARKER: &str = "<displayed xmlns='urn:xmpp:chat-markers:0' id='1'/><store xmlns='urn:xmpp:hints'/>";
const COMPOSING: &str = "<composing xmlns='http://jabber.org/protocol/chatstates'/>";

pub struct OfEjabberd {
    stream: XmlStream,
    other: String,
    sent: u32,
    /// The numbers of what was not acked yet, each with how many had been sent then.
    open: VecDeque<(u32, u32)>,
    received: u32,
}

impl Member for OfEjabberd {
    async fn join(address: SocketAddr, name: &str, _groups: &[String]) -> anyhow::Result<Self> {
        let mut stream = XmlStream::open(address).await?;
        stream.send(OPEN).await?;
        stream.until("<stream:features").await?;
        let secret = BASE64_STANDARD.encode(format!("\0{name}\0{PASSWORD}"));
        stream
            .send(&format!("<auth xmlns='urn:ietf:params:xml:ns:xmpp-sasl' mechanism='PLAIN'>{secret}</auth>"))
            .await?;
        let answer = stream.next().await?;
        ensure!(answer.starts_with("<success"), "not signed in: {answer}");
        stream.send(OPEN).await?;
        stream.until("<stream:features").await?;
        stream.send(BIND).await?;
        stream.until("<iq").await?;
        stream.send("<presence/>").await?;
        stream.until("<presence").await?;
        stream.send("<enable xmlns='urn:xmpp:sm:3'/>").await?;
        stream.until("<enabled").await?;
        Ok(Self { stream, other: String::new(), sent: 0, open: VecDeque::new(), received: 0 })
    }

    /// Marks are chat markers (XEP-0333) that are archived, and typing is a chat state (XEP-0085).
    async fn post(&mut self, to: &str, post: Post) -> anyhow::Result<()> {
        self.sent += 1;
        let (content, request) = match post {
            Post::Message(text) => (format!("<body>{text}</body>"), REQUEST_ACK),
            Post::Mark => (MARKER.to_owned(), REQUEST_ACK),
            Post::Typing => (COMPOSING.to_owned(), ""),
        };
        let id = self.sent;
        self.stream.send(&format!("<message type='chat' to='{to}@{HOST}' id='{id}'>{content}</message>{request}")).await
    }

    async fn receive(&mut self) -> anyhow::Result<Option<String>> {
        Ok(self.hear().await?.pop().and_then(Heard::text))
    }
}

impl Session for OfEjabberd {
    async fn open_both(pair: &Pair) -> anyhow::Result<[Self; 2]> {
        let open = async |own: usize| {
            let joined = Self::join(pair.addresses[own], &pair.names[own], &[]).await?;
            anyhow::Ok(Self { other: pair.names[1 - own].clone(), ..joined })
        };
        Ok([open(0).await?, open(1).await?])
    }

    async fn send(&mut self, number: u32, text: &str) -> anyhow::Result<()> {
        self.open.push_back((number, self.sent + 1));
        self.post(&self.other.clone(), Post::Message(text.to_owned())).await
    }

    async fn hear(&mut self) -> anyhow::Result<Vec<Heard>> {
        let element = self.stream.next().await?;
        if element.starts_with("<r ") {
            self.stream.send(&format!("<a xmlns='urn:xmpp:sm:3' h='{}'/>", self.received)).await?;
            return Ok(Vec::new());
        }
        if element.starts_with("<a ") {
            let handled: u32 = between(&element, "h='", "'").context("invalid ack")?.parse()?;
            let count = self.open.iter().take_while(|(_, sent)| *sent <= handled).count();
            return Ok(self.open.drain(..count).map(|(number, _)| Heard::Acked(number)).collect());
        }
        self.received += 1;
        let text = between(&element, "<body>", "</body>").or_else(|| element.contains("<displayed").then_some(MARK));
        Ok(text.map(|text| Heard::Arrived(text.to_owned())).into_iter().collect())
    }
}

fn between<'a>(text: &'a str, start: &str, end: &str) -> Option<&'a str> {
    let (_, rest) = text.split_once(start)?;
    Some(rest.split_once(end)?.0)
}
