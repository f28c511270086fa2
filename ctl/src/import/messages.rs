//! Translates the lines about messages. Their limits are those of the client protocol.

use tertulia_shard_map::{ConversationId, EventId};
use tertulia_wire::{
    EventKind, MessageBody, ReactionChange,
    client::{ForwardedFrom, ReactToMessage, SendMessage, SettingsChange},
    cluster::{ImportAction, ImportContent, ImportEntry},
    encode_message,
};

use super::translate::{APP, Declared, Header, Translator, reason};
use crate::lines::{DeleteLine, MessageLine, ReactionLine, without_open_approvals};

/// A placeholder, because validating a command requires a `temp_id`.
pub(super) const ANY_TEMP_ID: &str = "import";

impl Translator {
    pub(super) fn message(&mut self, mut line: MessageLine) -> Result<ImportEntry, String> {
        let id = line.id.take().ok_or("missing field `id`")?;
        if line.message.is_some() {
            return Err("`message`: allowed only in an edit; put the text in `content`".to_owned());
        }
        let header = self.header(&line.conversation, &line.at, Some(&line.sender), Some(&id))?;
        let direct_peer = match self.conversations.get(line.conversation.0.as_str()) {
            _ if self.direct_keys.contains_key(&header.conversation) => None,
            Some(Declared::Direct(_, pair)) if pair.lo() == header.sender => Some(pair.hi()),
            Some(Declared::Direct(_, pair)) if pair.hi() == header.sender => Some(pair.lo()),
            _ => None,
        };
        // Some databases set `thread` of a thread's first message to its own id. Ignore that.
        let thread =
            line.thread.take().filter(|first| *first != id).map(|first| self.name(header.conversation, &first));
        let (timer, silent, is_erased) = (line.timer, line.silent == Some(true), line.erased == Some(true));
        let setting = SettingsChange { disappear_after_s: timer.map(|it| it.after_s), ..SettingsChange::default() };
        if setting.disappear_after_s == Some(0) || setting.validate().is_err() {
            return Err("`timer.after_s`: expected from a second to a year".to_owned());
        }
        let content = self.content(header.conversation, line)?;
        self.remember(header.conversation, &id, header.sender)?;
        if is_erased {
            let action = ImportAction::Delete { message: self.name(header.conversation, &id) };
            let deletion =
                Header { sender: APP, id: None, ..header }.entry(EventKind::Delete, &[id.0.as_bytes()], action);
            self.undeleted.insert((header.conversation, id.0.clone()), deletion);
        }
        let mut entry = header.entry(EventKind::Message, &[], ImportAction::Message { content, direct_peer, thread });
        entry.fields.change(|it| (it.timer, it.silent) = (timer, silent));
        Ok(entry)
    }

    pub(super) fn edit(&mut self, mut line: MessageLine) -> Result<ImportEntry, String> {
        let (id, edited) = (line.id.take(), line.message.take().ok_or("missing field `message`")?);
        let header = self.header(&line.conversation, &line.at, Some(&line.sender), id.as_ref())?;
        let (message, content) = (self.name(header.conversation, &edited), self.content(header.conversation, line)?);
        let body = content.body.clone();
        Ok(header.entry(EventKind::Edit, &[edited.0.as_bytes(), &body], ImportAction::Edit { message, content }))
    }

    pub(super) fn delete(&mut self, line: &DeleteLine) -> Result<ImportEntry, String> {
        let header = self.header(&line.conversation, &line.at, Some(&line.sender), line.id.as_ref())?;
        let message = self.name(header.conversation, &line.message);
        self.undeleted.remove(&(header.conversation, line.message.0.clone()));
        Ok(header.entry(EventKind::Delete, &[line.message.0.as_bytes()], ImportAction::Delete { message }))
    }

    pub(super) fn reaction(&mut self, line: ReactionLine) -> Result<ImportEntry, String> {
        let header = self.header(&line.conversation, &line.at, Some(&line.sender), line.id.as_ref())?;
        let (emoji, change) = (line.emoji, line.change.unwrap_or(ReactionChange::Add));
        let (conversation_id, message_id, temp_id) =
            (header.conversation, EventId::from_u128(0), ANY_TEMP_ID.to_owned());
        ReactToMessage::new(conversation_id, message_id, temp_id, emoji.clone(), change).validate().map_err(reason)?;
        let message = self.name(header.conversation, &line.message);
        let what = [line.message.0.as_bytes(), emoji.as_bytes(), &[u8::from(change == ReactionChange::Add)]];
        Ok(header.entry(EventKind::Reaction, &what, ImportAction::React { message, emoji: emoji.clone(), change }))
    }

    fn content(&mut self, conversation: ConversationId, line: MessageLine) -> Result<ImportContent, String> {
        if line.erased == Some(true) {
            return Ok(ImportContent {
                body: encode_message(&MessageBody::default()),
                reply_to: None,
                mentions_all: false,
            });
        }
        let forwarded_from = match &line.forwarded_from {
            Some(from) => Some(ForwardedFrom {
                sender_id: self.user("forwarded_from.sender", &from.sender)?,
                created_at_ms: self.locale.ms(&from.at).map_err(|why| format!("`forwarded_from.at`: {why}"))?,
            }),
            None => None,
        };
        // Treat empty strings as absent, because NOT NULL columns export them that way.
        let [content, ciphertext, nonce, tag, key_version, algorithm] =
            [line.content, line.ciphertext, line.nonce, line.tag, line.key_version, line.algorithm]
                .map(|text| text.filter(|text| !text.is_empty()));
        let attachments = line.attachments.unwrap_or_default();
        let receipts: Vec<Option<String>> = attachments.iter().map(|file| file.receipt.clone()).collect();
        let send = SendMessage {
            if_last_message_no: None,
            silent: false,
            seen_seq: None,
            conversation_id: Some(conversation),
            to: None,
            temp_id: ANY_TEMP_ID.to_owned(),
            content,
            ciphertext,
            nonce,
            tag,
            key_version,
            algorithm,
            // A placeholder, because validating an answer requires a question. The owner sets the real one.
            reply_to: Some(EventId::from_u128(1)),
            attachments,
            placeholders: line.placeholders.unwrap_or_default(),
            mentions: self.users("mentions", &line.mentions.unwrap_or_default())?,
            mentions_all: line.mentions_all == Some(true),
            forwarded_from: None,
            custom: line.custom,
            app_data: line.app_data,
            locked: line.locked == Some(true),
            media: line.media.unwrap_or_default(),
            link: line.link,
            markdown: line.markdown == Some(true),
            parts: line.parts.filter(|it| !it.is_empty()),
            answer: line.answer.map(without_open_approvals),
            thread: None,
        };
        let mut body = send.validate().map_err(reason)?.body;
        (body.forwarded_from, body.reply_to) = (forwarded_from, None);
        body.attachments.iter_mut().zip(receipts).for_each(|(file, receipt)| file.receipt = receipt);
        let reply_to = line.reply_to.map(|id| self.name(conversation, &id));
        Ok(ImportContent { body: encode_message(&body), reply_to, mentions_all: body.mentions_all })
    }
}
