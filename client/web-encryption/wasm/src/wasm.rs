//! The interface of the WebAssembly module.
//!
//! The host asks for a [`buffer`], writes the request into it, runs [`call`], and reads the result from [`result`]. It
//! provides one import, `host.fill_random`. After a trap it starts a new instance.

#![allow(unsafe_code, reason = "exports and imports of a module")]

use std::cell::RefCell;

use zeroize::Zeroizing;

use crate::calls;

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
