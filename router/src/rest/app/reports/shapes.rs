//! The requests and responses of the reports' routes.

use std::{fmt, str::FromStr};

use serde::{Deserialize, Serialize};
use tertulia_shard_map::{ConversationId, EventId, MessageNo, ReportId, Seq, UserId};
use tertulia_wire::{
    client::{ErrorCode, Event, EventHead, UnixMs},
    cluster::{Action, Append, InboxPosition, ReportOrder, ReportPosition},
    decode_message,
    franking::{Disclosure, Franking},
    limits::{REPORT_COMMENT_BYTES, TEMP_ID_BYTES},
    reports::{Evidence, Removal, ReportKind, ReportOutcome, ReportRecord, ReportState, ReportSummary},
};
use utoipa::{
    IntoParams, PartialSchema, ToSchema,
    openapi::path::{Parameter, ParameterIn},
};

use crate::rest::{
    Problem,
    cursor::{self, Cursor, InvalidCursor},
    params::optional,
    schemas,
};

pub const PAGE_DEFAULT: u32 = 50;
pub const PAGE_MAX: u32 = 200;

#[derive(Deserialize, IntoParams)]
#[into_params(parameter_in = Path)]
pub struct ReportPath {
    pub report_id: ReportId,
}

#[derive(Deserialize, IntoParams)]
#[into_params(parameter_in = Path)]
pub struct EvidenceFilePath {
    pub report_id: ReportId,
    /// The file's index among the message's attachments, from 0.
    #[param(schema_with = schemas::attachment_index)]
    pub index: u32,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub struct ReportsParams {
    pub state: Option<ReportState>,
    pub user_id: Option<UserId>,
    pub order: Option<ReportOrder>,
    pub cursor: Option<ReportCursor>,
    pub limit: Option<u32>,
}

impl IntoParams for ReportsParams {
    fn into_params(_: impl Fn() -> Option<ParameterIn>) -> Vec<Parameter> {
        let all = [
            optional("state", ReportState::schema()).description(Some("The default is `open`.")),
            optional("user_id", schemas::user_id()).description(Some("Only reports about this user.")),
            optional("order", ReportOrder::schema()).description(Some("The default is `oldest`.")),
            optional("cursor", cursor::schema()).description(Some("`next_cursor` from the previous page.")),
            optional("limit", schemas::page_limit(PAGE_MAX, PAGE_DEFAULT)),
        ];
        all.into_iter().map(|it| it.build()).collect()
    }
}

/// Written like the cursor of the conversation list, which is a time and an id too.
#[derive(Debug, Clone, Copy, Deserialize)]
#[serde(try_from = "String")]
pub struct ReportCursor(pub ReportPosition);

impl fmt::Display for ReportCursor {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let ReportPosition { created_at_ms: last_at_ms, report } = self.0;
        Cursor(InboxPosition { last_at_ms, conversation: ConversationId::from_bytes(report.to_bytes()) }).fmt(f)
    }
}

impl TryFrom<String> for ReportCursor {
    type Error = InvalidCursor;

    fn try_from(text: String) -> Result<Self, InvalidCursor> {
        let Cursor(InboxPosition { last_at_ms: created_at_ms, conversation }) = Cursor::from_str(&text)?;
        Ok(Self(ReportPosition { created_at_ms, report: ReportId::from_bytes(conversation.to_bytes()) }))
    }
}

#[derive(Debug, Serialize, ToSchema)]
pub struct ReportPage {
    pub reports: Vec<ReportSummary>,
    /// Absent on the last page.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub next_cursor: Option<String>,
}

/// A report with its text and its evidence.
#[derive(Debug, Serialize, ToSchema)]
pub struct ReportDetails {
    #[serde(flatten)]
    pub summary: ReportSummary,
    /// The reporter's words. They are dropped with the evidence.
    pub comment: Option<String>,
    /// The note that was given when the report was resolved.
    pub note: Option<String>,
    /// `null` once the evidence has been deleted.
    pub evidence: Option<ReportEvidence>,
}

/// What the server saw when the report was filed. Later edits and deletions do not change it.
#[derive(Debug, Serialize, ToSchema)]
pub struct ReportEvidence {
    /// The reported message, or the held message or edit. A held one has the report's id, and `seq` 0.
    pub message: Option<Event>,
    /// The messages around it, or the conversation's newest, in order of `seq`.
    pub context: Vec<Event>,
    /// What the reporter says that the encrypted message contains.
    pub disclosure: Option<Disclosure>,
    /// The result of checking the disclosure.
    pub franking: Option<Franking>,
    pub user_name: Option<String>,
    pub user_avatar_url: Option<String>,
    pub group_name: Option<String>,
    pub group_description: Option<String>,
}

impl From<ReportRecord> for ReportDetails {
    fn from(ReportRecord { summary, comment, note, evidence }: ReportRecord) -> Self {
        let evidence = evidence.map(|evidence| shown(&summary, evidence));
        Self { summary, comment, note, evidence }
    }
}

fn shown(summary: &ReportSummary, Evidence { messages, particulars }: Evidence) -> ReportEvidence {
    let particulars = particulars.value();
    let mut context: Vec<Event> = messages.iter().map(|record| Event::of_record(record).0).collect();
    let message = match summary.kind {
        ReportKind::Held => particulars.held.map(|append| held(summary, append)),
        _ => context.extract_if(.., |it| Some(it.id) == summary.message_id).next(),
    };
    ReportEvidence {
        message,
        context,
        disclosure: particulars.disclosure,
        franking: particulars.franking,
        user_name: particulars.user_name,
        user_avatar_url: particulars.user_avatar_url,
        group_name: particulars.group_name,
        group_description: particulars.group_description,
    }
}

fn held(summary: &ReportSummary, append: Append) -> Event {
    let mut event = Event::new(EventHead {
        id: EventId::from_bytes(summary.report_id.to_bytes()),
        conversation_id: append.conversation,
        seq: Seq::ZERO,
        message_no: MessageNo::ZERO,
        kind: append.action.kind().into(),
        sender_id: append.sender,
        created_at_ms: summary.created_at_ms,
        temp_id: append.temp_id.clone(),
    });
    (event.thread, event.message_id) = (append.thread(), append.action.message());
    if let Action::Message { body } | Action::Edit { body, .. } = &append.action
        && let Ok(body) = decode_message(body)
    {
        event.set_content(body);
    }
    event
}

#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct NewResolution {
    pub outcome: ReportOutcome,
    /// For other moderators; up to 2,000 bytes. No user sees it.
    pub note: Option<String>,
}

impl NewResolution {
    pub fn validate(&self) -> Result<(), Problem> {
        let note = self.note.as_deref().unwrap_or_default();
        require(
            note.len() <= REPORT_COMMENT_BYTES && !note.contains('\0'),
            "`note`: expected at most 2,000 bytes without NUL characters",
        )
    }
}

#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct NewRemoval {
    #[schema(schema_with = schemas::temp_id)]
    pub temp_id: String,
    /// If omitted, all conversations that the user is or was a member of.
    pub conversation_id: Option<ConversationId>,
    /// If omitted or 0, messages of any age.
    pub since_ms: Option<UnixMs>,
}

impl NewRemoval {
    pub fn validate(&self) -> Result<(), Problem> {
        let is_key = (1..=TEMP_ID_BYTES).contains(&self.temp_id.len()) && !self.temp_id.chars().any(char::is_control);
        require(is_key, "`temp_id`: expected 1 to 64 bytes without control characters")
    }
}

fn require(is_valid: bool, detail: &'static str) -> Result<(), Problem> {
    if is_valid { Ok(()) } else { Err(Problem::new(ErrorCode::BadRequest, detail)) }
}

#[derive(Debug, Serialize, ToSchema)]
pub struct RemovalList {
    pub removals: Vec<Removal>,
}
