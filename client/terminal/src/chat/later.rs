//! Carries out commands about scheduled messages.

use jiff::{
    Span, ZonedDateTime,
    civil::{DateTime, Time},
    tz::TimeZone,
};
use tertulia_client::{ConversationId, ScheduledMessage, SendMessage};

use super::effect_runner::{Done, EffectWorker, Failure};
use crate::{app::RequestResult, view::time};

const USAGE: &str = "expected a time (18:30, 2h or 2030-01-31T09:00), then the text";
/// How many trailing characters of a `temp_id` identify a message in the list.
const ID_CHARACTERS: usize = 4;

impl EffectWorker {
    /// Schedules a message. `words` are `[#ID] TIME TEXT`, where the id names a scheduled message to replace.
    pub(super) fn schedule(&self, id: ConversationId, words: &str) -> Done {
        let (old, words) = match words.split_once(' ') {
            Some((name, rest)) if name.starts_with('#') => (self.named(id, name)?, rest.trim()),
            _ => (SendMessage::default(), words),
        };
        let read = words.split_once(' ').and_then(|(at, text)| Some((moment(at, &ZonedDateTime::now())?, text.trim())));
        let (at, text) = read.ok_or_else(|| Failure(USAGE.into()))?;
        let at_ms = at.timestamp().as_millisecond();
        self.client.schedule(id, SendMessage { content: Some(text.to_owned()), ..old }, at_ms)?;
        Ok(Some(RequestResult::Done(format!("scheduled for {}", time::full(at_ms, at.time_zone())))))
    }

    pub(super) fn scheduled(&self, id: ConversationId) -> Done {
        let lines: Vec<String> = self.client.scheduled(Some(id))?.iter().map(line).collect();
        Ok(Some(if lines.is_empty() {
            RequestResult::Done("nothing is scheduled here".into())
        } else {
            RequestResult::Text { title: "scheduled".into(), lines }
        }))
    }

    pub(super) fn cancel(&self, id: ConversationId, name: &str) -> Done {
        self.client.cancel_scheduled(id, self.named(id, name)?.temp_id)?;
        Ok(Some(RequestResult::Done("cancelled".into())))
    }

    fn named(&self, id: ConversationId, name: &str) -> Result<SendMessage, Failure> {
        let mut found = self.client.scheduled(Some(id))?;
        found.retain(|it| short_id(it).eq_ignore_ascii_case(name.trim_start_matches('#')));
        let [only] =
            found.try_into().map_err(|_| format!("{name} does not match exactly one message: /later lists them"))?;
        Ok(only.message)
    }
}

fn short_id(it: &ScheduledMessage) -> &str {
    let id = &it.message.temp_id;
    &id[id.char_indices().nth_back(ID_CHARACTERS - 1).map_or(0, |(at, _)| at)..]
}

fn line(it: &ScheduledMessage) -> String {
    let state = it
        .failed
        .map_or_else(|| time::full(it.send_at_ms, &TimeZone::system()), |code| format!("failed: {}", code.as_str()));
    format!("#{} · {state} · {}", short_id(it), it.message.content.as_deref().unwrap_or("no text"))
}

/// Parses a future time: the next occurrence of a time of day, a duration from now, or a date with a time.
fn moment(text: &str, now: &ZonedDateTime) -> Option<ZonedDateTime> {
    let at = if let Ok(clock) = Time::strptime("%H:%M", text) {
        let day = if clock > now.time() { now.clone() } else { now.tomorrow().ok()? };
        day.with().time(clock).build()
    } else if let Ok(date) = DateTime::strptime("%Y-%m-%dT%H:%M", text) {
        date.to_zoned_datetime(now.time_zone().clone())
    } else {
        // With seconds, a time of day would be read as a duration.
        now.checked_add(text.parse::<Span>().ok().filter(|_| !text.contains(':'))?)
    };
    at.ok().filter(|at| at > now)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_scheduled_time_is_a_time_of_day_duration_or_date_in_the_future() {
        let now = jiff::civil::date(2030, 1, 1).at(12, 0, 0, 0).to_zoned_datetime(TimeZone::UTC).unwrap();
        let read = |text| moment(text, &now).map(|at| at.strftime("%d %H:%M").to_string());
        for (text, wanted) in
            [("18:30", "01 18:30"), ("9:05", "02 09:05"), ("1h30m", "01 13:30"), ("2030-01-31T09:00", "31 09:00")]
        {
            assert_eq!(read(text).as_deref(), Some(wanted), "{text}");
        }
        for text in ["soon", "25:00", "18:30:00", "-2h", "2029-01-01T09:00"] {
            assert_eq!(read(text), None, "{text}");
        }
    }
}
