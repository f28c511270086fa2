//! Access control, moderation and personal data.

pub mod access;
pub mod audit;
pub mod combinations;
pub mod misuse;
pub mod moderation;
pub mod personal;
pub mod reports;
pub mod retention;
pub mod secrets;
pub mod sign_outs;
pub mod store_tls;
pub mod unused_files;
