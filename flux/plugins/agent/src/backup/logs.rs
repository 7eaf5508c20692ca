//! Joins the log files of a backup. A year has over a million, but they have few gaps.

use std::collections::BTreeMap;
use std::time::Duration;

use crate::bucket::Original;

/// One file, or several without a gap between them.
#[derive(Clone, Copy)]
pub(crate) struct Log {
    pub(super) begin: i64,
    /// The first version that it does not have.
    pub(super) end: i64,
    /// When its first file was written.
    pub(super) started: Duration,
    /// When a file was last written.
    pub(super) written: Duration,
}

impl Log {
    /// Reads `log,BEGIN,END,ID,BLOCK_SIZE`.
    pub(super) fn of(file: &Original) -> Option<Self> {
        let fields: Vec<&str> = file.key.rsplit('/').next()?.split(',').collect();
        let ["log", begin, end, _, block_size] = fields[..] else {
            return None;
        };
        block_size.parse::<u64>().ok()?;
        let log = Self {
            begin: begin.parse().ok()?,
            end: end.parse().ok()?,
            started: file.written,
            written: file.written,
        };
        (0..=log.end).contains(&log.begin).then_some(log)
    }
}

/// Logs with gaps between them, by their first versions.
#[derive(Default)]
pub(super) struct Logs(BTreeMap<i64, Log>);

impl Logs {
    /// Takes files in any order.
    pub(super) fn add(&mut self, mut log: Log) {
        while let Some((_, &other)) = self.0.range(..=log.end).next_back()
            && other.end >= log.begin
        {
            self.0.remove(&other.begin);
            log = Log {
                end: log.end.max(other.end),
                written: log.written.max(other.written),
                ..if other.begin <= log.begin { other } else { log }
            };
        }
        self.0.insert(log.begin, log);
    }

    /// Returns the log that has all versions from `first` to `last`.
    pub(super) fn covering(&self, first: i64, last: i64) -> Option<Log> {
        let (_, log) = self.0.range(..=first).next_back()?;
        (last < log.end).then_some(*log)
    }
}
