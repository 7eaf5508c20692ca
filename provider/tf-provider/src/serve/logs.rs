//! Logs to stderr in the JSON format of HashiCorp's hclog. Terraform adds the entries to its own
//! log.

use std::env;
use std::fmt::{self, Write as _};
use std::io::Write as _;

use serde_json::{Map, Value};
use time::OffsetDateTime;
use tracing::field::{Field, Visit};
use tracing::level_filters::LevelFilter;
use tracing::span::{Attributes, Id, Record};
use tracing::{Event, Level, Subscriber};
use tracing_subscriber::filter::Targets;
use tracing_subscriber::layer::{Context, SubscriberExt};
use tracing_subscriber::registry::{LookupSpan, Scope};
use tracing_subscriber::util::SubscriberInitExt;
use tracing_subscriber::{Layer, registry};

/// Installs the logger. Crates in `targets` log at the level that Terraform's environment variables
/// set. Crates in `muted` log nothing. All others log warnings and errors only.
pub(super) fn install(provider_name: &str, targets: &[&str], muted: &[&str]) {
    let level = level(provider_name, |name| env::var(name).ok());
    let others = level.min(LevelFilter::WARN);
    let own = targets
        .iter()
        .chain(&["tf_provider"])
        .map(|target| ((*target).to_owned(), level));
    let muted = muted
        .iter()
        .map(|target| ((*target).to_owned(), LevelFilter::OFF));
    let filter = Targets::new()
        .with_default(others)
        .with_targets(own)
        .with_targets(muted);
    // An error means that there is a subscriber already, for example in tests.
    let _ = registry().with(Hclog.with_filter(filter)).try_init();
}

/// Returns the level from the first variable that is set: the provider's own, that of all
/// providers, or Terraform's.
fn level(provider_name: &str, variable: impl Fn(&str) -> Option<String>) -> LevelFilter {
    let own = format!(
        "TF_LOG_PROVIDER_{}",
        provider_name.to_uppercase().replace('-', "_")
    );
    let names = [own.as_str(), "TF_LOG_PROVIDER", "TF_LOG"];
    let level = names
        .into_iter()
        .find_map(|name| variable(name).filter(|level| !level.is_empty()));
    match level.map(|level| level.to_uppercase()).as_deref() {
        Some("DEBUG") => LevelFilter::DEBUG,
        Some("INFO") => LevelFilter::INFO,
        Some("ERROR") => LevelFilter::ERROR,
        Some("OFF") => LevelFilter::OFF,
        Some("WARN") | None => LevelFilter::WARN,
        // `TRACE` and `JSON`. Like Terraform, treats unknown levels as `TRACE`.
        Some(_) => LevelFilter::TRACE,
    }
}

/// Formats events for hclog.
struct Hclog;

/// The fields of a span, stored in its extensions.
struct SpanFields(Map<String, Value>);

impl<S: Subscriber + for<'a> LookupSpan<'a>> Layer<S> for Hclog {
    fn on_new_span(&self, attributes: &Attributes<'_>, id: &Id, context: Context<'_, S>) {
        let mut fields = Fields::default();
        attributes.record(&mut fields);
        if let Some(span) = context.span(id) {
            span.extensions_mut().insert(SpanFields(fields.0));
        }
    }

    fn on_record(&self, id: &Id, values: &Record<'_>, context: Context<'_, S>) {
        if let Some(span) = context.span(id)
            && let Some(SpanFields(fields)) = span.extensions_mut().get_mut()
        {
            let mut visitor = Fields(std::mem::take(fields));
            values.record(&mut visitor);
            *fields = visitor.0;
        }
    }

    fn on_event(&self, event: &Event<'_>, context: Context<'_, S>) {
        let mut fields = Fields::default();
        // Fields of inner spans override those of outer ones.
        for span in context
            .event_scope(event)
            .into_iter()
            .flat_map(Scope::from_root)
        {
            if let Some(SpanFields(span_fields)) = span.extensions().get() {
                fields.0.extend(span_fields.clone());
            }
        }
        event.record(&mut fields);
        let metadata = event.metadata();
        let line = format_line(
            *metadata.level(),
            metadata.target(),
            OffsetDateTime::now_utc(),
            fields.0,
        );
        // If stderr is closed, nobody reads the log.
        let _ = std::io::stderr().lock().write_all(line.as_bytes());
    }
}

fn format_line(
    level: Level,
    target: &str,
    at: OffsetDateTime,
    mut fields: Map<String, Value>,
) -> String {
    let message = fields.remove(MESSAGE).unwrap_or_default();
    let mut line = Map::new();
    line.insert("@level".to_owned(), level.to_string().to_lowercase().into());
    line.insert("@message".to_owned(), message);
    line.insert("@module".to_owned(), target.replace("::", ".").into());
    line.insert("@timestamp".to_owned(), format_timestamp(at).into());
    line.extend(
        fields
            .into_iter()
            .filter(|(name, _)| !name.starts_with('@')),
    );
    format!("{}\n", Value::Object(line))
}

/// hclog expects exactly six fractional digits.
fn format_timestamp(at: OffsetDateTime) -> String {
    let date = at.date();
    let time = at.time();
    format!(
        "{:04}-{:02}-{:02}T{:02}:{:02}:{:02}.{:06}Z",
        date.year(),
        u8::from(date.month()),
        date.day(),
        time.hour(),
        time.minute(),
        time.second(),
        time.microsecond()
    )
}

const MESSAGE: &str = "message";

#[derive(Default)]
struct Fields(Map<String, Value>);

impl Visit for Fields {
    fn record_debug(&mut self, field: &Field, value: &dyn fmt::Debug) {
        let mut text = String::new();
        // Omits values whose `Debug` implementation fails.
        if write!(text, "{value:?}").is_ok() {
            self.0.insert(field.name().to_owned(), text.into());
        }
    }

    fn record_str(&mut self, field: &Field, value: &str) {
        self.0.insert(field.name().to_owned(), value.into());
    }

    fn record_i64(&mut self, field: &Field, value: i64) {
        self.0.insert(field.name().to_owned(), value.into());
    }

    fn record_u64(&mut self, field: &Field, value: u64) {
        self.0.insert(field.name().to_owned(), value.into());
    }

    fn record_bool(&mut self, field: &Field, value: bool) {
        self.0.insert(field.name().to_owned(), value.into());
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn most_specific_variable_sets_the_level() {
        let level = |variables: &[(&str, &str)]| {
            level("example", |name| {
                variables
                    .iter()
                    .find(|(n, _)| *n == name)
                    .map(|(_, v)| (*v).to_owned())
            })
        };
        assert_eq!(level(&[]), LevelFilter::WARN);
        assert_eq!(level(&[("TF_LOG", "debug")]), LevelFilter::DEBUG);
        assert_eq!(
            level(&[("TF_LOG", "TRACE"), ("TF_LOG_PROVIDER", "ERROR")]),
            LevelFilter::ERROR
        );
        assert_eq!(
            level(&[
                ("TF_LOG_PROVIDER", "ERROR"),
                ("TF_LOG_PROVIDER_EXAMPLE", "INFO")
            ]),
            LevelFilter::INFO
        );
        assert_eq!(level(&[("TF_LOG", "JSON")]), LevelFilter::TRACE);
    }

    #[test]
    fn formats_lines_for_hclog() {
        let at = OffsetDateTime::from_unix_timestamp_nanos(1_700_000_000_000_012_345).unwrap();
        let fields = [
            ("message", "created"),
            ("node", "a\nb"),
            ("@level", "forged"),
        ];
        let fields = fields
            .map(|(name, value)| (name.to_owned(), value.into()))
            .into_iter()
            .collect();
        assert_eq!(
            format_line(Level::INFO, "example::cloud", at, fields),
            "{\"@level\":\"info\",\"@message\":\"created\",\"@module\":\"example.cloud\",\
             \"@timestamp\":\"2023-11-14T22:13:20.000012Z\",\"node\":\"a\\nb\"}\n"
        );
    }
}
