//! Phones with stores in memory, and a server that does as it should, or as it likes.

mod additions;
mod app_rules;
mod backups;
mod files;
mod franking;
mod groups;
mod interrupted;
mod keys;
mod lies;
mod messages;
mod phone;
mod server;
mod trust;
mod vectors;
