//! The marks in `member` are seconds behind (ADR 59). This finds each statement that could read them there.

use std::{collections::BTreeSet, fs};

use regex::Regex;

const SOURCES: [&str; 3] = ["node/src/**/*.rs", "ctl/src/**/*.rs", "migrations/functions/*.sql"];

/// The statements that do not read the journal themselves, with what makes each of them right.
const READERS: [(&str, &str); 10] = [
    ("conversations.rs MEMBERS", "adds UnwrittenMarks"),
    ("details.rs MEMBERS_OF", "adds UnwrittenMarks"),
    ("followers.rs LOAD", "adds UnwrittenMarks"),
    ("listeners.rs UNAWARE", "adds UnwrittenMarks"),
    ("overview.rs MEMBERS", "adds UnwrittenMarks"),
    ("threads.rs THREADS", "adds UnwrittenMarks"),
    ("unread.rs PAGE", "stops before the oldest unwritten mark"),
    ("unread.rs MENTIONS", "is about the same page"),
    ("retention.sql commit_expiry", "marks that can start a timer bypass the journal"),
    ("log.rs MARKS", "verifies each row in itself, however old"),
];

#[test]
fn every_statement_that_reads_marks_accounts_for_the_journal() {
    let [item, table, marks, journal] = [
        r"(?:const|fn|FUNCTION|macro_rules!) (\w+)",
        r"\{member\b|@(?:members|followers|readers)",
        r"\b(?:delivered_seq|read_seq|read_message_no|standing_id|begins_run)\b",
        r"journaled_marks|\{journal\}|\{marks of m\}",
    ]
    .map(|pattern| Regex::new(pattern).unwrap());
    let mut found = BTreeSet::new();
    for path in SOURCES.iter().flat_map(|sources| glob::glob(&format!("../{sources}")).unwrap()).map(Result::unwrap) {
        let text = fs::read_to_string(&path).unwrap();
        for (name, body) in item.captures_iter(&text).zip(item.split(&text).skip(1)) {
            if table.is_match(body) && marks.is_match(body) && !journal.is_match(body) {
                found.insert(format!("{} {}", path.file_name().unwrap().display(), &name[1]));
            }
        }
    }
    assert_eq!(
        found,
        BTreeSet::from(READERS.map(|(name, _)| name.to_owned())),
        "`member` lacks the newest marks: join journaled_marks(slot), or add UnwrittenMarks and list the statement here"
    );
}
