//! The web pages, in a real browser.

pub mod console;
pub mod desk;
pub mod page;
pub mod reference;
