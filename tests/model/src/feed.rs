//! Consumers of the feed, which all worlds of a stage share.

use std::collections::{BTreeMap, HashMap};

use serde_json::Value;
use tertulia_test_support::{Cluster, Member};
use tokio::{sync::Mutex, time::Instant};

use crate::{facts::Consumer, stage::API_KEY};

#[derive(Default)]
pub struct Feed {
    steady: Mutex<Progress>,
    late: Mutex<Progress>,
}

#[derive(Default)]
struct Progress {
    /// When the last complete read began.
    began: Option<Instant>,
    cursors: BTreeMap<u64, String>,
    /// By the id of their conversation or user.
    records: HashMap<String, Vec<Value>>,
}

impl Feed {
    /// The records about these ids, with all that was committed before `until`. An error is the response that stopped it.
    pub async fn records(
        &self,
        cluster: &Cluster,
        consumer: Consumer,
        until: Instant,
        ids: &[String],
    ) -> Result<Vec<Value>, Value> {
        let mut progress = if consumer == Consumer::Steady { &self.steady } else { &self.late }.lock().await;
        if progress.began.is_none_or(|began| began < until) {
            if consumer == Consumer::Late {
                *progress = Progress::default();
            }
            progress.catch_up(cluster).await?;
        }
        Ok(ids.iter().filter_map(|id| progress.records.get(id)).flatten().cloned().collect())
    }
}

impl Progress {
    async fn catch_up(&mut self, cluster: &Cluster) -> Result<(), Value> {
        let (began, mut part, mut parts) = (Instant::now(), 0, 1);
        while part < parts {
            let start = self.cursors.get(&part).map_or(format!("part={part}"), |cursor| format!("cursor={cursor}"));
            let path = format!("/v1/app/feed?limit=100&{start}");
            let page = cluster.ask_as(API_KEY, Member::Router(1), "GET", &path, None).await;
            let page = page.map_err(|error| error.to_string())?.json();
            let Some(cursor) = page["cursor"].as_str().filter(|_| page["reset"] == false) else { return Err(page) };
            self.cursors.insert(part, cursor.to_owned());
            for record in page["records"].as_array().into_iter().flatten() {
                let id =
                    ["conversation_id", "pseudonym", "user_id"].iter().find_map(|name| record["data"][name].as_str());
                self.records.entry(id.unwrap_or_default().to_owned()).or_default().push(record.clone());
            }
            parts = page["parts"].as_u64().unwrap_or_default();
            part += u64::from(page["has_more"] == false);
        }
        self.began = Some(began);
        Ok(())
    }
}
