//! The settings that protect the objects of a bucket. A replica must have the same settings.

use clouds::{Lock, Result};

use super::lifecycle::{self, Lifecycle};
use super::lock;
use super::security::{self, SecuritySettings};
use crate::client::Aws;

pub(crate) struct Protection {
    pub(crate) security: SecuritySettings,
    pub(crate) lifecycle: Lifecycle,
    pub(crate) lock: Option<Lock>,
}

impl Protection {
    pub(crate) async fn read(aws: &Aws, region: &str, bucket: &str) -> Result<Self> {
        let (security, lifecycle, lock) = tokio::try_join!(
            security::read(aws, region, bucket),
            lifecycle::read(aws, region, bucket),
            lock::read(aws, region, bucket),
        )?;
        Ok(Self {
            security,
            lifecycle,
            lock,
        })
    }

    /// Describes how this replica differs from its source.
    pub(crate) fn drift_from(&self, source: &Self) -> Vec<String> {
        [
            (self.security == source.security, "security settings"),
            (self.lifecycle == source.lifecycle, "lifecycle rules"),
            (self.lock == source.lock, "locks"),
        ]
        .into_iter()
        .filter(|(is_same, _)| !is_same)
        .map(|(_, settings)| format!("the bucket and its replica have different {settings}"))
        .collect()
    }
}
