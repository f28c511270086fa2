//! The same actions on ejabberd, as a mobile XMPP client performs them.
//!
//! An app has a versioned roster with presence, and catches up from the archive (XEP-0313), so opening a chat fetches nothing.
//! Receipts, read markers and reactions are archived messages. Notifications (XEP-0357) go to a session of this process.
//! Each session enables them anew, because ejabberd otherwise sends them to a connected app too.

use std::{cell::RefCell, net::SocketAddr, rc::Rc};

use tertulia_bench::xmpp::{COMPOSING, ENABLE_ACKS, HOST, REQUEST_ACK, XmlStream, between};
use tokio::{sync::mpsc, time::Instant};

use crate::{phone::Action, tally::Tally};

const RECEIVED: &str = "<received xmlns='urn:xmpp:chat-markers:0' id='1'/>";
const DISPLAYED: &str = "<displayed xmlns='urn:xmpp:chat-markers:0' id='1'/>";
const REACTION: &str = "<reactions xmlns='urn:xmpp:reactions:0' id='1'><reaction>👍</reaction></reactions>";

pub struct XmppPhone {
    server: SocketAddr,
    name: String,
    tally: Rc<RefCell<Tally>>,
    roster_version: String,
    /// The newest entry of the archive that the app has.
    archive_id: Option<String>,
    /// The senders of unread messages, and the peer of the last message.
    unread: Vec<String>,
    peer: Option<String>,
    /// The stanzas that this session has received, and what it has yet to send.
    received: u32,
    out: String,
}

impl XmppPhone {
    /// An app that has been used before. A user's name is the number in its id.
    pub async fn restore(server: SocketAddr, person: usize, tally: Rc<RefCell<Tally>>) -> anyhow::Result<Self> {
        let (roster_version, archive_id, unread, peer, received, out) = Default::default();
        let name = person.to_string();
        let mut phone = Self { server, name, tally, roster_version, archive_id, unread, peer, received, out };
        let mut stream = phone.connect("").await?;
        phone.out.clear();
        phone.unread.truncate(2);
        stream.send("</stream:stream>").await?;
        Ok(phone)
    }

    /// Signs in, and catches up. Without a position, it takes the archive's newest page.
    async fn connect(&mut self, presence: &str) -> anyhow::Result<XmlStream> {
        let mut stream = XmlStream::sign_in(self.server, &self.name).await?;
        let from = self.archive_id.as_ref().map_or("<before/>".to_owned(), |id| format!("<after>{id}</after>"));
        let (version, name) = (&self.roster_version, &self.name);
        let requests = format!(
            "{ENABLE_ACKS}<iq type='get' id='roster'><query xmlns='jabber:iq:roster' ver='{version}'/></iq>{presence}\
             <iq type='set' id='push'><enable xmlns='urn:xmpp:push:0' jid='push@{HOST}/app' node='{name}'/></iq>\
             <iq type='set' id='archive'><query xmlns='urn:xmpp:mam:2'>\
             <set xmlns='http://jabber.org/protocol/rsm'><max>50</max>{from}</set></query></iq>"
        );
        stream.send(&requests).await?;
        self.received = 0;
        loop {
            let element = stream.next().await?;
            anyhow::ensure!(!element.starts_with("<iq") || !element.contains("type='error'"), "refused: {element}");
            self.receive(&element);
            if element.contains("<fin") {
                return Ok(stream);
            }
        }
    }

    pub async fn run(mut self, mut actions: mpsc::UnboundedReceiver<(Action, Instant)>) {
        while let Some((action, due)) = actions.recv().await {
            if matches!(action, Action::FirstStart) {
                (self.roster_version, self.archive_id) = Default::default();
            }
            if let Err(error) = Box::pin(self.in_foreground(due, &mut actions)).await {
                self.tally.borrow_mut().fault(error.root_cause().to_string());
            }
        }
    }

    async fn in_foreground(
        &mut self,
        due: Instant,
        actions: &mut mpsc::UnboundedReceiver<(Action, Instant)>,
    ) -> anyhow::Result<()> {
        let mut stream = self.connect("<presence/>").await?;
        self.tally.borrow_mut().answered(due);
        self.tally.borrow_mut().current += 1;
        loop {
            stream.send(&std::mem::take(&mut self.out)).await?;
            tokio::select! {
                element = stream.next() => self.receive(&element?),
                action = actions.recv() => match action {
                    None | Some((Action::Background, _)) => break,
                    Some((action, due)) => self.act(action, due),
                },
            }
        }
        self.tally.borrow_mut().current -= 1;
        stream.send(&format!("<a xmlns='urn:xmpp:sm:3' h='{}'/></stream:stream>", self.received)).await?;
        stream.until("</stream:stream>").await.map(drop)
    }

    fn act(&mut self, action: Action, due: Instant) {
        match action {
            Action::Send { to, text } => {
                let (to, temp_id) = (to.to_u128().to_string(), self.tally.borrow_mut().message(due));
                self.out += &format!("<message type='chat' to='{to}@{HOST}'>{COMPOSING}</message>");
                self.post(&to, &format!("<body>[{temp_id}] {text}</body>"));
                self.peer = Some(to);
            }
            Action::Open(_) => self.unread.pop().into_iter().for_each(|peer| self.post(&peer, DISPLAYED)),
            Action::React => self.peer.clone().into_iter().for_each(|peer| self.post(&peer, REACTION)),
            Action::SendToGroup { .. } => self.tally.borrow_mut().fault("these apps have no groups".to_owned()),
            Action::Foreground | Action::Background | Action::FirstStart => {}
        }
    }

    fn post(&mut self, to: &str, content: &str) {
        self.out += &format!(
            "<message type='chat' to='{to}@{HOST}'>{content}<store xmlns='urn:xmpp:hints'/></message>{REQUEST_ACK}"
        );
    }

    fn receive(&mut self, element: &str) {
        self.tally.borrow_mut().counts.bytes += element.len() as u64;
        if element.starts_with("<r ") {
            self.out += &format!("<a xmlns='urn:xmpp:sm:3' h='{}'/>", self.received);
        }
        if !["<iq", "<presence", "<message"].iter().any(|stanza| element.starts_with(stanza)) {
            return;
        }
        self.received += 1;
        let tag = |name: &str| between(element, name, ">");
        if let Some(version) = tag("<query").and_then(|tag| between(tag, " ver='", "'")) {
            version.clone_into(&mut self.roster_version);
        }
        if let Some(id) = tag("<result").or_else(|| tag("<stanza-id")).and_then(|tag| between(tag, " id='", "'")) {
            self.archive_id = Some(id.to_owned());
        }
        // Of an archived message, the inner element names the sender.
        let sender = element.rsplit_once("<message").and_then(|(_, message)| between(message, " from='", "@"));
        let (Some(sender), true) = (sender.filter(|it| *it != self.name), element.contains("<body>")) else { return };
        if let Some(temp_id) = between(element, "<body>[", "]").filter(|_| tag("<result").is_none()) {
            self.tally.borrow_mut().delivered(temp_id);
        }
        self.post(sender, RECEIVED);
        self.unread.retain(|peer| peer != sender);
        self.unread.push(sender.to_owned());
        self.peer = Some(sender.to_owned());
    }
}

/// Takes the notifications that ejabberd sends to an app's push service.
pub async fn receive_notifications(mut stream: XmlStream, tally: Rc<RefCell<Tally>>) -> anyhow::Result<()> {
    loop {
        let element = stream.next().await?;
        let head = between(&element, "<iq", ">").unwrap_or_default();
        let (Some(id), Some(from)) = (between(head, " id='", "'"), between(head, " from='", "'")) else { continue };
        stream.send(&format!("<iq type='result' to='{from}' id='{id}'/>")).await?;
        if let Some(temp_id) = between(&element, "<value>[", "]") {
            tally.borrow_mut().notified(temp_id);
        }
    }
}
