//! Agents' answers.

use tertulia_client::MessageId;

use crate::client::{Fallible, TertuliaClient, id};

/// What a message of an agent's answer has beside its text. Its `reply_to` is the question.
#[derive(Debug, Clone, uniffi::Record)]
pub struct Answer {
    /// Counts the sender's messages for this question, from 0.
    pub index: u32,
    /// The `index` of the message that this one continues.
    pub after: Option<u32>,
    pub status: AnswerStatus,
    /// Tool calls, sources and other data, as JSON lines. After an interruption the last may be incomplete.
    pub parts: Option<String>,
    pub approvals: Vec<Approval>,
    /// Who has last asked for another attempt.
    pub retried_by: Option<String>,
}

/// Why a message of an answer ends.
#[derive(Debug, Clone, Copy, PartialEq, Eq, uniffi::Enum)]
pub enum AnswerStatus {
    /// Another message follows.
    Continued,
    /// It goes on when its approvals are decided.
    Waiting,
    Done,
    Stopped,
    Failed,
    /// Its writer has vanished.
    Interrupted,
}

/// A decision that an answer waits for.
#[derive(Debug, Clone, uniffi::Record)]
pub struct Approval {
    pub id: String,
    /// The users who may decide.
    pub approvers: Vec<String>,
    pub expires_at_ms: i64,
    /// None until it is decided.
    pub approved: Option<bool>,
    pub decided_by: Option<String>,
}

impl From<tertulia_client::AnswerStatus> for AnswerStatus {
    fn from(status: tertulia_client::AnswerStatus) -> Self {
        match status {
            tertulia_client::AnswerStatus::Continued => Self::Continued,
            tertulia_client::AnswerStatus::Waiting => Self::Waiting,
            tertulia_client::AnswerStatus::Stopped => Self::Stopped,
            tertulia_client::AnswerStatus::Failed => Self::Failed,
            tertulia_client::AnswerStatus::Interrupted => Self::Interrupted,
            _ => Self::Done,
        }
    }
}

impl From<tertulia_client::Approval> for Approval {
    fn from(it: tertulia_client::Approval) -> Self {
        Self {
            id: it.id,
            approvers: it.approvers.iter().map(|user| user.text()).collect(),
            expires_at_ms: it.expires_at_ms,
            approved: it.decision.map(|decision| decision.approved),
            decided_by: it.decision.map(|decision| decision.user_id.text()),
        }
    }
}

#[uniffi::export]
impl TertuliaClient {
    // --- Answers of agents ---

    /// None unless the message is part of an agent's answer.
    pub fn answer(&self, message_id: i64) -> Fallible<Option<Answer>> {
        let content = self.0.content(MessageId(message_id))?;
        Ok(content.answer.map(|it| Answer {
            index: it.index.into(),
            after: it.after.map(u32::from),
            status: it.status.into(),
            parts: content.parts,
            approvals: it.approvals.into_iter().map(Approval::from).collect(),
            retried_by: it.retried_by.map(|user| user.text()),
        }))
    }

    /// Whether a message's text is full Markdown, as a model writes it.
    pub fn is_markdown(&self, message_id: i64) -> Fallible<bool> {
        Ok(self.0.content(MessageId(message_id))?.markdown)
    }

    /// Asks the writers to end their answers to a question. Repeat it while the stream is open. Needs a connection.
    pub fn stop_answer(&self, conversation_id: String, question_id: String) -> Fallible<()> {
        Ok(self.0.stop_answer(id(&conversation_id)?, id(&question_id)?)?)
    }

    /// Grants an approval. The first decision wins, and later ones fail with `conflict`. Needs a connection.
    pub fn approve(&self, message_id: i64, approval_id: String) -> Fallible<()> {
        Ok(self.0.approve(MessageId(message_id), &approval_id)?)
    }

    /// Denies an approval. Needs a connection.
    pub fn deny(&self, message_id: i64, approval_id: String) -> Fallible<()> {
        Ok(self.0.deny(MessageId(message_id), &approval_id)?)
    }

    /// Asks the back end for another attempt. Pass the answer's last message. Needs a connection.
    pub fn retry_answer(&self, message_id: i64) -> Fallible<()> {
        Ok(self.0.retry_answer(MessageId(message_id))?)
    }
}
