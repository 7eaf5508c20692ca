//! The `timeouts` block of resources, and the format of durations.

use std::time::{Duration, Instant};

use crate::cty::Cty;
use crate::schema::{Block, description};
use crate::{Model, Value};

/// A century. Deadlines after much longer timeouts would overflow.
const MAX_TIMEOUT: Duration = Duration::from_hours(100 * 366 * 24);

/// Timeouts of operations, such as `30m`, `1h30m` or `90s`.
#[derive(Model, Clone, Debug, Default, PartialEq)]
pub struct Timeouts {
    /// Timeout for creating the resource.
    #[attr(optional, validate = validate_duration)]
    pub create: Value<String>,
    /// Timeout for reading and planning the resource.
    #[attr(optional, validate = validate_duration)]
    pub read: Value<String>,
    /// Timeout for updating the resource.
    #[attr(optional, validate = validate_duration)]
    pub update: Value<String>,
    /// Timeout for deleting the resource.
    #[attr(optional, validate = validate_duration)]
    pub delete: Value<String>,
}

/// A resource's timeouts if the configuration does not set its own.
#[derive(Clone, Copy, Debug)]
pub struct DefaultTimeouts {
    /// Timeout of creates.
    pub create: Duration,
    /// Timeout of reads, imports and plans.
    pub read: Duration,
    /// Timeout of updates.
    pub update: Duration,
    /// Timeout of deletes.
    pub delete: Duration,
}

impl DefaultTimeouts {
    /// 20 minutes for each operation.
    pub const STANDARD: Self = Self::all(Duration::from_mins(20));

    /// Uses the same timeout for all operations.
    pub const fn all(timeout: Duration) -> Self {
        Self {
            create: timeout,
            read: timeout,
            update: timeout,
            delete: timeout,
        }
    }

    /// Adds the defaults to the descriptions of the resource's `timeouts` block.
    pub(crate) fn describe(&self, resource: &mut Block) {
        let Some(timeouts) = resource.blocks.get_mut("timeouts") else {
            return;
        };
        for kind in [
            TimeoutKind::Create,
            TimeoutKind::Read,
            TimeoutKind::Update,
            TimeoutKind::Delete,
        ] {
            if let Some(attribute) = timeouts.block.attributes.get_mut(kind.attribute()) {
                let default = format_duration(kind.timeout(&Value::Null, self));
                attribute.description =
                    description(&attribute.description, Some(&Cty::String(default)), false);
            }
        }
    }
}

/// One of the timeouts in the `timeouts` block.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum TimeoutKind {
    Create,
    Read,
    Update,
    Delete,
}

impl TimeoutKind {
    /// Returns the name of its attribute in the `timeouts` block.
    fn attribute(self) -> &'static str {
        match self {
            Self::Create => "create",
            Self::Read => "read",
            Self::Update => "update",
            Self::Delete => "delete",
        }
    }

    /// Returns the configured timeout, or the default.
    pub(crate) fn timeout(
        self,
        configured: &Value<Timeouts>,
        defaults: &DefaultTimeouts,
    ) -> Duration {
        let (default, configured) = match (self, configured.known()) {
            (Self::Create, block) => (defaults.create, block.map(|b| &b.create)),
            (Self::Read, block) => (defaults.read, block.map(|b| &b.read)),
            (Self::Update, block) => (defaults.update, block.map(|b| &b.update)),
            (Self::Delete, block) => (defaults.delete, block.map(|b| &b.delete)),
        };
        configured
            .and_then(Value::as_str)
            .and_then(parse_duration)
            .unwrap_or(default)
    }
}

/// Returns when an operation times out if it starts now.
pub(crate) fn deadline_after(timeout: Duration) -> Instant {
    Instant::now() + timeout.min(MAX_TIMEOUT)
}

/// Checks that [`parse_duration`] accepts the text. Use it as an attribute's `validate` function.
///
/// # Errors
///
/// Returns the message for the user if the text is not such a duration.
pub fn validate_duration(text: &str) -> Result<(), String> {
    match parse_duration(text) {
        Some(_) => Ok(()),
        None => Err(format!(
            "`{text}` is not a duration between one second and 100 years. Use hours, minutes and \
             seconds in this order, such as `30m`, `1h30m` or `90s`."
        )),
    }
}

/// Parses a duration such as `1h30m`: integers with the units `h`, `m` and `s`, each at most once
/// and in this order. Returns `None` for zero and for more than a century.
pub fn parse_duration(text: &str) -> Option<Duration> {
    let mut rest = text;
    let mut seconds = 0_u64;
    for (unit, length) in [('h', 3600), ('m', 60), ('s', 1)] {
        let Some((digits, after)) = rest.split_once(unit) else {
            continue;
        };
        if !digits.bytes().all(|byte| byte.is_ascii_digit()) {
            return None;
        }
        seconds = seconds.checked_add(digits.parse::<u64>().ok()?.checked_mul(length)?)?;
        rest = after;
    }
    Some(Duration::from_secs(seconds))
        .filter(|duration| rest.is_empty() && !duration.is_zero() && *duration <= MAX_TIMEOUT)
}

/// Formats a duration for [`parse_duration`].
pub fn format_duration(duration: Duration) -> String {
    let seconds = duration.as_secs();
    let hours = seconds / 3600;
    let minutes = seconds / 60 % 60;
    let rest = seconds % 60;
    let parts = [(hours, "h"), (minutes, "m"), (rest, "s")];
    let parts = parts.iter().filter(|(number, _)| *number > 0);
    let text = parts.fold(String::new(), |text, (number, unit)| {
        format!("{text}{number}{unit}")
    });
    if text.is_empty() {
        "0s".to_owned()
    } else {
        text
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn parses_and_formats_durations() {
        for (text, seconds) in [
            ("30m", 1800),
            ("1h30m", 5400),
            ("90s", 90),
            ("1h0m1s", 3601),
        ] {
            assert_eq!(
                parse_duration(text),
                Some(Duration::from_secs(seconds)),
                "{text}"
            );
        }
        assert_eq!(format_duration(Duration::from_secs(5401)), "1h30m1s");
    }

    #[test]
    fn rejects_invalid_durations() {
        for text in [
            "",
            "0s",
            "5",
            "m",
            "1m1h",
            "1h1h",
            "1.5h",
            "-1m",
            "+1m",
            "1 h",
            "1d",
            "5ms",
            "99999999999999999999h",
            "1ü",
        ] {
            assert_eq!(parse_duration(text), None, "{text}");
        }
    }

    #[test]
    fn deadlines_do_not_overflow() {
        assert!(deadline_after(Duration::MAX) > Instant::now());
    }
}
