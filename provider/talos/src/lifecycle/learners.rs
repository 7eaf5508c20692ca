//! Learners of etcd that can never vote.
//!
//! Talos promotes a learner only in the boot in which it has joined, and only for ten minutes
//! (`promoteMember` in `internal/app/machined/pkg/system/services/etcd.go`). After a reboot, the
//! node stays a learner, and etcd accepts no other new member. A node without etcd data removes its
//! previous member and joins again.

use std::collections::BTreeMap;
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use tokio::{sync::Mutex, time::Instant};

use super::{
    Error, Operation,
    config::REBOOT_POLL_TIMEOUT,
    wait::{CALL_TIMEOUT, Check},
};
use crate::client::{self, Client};

/// How long Talos tries to promote a learner.
const PROMOTION_TIMEOUT: Duration = Duration::from_mins(10);

/// Since when a wait sees each learner, by the address of its node.
#[derive(Default)]
struct SeenLearners(BTreeMap<String, Instant>);

impl Operation<'_> {
    /// Waits until all learners vote, and returns the nodes that will not. A learner is stranded
    /// when its etcd has run for ten minutes, or when this wait has seen it for that long. One that
    /// has rebooted is stranded earlier, but no API shows that. Ignores nodes that do not respond.
    pub async fn stranded_learners(&self, control_plane: &[String]) -> Result<Vec<String>, Error> {
        let seen = &Mutex::new(SeenLearners::default());
        self.wait_until("Waiting for the learners of etcd", || async move {
            let responses = self
                .talos
                .each(control_plane, CALL_TIMEOUT, learner_uptime)
                .await;
            let mut seen = seen.lock().await;
            let mut stranded = Vec::new();
            let mut joining = None;
            for (address, response) in responses {
                match response {
                    Ok(Some(uptime)) if seen.is_stranded(&address, uptime, Instant::now()) => {
                        stranded.push(address);
                    }
                    Ok(Some(_)) => joining = Some(address),
                    Ok(None) => seen.forget(&address),
                    Err(_) => {}
                }
            }
            Ok(match joining {
                Some(address) => Check::Pending(format!("`{address}` cannot vote yet")),
                None => Check::Ready(stranded),
            })
        })
        .await
    }

    /// Deletes the etcd data of a node, and reboots it. It then joins etcd again. It keeps its
    /// machine config.
    pub async fn rejoin_etcd(&self, node: &str) -> Result<(), Error> {
        const STEP: &str = "Resetting etcd on a node that cannot vote";
        let boot_id = &self.boot_id(node).await?;
        let client = &self.talos.node(node).with_timeout(REBOOT_POLL_TIMEOUT);
        let is_requested = &Mutex::new(false);
        self.poll_node(STEP, || async move {
            if client.boot_id().await? != *boot_id {
                return Ok(Check::Ready(()));
            }
            let mut is_requested = is_requested.lock().await;
            if !*is_requested {
                client.delete_etcd_data().await?;
                *is_requested = true;
            }
            Ok(Check::Pending(format!("`{node}` reboots")))
        })
        .await
    }
}

/// Returns whether the etcd of a node has been a learner for so long that Talos no longer promotes
/// it. False if that is unknown.
pub async fn is_stranded_learner(node: &Client) -> bool {
    learner_uptime(node.clone())
        .await
        .is_ok_and(|uptime| uptime.is_some_and(|uptime| uptime >= PROMOTION_TIMEOUT))
}

impl SeenLearners {
    /// Returns whether Talos will never promote a learner whose etcd has run for `uptime`. The
    /// uptime starts at zero when etcd restarts, so the time for which this wait has seen the
    /// learner counts too.
    fn is_stranded(&mut self, address: &str, uptime: Duration, now: Instant) -> bool {
        let since = *self.0.entry(address.to_owned()).or_insert(now);
        uptime.max(now.duration_since(since)) >= PROMOTION_TIMEOUT
    }

    /// Removes a node whose etcd is not a learner.
    fn forget(&mut self, address: &str) {
        self.0.remove(address);
    }
}

/// Returns how long the etcd of a node has run, or `None` if it is not a learner. Zero if the node
/// does not say it.
async fn learner_uptime(node: Client) -> Result<Option<Duration>, client::Error> {
    if !node.is_etcd_learner().await {
        return Ok(None);
    }
    let etcd = node
        .service_list()
        .await?
        .into_iter()
        .find(|service| service.id == "etcd");
    let started_at = etcd.and_then(|etcd| u64::try_from(etcd.running_since?.0).ok());
    let started_at = started_at.map(|seconds| UNIX_EPOCH + Duration::from_secs(seconds));
    Ok(Some(
        started_at
            .and_then(|started_at| SystemTime::now().duration_since(started_at).ok())
            .unwrap_or_default(),
    ))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_learner_has_its_own_time() {
        let mut seen = SeenLearners::default();
        let start = Instant::now();
        assert!(!seen.is_stranded("a", Duration::ZERO, start));
        let later = start + PROMOTION_TIMEOUT;
        assert!(seen.is_stranded("a", Duration::ZERO, later));
        assert!(
            !seen.is_stranded("b", Duration::ZERO, later),
            "it has just joined"
        );
        assert!(
            seen.is_stranded("c", PROMOTION_TIMEOUT, later),
            "it had joined before the wait"
        );
        seen.forget("a");
        assert!(
            !seen.is_stranded("a", Duration::ZERO, later),
            "it has joined again"
        );
    }
}
