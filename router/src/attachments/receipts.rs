//! Signed proofs that replace database rows: a ticket for an announced file, and a receipt for an uploaded one.

use std::sync::Arc;

use tertulia_runtime::config::Secret;
use tertulia_shard_map::{ConversationId, Seq, UserId};
use tertulia_wire::{
    Attachment,
    client::{ConversationRow, ErrorReply, Event, FileAttachment, Reply},
    cluster::{Action, Append, Authority},
    forwarded_files,
    limits::{ATTACHMENT_RECEIPT_BYTES, ATTACHMENTS_MAX, CONTENT_TYPE_BYTES},
};

use super::{
    mac::{Signer, is_same},
    media::{Allowed, MediaType, refused},
    path::{FilePath, proven_uploader, uploader},
};
use crate::outgoing::{self, Part};

const TICKET: &str = "tertulia/attachment-ticket/v1";
const RECEIPT: &str = "tertulia/attachment-receipt/v1";

/// A ticket has two numbers, a signature, three dots and a media type.
const TICKET_BYTES: usize = 20 + 20 + 64 + 3 + CONTENT_TYPE_BYTES;
const _: () = assert!(TICKET_BYTES <= ATTACHMENT_RECEIPT_BYTES, "every ticket can be shown");

/// Issues and verifies tickets and receipts. Cheap to clone.
#[derive(Clone)]
pub struct Receipts {
    signer: Signer,
    allowed: Arc<Allowed>,
}

/// The event that a receipt came with. It is not signed, because it is checked by reading that event.
pub fn source_of(receipt: &str) -> Option<(ConversationId, Seq)> {
    let (conversation, seq) = receipt.split_once('.')?.1.split_once('.')?;
    // Parse the seq as `i64`, because Postgres cannot take a larger one.
    Some((conversation.parse().ok()?, Seq::new(seq.parse::<i64>().ok()?.try_into().ok()?)))
}

/// The files of other users that a user's write forwards. Each needs a [source](source_of).
pub fn files_of_others(append: &Append) -> Vec<Attachment> {
    let (Action::Message { body } | Action::Edit { body, .. }, Authority::Member) = (&append.action, append.authority)
    else {
        return Vec::new();
    };
    let mut files = forwarded_files(body);
    // A key without an uploader is of a file that the app hosts.
    files.retain(|file| uploader(&file.key).is_some_and(|user| user != append.sender));
    files
}

/// The type and size that the client declared before uploading a file.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Announced {
    pub content_type: MediaType,
    pub size_bytes: u64,
}

/// The key, type and size of a completed file in the bucket.
#[derive(Debug, Clone, Copy)]
pub struct Stored<'a> {
    pub key: &'a str,
    pub content_type: &'a str,
    pub size_bytes: u64,
}

impl Receipts {
    pub fn new(secret: &Secret) -> Self {
        Self { signer: Signer::new(secret), allowed: Arc::default() }
    }

    pub(super) fn allowing(self, allowed: Arc<Allowed>) -> Self {
        Self { allowed, ..self }
    }

    /// Makes the files' names fit their types, because a receipt does not sign the name.
    pub fn fit_names(&self, files: &mut [Attachment]) {
        for file in files {
            file.name = self.allowed.fitting_name(&file.name, &file.content_type);
        }
    }

    pub(super) fn renew(&self, secret: &Secret) {
        self.signer.renew(secret);
    }

    /// `expires_at_ms.size.signature.type`: opaque to clients.
    pub(super) fn ticket(&self, path: &FilePath<'_>, announced: &Announced, expires_at_ms: i64) -> String {
        let Announced { content_type, size_bytes } = announced;
        let content_type = content_type.as_str();
        let numbers = [expires_at_ms.to_string(), size_bytes.to_string()];
        let signature = self.sign_ticket(&path.key(), content_type, [&numbers[0], &numbers[1]]);
        format!("{expires_at_ms}.{size_bytes}.{signature}.{content_type}")
    }

    /// Verifies a ticket and returns its content. Fails if it is for another file, has a wrong signature or has
    /// expired.
    pub(super) fn announced(&self, path: &FilePath<'_>, ticket: &str, now_ms: i64) -> Result<Announced, ErrorReply> {
        let wrong = || refused("`ticket`: invalid for this file; use the ticket returned with the upload URL");
        let mut parts = ticket.splitn(4, '.');
        let mut next = || parts.next().ok_or_else(wrong);
        let (expires_at_ms, size_bytes, signature, content_type) = (next()?, next()?, next()?, next()?);
        // Verify the numbers as text, so that another spelling of the same number is not accepted.
        let right = self.sign_ticket(&path.key(), content_type, [expires_at_ms, size_bytes]);
        if !is_same(&right, signature) {
            return Err(wrong());
        }
        let expires_at_ms: i64 = expires_at_ms.parse().map_err(|_| wrong())?;
        let size_bytes = size_bytes.parse().map_err(|_| wrong())?;
        if now_ms >= expires_at_ms {
            return Err(refused("`ticket`: expired after one day; request a new upload URL"));
        }
        Ok(Announced { content_type: MediaType::read(content_type).ok_or_else(wrong)?, size_bytes })
    }

    fn sign_ticket(&self, key: &str, content_type: &str, numbers: [&str; 2]) -> String {
        let [expires_at_ms, size_bytes] = numbers;
        self.signer.sign(TICKET, &[key, content_type, expires_at_ms, size_bytes].map(str::as_bytes))
    }

    pub(super) fn receipt(&self, user: UserId, stored: Stored<'_>) -> String {
        let Stored { key, content_type, size_bytes } = stored;
        let size_bytes = size_bytes.to_be_bytes();
        self.signer.sign(RECEIPT, &[&user.to_bytes(), key.as_bytes(), content_type.as_bytes(), &size_bytes])
    }

    /// Adds receipts to an outgoing event's files. The sender needs them to edit the message, and readers to forward
    /// it. They end in `.conversation.seq`, which a client adds itself to a receipt that it has stored without.
    pub fn add_to(&self, event: &mut Event) {
        self.add_to_files(event.sender_id, &mut event.attachments, Some((event.conversation_id, event.seq)));
    }

    /// Without a `source`, each file keeps its own, as in a scheduled forward.
    fn add_to_files(&self, sender: UserId, files: &mut [FileAttachment], source: Option<(ConversationId, Seq)>) {
        for file in files {
            let Some(uploader) = proven_uploader(sender, file) else { continue };
            let stored = Stored { key: &file.key, content_type: &file.content_type, size_bytes: file.size_bytes };
            let signature = self.receipt(uploader, stored);
            let source = source.or_else(|| source_of(file.receipt.as_deref()?));
            file.receipt = Some(match source {
                Some((conversation, seq)) => format!("{signature}.{conversation}.{seq}"),
                None => signature,
            });
        }
    }

    pub fn add_to_reply(&self, reply: &mut Reply) {
        outgoing::in_reply(reply, |part| self.add_to_part(part));
    }

    pub fn add_to_previews(&self, rows: &mut [ConversationRow]) {
        outgoing::in_rows(rows, |part| self.add_to_part(part));
    }

    fn add_to_part(&self, part: Part<'_>) {
        match part {
            Part::Event(event) => self.add_to(event),
            Part::Schedule(all) => {
                for scheduled in &mut all.messages {
                    self.add_to_files(all.sender_id, &mut scheduled.message.attachments, None);
                }
            }
            Part::Settings(_) | Part::Profile(_) | Part::Preview(_) | Part::OpenGroup(_) => {}
        }
    }

    /// Whether a forwarded message may name this file: only those who could read a message with it have its receipt.
    pub fn check_seen(&self, file: &FileAttachment) -> Result<(), ErrorReply> {
        let uploader = uploader(&file.key)
            .ok_or_else(|| refused("`data.attachments.key`: not a file uploaded to this cluster"))?;
        self.check(uploader, std::slice::from_ref(file))
    }

    /// Whether a message of this user's may name these files.
    pub fn check(&self, user: UserId, attachments: &[FileAttachment]) -> Result<(), ErrorReply> {
        // Further attachments need no check, because validation refuses a message with too many.
        attachments.iter().take(ATTACHMENTS_MAX).try_for_each(|it| {
            let Some(receipt) = &it.receipt else {
                return Err(refused("`data.attachments.receipt`: missing: upload the file and complete it first"));
            };
            let stored = Stored { key: &it.key, content_type: &it.content_type, size_bytes: it.size_bytes };
            let signature = receipt.split('.').next().unwrap_or_default();
            if is_same(&self.receipt(user, stored), signature) {
                return Ok(());
            }
            Err(refused("`data.attachments.receipt`: invalid for this user, `key`, `content_type` and `size_bytes`"))
        })
    }
}

#[cfg(test)]
mod tests {
    use tertulia_shard_map::AttachmentId;
    use tertulia_wire::client::ErrorCode;

    use super::*;
    use crate::attachments::path::FileName;

    const ANA: UserId = UserId::from_u128(1);
    const BEA: UserId = UserId::from_u128(2);

    fn receipts() -> Receipts {
        Receipts::new(&Secret::new("0123456789abcdef0123456789abcdef"))
    }

    fn attachment(receipts: &Receipts, user: UserId) -> FileAttachment {
        let (key, content_type, size_bytes) = ("attachments/x/y/cat.png", "image/png", 9);
        FileAttachment {
            key: key.into(),
            name: "cat.png".into(),
            content_type: content_type.into(),
            size_bytes,
            width: Some(4),
            height: None,
            duration_ms: None,
            receipt: Some(receipts.receipt(user, Stored { key, content_type, size_bytes })),
        }
    }

    #[test]
    fn a_receipt_is_valid_only_for_its_user_and_its_unchanged_file() {
        let receipts = receipts();
        let good = attachment(&receipts, ANA);
        assert!(receipts.check(ANA, &[]).is_ok());
        assert!(receipts.check(ANA, std::slice::from_ref(&good)).is_ok());
        assert!(receipts.check(ANA, &[FileAttachment { name: "dog.png".into(), width: None, ..good.clone() }]).is_ok());
        assert!(receipts.check(BEA, std::slice::from_ref(&good)).is_err());
        let other = Receipts::new(&Secret::new("another key of 32 bytes or more!"));
        assert!(other.check(ANA, std::slice::from_ref(&good)).is_err());
        let tampered = [
            FileAttachment { key: "attachments/x/y/dog.png".into(), ..good.clone() },
            FileAttachment { content_type: "text/html".into(), ..good.clone() },
            FileAttachment { size_bytes: 10, ..good.clone() },
            FileAttachment { receipt: None, ..good.clone() },
            FileAttachment { receipt: Some(String::new()), ..good.clone() },
            FileAttachment { receipt: good.receipt.as_ref().map(|it| it.replace(&it[..1], "g")), ..good.clone() },
        ];
        for wrong in tampered {
            let error = receipts.check(ANA, &[good.clone(), wrong.clone()]).unwrap_err();
            assert_eq!(error.code, ErrorCode::BadRequest, "{wrong:?}");
        }
    }

    #[test]
    fn an_upload_ticket_proves_type_and_size_of_one_file_until_it_expires() {
        let receipts = receipts();
        let (cat, dog) = (FileName::read("cat.png").unwrap(), FileName::read("dog.png").unwrap());
        let id = AttachmentId::from_u128(3);
        let path = FilePath { user: ANA, id, name: &cat };
        let content_type = MediaType::read("application/vnd.ms-excel.sheet.macroenabled.12").unwrap();
        let announced = Announced { content_type, size_bytes: 12 };
        let ticket = receipts.ticket(&path, &announced, 100);
        assert_eq!(receipts.announced(&path, &ticket, 99), Ok(announced));
        assert!(receipts.announced(&path, &ticket, 100).is_err(), "too old");
        let others = [
            FilePath { user: BEA, ..path.clone() },
            FilePath { id: AttachmentId::from_u128(4), ..path.clone() },
            FilePath { name: &dog, ..path.clone() },
        ];
        for other in others {
            assert!(receipts.announced(&other, &ticket, 99).is_err(), "{other:?}");
        }
        for wrong in [
            String::new(),
            "1.2.3".into(),
            ticket.replace("100.", "101."),
            ticket.replace(".12.", ".13."),
            ticket.replace("application", "image"),
            ticket.replace("100.", "+100."),
        ] {
            assert!(receipts.announced(&path, &wrong, 99).is_err(), "{wrong}");
        }
    }
}
