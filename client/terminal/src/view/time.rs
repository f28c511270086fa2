//! Formats times for people.

use jiff::{Timestamp, ZonedDateTime, civil::Date, tz::TimeZone};

fn at(ms: i64, zone: &TimeZone) -> ZonedDateTime {
    Timestamp::from_millisecond(ms).unwrap_or_default().to_zoned_datetime(zone.clone())
}

pub fn day(ms: i64, zone: &TimeZone) -> Date {
    at(ms, zone).date()
}

/// Formats a time as `14:02`.
pub fn clock(ms: i64, zone: &TimeZone) -> String {
    at(ms, zone).strftime("%H:%M").to_string()
}

/// Formats a day as `Today` or `Friday 27 November`, adding the year unless it is the current one.
pub fn day_name(ms: i64, now_ms: i64, zone: &TimeZone) -> String {
    let (then, today) = (at(ms, zone), at(now_ms, zone));
    match days_between(&then, &today) {
        0 => "Today".into(),
        1 => "Yesterday".into(),
        _ if then.year() == today.year() => then.strftime("%A %-d %B").to_string(),
        _ => then.strftime("%-d %B %Y").to_string(),
    }
}

/// The shortest unambiguous form: `14:02` today, `Mon` this week, then `27 Nov` or `Nov 2025`.
pub fn brief(ms: i64, now_ms: i64, zone: &TimeZone) -> String {
    let (then, today) = (at(ms, zone), at(now_ms, zone));
    match days_between(&then, &today) {
        0 => clock(ms, zone),
        1..7 => then.strftime("%a").to_string(),
        _ if then.year() == today.year() => then.strftime("%-d %b").to_string(),
        _ => then.strftime("%b %Y").to_string(),
    }
}

/// Formats a time as `2026-11-28 14:02`.
pub fn full(ms: i64, zone: &TimeZone) -> String {
    at(ms, zone).strftime("%F %H:%M").to_string()
}

fn days_between(then: &ZonedDateTime, today: &ZonedDateTime) -> i32 {
    (today.date() - then.date()).get_days()
}

#[cfg(test)]
mod tests {
    use super::*;

    const NOW_MS: i64 = 1_795_838_400_000; // Saturday 28 November 2026, 04:00 UTC
    const DAY_MS: i64 = 24 * 3_600_000;

    #[test]
    fn timestamps_are_abbreviated_according_to_their_age() {
        let zone = TimeZone::UTC;
        assert_eq!(brief(NOW_MS - 60_000, NOW_MS, &zone), "03:59");
        assert_eq!(brief(NOW_MS - DAY_MS, NOW_MS, &zone), "Fri");
        assert_eq!(brief(NOW_MS - 20 * DAY_MS, NOW_MS, &zone), "8 Nov");
        assert_eq!(brief(NOW_MS - 400 * DAY_MS, NOW_MS, &zone), "Oct 2025");
        assert_eq!(day_name(NOW_MS, NOW_MS, &zone), "Today");
        assert_eq!(day_name(NOW_MS - DAY_MS, NOW_MS, &zone), "Yesterday");
        assert_eq!(day_name(NOW_MS - 2 * DAY_MS, NOW_MS, &zone), "Thursday 26 November");
        assert_eq!(day_name(NOW_MS - 400 * DAY_MS, NOW_MS, &zone), "24 October 2025");
        assert_eq!(full(NOW_MS, &zone), "2026-11-28 04:00");
    }
}
