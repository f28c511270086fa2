//! Why the router closed sessions. A client that does not read cannot learn that from a close frame.

use metrics::LocalRecorderGuard;
use metrics_exporter_prometheus::{PrometheusBuilder, PrometheusHandle};
use tertulia_router::metrics::SESSIONS_CLOSED;
use tertulia_test_support::eventually;

/// Records the metrics of this thread, so the test's runtime must have no other.
pub struct Closes {
    metrics: PrometheusHandle,
    _recording: LocalRecorderGuard<'static>,
}

impl Closes {
    pub fn record() -> Self {
        let recorder = Box::leak(Box::new(PrometheusBuilder::new().build_recorder()));
        Self { metrics: recorder.handle(), _recording: metrics::set_default_local_recorder(recorder) }
    }

    /// Waits until the test's only session is closed, and returns the reason.
    pub async fn reason(&self) -> String {
        let prefix = format!("{SESSIONS_CLOSED}{{reason=\"");
        eventually("a session to be closed", async || {
            let metrics = self.metrics.render();
            metrics.lines().find_map(|line| Some(line.strip_circumfix(&prefix, "\"} 1")?.to_owned()))
        })
        .await
    }
}
