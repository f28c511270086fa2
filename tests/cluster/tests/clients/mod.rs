//! The client libraries, the back-end packages and the terminal chat.

mod agents;
pub mod backend;
pub mod bindings;
pub mod client_guide;
mod cost;
pub mod five_clients;
pub mod hermes;
mod late_readers;
pub mod offline;
pub mod outbox_files;
pub mod phone_disk;
pub mod push_registration;
pub mod rust_answers;
pub mod terminal;
pub mod typescript;
pub mod typescript_files;
pub mod typescript_random;
