//! The features beyond plain chat, beside the main load. In each *story*, six new users go through all of them in one
//! group. What was acknowledged is read back when the story ends, and again when the run ends.
//!
//! A story has one request under way, and repeats it until it is answered. So it knows exactly what must be stored.
//! One [room](room) lasts for the whole run.

mod api;
mod check;
mod room;
mod story;
mod viewer;

use std::{cell::Cell, fmt, rc::Rc, time::Duration};

use anyhow::Context as _;
use serde::Serialize;
use tokio::task::{JoinHandle, spawn_local};

use self::{
    api::{Api, until},
    room::Room,
    story::Story,
};
use crate::{Ctl, world::World};

/// Between the first stories, so that a fault meets them at different steps.
const STAGGER: Duration = Duration::from_secs(5);
/// For inbox rows, timers and the search index to follow the log, during faults too.
const CHECK_LIMIT: Duration = Duration::from_secs(120);

pub struct Stories {
    api: Rc<Api>,
    ctl: Ctl,
    tasks: Vec<JoinHandle<Vec<anyhow::Result<Story>>>>,
    room: Option<JoinHandle<anyhow::Result<Room>>>,
}

/// What the stories and `tertuliactl verify` have shown.
#[derive(Debug, Default, Clone, Serialize)]
pub struct FeatureReport {
    /// Stories that were still whole at the end of the run.
    stories: u64,
    /// The messages of the room, which its viewers and its follower had at the end.
    room_messages: usize,
    /// Features that this cluster did not allow.
    skipped: Vec<&'static str>,
    verified: bool,
    #[serde(skip)]
    pub failures: Vec<String>,
}

impl Stories {
    /// Keeps `at_once` stories going for as long as the people of `world` send.
    pub fn start(world: &Rc<World>, at_once: u32, ctl: Ctl, api_key: Option<String>) -> anyhow::Result<Self> {
        let api = Rc::new(Api::new(world.routers.clone(), ctl.clone(), api_key)?);
        let begun = Rc::new(Cell::new(0));
        let task = |place: u32| spawn_local(play(api.clone(), world.clone(), begun.clone(), STAGGER * place));
        let tasks = (0..at_once).map(task).collect();
        let room = (at_once > 0 && api.key.is_some()).then(|| spawn_local(Room::play(api.clone(), world.clone())));
        Ok(Self { api, ctl, tasks, room })
    }

    /// Waits for the running stories, checks all of them again, and verifies the stores.
    pub async fn finish(self) -> anyhow::Result<FeatureReport> {
        let (mut report, mut stories) = (FeatureReport::default(), Vec::new());
        for task in self.tasks {
            stories.extend(task.await.context("a story's task failed")?);
        }
        if stories.iter().flatten().any(|story| story.file.is_none()) {
            report.skipped.push("files (no bucket)");
        }
        if self.api.key.is_none() {
            report.skipped.push("sanctions, removals and the room (no API key)");
        }
        for story in stories {
            // A run that has failed does not wait for each story.
            let limit = if report.failures.is_empty() { CHECK_LIMIT } else { Duration::ZERO };
            match async { checked(story?, limit).await }.await {
                Ok(_) => report.stories += 1,
                Err(error) => report.failures.push(format!("{error:#}")),
            }
        }
        if let Some(task) = self.room {
            let played = task.await.context("the room's task failed")?;
            let check = async |room: Room| until(CHECK_LIMIT, async || room.check().await).await;
            match async { check(played?).await }.await {
                Ok(messages) => report.room_messages = messages,
                Err(error) => report.failures.push(format!("the room: {error:#}")),
            }
        }
        match self.ctl.run(&["verify"]).await {
            Ok(_) => report.verified = true,
            Err(error) => report.failures.push(format!("{error:#}")),
        }
        Ok(report)
    }
}

/// Plays one story after the other, until one fails or the run ends.
async fn play(api: Rc<Api>, world: Rc<World>, begun: Rc<Cell<u32>>, delay: Duration) -> Vec<anyhow::Result<Story>> {
    world.pause(delay).await;
    let mut stories: Vec<anyhow::Result<Story>> = Vec::new();
    while world.is_sending() && stories.last().is_none_or(Result::is_ok) {
        let name = format!("story-{:08x}-{}", world.run, begun.replace(begun.get() + 1));
        let story = Story::play(api.clone(), &name).await.context(name);
        stories.push(async { checked(story?, CHECK_LIMIT).await }.await);
    }
    stories
}

async fn checked(story: Story, limit: Duration) -> anyhow::Result<Story> {
    until(limit, async || story.check().await).await.with_context(|| format!("the story of {}", story.owner.id))?;
    Ok(story)
}

impl fmt::Display for FeatureReport {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let skipped = if self.skipped.is_empty() { "nothing".to_owned() } else { self.skipped.join(", ") };
        writeln!(f, "  stories: {} whole; skipped: {skipped}", self.stories)?;
        writeln!(f, "  room: {} messages", self.room_messages)?;
        writeln!(f, "  tertuliactl verify: {}", if self.verified { "ok" } else { "FAILED" })
    }
}
