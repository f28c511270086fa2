//! The server side of end-to-end encryption: devices' public keys, messages queued for devices, and key backups.
//! `docs/concepts/threat-model.md` says what the server can see.
//!
//! One [`writer`] per store writes in its own fenced lane. It keeps no state between commits: each decision is made in
//! the store, by the statement that also applies it.
//!
//! The node never interprets the stored data.

mod claims;
mod writer;

use tertulia_wire::cluster::KeysWrite;

use self::writer::KeyWriter;
use crate::{
    jobs::batch_writer::{self, BatchWriterHandle},
    mailbox::MailboxHandle,
    store::Stores,
};

pub type KeysHandle = BatchWriterHandle<KeysWrite>;

/// Starts the tasks.
pub fn start(stores: &Stores, mailboxes: &MailboxHandle) -> KeysHandle {
    let mailboxes = mailboxes.clone();
    batch_writer::start(stores, move || KeyWriter::new(mailboxes.clone()))
}
