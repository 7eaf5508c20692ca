//! The health of etcd at one moment.

use super::Operation;

/// How many members etcd has, and how many of them are healthy.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct EtcdHealth {
    /// All members.
    pub members: usize,
    /// The healthy members among the control-plane nodes. They vote, know the leader and report no
    /// errors.
    pub healthy: usize,
}

impl Operation<'_> {
    /// Asks the control-plane nodes once. Returns the reason if none of them responds or they
    /// disagree.
    pub async fn etcd_health(&self, control_plane: &[String]) -> Result<EtcdHealth, String> {
        let state = self
            .etcd_state(&control_plane.iter().collect::<Vec<_>>())
            .await?;
        Ok(EtcdHealth {
            members: state.members.len(),
            healthy: state.healthy,
        })
    }
}
