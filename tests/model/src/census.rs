//! Counts what the seeds do in rooms, so that a change of the generator cannot stop testing it unnoticed. Pure.

use std::{collections::BTreeMap, ops::Range};

use crate::{
    generator,
    model::Model,
    steps::{Action, PEOPLE, Step, Via, variant},
};

/// How often each situation occurs.
pub fn count_in_rooms(seeds: Range<u64>) -> BTreeMap<String, usize> {
    let mut counts = BTreeMap::new();
    for plan in seeds.filter(|seed| generator::has_rooms(*seed)).map(generator::plan) {
        let mut model = Model::new();
        for step in &plan {
            let (next, objections) = model.after(step).expect("the generator has taken the step");
            let outcome = if objections.is_empty() { variant(&step.action) } else { "refused".to_owned() };
            let write = writer(&model, step).map(|who| format!("{who}: {outcome}"));
            for situation in write.into_iter().chain(of_audiences(&model, step, &next)) {
                *counts.entry(situation).or_default() += 1;
            }
            model = next;
            model.expire();
        }
    }
    counts
}

/// `None` unless a viewer writes.
fn writer(model: &Model, step: &Step) -> Option<&'static str> {
    let chat =
        model.chat_written(&step.action).filter(|it| step.via != Via::Backend && model.is_viewer(*it, step.by))?;
    Some(if model.follows(chat, step.by) { "follower" } else { "viewer" })
}

fn of_audiences(before: &Model, step: &Step, after: &Model) -> Vec<String> {
    let (mut all, action) = (Vec::new(), variant(&step.action));
    for (chat, user) in after.chats.keys().flat_map(|chat| PEOPLE.map(|user| (*chat, user))) {
        let viewing = [before, after].map(|it| it.is_viewer(chat, user));
        for (what, states) in [("viewing", viewing), ("following", [before, after].map(|it| it.follows(chat, user)))] {
            match states {
                [false, true] => all.push(format!("{what} starts: {action}")),
                [true, false] => all.push(format!("{what} ends: {action}")),
                [true, true] if step.action == Action::Check => all.push(format!("{what} is checked")),
                _ => {}
            }
        }
    }
    all
}
