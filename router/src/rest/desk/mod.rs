//! What the REST API does for the desk's staff, who call some routes under `/v1/app` with a staff token.
//!
//! Invariants: a route is closed to staff unless [`rights`] lists it; staff never act as a user; what people wrote is
//! returned only after the access and its reason are committed to the audit log.

mod rights;
mod sign_in;

use axum::{
    extract::{MatchedPath, Query},
    http::request::Parts,
};
use tertulia_wire::{
    audit::Actor,
    client::{ErrorCode, Event, EventHead, is_blank},
};

use self::rights::Shows;
pub use self::sign_in::router;
use super::{Problem, audit::PendingAudit};
use crate::{
    admission::ClientAddress,
    auth::staff::{Staff, StaffRole},
};

/// Checks the role and the reason, and enters the person in the request's audit record.
pub async fn authorise(staff: &Staff, parts: &mut Parts) -> Result<PendingAudit, Problem> {
    let known = &parts.extensions;
    let (Some(&ClientAddress(address)), Some(route), Some(pending_audit)) =
        (known.get(), known.get::<MatchedPath>().cloned(), known.get::<PendingAudit>().cloned())
    else {
        return Err(Problem::internal());
    };
    pending_audit.by(Actor::Staff(staff.id.clone()), address, route.as_str(), parts).await;
    let refuse = |detail: &str| Err(Problem::new(ErrorCode::Forbidden, detail));
    let right = rights::of(&parts.method, route.as_str()).filter(|right| staff.role >= right.least_role);
    let Some(right) = right else { return refuse("your role at the desk does not allow this") };
    let query = Query::<Vec<(String, String)>>::try_from_uri(&parts.uri);
    if !query.is_ok_and(|Query(pairs)| pairs.iter().all(|(name, _)| name != "as_user")) {
        return refuse("staff cannot act as a user");
    }
    if right.shows == Shows::Writing {
        // Some letters, such as the Hangul filler, are invisible.
        let is_reason = |reason: &String| !reason.matches(char::is_alphanumeric).all(is_blank);
        if !pending_audit.act().as_ref().is_some_and(|act| act.reason.as_ref().is_some_and(is_reason)) {
            return refuse("viewing user content requires a reason in the `Tertulia-Reason` header");
        }
        pending_audit.store_before_answering();
    }
    Ok(pending_audit)
}

/// Whether a role may read any conversation. The others see text only in a report's evidence, or not at all.
pub fn reads_logs(role: StaffRole) -> bool {
    role >= StaffRole::Admin
}

/// Strips an event down to who did what and when. It lists the fields to keep, so that a new field is omitted by
/// default.
pub fn outline(event: Event) -> Event {
    let Event { id, conversation_id, seq, message_no, kind, sender_id, created_at_ms, .. } = event;
    let temp_id = String::new();
    Event {
        edited_at_ms: event.edited_at_ms,
        deleted_at_ms: event.deleted_at_ms,
        message_id: event.message_id,
        message_seq: event.message_seq,
        thread: event.thread,
        thread_seq: event.thread_seq,
        // Keep the group's name, which conversation lists show anyway.
        name: event.name,
        members: event.members,
        ..Event::new(EventHead { id, conversation_id, seq, message_no, kind, sender_id, created_at_ms, temp_id })
    }
}
