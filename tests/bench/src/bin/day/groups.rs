//! One process for each group of users, because a process may open only so many files.
//!
//! Each carries out the orders on its standard input, and answers each with a line of JSON.

use std::{
    env,
    io::{BufRead as _, BufReader, Write as _},
    process::{Child, ChildStdout, Command, Stdio},
};

use anyhow::Context as _;
use serde::{Deserialize, Serialize, de::DeserializeOwned};

use crate::mix::Mix;

#[derive(Debug, Serialize, Deserialize)]
pub enum Order {
    /// Brings apps to the foreground, until the share that the options name is there. Answers with their number.
    Arrive,
    /// Plays a mix, at so many messages a second.
    Play { mix: Mix, rate: f64, seconds: u64 },
    /// Answers with the [`Counts`](crate::tally::Counts) since the last such order.
    TakeCounts,
    /// Answers with the number of apps that are connected and wait for nothing.
    CountCurrent,
}

pub struct Groups(Vec<(Child, BufReader<ChildStdout>)>);

impl Groups {
    /// Each process gets this one's arguments.
    pub fn start(count: u32) -> anyhow::Result<Self> {
        let mut groups = Self(Vec::new());
        for group in 0..count {
            let mut command = Command::new(env::current_exe()?);
            command.args(["--group", &group.to_string()]).args(env::args_os().skip(1));
            let mut child = command.stdin(Stdio::piped()).stdout(Stdio::piped()).spawn()?;
            let answers = BufReader::new(child.stdout.take().context("a group has no standard output")?);
            groups.0.push((child, answers));
        }
        Ok(groups)
    }

    pub fn ask<A: DeserializeOwned>(&mut self, order: &Order) -> anyhow::Result<Vec<A>> {
        for (child, _) in &self.0 {
            let mut orders = child.stdin.as_ref().context("a group has no standard input")?;
            writeln!(orders, "{}", serde_json::to_string(order)?).context("a group has ended")?;
        }
        let answer = |(_, answers): &mut (Child, BufReader<ChildStdout>)| {
            let mut line = String::new();
            answers.read_line(&mut line)?;
            serde_json::from_str(&line).context("a group has ended")
        };
        self.0.iter_mut().map(answer).collect()
    }
}

impl Drop for Groups {
    fn drop(&mut self) {
        for (child, _) in &mut self.0 {
            let _ended_before = child.kill().and_then(|()| child.wait());
        }
    }
}
