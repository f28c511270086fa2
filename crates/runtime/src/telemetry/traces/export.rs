//! Exports spans to the collector. This is the only module that uses the OpenTelemetry crates.
//!
//! They provide the encoding, batching and a thread for requests. The queue's bound is ours, so that dropped spans can
//! be counted.

use std::{
    fmt,
    sync::{
        Arc,
        atomic::{AtomicBool, AtomicUsize, Ordering},
    },
    time::{Duration, SystemTime},
};

use opentelemetry::{
    InstrumentationScope, KeyValue,
    trace::{SpanContext, SpanId, SpanKind, Status, TraceFlags, TraceId, TraceState},
};
use opentelemetry_otlp::{Protocol, WithExportConfig};
use opentelemetry_sdk::{
    Resource,
    error::OTelSdkResult,
    trace::{BatchConfigBuilder, BatchSpanProcessor, SpanData, SpanEvents, SpanExporter, SpanLinks, SpanProcessor},
};

use crate::metrics::SPANS_TOTAL;

/// The interval between exports. A full batch is sent at once.
const EXPORT_EVERY: Duration = Duration::from_secs(1);
const BATCH_SPANS: usize = 512;
const REQUEST_TIMEOUT: Duration = Duration::from_secs(5);
const FINISH_TIMEOUT: Duration = Duration::from_secs(1);
/// OTLP's path for traces, appended to the configured endpoint.
const PATH: &str = "/v1/traces";

#[derive(Debug, thiserror::Error)]
#[error("cannot set up the trace exporter")]
pub struct TracesError(#[from] opentelemetry_otlp::ExporterBuildError);

/// A step that is over.
pub(super) struct Ended {
    pub name: &'static str,
    pub trace: tertulia_wire::TraceId,
    pub span: tertulia_wire::SpanId,
    pub parent: Option<tertulia_wire::SpanId>,
    pub started: SystemTime,
    pub attributes: Vec<(&'static str, Value)>,
    pub error: Option<String>,
}

pub(super) enum Value {
    Count(u64),
    Text(String),
}

pub(super) struct Export {
    processor: BatchSpanProcessor,
    scope: InstrumentationScope,
    waiting: Arc<AtomicUsize>,
    queue_spans: usize,
}

impl Export {
    pub fn start(
        endpoint: &str,
        queue_spans: usize,
        process: &str,
        version: &'static str,
    ) -> Result<Self, TracesError> {
        let exporter = opentelemetry_otlp::SpanExporter::builder()
            .with_http()
            .with_protocol(Protocol::HttpBinary)
            .with_endpoint(format!("{}{PATH}", endpoint.trim_end_matches('/')))
            .with_timeout(REQUEST_TIMEOUT)
            .build()?;
        let waiting = Arc::new(AtomicUsize::new(0));
        let counted = Counted { exporter, waiting: waiting.clone(), is_away: AtomicBool::new(false) };
        let batches = BatchConfigBuilder::default()
            .with_max_queue_size(queue_spans)
            .with_max_export_batch_size(BATCH_SPANS.min(queue_spans))
            .with_scheduled_delay(EXPORT_EVERY)
            .build();
        let mut processor = BatchSpanProcessor::builder(counted).with_batch_config(batches).build();
        let role = process.split_once('-').map_or(process, |(role, _)| role);
        let resource = Resource::builder_empty().with_attributes([
            KeyValue::new("service.name", format!("tertulia-{role}")),
            KeyValue::new("service.instance.id", process.to_owned()),
            KeyValue::new("service.version", version),
        ]);
        processor.set_resource(&resource.build());
        let scope = InstrumentationScope::builder("tertulia").with_version(version).build();
        Ok(Self { processor, scope, waiting, queue_spans })
    }

    pub fn take(&self, step: Ended, ended: SystemTime) {
        if self.waiting.fetch_add(1, Ordering::Relaxed) >= self.queue_spans {
            self.waiting.fetch_sub(1, Ordering::Relaxed);
            return count("dropped", 1);
        }
        let Ended { name, trace, span, parent, started, attributes, error } = step;
        let attributes = attributes.into_iter().map(|(key, value)| match value {
            Value::Count(count) => KeyValue::new(key, i64::try_from(count).unwrap_or(i64::MAX)),
            Value::Text(text) => KeyValue::new(key, text),
        });
        let id_of = |span: tertulia_wire::SpanId| SpanId::from_bytes(span.get().to_be_bytes());
        self.processor.on_end(SpanData {
            span_context: SpanContext::new(
                TraceId::from_bytes(trace.get().to_be_bytes()),
                id_of(span),
                TraceFlags::SAMPLED,
                false,
                TraceState::default(),
            ),
            parent_span_id: parent.map_or(SpanId::INVALID, id_of),
            parent_span_is_remote: false,
            span_kind: SpanKind::Internal,
            name: name.into(),
            start_time: started,
            end_time: ended.max(started),
            attributes: attributes.collect(),
            dropped_attributes_count: 0,
            events: SpanEvents::default(),
            links: SpanLinks::default(),
            status: error.map_or(Status::Unset, Status::error),
            instrumentation_scope: self.scope.clone(),
        });
    }

    pub fn finish(&self) {
        // An unreachable collector was already logged.
        let _late = self.processor.shutdown_with_timeout(FINISH_TIMEOUT);
    }
}

fn count(outcome: &'static str, spans: usize) {
    metrics::counter!(SPANS_TOTAL, "outcome" => outcome).increment(spans as u64);
}

/// Counts exported and failed spans, and logs an unreachable collector once instead of for every request.
struct Counted {
    exporter: opentelemetry_otlp::SpanExporter,
    waiting: Arc<AtomicUsize>,
    is_away: AtomicBool,
}

impl fmt::Debug for Counted {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Counted")
    }
}

impl SpanExporter for Counted {
    async fn export(&self, batch: Vec<SpanData>) -> OTelSdkResult {
        let spans = batch.len();
        let outcome = self.exporter.export(batch).await;
        self.waiting.fetch_sub(spans, Ordering::Relaxed);
        count(if outcome.is_ok() { "sent" } else { "lost" }, spans);
        let was_away = self.is_away.swap(outcome.is_err(), Ordering::Relaxed);
        match &outcome {
            Err(error) if !was_away => tracing::warn!(%error, "failed to export traces to the collector"),
            Ok(()) if was_away => tracing::info!("trace export has recovered"),
            _ => {}
        }
        outcome
    }

    fn shutdown_with_timeout(&self, timeout: Duration) -> OTelSdkResult {
        self.exporter.shutdown_with_timeout(timeout)
    }

    fn set_resource(&mut self, resource: &Resource) {
        self.exporter.set_resource(resource);
    }
}
