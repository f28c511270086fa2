//! A seeded random test in which all features meet.
//!
//! The `generator` turns a seed into `steps`. The `driver` takes them on a real cluster, and the pure `model` says how each must
//! end and which `facts` each reader must then see. Every text is a `canary`, which the `scan` looks for in all that the cluster
//! stores and sends to its `observers`. Between steps it meets `disturbances`. Seeds have users of their own, so many share one `stage`
//! with its `clock`, and one `round_trip` through export and import.
//!
//! To add a feature, give it an `Action` or a `Query` and follow the compiler. Then add its row to `operations`, and its weight to
//! the `generator`. The model states what the manual says, and never what the code happens to do.

mod canary;
mod clock;
mod disturbances;
mod driver;
mod facts;
mod failure;
mod feed;
mod generator;
mod model;
mod observers;
mod operations;
mod pools;
mod round_trip;
mod scan;
mod shrink;
mod stage;
mod steps;

use std::{
    collections::{BTreeMap, BTreeSet},
    env, fs,
    ops::Range,
};

use futures_util::{StreamExt, stream};

use self::{
    failure::Failure,
    stage::{Depth, Stage},
    steps::{Step, hides_strangers},
};

/// Scans, and listings of the development bucket, take longer with each seed that a cluster has seen.
const SEEDS_PER_STAGE: usize = 25;
/// One works while the other starts, or waits for its last seed.
const STAGES_AT_ONCE: usize = 2;
/// Played beside the seeds, in which these seldom succeed: a user's removal of exactly one member over REST, the lifting of a ban,
/// scheduled messages that slow mode holds back, the erasure of an edit that a change of `app_data` has repeated, and writes that
/// start the timer of one message and not of the next.
const RARE_STEPS: &str = r#"
    {"no":1,"by":"Ana","via":"Socket","do":{"Create":["Bea","Cai"]}}
    {"no":2,"by":"Ana","via":"Rest","do":{"Remove":[1,["Bea"]]}}
    {"no":3,"by":"Cai","via":"Socket","do":{"Send":[1,[]]}}
    {"no":4,"by":"Ana","via":"Rest","do":{"Ban":[1,["Bea","Cai"]]}}
    {"no":5,"by":"Ana","via":"Rest","do":{"Unban":[1,"Bea"]}}
    {"no":6,"by":"Ana","via":"Socket","do":{"Add":[1,["Bea","Cai"]]}}
    {"no":7,"by":"Ana","via":"Socket","do":{"Update":[1,{"SlowMode":true}]}}
    {"no":8,"by":"Bea","via":"Socket","do":{"Send":[1,[]]}}
    {"no":9,"by":"Bea","via":"Socket","do":{"Schedule":[1,[],"Tomorrow"]}}
    {"no":10,"by":"App","via":"Backend","do":{"Due":9}}
    {"no":11,"by":"Bea","via":"Socket","do":{"Cancel":9}}
    {"no":12,"by":"Bea","via":"Socket","do":{"Schedule":[1,[],"Tomorrow"]}}
    {"no":13,"by":"App","via":"Backend","do":{"Due":12}}
    {"no":14,"by":"App","via":"Backend","do":"Wait"}
    {"no":15,"by":"Bea","via":"Socket","do":{"Send":[1,[]]}}
    {"no":16,"by":"App","via":"Backend","do":{"SetAppData":15}}
    {"no":17,"by":"Bea","via":"Socket","do":{"Edit":[15,[]]}}
    {"no":18,"by":"Cai","via":"Backend","do":{"Edit":[15,[]]}}
    {"no":19,"by":"App","via":"Backend","do":{"SetAppData":15}}
    {"no":20,"by":"Bea","via":"Socket","do":{"Edit":[15,[]]}}
    {"no":21,"by":"App","via":"Backend","do":{"Erase":"Cai"}}
    {"no":22,"by":"Dan","via":"Socket","do":{"Send":[["Dan","Eva"],[]]}}
    {"no":23,"by":"Dan","via":"Socket","do":{"Update":[["Dan","Eva"],{"Timer":"reading"}]}}
    {"no":24,"by":"Dan","via":"Socket","do":{"Send":[["Dan","Eva"],[]]}}
    {"no":25,"by":"Dan","via":"Socket","do":{"Send":[["Dan","Eva"],[{"Thread":22},{"Mention":"Eva"}]]}}
    {"no":26,"by":"Eva","via":"Socket","do":{"Send":[["Dan","Eva"],[{"Thread":22}]]},"seen":24}
    {"no":27,"by":"Eva","via":"Rest","do":{"React":22},"seen":22}
    {"no":28,"by":"Eva","via":"Rest","do":{"Edit":[26,[]]},"seen":22}
    {"no":29,"by":"Eva","via":"Rest","do":{"Delete":26},"seen":22}
    {"no":30,"by":"App","via":"Backend","do":"Check"}"#;

/// Plays the seeds, and panics if any fails. Returns the operations that never succeeded.
pub async fn run(seeds: Range<u64>) -> Vec<String> {
    let (apart, usual): (Vec<_>, Vec<_>) = plans(seeds).into_iter().partition(|(_, steps)| hides_strangers(steps));
    let by_configuration: [(Vec<_>, Vec<_>); 2] = [usual, apart].map(|all| all.into_iter().unzip());
    let shares = by_configuration
        .iter()
        .flat_map(|(labels, plans)| labels.chunks(SEEDS_PER_STAGE).zip(plans.chunks(SEEDS_PER_STAGE)));
    let mut plays = stream::iter(shares)
        .map(|(labels, plans)| async move { (labels, play(&labels[0], plans).await) })
        .buffer_unordered(STAGES_AT_ONCE);
    let (mut by_kind, mut used) = (BTreeMap::<String, Vec<(&str, Failure)>>::new(), BTreeSet::new());
    while let Some((labels, (failures, operations))) = plays.next().await {
        used.extend(operations);
        for (label, failures) in labels.iter().zip(failures) {
            failures.into_iter().for_each(|it| by_kind.entry(it.kind.clone()).or_default().push((label, it)));
        }
    }
    for (kind, failures) in &mut by_kind {
        failures.sort_by_key(|(_, failure)| failure.steps.len());
        println!("{kind}: {}", failures.iter().map(|(label, _)| *label).collect::<Vec<_>>().join(","));
    }
    for failures in by_kind.values() {
        if env::var("MODEL_SHRINK").is_ok_and(|it| it == "no") {
            failures.iter().for_each(|(label, failure)| println!("\nseed {label}: {failure}"));
        } else {
            let (label, shortest) = failures[0].clone();
            println!("\nseed {label}: {}", shrink::shrink(shortest).await);
        }
    }
    assert!(by_kind.is_empty(), "repeat a seed with MODEL_SEEDS=NUMBER, or saved steps with MODEL_STEPS=FILE");
    operations::unused(&used)
}

/// On a new stage. Returns the failures of each plan, and the operations that have succeeded.
async fn play(label: &str, plans: &[Vec<Step>]) -> (Vec<Vec<Failure>>, BTreeSet<String>) {
    let stage = Stage::start(&plans[0]).await;
    let unknown = operations::unknown(&stage.openapi().await);
    assert!(unknown.is_empty(), "use these in tests/model, or give a reason in its operations.rs: {unknown:#?}");
    let mut failures = stage.play(plans, Depth::RoundTrip).await;
    failures[0].extend(stage.verify().await);
    if failures.iter().any(|it| !it.is_empty()) {
        stage.keep_logs(label);
    }
    (failures, stage.used.take())
}

/// Those of the seeds, unless the environment asks for others.
fn plans(seeds: Range<u64>) -> Vec<(String, Vec<Step>)> {
    if let Ok(file) = env::var("MODEL_STEPS") {
        let text = fs::read_to_string(&file).expect("MODEL_STEPS names a file");
        return vec![("replay".into(), parse(&text))];
    }
    let number = |text: &str| text.parse::<u64>().expect("MODEL_SEEDS is like 7,20..30");
    let range = |text: &str| match text.split_once("..") {
        Some((start, end)) => number(start)..number(end),
        None => number(text)..number(text) + 1,
    };
    let plan = |seed: u64| (seed.to_string(), generator::plan(seed));
    match env::var("MODEL_SEEDS") {
        Ok(list) => list.split(',').flat_map(range).map(plan).collect(),
        Err(_) => seeds.map(plan).chain([("rare".into(), parse(RARE_STEPS))]).collect(),
    }
}

fn parse(steps: &str) -> Vec<Step> {
    serde_json::Deserializer::from_str(steps).into_iter().map(|step| step.expect("a step")).collect()
}
