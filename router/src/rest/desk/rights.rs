//! The routes under `/v1/app` that staff may call, each with the least role. `docs/moderate/desk.md` has the same table.
//!
//! The scopes of API keys are too wide for this: the one that deletes a message also sends one.

use axum::http::Method;

use self::Shows::{Facts, Writing};
use crate::auth::staff::StaffRole::{self, Admin, Moderator, Support};

/// How sensitive a response's data can be.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Shows {
    Facts,
    /// Users' content, or who wrote when. Staff must give a reason for such a request.
    Writing,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Right {
    pub least_role: StaffRole,
    pub shows: Shows,
}

const RIGHTS: &[(&str, &str, StaffRole, Shows)] = &[
    ("GET", "users", Support, Facts),
    ("GET", "users/{user_id}", Support, Facts),
    ("GET", "users/{user_id}/sessions", Support, Facts),
    ("GET", "users/{user_id}/devices", Support, Facts),
    ("GET", "users/{user_id}/conversations", Support, Facts),
    ("GET", "users/{user_id}/sanctions", Support, Facts),
    ("GET", "users/{user_id}/removals", Support, Facts),
    ("POST", "users/{user_id}/sign-out", Support, Facts),
    ("GET", "conversations/{conversation_id}", Support, Facts),
    ("GET", "conversations/{conversation_id}/members", Support, Facts),
    // Roles for which `reads_logs` is false get the events without their content.
    ("GET", "conversations/{conversation_id}/messages", Support, Writing),
    ("GET", "reports", Support, Facts),
    ("GET", "reports/{report_id}", Moderator, Writing),
    ("GET", "reports/{report_id}/attachments/{index}", Moderator, Writing),
    ("POST", "reports/{report_id}/resolution", Moderator, Facts),
    ("POST", "users/{user_id}/sanctions", Moderator, Facts),
    ("DELETE", "users/{user_id}/sanctions/{sanction_id}", Moderator, Facts),
    ("POST", "users/{user_id}/removals", Moderator, Facts),
    ("DELETE", "conversations/{conversation_id}/messages/{message_id}", Moderator, Facts),
    ("GET", "conversations/{conversation_id}/messages/{seq}/attachments/{index}", Admin, Writing),
    ("GET", "audit", Admin, Facts),
];

/// `route` is a template, as `/v1/app/users/{user_id}`. `None`: closed to all staff.
pub fn of(method: &Method, route: &str) -> Option<Right> {
    let asked = (method.as_str(), route.strip_prefix("/v1/app/")?);
    let &(_, _, least_role, shows) = RIGHTS.iter().find(|&&(method, route, ..)| (method, route) == asked)?;
    Some(Right { least_role, shows })
}
