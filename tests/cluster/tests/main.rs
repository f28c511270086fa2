//! Whole clusters of real binaries, and what clients, operators and databases see of them.
//!
//! One program for all of this crate's tests: each would link everything for itself.

#![allow(clippy::unwrap_used, reason = "a test may panic")]

mod access;
mod alerts;
mod audit;
mod backend;
mod backpressure;
mod bad_day;
mod balancer;
mod bindings;
mod cache;
mod chaos;
mod chat;
mod chatting;
mod client_guide;
mod console;
mod desk;
mod disks;
mod drain;
mod encrypting {
    pub mod recorder;
    pub mod tables;
}
mod encryption;
mod encryption_terminal;
mod encryption_trust;
mod encryption_web;
mod failover;
mod fencing;
mod five_clients;
mod gate;
mod import;
mod keys;
mod large_group;
mod later;
mod limits;
mod load;
mod logs;
mod losses;
mod lost_nodes;
mod membership;
mod moves;
mod offline;
mod old_data;
mod one_process;
mod openapi;
mod operator;
mod packages;
mod page;
mod peers;
mod personal;
mod phone;
mod phone_disk;
mod polling;
mod presence;
mod prometheus;
mod push;
mod reference;
mod reports;
mod restart;
mod resume;
mod retention;
mod router_admin;
mod scenarios;
mod schedule;
mod search;
mod secrets;
mod secured;
mod sign_outs;
mod soak;
mod stated_limits;
mod stores;
mod take_over;
mod talking;
mod terminal;
mod traces;
mod typescript;
mod upgrade;
mod user_ids;
mod verify;
mod webhooks;
mod wires;
mod written;
