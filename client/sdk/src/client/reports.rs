//! Reporting messages, users and conversations to the app's moderators.

use tertulia_shard_map::ReportId;
use tertulia_wire::client::{CreateReport, ReportReason, ReportTarget};
use ulid::Ulid;

use super::{Client, ClientError};

impl Client {
    /// Reports a message, a user or a conversation, and returns once the report is stored. The reported user is not
    /// notified. A report of an encrypted message includes its [`disclosure`](Self::disclosure), so moderators can read
    /// that message and open its files.
    ///
    /// # Errors
    /// If there is no connection, or the server refuses the report.
    pub fn report(
        &self,
        target: ReportTarget,
        reason: ReportReason,
        comment: Option<String>,
    ) -> Result<ReportId, ClientError> {
        let disclosure = match target {
            ReportTarget::Message { conversation, message } => self.with_keys(move |keys, store| {
                // A device that has erased its keys can still report, without the proof.
                if keys.is_erased() {
                    return Ok(None);
                }
                Ok(keys.encryption().disclosure_of_event(store.connection(), conversation, message)?.map(Box::new))
            })?,
            ReportTarget::User { .. } | ReportTarget::Conversation(_) => None,
        };
        let report =
            CreateReport { comment, disclosure, ..CreateReport::new(Ulid::generate().to_string(), target, reason) };
        Ok(self.request(report)?.report_id)
    }
}
