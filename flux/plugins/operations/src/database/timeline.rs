//! Converts between times and commit versions. A backup only knows versions, and FoundationDB's own
//! table of times is lost with its database. So the agent stores points in the backup.

use std::fmt;
use std::time::Duration;

use serde::{Deserialize, Serialize};
use time::OffsetDateTime;

use crate::output::duration::{format_time, parse_time};

const VERSIONS_PER_MILLISECOND: i64 = 1000;
/// Between two jumps of the version, each point can be a second off the first one. A larger
/// difference between two points is a jump.
const MAX_DRIFT_MILLISECONDS: u64 = 2000;

/// Milliseconds since 1970, by the clock of a node.
#[derive(Clone, Copy, Debug, Deserialize, PartialEq, Eq, PartialOrd, Ord, Serialize)]
pub(crate) struct Timestamp(pub(crate) i64);

impl Timestamp {
    /// Parses RFC 3339.
    pub(crate) fn parse(text: &str) -> Option<Self> {
        (parse_time(text)?.unix_timestamp_nanos() / 1_000_000)
            .try_into()
            .ok()
            .map(Self)
    }

    pub(crate) fn since(self, earlier: Self) -> Duration {
        Duration::from_millis(
            self.0
                .saturating_sub(earlier.0)
                .try_into()
                .unwrap_or_default(),
        )
    }

    /// Returns the next whole second. `Display` shows the previous one.
    pub(crate) fn rounded_up(self) -> Self {
        Self(self.0.saturating_add(999) / 1000 * 1000)
    }
}

impl fmt::Display for Timestamp {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&OffsetDateTime::from_unix_timestamp(self.0 / 1000).map_or_default(format_time))
    }
}

/// A version that the database had reached at a time.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Point {
    pub(crate) time: Timestamp,
    pub(crate) version: i64,
}

impl Point {
    fn offset(self) -> i64 {
        (self.version / VERSIONS_PER_MILLISECOND).saturating_sub(self.time.0)
    }
}

/// The points of one backup, by time.
#[derive(Debug)]
pub(super) struct Timeline(Vec<Point>);

impl Timeline {
    /// Reads words that end with `/TIME-VERSION`.
    pub(super) fn parse(keys: &str) -> Self {
        let points = keys.split_whitespace().filter_map(|key| {
            let (time, version) = key.rsplit('/').next()?.split_once('-')?;
            Some(Point {
                time: Timestamp(time.parse().ok()?),
                version: version.parse().ok()?,
            })
        });
        let mut points: Vec<Point> = points.collect();
        points.sort();
        Self(points)
    }

    /// Returns the point at a time. Around a jump of the version, it returns the last point before
    /// the jump, because an estimate could restore commits from after that time.
    pub(super) fn at(&self, time: Timestamp) -> Option<Point> {
        let (earlier, later) = self
            .0
            .split_at(self.0.partition_point(|point| point.time <= time));
        let before = *earlier.last()?;
        let after = later.first().unwrap_or(&before);
        if after.offset().abs_diff(before.offset()) > MAX_DRIFT_MILLISECONDS {
            return Some(before);
        }
        let version = before
            .offset()
            .min(after.offset())
            .saturating_add(time.0)
            .saturating_mul(VERSIONS_PER_MILLISECOND);
        Some(Point {
            time,
            version: version.max(before.version),
        })
    }

    /// Returns the first and the last time whose point is between two versions.
    pub(super) fn period(&self, first: i64, last: i64) -> Option<(Timestamp, Timestamp)> {
        let start = self.reaches(first)?;
        let end = Timestamp(self.reaches(last.saturating_add(1))?.0.saturating_sub(1));
        (start <= end).then_some((start, end))
    }

    /// Returns the first time whose point has at least this version. It bisects, so that the result
    /// always agrees with [`Timeline::at`].
    fn reaches(&self, version: i64) -> Option<Timestamp> {
        let mut low = self.0.first()?.time.0;
        let mut high = i64::MAX;
        while low < high {
            let middle = low.midpoint(high);
            if self.at(Timestamp(middle))?.version >= version {
                high = middle;
            } else {
                low = middle + 1;
            }
        }
        Some(Timestamp(low))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// A recovery at 65 s adds 100 million versions. An outage from 205 s to 995 s adds as many.
    fn true_version(time: i64) -> i64 {
        1000 * match time {
            ..65_000 => time,
            65_000..205_000 => time + 100_000,
            205_000..995_000 => 305_000,
            _ => time - 590_000,
        }
    }

    fn timeline() -> Timeline {
        let keys = [70_000, 10_000, 60_000, 200_000, 1_000_000]
            .map(|time| format!("data/a-1/timeline/{time}-{}", true_version(time)));
        Timeline::parse(&(keys.join("\t") + "\nNone"))
    }

    #[test]
    fn a_point_is_true_and_never_later_than_the_requested_time() {
        let timeline = timeline();
        assert_eq!(timeline.at(Timestamp(9_999)), None);
        for time in (10_000..1_100_000).step_by(250) {
            let point = timeline.at(Timestamp(time)).unwrap();
            let is_near_a_jump =
                (60_001..70_000).contains(&time) || (200_001..1_000_000).contains(&time);
            assert_eq!(point.version, true_version(point.time.0));
            assert!(
                if is_near_a_jump {
                    point.time.0 < time
                } else {
                    point.time.0 == time
                },
                "{time}: {point:?}"
            );
        }
    }

    #[test]
    fn a_period_only_has_restorable_times() {
        let period = |first, last| {
            timeline()
                .period(true_version(first), true_version(last))
                .map(|(start, end)| (start.0, end.0))
        };
        assert_eq!(period(20_000, 1_050_000), Some((20_000, 1_050_000)));
        assert_eq!(period(66_000, 80_000), Some((70_000, 80_000)));
        assert_eq!(period(62_000, 66_000), None);
        assert_eq!(Timeline::parse("None").period(1, 2), None);
    }
}
