//! The web pages, in a real browser.

pub mod app_rules;
pub mod client_files;
pub mod console;
pub mod desk;
pub mod elements;
pub mod mobile;
pub mod other_browsers;
pub mod page;
pub mod reference;
pub mod rooms;
pub mod screens;
