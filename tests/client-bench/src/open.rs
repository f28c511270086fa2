//! `open`: fills a database, then has it opened many times, each in a new process.

use std::{
    path::Path,
    process::{Command, Stdio},
    time::Instant,
};

use anyhow::{Context as _, ensure};

use crate::{
    OpenOptions, cold,
    fill::fill,
    report::{OpenReport, Openings},
    show::Shown,
};

pub fn run(options: &OpenOptions) -> anyhow::Result<OpenReport> {
    let folder = tempfile::Builder::new().prefix("client-bench-").tempdir_in(&options.data);
    let folder = folder.with_context(|| format!("cannot make a folder in {}", options.data.display()))?;
    let database = folder.path().join("chat.db");
    let began = Instant::now();
    fill(&database, options.conversations, options.messages)?;
    let fill_s = began.elapsed().as_secs_f64();
    let database_bytes = database.metadata()?.len();

    // The first opening makes the device's keys, which later ones find.
    show(&database)?;
    let openings = |prepare: &dyn Fn() -> anyhow::Result<()>| {
        let shown = (0..options.runs).map(|_| {
            prepare()?;
            show(&database)
        });
        shown.collect::<anyhow::Result<Vec<_>>>().map(|shown| Openings::of(&shown))
    };
    let warm = openings(&|| Ok(()))?;
    let cold = openings(&|| cold::drop_pages(folder.path()))?;
    Ok(OpenReport {
        messages: options.messages,
        conversations: options.conversations,
        runs: options.runs,
        database_bytes,
        fill_s,
        warm,
        cold,
    })
}

/// One opening by this program, started anew.
fn show(database: &Path) -> anyhow::Result<Shown> {
    let mut command = Command::new(std::env::current_exe().context("cannot find this program's path")?);
    let output = command.arg("show").arg("--database").arg(database).stderr(Stdio::inherit()).output()?;
    ensure!(output.status.success(), "opening the database failed: {}", output.status);
    serde_json::from_slice(&output.stdout).context("invalid output from the child process")
}
