//! Taking members out of etcd: those of nodes that are about to be deleted, and those whose
//! machines no longer exist.

use std::time::Duration;

use super::{
    Error, Operation,
    etcd::quorum,
    wait::{Check, first_few},
};
use crate::client::ErrorKind;

/// Removing a member takes longer than reading.
const REMOVE_TIMEOUT: Duration = Duration::from_secs(15);

/// A node that leaves also stops its etcd and deletes the data.
const LEAVE_TIMEOUT: Duration = Duration::from_secs(30);

const REMOVE_STEP: &str = "Removing an etcd member";

impl Operation<'_> {
    /// Takes the member `id` out of etcd, and waits until none of the `remaining` control-plane
    /// nodes lists it. Its `node` moves leadership away and leaves by itself. Without one that
    /// responds, the others remove the member.
    pub async fn leave_etcd(
        &self,
        node: Option<&str>,
        id: u64,
        remaining: &[String],
    ) -> Result<(), Error> {
        let is_member = self
            .wait_until(REMOVE_STEP, || self.check_removal(remaining, id))
            .await?;
        if let Some(client) = node.filter(|_| is_member).map(|node| self.talos.node(node)) {
            (self.progress)("Leaving etcd");
            // If one of these calls fails, the remaining members elect a leader and remove the
            // member.
            let _ = client
                .with_timeout(REMOVE_TIMEOUT)
                .etcd_forfeit_leadership()
                .await;
            let _ = client
                .with_timeout(LEAVE_TIMEOUT)
                .etcd_leave_cluster()
                .await;
        }
        self.remove_etcd_member(remaining, id).await
    }

    /// Removes a member, and waits until no node lists it. `control_plane` are the remaining nodes.
    pub async fn remove_etcd_member(&self, control_plane: &[String], id: u64) -> Result<(), Error> {
        self.wait_until(REMOVE_STEP, || async move {
            match self.check_removal(control_plane, id).await? {
                Check::Ready(true) => {}
                Check::Ready(false) => return Ok(Check::Ready(())),
                Check::Pending(reason) => return Ok(Check::Pending(reason)),
            }
            let mut errors = Vec::new();
            for address in control_plane {
                match self
                    .talos
                    .node(address)
                    .with_timeout(REMOVE_TIMEOUT)
                    .etcd_remove_member(id)
                    .await
                {
                    Err(error) if error.is_transient() => errors.push(error.to_string()),
                    Err(error) if !matches!(error.kind, ErrorKind::NotFound(_)) => {
                        return Err(Error::Node {
                            step: REMOVE_STEP,
                            source: error,
                        });
                    }
                    _ => {
                        return Ok(Check::Pending(format!(
                            "member {id:016x} is removed. Waiting until no node lists it"
                        )));
                    }
                }
            }
            Ok(Check::Pending(first_few(&errors)))
        })
        .await
    }

    /// Returns whether the remaining nodes still list a member. Pending until they keep the quorum
    /// without it.
    async fn check_removal(&self, remaining: &[String], id: u64) -> Result<Check<bool>, Error> {
        let nodes: Vec<&String> = remaining.iter().collect();
        let etcd = match self.etcd_state(&nodes).await {
            Ok(etcd) => etcd,
            Err(reason) => return Ok(Check::Pending(reason)),
        };
        let Some(member) = etcd.members.iter().find(|member| member.id == id) else {
            return Ok(Check::Ready(false));
        };
        let voters = etcd.voters() - usize::from(!member.learner);
        let quorum = quorum(voters);
        Ok(if etcd.healthy >= quorum {
            Check::Ready(true)
        } else {
            Check::Pending(format!(
                "{} of {voters} voting members are healthy, but {quorum} are required",
                etcd.healthy
            ))
        })
    }
}
