//! What operators install, change and watch.

pub mod alerts;
pub mod container;
pub mod day;
pub mod defaults;
pub mod dev;
pub mod import;
pub mod joining;
pub mod load;
pub mod logs;
pub mod membership;
pub mod monitor;
pub mod moves;
pub mod one_process;
pub mod operator;
pub mod packages;
pub mod peers;
pub mod postgres;
pub mod prometheus;
pub mod router_admin;
pub mod traces;
pub mod verify;
