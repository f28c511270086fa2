//! Records the steps of a message as traces, for a collector that speaks OTLP over HTTP.
//!
//! Sampling is decided once, when a command arrives ([`Traces::begin`]), and the [`Trace`] carries the decision to
//! every process. An unsampled step costs one check, as does every step if no collector is configured.
//!
//! Invariant: nothing waits for the collector. If the queue is full, spans are dropped and counted. Message content is
//! never recorded.

mod export;

use std::{
    fmt,
    num::NonZeroI64,
    sync::{
        Arc,
        atomic::{AtomicU64, Ordering},
    },
    time::{Instant, SystemTime},
};

use tertulia_wire::{SpanId, Trace, TraceId};

pub use export::TracesError;
use export::{Ended, Export, Value};

use crate::{clock::unix_ms, config::TracesConfig};

/// The most traces per second that a process records at clients' request. Further ones are sampled like any other.
const ASKED_PER_SECOND: u32 = 20;

/// Records the steps of sampled traces. The default records nothing. Cheap to clone.
#[derive(Clone, Default)]
pub struct Traces(Option<Arc<Recorder>>);

struct Recorder {
    export: Export,
    sampler: Sampler,
}

impl Traces {
    /// Starts tracing for this process (`node-1`), without connecting. Call it outside a runtime.
    pub fn start(config: &TracesConfig, process: &str, version: &'static str) -> Result<Self, TracesError> {
        let Some(endpoint) = &config.endpoint else { return Ok(Self::default()) };
        let export = Export::start(endpoint, config.queue_spans, process, version)?;
        Ok(Self(Some(Arc::new(Recorder { export, sampler: Sampler::new(config.sample_percent) }))))
    }

    /// Starts a command's first step, which notes the time and decides whether the trace is sampled.
    pub fn begin(&self, name: &'static str, trace: Trace) -> Step {
        let trace = Trace { received_at_ms: NonZeroI64::new(unix_ms()), ..trace };
        match &self.0 {
            Some(recorder) if recorder.sampler.takes(&trace) => Step::open(recorder, name, trace, SystemTime::now()),
            _ => Step { trace: Some(decided(trace, false)), open: None },
        }
    }

    /// Like [`begin`](Self::begin), for a retried command. It keeps the sampling decision from [`Step::decided`].
    pub fn begin_again(&self, name: &'static str, trace: Trace) -> Step {
        match &self.0 {
            Some(recorder) if recorder.sampler.took(&trace) => Step::open(recorder, name, trace, SystemTime::now()),
            _ => Step { trace: Some(decided(trace, false)), open: None },
        }
    }

    /// Starts a step that follows another, possibly in another process.
    pub fn step(&self, name: &'static str, trace: Option<Trace>) -> Step {
        match (&self.0, trace) {
            (Some(recorder), Some(trace)) if trace.span.is_some() => {
                Step::open(recorder, name, trace, SystemTime::now())
            }
            _ => Step { trace, open: None },
        }
    }

    /// Flushes pending spans at exit, blocking for about a second at most.
    pub fn finish(&self) {
        if let Some(recorder) = &self.0 {
            recorder.export.finish();
        }
    }
}

impl fmt::Debug for Traces {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(if self.0.is_some() { "Traces(on)" } else { "Traces(off)" })
    }
}

/// A step of a command. It ends on drop, and is then recorded if its trace is sampled.
#[derive(Default)]
pub struct Step {
    trace: Option<Trace>,
    /// Boxed to keep the many unsampled steps small.
    open: Option<Box<Open>>,
}

struct Open {
    recorder: Arc<Recorder>,
    step: Ended,
}

impl Step {
    fn open(recorder: &Arc<Recorder>, name: &'static str, trace: Trace, started: SystemTime) -> Self {
        let Some(span) = SpanId::new(rand::random()) else { return Self { trace: Some(trace), open: None } };
        let step =
            Ended { name, trace: trace.id, span, parent: trace.span, started, attributes: Vec::new(), error: None };
        let open = Some(Box::new(Open { recorder: recorder.clone(), step }));
        Self { trace: Some(Trace { span: Some(span), ..trace }), open }
    }

    /// The trace to pass to the following steps.
    pub fn trace(&self) -> Option<Trace> {
        self.trace
    }

    /// For log lines, as `trace_id`.
    pub fn id(&self) -> Option<tracing::field::DisplayValue<TraceId>> {
        self.trace.map(|trace| tracing::field::display(trace.id))
    }

    /// Creates a child step that started at an earlier time.
    pub fn part_since(&self, name: &'static str, started: SystemTime) -> Self {
        match (&self.open, self.trace) {
            (Some(open), Some(trace)) => Self::open(&open.recorder, name, trace, started),
            (_, trace) => Self { trace, open: None },
        }
    }

    pub fn is_recorded(&self) -> bool {
        self.open.is_some()
    }

    /// The step's trace with its time and its sampling decision, for [`Traces::begin_again`].
    pub fn decided(&self, trace: Trace) -> Trace {
        let received_at_ms = self.trace.and_then(|own| own.received_at_ms);
        decided(Trace { received_at_ms, ..trace }, self.is_recorded())
    }

    pub fn count(&mut self, key: &'static str, count: u64) {
        if let Some(open) = &mut self.open {
            open.step.attributes.push((key, Value::Count(count)));
        }
    }

    /// Adds an attribute. Use it for ids and names, never for message content.
    pub fn note(&mut self, key: &'static str, value: impl fmt::Display) {
        if let Some(open) = &mut self.open {
            open.step.attributes.push((key, Value::Text(value.to_string())));
        }
    }

    /// Marks the step as failed.
    pub fn fail(&mut self, why: impl fmt::Display) {
        if let Some(open) = &mut self.open {
            open.step.error = Some(why.to_string());
        }
    }
}

impl Drop for Step {
    fn drop(&mut self) {
        if let Some(open) = self.open.take() {
            let Open { recorder, step } = *open;
            recorder.export.take(step, SystemTime::now());
        }
    }
}

/// Stores the sampling decision in the trace, by clearing a request for sampling that was not granted.
fn decided(trace: Trace, is_recorded: bool) -> Trace {
    if is_recorded { trace } else { Trace { span: None, ..trace } }
}

/// Decides which traces are recorded. A command's retries get the same decision: sampling is a hash of the trace id,
/// and the caller keeps the result of a client's request.
struct Sampler {
    /// A trace is sampled if the hash of its id is at most this. `None` samples nothing.
    up_to: Option<u64>,
    /// Keeps clients from choosing ids that are always sampled.
    salt: u64,
    began: Instant,
    /// The current second and the number of sampling requests in it, packed as 32 bits each.
    asked: AtomicU64,
}

impl Sampler {
    fn new(percent: f64) -> Self {
        let up_to = (percent > 0.0).then_some((percent / 100.0 * u64::MAX as f64) as u64);
        Self { up_to, salt: rand::random(), began: Instant::now(), asked: AtomicU64::new(0) }
    }

    fn takes(&self, trace: &Trace) -> bool {
        (trace.span.is_some() && self.has_room_for_asked()) || self.draws(trace.id)
    }

    /// Whether a trace is sampled, after [`decided`] has stored the decision in it.
    fn took(&self, trace: &Trace) -> bool {
        trace.span.is_some() || self.draws(trace.id)
    }

    fn draws(&self, id: TraceId) -> bool {
        self.up_to.is_some_and(|up_to| spread(id, self.salt) <= up_to)
    }

    fn has_room_for_asked(&self) -> bool {
        let second = self.began.elapsed().as_secs() << 32;
        let counted = self.asked.try_update(Ordering::Relaxed, Ordering::Relaxed, |asked| {
            let of_this_second = if asked >> 32 == second >> 32 { asked & u64::from(u32::MAX) } else { 0 };
            (of_this_second < u64::from(ASKED_PER_SECOND)).then_some(second | (of_this_second + 1))
        });
        counted.is_ok()
    }
}

/// The finaliser of SplitMix64 over both halves: clients' ids need not be random in any one part.
fn spread(id: TraceId, salt: u64) -> u64 {
    let id = id.get();
    let mut bits = (id >> 64) as u64 ^ id as u64 ^ salt;
    bits = (bits ^ (bits >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
    bits = (bits ^ (bits >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
    bits ^ (bits >> 31)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn trace(id: u128, span: Option<u64>) -> Trace {
        Trace { id: TraceId::new(id).unwrap(), span: span.and_then(SpanId::new), received_at_ms: None }
    }

    #[test]
    fn the_configured_percentage_of_traces_is_sampled() {
        let taken = |percent| {
            let sampler = Sampler::new(percent);
            (1..=10_000).filter(|id| sampler.takes(&trace(*id, None))).count()
        };
        assert_eq!((taken(0.0), taken(100.0)), (0, 10_000));
        assert!((800..1_200).contains(&taken(10.0)), "{}", taken(10.0));
    }

    #[test]
    fn sampling_requested_by_clients_is_rate_limited() {
        let sampler = Sampler::new(0.0);
        let taken = (1..=1_000).filter(|id| sampler.takes(&trace(*id, Some(1)))).count();
        // The test may cross into the next second, which resets the quota.
        assert!((1..=2).any(|seconds| taken == seconds * ASKED_PER_SECOND as usize), "{taken}");
    }

    #[test]
    fn a_retried_command_keeps_its_first_sampling_decision() {
        for percent in [0.0, 50.0] {
            let sampler = Sampler::new(percent);
            let tried = (1..=1_000).map(|id| {
                let asked = trace(id, Some(1));
                let first = sampler.takes(&asked);
                (first, sampler.took(&decided(asked, first)))
            });
            let tried: Vec<_> = tried.collect();
            assert!(tried.iter().all(|(first, again)| first == again));
            assert!(tried.contains(&(true, true)) && tried.contains(&(false, false)), "there was not room for all");
        }
    }

    #[test]
    fn without_a_collector_traces_are_passed_on_and_nothing_is_recorded() {
        let traces = Traces::default();
        let asked = trace(1, Some(2));
        let begun = traces.begin("command", asked);
        assert_eq!(
            (begun.trace().map(|it| Trace { received_at_ms: None, ..it }), begun.is_recorded()),
            (Some(trace(1, None)), false),
            "nobody else records it either"
        );
        assert_eq!(
            traces.begin_again("command", begun.decided(asked)).trace(),
            begun.trace(),
            "a retry keeps the time"
        );
        let step = traces.step("append", Some(asked));
        assert_eq!((step.trace(), step.part_since("commit", SystemTime::now()).trace()), (Some(asked), Some(asked)));
        assert_eq!(traces.step("append", None).trace(), None);
    }
}
