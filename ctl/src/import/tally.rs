//! Counts the results of the imported lines, and prints them.

use std::{collections::BTreeMap, io, mem, path::PathBuf};

use serde::Serialize;
use tertulia_wire::cluster::ImportOutcome;
use tokio::time::Instant;

use super::read::LinePosition;
use crate::{
    output::grouped,
    progress::{Progress, bar},
};

#[derive(Debug, Clone, Copy, Default, Serialize)]
pub struct Counts {
    /// Non-empty lines.
    pub lines: u64,
    /// Profiles that were set.
    pub users: u64,
    /// Events, marks and blocks that were written.
    pub new: u64,
    /// How many of `new` are messages.
    pub messages: u64,
    /// Events, marks and blocks that were there, or change nothing.
    pub known: u64,
    /// Lines that were refused.
    pub refused: u64,
    pub warnings: u64,
}

enum Remark {
    Refused(String),
    Warning(&'static str),
}

pub struct Tally {
    pub counts: Counts,
    pub started: Instant,
    /// The input bytes of the finished chunks.
    pub read_bytes: u64,
    /// `None` where a file is a pipe.
    total_bytes: Option<u64>,
    files: Vec<PathBuf>,
    /// Errors and warnings of the current chunk. Slots answer in any order, so these are sorted by line before
    /// printing.
    remarks: BTreeMap<LinePosition, Remark>,
    progress: Progress,
}

impl Tally {
    pub fn new(files: Vec<PathBuf>, total_bytes: Option<u64>) -> Self {
        let (counts, remarks, progress) = (Counts::default(), BTreeMap::new(), Progress::new());
        Self { counts, started: Instant::now(), read_bytes: 0, total_bytes, files, remarks, progress }
    }

    pub fn is_terminal(&self) -> bool {
        self.progress.is_terminal()
    }

    pub const fn is_new(outcome: &ImportOutcome) -> bool {
        matches!(outcome, ImportOutcome::Taken | ImportOutcome::TakenUnlinked)
    }

    pub fn outcome(&mut self, position: LinePosition, outcome: ImportOutcome) {
        self.counts.new += u64::from(Self::is_new(&outcome));
        let warning = match outcome {
            ImportOutcome::Taken => return,
            ImportOutcome::Known => return self.counts.known += 1,
            ImportOutcome::Refused(why) => return drop(self.remarks.insert(position, Remark::Refused(why))),
            ImportOutcome::TakenUnlinked => {
                "imported as an ordinary message: `reply_to` or `thread` matches no earlier message"
            }
            ImportOutcome::Superseded => "skipped: the membership or reaction has a newer change",
        };
        self.remarks.entry(position).or_insert(Remark::Warning(warning));
    }

    /// Prints the collected errors and warnings, each with its file and line.
    pub fn remark(&mut self) -> io::Result<()> {
        for (LinePosition { file, line }, remark) in mem::take(&mut self.remarks) {
            let (count, text) = match remark {
                Remark::Refused(why) => (&mut self.counts.refused, why.replace(char::is_control, " ")),
                Remark::Warning(what) => (&mut self.counts.warnings, format!("warning: {what}")),
            };
            *count += 1;
            self.progress.line(&format!("{}:{line}: {text}", self.files[file].display()))?;
        }
        Ok(())
    }

    pub fn show(&mut self) -> io::Result<()> {
        let Counts { users, new, known, refused, .. } = self.counts;
        let per_second = ((users + new + known) as f64 / self.started.elapsed().as_secs_f64()) as u64;
        let [done, refused, per_second] = [users + new + known, refused, per_second].map(grouped);
        let part = match self.total_bytes.map(|total| (self.read_bytes as f64 / total.max(1) as f64).min(1.0)) {
            Some(part) if self.is_terminal() => format!("{} {:3.0} %  ", bar(part), part * 100.0),
            Some(part) => format!("{:.0} %, ", part * 100.0),
            None => String::new(),
        };
        self.progress.show([format!("{part}{done} done, {refused} refused, {per_second}/s")].into_iter())
    }

    pub fn clear(&mut self) -> io::Result<()> {
        self.progress.clear()
    }
}
