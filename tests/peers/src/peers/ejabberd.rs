//! XMPP over TCP, which ejabberd does best. A message counts as acked when stream management (XEP-0198) says that the server has handled it: by then
//! it is in the archive.

use std::collections::VecDeque;

use anyhow::{Context as _, ensure};
use base64::{Engine as _, prelude::BASE64_STANDARD};

use super::{Heard, Pair, Session};
use crate::xml_stream::XmlStream;

/// Of `scripts/bench-peers`, which makes the users.
const HOST: &str = "localhost";
const PASSWORD: &str = "secret";
const OPEN: &str = "<stream:stream xmlns='jabber:client' xmlns:stream='http://etherx.jabber.org/streams' to='localhost' \
     version='1.0'>";
const BIND: &str = "<iq type='set' id='bind'><bind xmlns='urn:ietf:params:xml:ns:xmpp-bind'/></iq>";

pub struct OfEjabberd {
    stream: XmlStream,
    other: String,
    sent: u32,
    /// The numbers of what was not acked yet, each with how many had been sent then.
    open: VecDeque<(u32, u32)>,
    received: u32,
}

impl OfEjabberd {
    async fn open(pair: &Pair, own: usize) -> anyhow::Result<Self> {
        let mut stream = XmlStream::open(pair.addresses[own]).await?;
        stream.send(OPEN).await?;
        stream.until("<stream:features").await?;
        let secret = BASE64_STANDARD.encode(format!("\0{}\0{PASSWORD}", pair.names[own]));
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
        let other = pair.names[1 - own].clone();
        Ok(Self { stream, other, sent: 0, open: VecDeque::new(), received: 0 })
    }
}

impl Session for OfEjabberd {
    async fn open_both(pair: &Pair) -> anyhow::Result<[Self; 2]> {
        Ok([Self::open(pair, 0).await?, Self::open(pair, 1).await?])
    }

    async fn send(&mut self, number: u32, text: &str) -> anyhow::Result<()> {
        self.sent += 1;
        self.open.push_back((number, self.sent));
        let to = &self.other;
        let message = format!("<message type='chat' to='{to}@{HOST}' id='{number}'><body>{text}</body></message>");
        self.stream.send(&(message + "<r xmlns='urn:xmpp:sm:3'/>")).await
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
        Ok(between(&element, "<body>", "</body>").map(|text| Heard::Arrived(text.to_owned())).into_iter().collect())
    }
}

fn between<'a>(text: &'a str, start: &str, end: &str) -> Option<&'a str> {
    let (_, rest) = text.split_once(start)?;
    Some(rest.split_once(end)?.0)
}
