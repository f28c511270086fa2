//! Decides a member's response to a stored answer: a decision on an approval, or a request for another attempt.
//!
//! Either is an edit that changes only the message's `answer`. No edit can change `parts`, so an approval always refers
//! to the tool call that its approver saw.

use bytes::Bytes;
use tertulia_shard_map::UserId;
use tertulia_wire::{
    client::ApprovalDecision,
    cluster::{AnswerResponse, Append, Refusal},
    decode_message, encode_message,
};

/// The new body of `author`'s message.
pub fn apply(
    current: &[u8],
    author: UserId,
    append: &Append,
    response: &AnswerResponse,
    now_ms: i64,
) -> Result<Bytes, Refusal> {
    let mut body = decode_message(current).map_err(|_| Refusal::NotFound)?;
    let answer = body.answer.as_mut().ok_or(Refusal::NotFound)?;
    match response {
        AnswerResponse::Retry if answer.approvals.iter().any(|it| it.is_open(now_ms)) => {
            return Err(Refusal::NotAllowed("the answer is waiting for an approval".into()));
        }
        AnswerResponse::Retry => answer.retried_by = Some(append.sender),
        AnswerResponse::Decide { approval, approved } => {
            let approval = answer.approvals.iter_mut().find(|it| it.id == *approval).ok_or(Refusal::NotFound)?;
            if !approval.approvers.iter().any(|user| append.is_by(*user)) {
                return Err(Refusal::NotAllowed("the user is not one of the approvers".into()));
            }
            if approval.decision.is_some() {
                return Err(Refusal::AlreadyDecided);
            }
            if !approval.is_open(now_ms) {
                return Err(Refusal::NotAllowed("the approval has expired".into()));
            }
            approval.decision = Some(ApprovalDecision { user_id: append.sender, approved: *approved });
        }
    }
    body.prove_files_of(author);
    Ok(encode_message(&body))
}
