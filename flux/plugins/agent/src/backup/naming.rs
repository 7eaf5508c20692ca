//! The names of backups. They sort by their start.

use std::time::Duration;

use anyhow::Result;
use time::OffsetDateTime;

/// The agent writes these. A backup that `replicate` has saved has neither form.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Purpose {
    /// `PREFIX-YYYYMMDD-HHMMSS`
    Continuous,
    /// The same with `-recovered`. It has older data than its name says.
    Recovered,
}

const RECOVERED: &str = "-recovered";

/// `time` counts from 1970.
pub(crate) fn new(prefix: &str, time: Duration, purpose: Purpose) -> Result<String> {
    let time = OffsetDateTime::from_unix_timestamp(time.as_secs().try_into()?)?;
    let (year, month, day) = (time.year(), u8::from(time.month()), time.day());
    let (hour, minute, second) = time.to_hms();
    let suffix = match purpose {
        Purpose::Continuous => "",
        Purpose::Recovered => RECOVERED,
    };
    Ok(format!(
        "{prefix}-{year:04}{month:02}{day:02}-{hour:02}{minute:02}{second:02}{suffix}"
    ))
}

pub(crate) fn purpose(prefix: &str, name: &str) -> Option<Purpose> {
    let rest = name.strip_prefix(prefix)?.strip_prefix('-')?;
    let (time, purpose) = match rest.strip_suffix(RECOVERED) {
        Some(time) => (time, Purpose::Recovered),
        None => (rest, Purpose::Continuous),
    };
    let has_digits =
        |text: &str, count| text.len() == count && text.bytes().all(|it| it.is_ascii_digit());
    let (day, time) = time.split_once('-')?;
    (has_digits(day, 8) && has_digits(time, 6)).then_some(purpose)
}
