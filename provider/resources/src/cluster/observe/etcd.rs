//! Which control-plane machine is which member of etcd.

use std::net::Ipv4Addr;

use planner::Etcd;
use talos::client::{Client, EtcdMember, EtcdSpec};
use talos::lifecycle::is_stranded_learner;

use super::facts::LostMember;

/// What a node says about its etcd.
#[derive(Default)]
pub(crate) struct EtcdReport {
    /// State of Talos' service.
    service: Option<String>,
    id: Option<u64>,
    /// The name and the addresses of its etcd, if it does not know its member ID.
    spec: Option<EtcdSpec>,
    /// The member list, only if the node is a healthy voter. Other nodes may have an outdated list.
    members: Option<Vec<EtcdMember>>,
    is_stranded: bool,
    pub(super) is_full: bool,
}

impl EtcdReport {
    pub(crate) async fn read(client: &Client) -> Result<Self, talos::client::Error> {
        let service = client
            .service_list()
            .await?
            .into_iter()
            .find(|service| service.id == "etcd")
            .map(|etcd| etcd.state);
        // Calls to an etcd that does not run only time out.
        let status = if service.as_deref() == Some("Running") {
            client.etcd_status().await.ok()
        } else {
            None
        };
        let Some(status) = status else {
            return Ok(Self {
                service,
                spec: client.etcd_spec().await.ok(),
                ..Self::default()
            });
        };
        let is_healthy = status.votes();
        let members = if is_healthy {
            client.etcd_members().await.ok()
        } else {
            None
        };
        let is_stranded = status.learner && is_stranded_learner(client).await;
        Ok(Self {
            service,
            id: Some(status.member),
            spec: None,
            members,
            is_stranded,
            is_full: status.is_full(),
        })
    }
}

/// A control-plane machine.
pub(crate) struct Candidate<'a> {
    pub(crate) address: Option<Ipv4Addr>,
    pub(crate) report: Option<&'a EtcdReport>,
    /// Whether an apply has seen it vote.
    pub(crate) has_voted: bool,
}

/// The members of etcd.
pub(crate) struct Membership {
    /// The membership and the member ID of each candidate.
    pub(crate) parts: Vec<(Etcd, Option<u64>)>,
    pub(crate) lost: Option<Vec<LostMember>>,
}

impl Candidate<'_> {
    fn is(&self, member: &EtcdMember) -> bool {
        if let Some(id) = self.report.and_then(|report| report.id) {
            return id == member.id;
        }
        self.report
            .and_then(|report| report.spec.as_ref())
            .is_some_and(|spec| member.belongs_to(spec))
            || self
                .address
                .is_some_and(|address| member.has_address(address.into()))
    }

    fn part(&self, member: Option<&EtcdMember>) -> Etcd {
        match (member, self.report) {
            (Some(member), Some(report)) if member.learner && report.is_stranded => Etcd::Stranded,
            (Some(member), _) if member.learner => Etcd::Joining,
            (Some(_), Some(report)) if report.members.is_some() => Etcd::Voter,
            (Some(_), _) => Etcd::UnhealthyVoter,
            // The machine is not listed. It has left if Talos has stopped its etcd, or if it has
            // voted before. But after a reboot, it prepares to join again, and must not be
            // replaced.
            (None, report) => match report.and_then(|report| report.service.as_deref()) {
                Some("Finished") => Etcd::Left,
                service if self.has_voted && service != Some("Preparing") => Etcd::Left,
                _ => Etcd::Joining,
            },
        }
    }
}

impl Membership {
    pub(crate) fn of(candidates: &[Candidate<'_>]) -> Self {
        // While a member joins or leaves, the lists can differ. The longest one demands the largest
        // quorum. With a shorter one, the planner could take down a member that etcd needs.
        let lists = candidates
            .iter()
            .filter_map(|candidate| candidate.report?.members.as_ref());
        // Without a list, no machine counts as healthy and no member as lost, so nothing is removed
        // on a guess.
        let Some(members) = lists.max_by_key(|members| members.len()) else {
            return Self {
                parts: vec![(Etcd::UnhealthyVoter, None); candidates.len()],
                lost: None,
            };
        };
        let mut lost: Vec<_> = members
            .iter()
            .filter(|member| !candidates.iter().any(|it| it.is(member)))
            .collect();
        let parts = candidates.iter().map(|candidate| {
            let own = members.iter().find(|member| candidate.is(member));
            // A silent machine can have lost or changed its address, so it may own a member that
            // looks lost. Removing that member would throw a machine out of etcd that can still
            // come back.
            let may_be_member =
                candidate.report.is_none() && (candidate.has_voted || candidate.address.is_none());
            let possible = own.or_else(|| lost.pop_if(|_| may_be_member));
            (candidate.part(possible), own.map(|member| member.id))
        });
        let parts = parts.collect();
        Self {
            parts,
            lost: Some(
                lost.iter()
                    .map(|member| LostMember {
                        id: member.id,
                        votes: !member.learner,
                    })
                    .collect(),
            ),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns the part of a second machine beside healthy member 1, and the lost members. Member N
    /// has the address 10.0.0.N.
    fn classify(
        listed: &[u64],
        host: Option<u8>,
        service: Option<&str>,
        has_voted: bool,
    ) -> (Etcd, Vec<u64>) {
        let member = |&id: &u64| EtcdMember {
            id,
            name: format!("node-{id}"),
            peer_urls: vec![format!("https://10.0.0.{id}:2380")],
            client_urls: Vec::new(),
            learner: false,
        };
        let healthy = EtcdReport {
            id: Some(1),
            members: Some(listed.iter().map(member).collect()),
            ..EtcdReport::default()
        };
        let report = service.map(|state| EtcdReport {
            service: Some(state.to_owned()),
            ..EtcdReport::default()
        });
        let membership = Membership::of(&[
            Candidate {
                address: None,
                report: Some(&healthy),
                has_voted: true,
            },
            Candidate {
                address: host.map(|host| Ipv4Addr::new(10, 0, 0, host)),
                report: report.as_ref(),
                has_voted,
            },
        ]);
        (
            membership.parts[1].0,
            membership
                .lost
                .unwrap()
                .iter()
                .map(|member| member.id)
                .collect(),
        )
    }

    #[test]
    fn tells_a_machine_that_has_left_from_one_that_joins_or_reboots() {
        assert_eq!(
            classify(&[1], Some(2), Some("Finished"), false).0,
            Etcd::Left
        );
        assert_eq!(classify(&[1], Some(2), None, true).0, Etcd::Left);
        assert_eq!(
            classify(&[1], Some(2), Some("Preparing"), true).0,
            Etcd::Joining
        );
        assert_eq!(classify(&[1], Some(2), None, false).0, Etcd::Joining);
        assert_eq!(
            classify(&[1, 2], Some(2), Some("Finished"), true).0,
            Etcd::UnhealthyVoter
        );
    }

    #[test]
    fn a_member_is_lost_only_if_no_machine_can_be_it() {
        assert_eq!(
            classify(&[1, 2, 9], Some(2), None, true),
            (Etcd::UnhealthyVoter, vec![9])
        );
        assert_eq!(
            classify(&[1, 2], None, None, false),
            (Etcd::UnhealthyVoter, vec![])
        );
        assert_eq!(
            classify(&[1, 2], Some(99), None, true),
            (Etcd::UnhealthyVoter, vec![])
        );
        assert_eq!(
            classify(&[1, 2], Some(99), Some("Preparing"), false),
            (Etcd::Joining, vec![2])
        );
    }
}
