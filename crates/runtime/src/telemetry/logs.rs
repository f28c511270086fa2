//! Logs to stderr, as JSON or as readable text.
//!
//! Every line names its process. Lines about a message carry its `trace_id`, which `tertuliactl trace` searches for.
//! Message content is never logged.

use std::{
    cell::OnceCell,
    fmt,
    io::{self, IsTerminal},
    sync::Arc,
};

use tracing::{Event, Level, Subscriber};
use tracing_subscriber::{
    EnvFilter,
    fmt::{
        FmtContext, FormatEvent, FormatFields, FormattedFields, format,
        time::{FormatTime, SystemTime},
    },
    registry::LookupSpan,
};

use super::TelemetryError;
use crate::config::{LogConfig, LogFormat};

/// Silences openraft, which logs an ERROR for every request to a peer that is down. That is ten a second, and needs no
/// action. And socketioxide, which logs tokens and messages, and an ERROR that a client can cause. A configured directive for
/// the same target takes precedence.
const QUIET: &str = "openraft=off,socketioxide=off,engineioxide=off";

thread_local! {
    /// This thread's role, in a process with several.
    static ROLE: OnceCell<Arc<str>> = const { OnceCell::new() };
}

/// Marks what this thread logs from now on with the name of its role (`node-1`).
pub(crate) fn log_as(role: &Arc<str>) {
    ROLE.with(|own| {
        own.get_or_init(|| role.clone());
    });
}

/// The name for this thread's log lines: its role, or else the process.
fn source_name(process: &Arc<str>) -> Arc<str> {
    ROLE.with(|role| role.get().unwrap_or(process).clone())
}

/// Sends the logs of this process to stderr, each line marked with the name of the process (`node-1`).
pub fn init_logs(config: &LogConfig, process: &str) -> Result<(), TelemetryError> {
    let filter = EnvFilter::try_new(format!("{QUIET},{}", config.level))
        .map_err(|source| TelemetryError::Level { level: config.level.clone(), source })?;
    let terminal = io::stderr().is_terminal();
    let json = match config.format {
        LogFormat::Json => true,
        LogFormat::Text => false,
        LogFormat::Auto => !terminal,
    };
    let builder =
        tracing_subscriber::fmt().with_env_filter(filter).with_writer(io::stderr).with_ansi(terminal && !json);
    let process: Arc<str> = process.into();
    if json {
        builder.json().event_format(Json::new(process)).try_init()
    } else {
        let time = if terminal { TimeForm::OfDay } else { TimeForm::Whole };
        builder.event_format(Text { process, time }).try_init()
    }
    .map_err(TelemetryError::Logger)
}

/// One JSON object per line, starting with the process's name.
struct Json {
    inner: format::Format<format::Json>,
    process: Arc<str>,
}

impl Json {
    fn new(process: Arc<str>) -> Self {
        let inner = format::format().json().flatten_event(true).with_current_span(true).with_span_list(false);
        Self { inner, process }
    }
}

impl<S, N> FormatEvent<S, N> for Json
where
    S: Subscriber + for<'a> LookupSpan<'a>,
    N: for<'a> FormatFields<'a> + 'static,
{
    fn format_event(
        &self,
        context: &FmtContext<'_, S, N>,
        mut writer: format::Writer<'_>,
        event: &Event<'_>,
    ) -> fmt::Result {
        let mut line = String::new();
        self.inner.format_event(context, format::Writer::new(&mut line), event)?;
        match line.strip_prefix('{') {
            // A name is letters, digits and dashes: nothing in it needs escaping.
            Some(rest) => write!(writer, "{{\"process\":\"{}\",{rest}", source_name(&self.process)),
            None => writer.write_str(&line),
        }
    }
}

/// Formats lines for people: `02:51:10.123 node-1 INFO what happened key=value`. The module's name is left out.
struct Text {
    process: Arc<str>,
    time: TimeForm,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum TimeForm {
    /// The time of day with milliseconds, for a terminal.
    OfDay,
    /// The full timestamp, for a file.
    Whole,
}

/// The longest name of a process of a small cluster, `worker-1`.
const PROCESS_WIDTH: usize = 8;

impl<S, N> FormatEvent<S, N> for Text
where
    S: Subscriber + for<'a> LookupSpan<'a>,
    N: for<'a> FormatFields<'a> + 'static,
{
    fn format_event(
        &self,
        context: &FmtContext<'_, S, N>,
        mut writer: format::Writer<'_>,
        event: &Event<'_>,
    ) -> fmt::Result {
        let mut time = String::new();
        SystemTime.format_time(&mut format::Writer::new(&mut time))?;
        // `time` looks like 2026-12-18T02:51:10.123456Z.
        let time = match self.time {
            TimeForm::OfDay => time.get(11..23).unwrap_or(&time),
            TimeForm::Whole => &time,
        };
        let (process, level) = (source_name(&self.process), event.metadata().level());
        if writer.has_ansi_escapes() {
            let colour = match *level {
                Level::ERROR => 31,
                Level::WARN => 33,
                Level::INFO => 32,
                Level::DEBUG => 34,
                Level::TRACE => 35,
            };
            write!(writer, "\x1b[2m{time}\x1b[0m {process:PROCESS_WIDTH$} \x1b[{colour}m{level:5}\x1b[0m ")?;
        } else {
            write!(writer, "{time} {process:PROCESS_WIDTH$} {level:5} ")?;
        }
        context.format_fields(writer.by_ref(), event)?;
        for span in context.event_scope().into_iter().flatten() {
            if let Some(fields) = span.extensions().get::<FormattedFields<N>>().filter(|it| !it.fields.is_empty()) {
                write!(writer, " {}", fields.fields)?;
            }
        }
        writeln!(writer)
    }
}

#[cfg(test)]
mod tests {
    use std::sync::Mutex;

    use tracing_subscriber::fmt::MakeWriter;

    use super::*;

    #[derive(Clone, Default)]
    struct Written(Arc<Mutex<Vec<u8>>>);

    impl io::Write for Written {
        fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
            self.0.lock().unwrap().write(bytes)
        }

        fn flush(&mut self) -> io::Result<()> {
            Ok(())
        }
    }

    impl<'a> MakeWriter<'a> for Written {
        type Writer = Self;

        fn make_writer(&'a self) -> Self {
            self.clone()
        }
    }

    fn line(subscriber: impl Subscriber + Send + Sync + 'static, written: &Written) -> String {
        tracing::subscriber::with_default(subscriber, || {
            let _span = tracing::info_span!("call", trace_id = "4bf9").entered();
            tracing::warn!(slots = 7, "took over");
        });
        String::from_utf8(written.0.lock().unwrap().clone()).unwrap()
    }

    #[test]
    fn a_json_log_line_includes_the_process_and_the_trace_id() {
        let written = Written::default();
        let builder = tracing_subscriber::fmt().with_writer(written.clone()).json();
        let line = line(builder.event_format(Json::new("node-1".into())).finish(), &written);
        for part in [r#"{"process":"node-1","timestamp":"2"#, r#""message":"took over""#, r#""trace_id":"4bf9""#] {
            assert!(line.contains(part), "no {part} in {line}");
        }
    }

    #[test]
    fn each_role_of_a_process_logs_under_its_own_name() {
        let written = Written::default();
        let subscriber = tracing_subscriber::fmt().with_writer(written.clone()).json();
        let subscriber = subscriber.event_format(Json::new("server-1".into())).finish();
        let role = std::thread::spawn({
            let written = written.clone();
            move || {
                log_as(&"router-1".into());
                line(subscriber, &written)
            }
        });
        assert!(role.join().unwrap().starts_with(r#"{"process":"router-1","#));
    }

    #[test]
    fn a_text_log_line_starts_with_time_process_level_and_message() {
        let text = |time, ansi| {
            let written = Written::default();
            let builder = tracing_subscriber::fmt().with_writer(written.clone()).with_ansi(ansi);
            line(builder.event_format(Text { process: "node-1".into(), time }).finish(), &written)
        };
        let whole = text(TimeForm::Whole, false);
        let (time, rest) = whole.split_once(' ').unwrap();
        assert_eq!((time.len(), rest), (27, "node-1   WARN  took over slots=7 trace_id=\"4bf9\"\n"));
        let of_day = text(TimeForm::OfDay, false);
        assert_eq!((of_day.find(' '), of_day.as_bytes()[2]), (Some("02:51:10.123".len()), b':'));
        assert!(text(TimeForm::OfDay, true).contains("\x1b[33mWARN \x1b[0m took over"));
    }
}
