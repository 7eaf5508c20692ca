//! Tells the workloads about the worker pools.

use std::collections::BTreeMap;

use holds::{Announcement, Pool};

use super::wait::{Check, REJECTION_GRACE_PERIOD};
use super::{Error, Operation};

impl Operation<'_> {
    /// Replaces the announcement. That voids all releases.
    pub async fn announce(&self, pools: &BTreeMap<String, Pool>) -> Result<(), Error> {
        // A counter would start again if the ConfigMap were deleted, or restored from a snapshot.
        let announcement = &Announcement {
            id: format!("{:016x}", rand::random::<u64>()),
            pools: pools.clone(),
        };
        let write = || async {
            self.kubernetes
                .announce(announcement)
                .await
                .map(Check::Ready)
        };
        self.poll_kubernetes("Announcing the worker pools", REJECTION_GRACE_PERIOD, write)
            .await
    }
}
