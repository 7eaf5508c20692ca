//! Snapshots of etcd, and bootstraps from them.

use std::time::Duration;

use tokio::time::Instant;

use super::{
    Bootstrap, Error, Operation,
    crashes::Watch,
    wait::{CALL_TIMEOUT, Check, first_few},
};
use crate::{
    client::{ETCD, EtcdSnapshot},
    snapshot::SnapshotFormat,
};

const STEP: &str = "Taking an etcd snapshot";
const RESTORE: &str = "Restoring the etcd snapshot";

/// How long to wait until etcd has a leader.
const LEADER_TIMEOUT: Duration = Duration::from_mins(2);

impl Operation<'_> {
    /// Starts a snapshot of etcd. Prefers the leader, which has the latest data.
    pub async fn etcd_snapshot(&self, control_plane: &[String]) -> Result<EtcdSnapshot, Error> {
        let operation = self.with_deadline(self.deadline.min(Instant::now() + LEADER_TIMEOUT));
        let node = operation
            .wait_until(STEP, || async {
                let statuses = self
                    .talos
                    .each(control_plane, CALL_TIMEOUT, |node| async move {
                        node.etcd_status().await
                    })
                    .await;
                let mut members = Vec::new();
                let mut reasons = Vec::new();
                for (address, status) in statuses {
                    match status {
                        Ok(status) if status.leader != 0 && !status.learner => {
                            members.push((status.leader != status.member, address));
                        }
                        Ok(status) if status.learner => {
                            reasons.push(format!("`{address}`: etcd is still a learner"));
                        }
                        Ok(_) => reasons.push(format!("`{address}`: etcd has no leader")),
                        Err(error) => reasons.push(error.to_string()),
                    }
                }
                Ok(members.into_iter().min().map_or_else(
                    || Check::Pending(first_few(&reasons)),
                    |(_, address)| Check::Ready(address),
                ))
            })
            .await?;
        self.talos
            .node(&node)
            .etcd_snapshot()
            .await
            .map_err(|source| Error::Node { step: STEP, source })
    }

    /// Bootstraps etcd on `node` with the data of the snapshot that was uploaded to it, and waits
    /// until etcd runs. The same rules apply as for [`Operation::bootstrap`]. `format` says whether
    /// the snapshot ends with its SHA-256.
    pub async fn bootstrap_from_snapshot(
        &self,
        node: &str,
        format: SnapshotFormat,
    ) -> Result<Bootstrap, Error> {
        let bootstrap = self.bootstrap_from(node, Some(format)).await?;
        self.wait_for_restored_etcd(node).await?;
        Ok(bootstrap)
    }

    /// Waits until etcd runs. If it cannot read the snapshot, Talos does not start it again
    /// (`recoverFromSnapshot` in `services/etcd.go`).
    async fn wait_for_restored_etcd(&self, address: &str) -> Result<(), Error> {
        let node = &self.talos.node(address);
        let check = || async move {
            let services = match node.service_list().await {
                Ok(services) => services,
                Err(error) if error.is_transient() => return Ok(Check::Pending(error.to_string())),
                Err(source) => {
                    return Err(Error::Node {
                        step: RESTORE,
                        source,
                    });
                }
            };
            let Some(etcd) = services.into_iter().find(|service| service.id == ETCD) else {
                return Ok(Check::Pending("Talos has not started etcd yet".to_owned()));
            };
            match etcd.state.as_str() {
                "Running" => Ok(Check::Ready(())),
                "Failed" => Err(Error::Service {
                    node: address.to_owned(),
                    service: ETCD,
                    reason: etcd.message,
                }),
                state => Ok(Check::Pending(format!("etcd is {state}: {}", etcd.message))),
            }
        };
        self.unless_crashing(
            &[address.to_owned()],
            Watch::Service(ETCD),
            self.wait_until(RESTORE, check),
        )
        .await
    }
}
