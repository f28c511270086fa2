//! The figures of a state that go into the history.

use super::{State, rounded};
use crate::admin::console::past::Point;

impl State {
    pub fn node_count(&self) -> usize {
        self.nodes.len()
    }

    /// Series of the whole cluster come first: the history drops what is beyond its limit.
    pub fn point(&self) -> Point {
        let mut point = Point::new();
        let mut add = |name: String, value: Option<f64>| point.extend(value.map(|value| (name, value)));
        let (nodes, processes) = (|| self.nodes.iter(), || self.processes.iter());
        let jobs_waiting = self.queues.iter().flatten().map(|queue| float(Some(queue.waiting + queue.retrying)));
        let totals = [
            ("events_per_s", sum(nodes().map(|node| node.events_per_s))),
            ("sessions", sum(nodes().map(|node| float(node.sessions)))),
            ("queued_bytes", sum(nodes().map(|node| float(node.queued_bytes)))),
            ("sends_per_s", sum(processes().map(|it| it.sends_per_s))),
            ("failed_sends_per_s", sum(processes().map(|it| it.failed_sends_per_s))),
            ("jobs_waiting", sum(jobs_waiting)),
        ];
        for (name, value) in totals {
            add(name.to_owned(), value);
        }
        let latency = &self.latency;
        for (name, percentiles) in [("ack", latency.ack), ("delivery", latency.delivery), ("commit", latency.commit)] {
            add(format!("{name}.p50_ms"), percentiles.map(|it| it.p50_ms));
            add(format!("{name}.p95_ms"), percentiles.map(|it| it.p95_ms));
            add(format!("{name}.p99_ms"), percentiles.map(|it| it.p99_ms));
        }
        for store in &self.stores {
            add(format!("store-{}.events_per_s", store.store), Some(store.events_per_s));
            add(format!("store-{}.size_bytes", store.store), float(store.size_bytes));
        }
        for node in nodes() {
            add(format!("node-{}.events_per_s", node.node), node.events_per_s);
        }
        for process in processes() {
            add(format!("{}.memory_bytes", process.name), float(process.memory_bytes));
            add(format!("{}.cpu_percent", process.name), process.cpu_percent);
            add(format!("{}.sessions", process.name), float(process.sessions));
            add(format!("{}.jobs_per_s", process.name), process.jobs_per_s);
        }
        point
    }
}

fn float(count: Option<u64>) -> Option<f64> {
    count.map(|count| count as f64)
}

/// `None` if no value is known.
fn sum(values: impl Iterator<Item = Option<f64>>) -> Option<f64> {
    values.flatten().reduce(|sum, value| sum + value).map(rounded)
}
