//! Tests with in-memory devices, and a fake server that can be honest or malicious.

mod additions;
mod app_rules;
mod backups;
mod files;
mod franking;
mod groups;
mod interrupted;
mod keys;
mod lies;
mod limits;
mod messages;
mod phone;
mod recovery;
mod server;
mod trust;
mod unreadable;
mod vectors;
