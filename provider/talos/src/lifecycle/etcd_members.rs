//! Taking members out of etcd: those of nodes that are about to be deleted, and those whose machines no longer exist.

use std::time::Duration;

use super::{
    Error, Operation,
    etcd::quorum,
    wait::{CALL_TIMEOUT, Check, first_few},
};
use crate::client::{self, Client, ErrorKind, EtcdMember, EtcdSpec};

/// Removing a member takes longer than reading.
const REMOVE_TIMEOUT: Duration = Duration::from_secs(15);

/// A node that leaves also stops its etcd and deletes the data.
const LEAVE_TIMEOUT: Duration = Duration::from_secs(30);

const REMOVE_STEP: &str = "Removing an etcd member";

impl Operation<'_> {
    /// Takes a control-plane node out of etcd, and waits until none of the `remaining` control-plane nodes lists it. Moves
    /// leadership away first. If the node does not respond, or has no address, the others remove its member.
    ///
    /// Also removes all other members that belong to none of the `remaining` nodes, so pass every control-plane node that stays.
    pub async fn leave_etcd(&self, node: Option<&str>, remaining: &[String]) -> Result<(), Error> {
        let client = node.map(|node| self.talos.node(node));
        let own_id = match &client {
            Some(client) => client.with_timeout(CALL_TIMEOUT).etcd_member_id().await.ok().flatten(),
            None => None,
        };
        let members = self.stale_etcd_members(remaining).await?;
        let (own, lost): (Vec<_>, Vec<_>) = members.into_iter().partition(|member| Some(member.id) == own_id);
        // Members that do not run count for the quorum, so they go first.
        let running = remaining.iter().map(String::as_str).chain(node.filter(|_| !own.is_empty()));
        let running: Vec<String> = running.map(str::to_owned).collect();
        for member in lost {
            self.remove_etcd_member(&running, member.id).await?;
        }
        for member in own {
            let is_member = self.wait_until(REMOVE_STEP, || self.check_removal(remaining, member.id)).await?;
            if let Some(client) = client.as_ref().filter(|_| is_member) {
                (self.progress)(&format!("{REMOVE_STEP}: `{}` leaves etcd", client.address()));
                // If one of these calls fails, the remaining members elect a leader and remove the member.
                let _ = client.with_timeout(REMOVE_TIMEOUT).etcd_forfeit_leadership().await;
                let _ = client.with_timeout(LEAVE_TIMEOUT).etcd_leave_cluster().await;
            }
            self.remove_etcd_member(remaining, member.id).await?;
        }
        Ok(())
    }

    /// Returns the etcd members that belong to none of the control-plane nodes. Waits until every node responds: a member
    /// that only looks stale must not be removed.
    pub async fn stale_etcd_members(&self, control_plane: &[String]) -> Result<Vec<EtcdMember>, Error> {
        self.wait_until("Looking for stale etcd members", || async move {
            let responses = self.talos.each(control_plane, CALL_TIMEOUT, identify_member).await;
            let owners = match responses.into_values().collect::<Result<Vec<MemberIdentity>, _>>() {
                Ok(owners) => owners,
                Err(error) => return Ok(Check::Pending(error.to_string())),
            };
            let lists: Vec<Vec<EtcdMember>> =
                self.member_lists(control_plane).await.into_values().filter_map(Result::ok).collect();
            let Some(members) = lists.first() else {
                return Ok(Check::Pending("no node returns its member list".to_owned()));
            };
            if lists.iter().any(|other| other != members) {
                return Ok(Check::Pending("the nodes list different members".to_owned()));
            }
            let is_stale = |member: &&EtcdMember| !owners.iter().any(|owner| owner.is(member));
            Ok(Check::Ready(members.iter().filter(is_stale).cloned().collect()))
        })
        .await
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
                match self.talos.node(address).with_timeout(REMOVE_TIMEOUT).etcd_remove_member(id).await {
                    Err(error) if error.is_transient() => errors.push(error.to_string()),
                    Err(error) if !matches!(error.kind, ErrorKind::NotFound(_)) => {
                        return Err(Error::Node { step: REMOVE_STEP, source: error });
                    }
                    _ => return Ok(Check::Pending(format!("member {id:016x} is removed. Waiting until no node lists it"))),
                }
            }
            Ok(Check::Pending(first_few(&errors)))
        })
        .await
    }

    /// Returns whether the remaining nodes still list a member. Pending until they keep the quorum without it.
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
            Check::Pending(format!("{} of {voters} voting members are healthy, but {quorum} are required", etcd.healthy))
        })
    }
}

/// How to recognize the member of a node.
enum MemberIdentity {
    Id(u64),
    /// The etcd of the node is not healthy, or has not joined yet, so the node does not know the ID.
    Spec(EtcdSpec),
}

impl MemberIdentity {
    fn is(&self, member: &EtcdMember) -> bool {
        match self {
            Self::Id(id) => member.id == *id,
            Self::Spec(spec) => member.belongs_to(spec),
        }
    }
}

async fn identify_member(node: Client) -> Result<MemberIdentity, client::Error> {
    Ok(match node.etcd_member_id().await? {
        Some(id) => MemberIdentity::Id(id),
        None => MemberIdentity::Spec(node.etcd_spec().await?),
    })
}
