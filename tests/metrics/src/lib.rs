//! What the processes say of their metrics. [`document`] is the text of `docs/reference/metrics.md`, made of the descriptions in each crate's
//! `metrics.rs`, where `{label}` names a label.
//!
//! Whether processes keep to it, `tests/cluster/tests/operations/prometheus.rs` finds out.

use std::{cell::RefCell, fmt::Write as _};

use metrics::{Counter, Gauge, Histogram, Key, KeyName, Metadata, Recorder, SharedString, Unit, with_local_recorder};

/// The page's sections, each with the function that describes its metrics. A metric appears only in its first section.
const SECTIONS: [(&str, fn()); 5] = [
    ("Every process", tertulia_runtime::metrics::describe),
    ("Nodes", tertulia_node::metrics::describe),
    ("Routers and workers", tertulia_cluster_client::metrics::describe),
    ("Routers", tertulia_router::metrics::describe),
    ("Workers", tertulia_worker::metrics::describe),
];

const HEAD: &str = "# Metrics

Every process serves its metrics at `/metrics` on its `admin_address`. A router without one serves none.
A series appears with its first event. Those that alerts use exist from the start, with 0.

See also the [alerts](../operate/recovery.md#alerts), and the files for [Prometheus and Grafana](../../deploy/README.md).

<!-- Written by a test from the descriptions in the code: UPDATE_DOCS=1 cargo test -p tertulia-test-metrics -->
";

#[derive(Debug, Clone, PartialEq, Eq)]
struct Metric {
    name: String,
    kind: &'static str,
    unit: Option<Unit>,
    text: String,
}

impl Metric {
    /// In the order of the description.
    fn labels(&self) -> Vec<&str> {
        self.text.split('{').skip(1).filter_map(|rest| Some(rest.split_once('}')?.0)).collect()
    }

    fn row(&self) -> String {
        let labels: Vec<String> = self.labels().iter().map(|label| format!("`{label}`")).collect();
        let unit = match self.unit {
            None | Some(Unit::Count) => "",
            Some(Unit::CountPerSecond) => "1/s",
            Some(unit) => unit.as_canonical_label(),
        };
        let text = self.text.replace(['{', '}'], "`");
        format!("| `{}` | {} | {} | {unit} | {text} |", self.name, self.kind, labels.join(", "))
    }
}

/// Records the metrics that are described, and those that are registered at start.
#[derive(Default)]
struct Notes {
    described: RefCell<Vec<Metric>>,
    registered: RefCell<Vec<Key>>,
}

impl Notes {
    fn of(describe: fn()) -> Self {
        let notes = Self::default();
        with_local_recorder(&notes, describe);
        notes
    }

    fn describe(&self, kind: &'static str, name: &KeyName, unit: Option<Unit>, text: &str) {
        let (name, text) = (name.as_str().to_owned(), text.to_owned());
        self.described.borrow_mut().push(Metric { name, kind, unit, text });
    }
}

impl Recorder for Notes {
    fn describe_counter(&self, name: KeyName, unit: Option<Unit>, text: SharedString) {
        self.describe("counter", &name, unit, &text);
    }

    fn describe_gauge(&self, name: KeyName, unit: Option<Unit>, text: SharedString) {
        self.describe("gauge", &name, unit, &text);
    }

    fn describe_histogram(&self, name: KeyName, unit: Option<Unit>, text: SharedString) {
        self.describe("histogram", &name, unit, &text);
    }

    fn register_counter(&self, key: &Key, _: &Metadata<'_>) -> Counter {
        self.registered.borrow_mut().push(key.clone());
        Counter::noop()
    }

    fn register_gauge(&self, key: &Key, _: &Metadata<'_>) -> Gauge {
        self.registered.borrow_mut().push(key.clone());
        Gauge::noop()
    }

    fn register_histogram(&self, key: &Key, _: &Metadata<'_>) -> Histogram {
        self.registered.borrow_mut().push(key.clone());
        Histogram::noop()
    }
}

/// The text of `docs/reference/metrics.md`.
pub fn document() -> String {
    let (mut text, mut known) = (HEAD.to_owned(), Vec::new());
    for (title, describe) in SECTIONS {
        let mut metrics = Notes::of(describe).described.into_inner();
        metrics.retain(|metric| !known.contains(metric));
        let rows: Vec<String> = metrics.iter().map(Metric::row).collect();
        let head = "| metric | type | labels | unit | |\n|---|---|---|---|---|";
        write!(text, "\n## {title}\n\n{head}\n{}\n", rows.join("\n")).expect("writing into a string works");
        known.extend(metrics);
    }
    text
}

#[cfg(test)]
mod tests {
    use std::{env, fs};

    use super::*;

    #[test]
    fn the_metrics_reference_is_up_to_date() {
        let file = concat!(env!("CARGO_MANIFEST_DIR"), "/../../docs/reference/metrics.md");
        if env::var_os("UPDATE_DOCS").is_some() {
            fs::write(file, document()).unwrap();
        }
        let is_same = fs::read_to_string(file).is_ok_and(|text| text == document());
        assert!(
            is_same,
            "docs/reference/metrics.md is out of date: run UPDATE_DOCS=1 cargo test -p tertulia-test-metrics"
        );
    }

    #[test]
    fn only_counters_end_in_total_and_descriptions_list_the_labels() {
        for (_, describe) in SECTIONS {
            let notes = Notes::of(describe);
            let described = notes.described.into_inner();
            for metric in &described {
                assert_eq!(metric.name.ends_with("_total"), metric.kind == "counter", "{metric:?}");
                assert!(!metric.text.is_empty() && !metric.text.contains('|'), "{metric:?}");
            }
            for key in notes.registered.into_inner() {
                let metric = described.iter().find(|metric| metric.name == key.name());
                let labels: Vec<&str> = key.labels().map(|label| label.key()).collect();
                assert_eq!(metric.map(Metric::labels), Some(labels), "{key}");
            }
        }
    }
}
