//! Compatibility with the data, programs and clients of other releases. `old_data` needs only files of the repository. `old_clients`
//! and `upgrade` also run the last release's programs.

pub mod later;
pub mod old_clients;
pub mod old_data;
pub mod upgrade;
