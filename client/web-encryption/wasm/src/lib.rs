//! vodozemac as a WebAssembly module, for `client/web-encryption`.
//!
//! The host asks for a [`buffer`], writes a JSON [`Request`](calls::Request) into it, runs [`call`], and reads the JSON
//! result from [`result`]. It provides one import, `host.fill_random`.
//!
//! The module keeps no state between calls: accounts and sessions come and go as encrypted pickles. So a failed
//! transaction cannot leave a ratchet advanced, and after a trap the host simply starts a new instance.
//!
//! Not here: any rule about who gets which key.

#![allow(unsafe_code, reason = "exports and imports of a module")]

mod calls;

use std::cell::RefCell;

use zeroize::Zeroizing;

thread_local! {
    static BUFFER: RefCell<Zeroizing<Vec<u8>>> = RefCell::default();
}

#[link(wasm_import_module = "host")]
unsafe extern "C" {
    /// Fills the bytes from a secure source, or traps.
    fn fill_random(start: *mut u8, length: usize);
}

/// The source of random numbers that `--cfg getrandom_backend="custom"` selects.
#[unsafe(no_mangle)]
unsafe extern "Rust" fn __getrandom_v03_custom(start: *mut u8, length: usize) -> Result<(), getrandom::Error> {
    // SAFETY: getrandom passes a writable range, and the host writes exactly that range.
    unsafe { fill_random(start, length) };
    Ok(())
}

/// Wipes the buffer, and returns the start of a new one of this length.
#[unsafe(no_mangle)]
extern "C" fn buffer(length: usize) -> *mut u8 {
    BUFFER.with_borrow_mut(|buffer| {
        *buffer = Zeroizing::new(vec![0; length]);
        buffer.as_mut_ptr()
    })
}

/// Replaces the request in the buffer with its result, and returns the result's length.
#[unsafe(no_mangle)]
extern "C" fn call() -> usize {
    BUFFER.with_borrow_mut(|buffer| {
        *buffer = Zeroizing::new(calls::answer(buffer));
        buffer.len()
    })
}

/// The start of the result.
#[unsafe(no_mangle)]
extern "C" fn result() -> *const u8 {
    BUFFER.with_borrow(|buffer| buffer.as_ptr())
}
