//! Routes for end-to-end encryption: devices' public keys, messages between devices, and the key backup. The cluster
//! treats all of it as opaque text. See `docs/reference/encryption-api.md`.

pub mod backup;
pub mod devices;
pub mod messages;

use tertulia_wire::client::ErrorCode;

use crate::rest::Problem;

/// Replaces the detail text of a problem that has this code.
fn with_detail_for(problem: Problem, code: ErrorCode, detail: &str) -> Problem {
    if problem.code() == code { Problem::new(code, detail) } else { problem }
}

fn no_device(problem: Problem) -> Problem {
    with_detail_for(problem, ErrorCode::NotFound, "device not found, or it has no published keys")
}
