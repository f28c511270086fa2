//! Exports the cluster, imports that into another, and exports again. The copy must agree with the model too.

use std::{
    collections::{BTreeSet, HashMap},
    fs,
};

use futures_util::{StreamExt, stream};
use serde_json::Value;
use tertulia_test_support::Cluster;

use crate::{driver::Driver, failure::Failure, stage::Stage, steps::User};

/// What the kinds of its failures begin with.
pub const KIND: &str = "round trip";
const WORLDS_AT_ONCE: usize = 20;

pub async fn check(stage: &Stage, mut drivers: Vec<&mut Driver<'_>>) {
    if !drivers.is_empty()
        && let Err(detail) = compare(stage, &mut drivers).await
    {
        // Any world can be the cause, so it has no steps.
        let failure = Failure { kind: "tertuliactl stops".into(), detail, steps: Vec::new() };
        drivers.iter_mut().for_each(|it| it.failures.push(failure.clone()));
    }
    drivers.iter_mut().flat_map(|it| &mut it.failures).for_each(|it| it.kind = format!("{KIND}: {}", it.kind));
}

async fn compare(stage: &Stage, drivers: &mut [&mut Driver<'_>]) -> Result<(), String> {
    let owners: HashMap<String, usize> = drivers
        .iter()
        .enumerate()
        .flat_map(|(index, it)| it.names.all_ids(&it.model).map(move |id| (id, index)))
        .collect();
    let first = export(&stage.cluster, &owners).await?;
    let text: String = first.iter().flat_map(|line| [&line.text, "\n"]).collect();
    fs::write(stage.copy.folder().join("lines"), text).expect("a file can be written");
    let imported = stage.copy.ctl_async(&["import", "lines"]).await;
    let remarks = String::from_utf8_lossy(&imported.stderr);
    if !matches!(imported.status.code(), Some(0 | 3)) {
        return Err(remarks.into());
    }
    // If a warning stands for a loss, the second export shows it.
    for remark in remarks.lines().filter(|it| !it.contains(": warning: ")) {
        let number = remark.strip_prefix("lines:").and_then(|rest| rest.split(':').next()?.parse::<usize>().ok());
        if let Some(Line { owner, kind, text }) = number.map(|number| &first[number - 1]) {
            drivers[*owner].fail(format!("import refuses a line `{kind}`"), format!("{remark}: {text}"));
        }
    }

    let second = export(&stage.copy, &owners).await?;
    for (index, driver) in drivers.iter_mut().enumerate() {
        let [before, after] =
            [&first, &second].map(|all| BTreeSet::from_iter(all.iter().filter(|it| it.owner == index)));
        let signed = |line: &&Line| format!("{} {}", if before.contains(line) { '-' } else { '+' }, line.text);
        let differences = &before ^ &after;
        if let Some(Line { kind, .. }) = differences.first() {
            let detail = differences.iter().map(signed).collect::<Vec<_>>().join("\n  ");
            driver.fail(format!("the exports differ in a line `{kind}`"), detail);
        }
    }

    let first = &first;
    let compare = async |(index, driver): (usize, &mut &mut Driver<'_>)| {
        let own: String = first.iter().filter(|line| line.owner == index).map(|line| line.text.as_str()).collect();
        let leaks = driver.leaks("the export", &own, &driver.model.readable(User::App));
        driver.failures.extend(leaks);
        driver.check_copy().await;
    };
    stream::iter(drivers.iter_mut().enumerate()).for_each_concurrent(WORLDS_AT_ONCE, compare).await;
    Ok(())
}

#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct Line {
    /// The index of its world's driver.
    owner: usize,
    kind: String,
    text: String,
}

/// The lines about these users and conversations.
async fn export(cluster: &Cluster, owners: &HashMap<String, usize>) -> Result<Vec<Line>, String> {
    let exported = cluster.ctl_async(&["export"]).await;
    if !exported.status.success() {
        return Err(String::from_utf8_lossy(&exported.stderr).into());
    }
    let line = |text: &str| {
        let fields: Value = serde_json::from_str(text).expect("a line is JSON");
        let owner = ["conversation", "user", "id"].iter().find_map(|name| owners.get(fields[name].as_str()?))?;
        Some(Line { owner: *owner, kind: fields["type"].as_str()?.to_owned(), text: text.to_owned() })
    };
    Ok(String::from_utf8_lossy(&exported.stdout).lines().filter_map(line).collect())
}
