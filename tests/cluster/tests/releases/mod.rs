//! Compatibility with the data, programs and clients of other releases.

pub mod later;
pub mod old_data;
pub mod upgrade;
