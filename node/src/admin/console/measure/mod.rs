//! What the processes measure about themselves, read from their `/metrics` and `/health/ready`.
//!
//! `targets` knows the addresses, `scrape` fetches, `reading` parses, `window` turns counters into rates, and `histogram` turns
//! buckets into percentiles. Every release has these pages, so this needs no call of the cluster protocol and no level.

mod histogram;
mod reading;
mod scrape;
mod targets;
mod window;

pub use self::{
    histogram::{Distribution, Percentiles},
    scrape::Scraper,
    targets::Targets,
    window::{Activity, Measured, Windows},
};
#[cfg(test)]
pub use self::{reading::Reading, scrape::Scrape};
