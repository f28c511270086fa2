//! The C interface, which `client/react/encryption/engine/tertulia_vodozemac.h` declares. Random numbers come from the
//! operating system.

#![allow(unsafe_code, reason = "exports of a C library")]

use std::{
    ffi::{CStr, CString, c_char},
    panic,
};

use zeroize::Zeroizing;

use crate::calls;

/// Returns the result as UTF-8, which the caller passes to [`tertulia_vodozemac_free`].
///
/// # Safety
/// `request` is a string that ends with a zero byte.
#[unsafe(no_mangle)]
unsafe extern "C" fn tertulia_vodozemac_call(request: *const c_char) -> *mut c_char {
    // SAFETY: the caller's promise.
    let request = unsafe { CStr::from_ptr(request) }.to_bytes();
    let result = if getrandom::u32().is_err() {
        br#"{"error":"no_random"}"#.to_vec()
    } else {
        // One malformed message must not end the app.
        panic::catch_unwind(|| calls::answer(request)).unwrap_or_else(|_| br#"{"ok":null}"#.to_vec())
    };
    CString::new(result).expect("JSON escapes zero bytes").into_raw()
}

/// Wipes and frees a result.
///
/// # Safety
/// `result` comes from [`tertulia_vodozemac_call`], and is not used again.
#[unsafe(no_mangle)]
unsafe extern "C" fn tertulia_vodozemac_free(result: *mut c_char) {
    // SAFETY: the caller's promise.
    drop(Zeroizing::new(unsafe { CString::from_raw(result) }.into_bytes()));
}
