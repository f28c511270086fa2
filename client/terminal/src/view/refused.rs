//! Shows refused commands and the reasons.

use ratatui::text::Line;
use tertulia_client::{FailedCommand, MessageStatus};

use super::{BAD, message::Block, text};

impl Block<'_> {
    /// The lines that explain why a message, or a change to it, was not sent.
    pub fn trouble(&self) -> Vec<Line<'static>> {
        let mut reasons = Vec::new();
        match (self.message.status, &self.message.error) {
            (MessageStatus::Failed, reason) => {
                let reason = reason.as_deref().unwrap_or("it was refused");
                reasons.push(format!("not sent: {reason} (/retry, /withdraw)"));
            }
            (MessageStatus::Pending, Some(reason)) => reasons.push(format!("not sent yet: {reason}")),
            _ => {}
        }
        let unable = self.thread.unreadable.iter().filter(|(id, _)| *id == self.message.id);
        let unable = Vec::from_iter(unable.map(|(_, user)| self.app.people.name(*user)));
        if !unable.is_empty() {
            reasons.push(format!("{} cannot read this (/again)", unable.join(", ")));
        }
        let of_it = |failed: &&FailedCommand| failed.target.is_some() && failed.target == self.message.event_id;
        for failed in self.thread.failed.iter().filter(of_it) {
            reasons.push(of_command(failed));
        }
        let wrapped = reasons.iter().flat_map(|words| text::wrap(&text::one_line(words), self.text_cells()));
        wrapped.map(|row| Line::styled(format!("   {row}"), BAD)).collect()
    }
}

/// Describes a failed command that is not a message.
pub fn of_command(failed: &FailedCommand) -> String {
    let what = match failed.what {
        "dm:edit" => "the edit",
        "dm:delete" => "the deletion",
        "dm:react" => "the reaction",
        "conversation:create" => "the new group",
        "conversation:rename" => "the new name",
        "conversation:add" => "adding members",
        "conversation:remove" => "removing members",
        "conversation:role" => "the role",
        "conversation:leave" => "leaving",
        "conversation:update" => "the change",
        "conversation:join" => "joining",
        other => other,
    };
    format!("{what} was refused: {} (/retry, /withdraw)", failed.reason)
}
