//! etcd calls of the machine service.

use std::net::{IpAddr, SocketAddr};

use proto::talos::machine as wire;

use super::{Client, Error, EtcdSpec, node::Retry};

/// An etcd member.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct EtcdMember {
    /// The member ID.
    pub id: u64,
    /// The name of the node. Empty until the member starts.
    pub name: String,
    /// The URLs for other members.
    pub peer_urls: Vec<String>,
    /// The URLs for clients. Empty until the member starts.
    pub client_urls: Vec<String>,
    /// Whether the member is a learner, which does not vote yet.
    pub learner: bool,
}

impl EtcdMember {
    /// Returns whether this is the member of the node with this spec. A member has no name until it
    /// starts, and a node can have another name or address after a reboot.
    pub fn belongs_to(&self, spec: &EtcdSpec) -> bool {
        self.name == spec.name
            || spec
                .advertised_addresses
                .iter()
                .any(|address| self.has_address(*address))
    }

    /// Returns whether other members reach it at this address.
    pub fn has_address(&self, address: IpAddr) -> bool {
        let mut peers = self
            .peer_urls
            .iter()
            .filter_map(|url| url.strip_prefix("https://")?.parse::<SocketAddr>().ok());
        peers.any(|peer| peer.ip() == address)
    }
}

/// The status of a node's etcd member.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct EtcdStatus {
    /// The member ID.
    pub member: u64,
    /// The member ID of the leader. 0 if there is none.
    pub leader: u64,
    /// Whether the member is a learner, which does not vote yet.
    pub learner: bool,
    /// The errors that it reports.
    pub errors: Vec<String>,
}

/// Part of the error that members report while the database exceeds its quota.
const NO_SPACE: &str = "alarm:NOSPACE";

impl EtcdStatus {
    /// Returns whether etcd refuses writes, because its database is full.
    pub fn is_full(&self) -> bool {
        self.errors.iter().any(|error| error.contains(NO_SPACE))
    }

    /// Returns whether the member votes and knows the leader. A full database does not count: all
    /// members report it.
    pub fn votes(&self) -> bool {
        self.leader != 0
            && !self.learner
            && self.errors.iter().all(|error| error.contains(NO_SPACE))
    }
}

impl Client {
    /// Starts a new etcd cluster with this node as its only member. Returns
    /// [`ErrorKind::AlreadyExists`](super::ErrorKind::AlreadyExists) if the node already has etcd
    /// data.
    pub async fn bootstrap(&self) -> Result<(), Error> {
        self.send_bootstrap(wire::BootstrapRequest::default()).await
    }

    pub(super) async fn send_bootstrap(
        &self,
        request: wire::BootstrapRequest,
    ) -> Result<(), Error> {
        const CALL: &str = "Bootstrap";
        let response = self
            .machine(CALL, Retry::No, |mut api| async move {
                Ok(api.bootstrap(self.request(request)).await?.into_inner())
            })
            .await?;
        self.single_message(CALL, response.messages).map(drop)
    }

    /// Returns the members that this node's etcd lists. Times out while etcd is not running.
    pub async fn etcd_members(&self) -> Result<Vec<EtcdMember>, Error> {
        const CALL: &str = "EtcdMemberList";
        let response = self
            .machine(CALL, Retry::Yes, |mut api| async move {
                Ok(api
                    .etcd_member_list(
                        self.request(wire::EtcdMemberListRequest { query_local: true }),
                    )
                    .await?
                    .into_inner())
            })
            .await?;
        let mut members: Vec<EtcdMember> = self
            .single_message(CALL, response.messages)?
            .members
            .into_iter()
            .map(|member| EtcdMember {
                id: member.id,
                name: member.hostname,
                peer_urls: member.peer_urls,
                client_urls: member.client_urls,
                learner: member.is_learner,
            })
            .collect();
        members.sort();
        Ok(members)
    }

    /// Returns the status of this node's etcd. Times out while etcd is not running.
    pub async fn etcd_status(&self) -> Result<EtcdStatus, Error> {
        const CALL: &str = "EtcdStatus";
        let response = self
            .machine(CALL, Retry::Yes, |mut api| async move {
                Ok(api.etcd_status(self.request(())).await?.into_inner())
            })
            .await?;
        let status = self
            .single_message(CALL, response.messages)?
            .member_status
            .unwrap_or_default();
        Ok(EtcdStatus {
            member: status.member_id,
            leader: status.leader,
            learner: status.is_learner,
            errors: status.errors,
        })
    }

    /// Returns whether this node's etcd is a learner, which does not vote. False if that is
    /// unknown.
    pub async fn is_etcd_learner(&self) -> bool {
        // A learner never counts as healthy, so Talos has no ID for it. Only nodes without an ID
        // need the slow request.
        matches!(self.etcd_member_id().await, Ok(None))
            && self.etcd_status().await.is_ok_and(|status| status.learner)
    }

    /// Removes the member of another node. If that node still responds, call
    /// [`Client::etcd_leave_cluster`] on it instead.
    pub async fn etcd_remove_member(&self, id: u64) -> Result<(), Error> {
        const CALL: &str = "EtcdRemoveMemberByID";
        let response = self
            .machine(CALL, Retry::No, |mut api| async move {
                Ok(api
                    .etcd_remove_member_by_id(
                        self.request(wire::EtcdRemoveMemberByIdRequest { member_id: id }),
                    )
                    .await?
                    .into_inner())
            })
            .await?;
        self.single_message(CALL, response.messages).map(drop)
    }

    /// Moves etcd leadership to another member, if this node has it.
    pub async fn etcd_forfeit_leadership(&self) -> Result<(), Error> {
        const CALL: &str = "EtcdForfeitLeadership";
        let response = self
            .machine(CALL, Retry::No, |mut api| async move {
                Ok(api
                    .etcd_forfeit_leadership(self.request(wire::EtcdForfeitLeadershipRequest {}))
                    .await?
                    .into_inner())
            })
            .await?;
        self.single_message(CALL, response.messages).map(drop)
    }

    /// Removes this node's etcd member and deletes its data. The node joins again after a reboot.
    pub async fn etcd_leave_cluster(&self) -> Result<(), Error> {
        const CALL: &str = "EtcdLeaveCluster";
        let response = self
            .machine(CALL, Retry::No, |mut api| async move {
                Ok(api
                    .etcd_leave_cluster(self.request(wire::EtcdLeaveClusterRequest {}))
                    .await?
                    .into_inner())
            })
            .await?;
        self.single_message(CALL, response.messages).map(drop)
    }
}
