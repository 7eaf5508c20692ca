//! Durations in arguments and in output, and deadlines.

use std::time::Duration;

use inferadb_terminal::error::{self, Error};
use time::OffsetDateTime;
use time::format_description::well_known::Rfc3339;
use tokio::time::{Instant, timeout_at};

/// Parses an argument such as `90s` or `1h30m`.
pub fn parse(text: &str) -> Result<Duration, String> {
    let in_range =
        |duration: &Duration| !duration.is_zero() && *duration <= Duration::from_hours(24 * 366);
    go_duration::parse(text)
        .filter(in_range)
        .ok_or_else(|| "use a duration of at most a year, such as `30s`, `10m` or `2h`".to_owned())
}

/// Formats a duration in one or two units, as kubectl does for ages.
pub fn short(duration: Duration) -> String {
    match duration.as_secs() {
        seconds @ ..120 => format!("{seconds}s"),
        seconds @ ..600 if seconds % 60 != 0 => format!("{}m{}s", seconds / 60, seconds % 60),
        seconds @ ..10_800 => format!("{}m", seconds / 60),
        seconds @ ..172_800 => format!("{}h", seconds / 3600),
        seconds => format!("{}d", seconds / 86_400),
    }
}

/// Parses a time in the format of Kubernetes, RFC 3339.
pub fn parse_time(text: &str) -> Option<OffsetDateTime> {
    OffsetDateTime::parse(text, &Rfc3339).ok()
}

/// Formats a time in the format of Kubernetes.
pub fn format_time(time: OffsetDateTime) -> String {
    time.replace_nanosecond(0)
        .unwrap_or(time)
        .format(&Rfc3339)
        .unwrap_or_default()
}

/// Returns how long ago a time was, or zero if it is in the future.
pub fn since(time: OffsetDateTime) -> Duration {
    (OffsetDateTime::now_utc() - time)
        .try_into()
        .unwrap_or_default()
}

/// Returns how long it is until a time, or zero if it has passed.
pub fn until(time: OffsetDateTime) -> Duration {
    (time - OffsetDateTime::now_utc())
        .try_into()
        .unwrap_or_default()
}

/// Fails a request that has not ended at the deadline.
pub async fn before<T>(
    deadline: Instant,
    request: impl Future<Output = error::Result<T>>,
) -> error::Result<T> {
    timeout_at(deadline, Box::pin(request))
        .await
        .unwrap_or_else(|_| Err(Error::unreachable("no answer before the timeout")))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn formats_like_kubectl() {
        let texts = [0, 119, 120, 125, 600, 10_799, 10_800, 172_799, 172_800]
            .map(|seconds| short(Duration::from_secs(seconds)));
        assert_eq!(
            texts,
            ["0s", "119s", "2m", "2m5s", "10m", "179m", "3h", "47h", "2d"]
        );
    }

    #[test]
    fn refuses_durations_that_are_no_timeout() {
        assert_eq!(parse("1m30s"), Ok(Duration::from_secs(90)));
        for text in ["", "0s", "-1s", "5", "1d", "99999h"] {
            assert!(parse(text).is_err(), "{text}");
        }
    }
}
