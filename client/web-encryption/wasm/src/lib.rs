//! vodozemac behind one call, which takes a JSON [`Request`](calls::Request) and returns JSON: as a WebAssembly module
//! for browsers, and as a C library for phones.
//!
//! It keeps no state between calls: accounts and sessions come and go as encrypted pickles. So a failed transaction
//! cannot leave a ratchet advanced, and calls may run on any thread.
//!
//! Not here: any rule about who gets which key.

mod account;
mod calls;
#[cfg(not(target_arch = "wasm32"))]
mod native;
#[cfg(target_arch = "wasm32")]
mod wasm;
