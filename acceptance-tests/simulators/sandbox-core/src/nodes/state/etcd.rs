//! Members and leadership of an etcd cluster, and which membership changes etcd rejects.
//!
//! The rules are those of etcd with its strict reconfiguration check, which is on by default.

use std::collections::BTreeSet;
use std::net::Ipv4Addr;

/// A member of a cluster.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Member {
    pub(crate) id: u64,
    /// Empty until the member has started.
    pub(crate) name: String,
    /// ID of the instance that it runs on.
    pub(crate) instance: String,
    pub(crate) address: Ipv4Addr,
    pub(crate) learner: bool,
}

impl Member {
    pub(crate) fn peer_url(&self) -> String {
        format!("https://{}:2380", self.address)
    }
}

/// Why etcd rejects a membership change.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub(crate) enum MemberError {
    #[error("etcdserver: member not found")]
    NotFound,
    #[error("etcdserver: re-configuration failed due to not enough started members")]
    NotEnoughStarted,
    #[error("etcdserver: unhealthy cluster")]
    Unhealthy,
    #[error("etcdserver: too many learner members in cluster")]
    TooManyLearners,
    #[error("etcdserver: bad leader transferee")]
    BadTransferee,
    /// etcd does not answer: the call ends with the caller's deadline.
    #[error("etcdserver: no leader")]
    NoLeader,
}

/// An etcd cluster. `running` are the IDs of the members that run.
#[derive(Clone, Debug)]
pub(crate) struct EtcdCluster {
    /// Identifies the cluster of nodes.
    pub(crate) cluster_key: String,
    pub(crate) members: Vec<Member>,
    pub(crate) leader: u64,
    pub(crate) term: u64,
    pub(crate) index: u64,
    /// Whether the majority of the voters ran after the last change.
    had_quorum: bool,
}

impl EtcdCluster {
    /// Creates a cluster with one member.
    pub(crate) fn new(cluster_key: String, first: Member) -> Self {
        Self {
            cluster_key,
            leader: first.id,
            members: vec![first],
            term: 2,
            index: 8,
            had_quorum: false,
        }
    }

    pub(crate) fn member(&self, id: u64) -> Option<&Member> {
        self.members.iter().find(|member| member.id == id)
    }

    fn voters(&self) -> impl Iterator<Item = &Member> {
        self.members.iter().filter(|member| !member.learner)
    }

    /// Whether the majority of the voters runs.
    pub(crate) fn has_quorum(&self, running: &BTreeSet<u64>) -> bool {
        let voters = self.voters().count();
        self.voters()
            .filter(|member| running.contains(&member.id))
            .count()
            > voters / 2
    }

    /// Compares the quorum with that after the last change. If it is lost now, returns the numbers
    /// of running voters and of all. The downtime of a single voter cannot be avoided, so it does
    /// not count.
    pub(crate) fn check_quorum(&mut self, running: &BTreeSet<u64>) -> Option<(usize, usize)> {
        let has_quorum = self.has_quorum(running);
        let is_lost = std::mem::replace(&mut self.had_quorum, has_quorum) && !has_quorum;
        let voters = self.voters().count();
        (is_lost && voters > 1).then(|| {
            (
                self.voters()
                    .filter(|voter| running.contains(&voter.id))
                    .count(),
                voters,
            )
        })
    }

    /// Elects a leader if the current one does not run or cannot vote.
    pub(crate) fn elect(&mut self, running: &BTreeSet<u64>) {
        let can_lead = |member: &Member| !member.learner && running.contains(&member.id);
        if !self.has_quorum(running) || self.member(self.leader).is_some_and(can_lead) {
            return;
        }
        if let Some(next) = self
            .members
            .iter()
            .find(|member| can_lead(member))
            .map(|member| member.id)
        {
            self.leader = next;
            self.term += 1;
        }
    }

    pub(crate) fn add_learner(
        &mut self,
        member: Member,
        running: &BTreeSet<u64>,
    ) -> Result<(), MemberError> {
        if !self.has_quorum(running) {
            return Err(MemberError::NoLeader);
        }
        if self.members.iter().any(|member| member.learner) {
            return Err(MemberError::TooManyLearners);
        }
        if self.voters().any(|voter| !running.contains(&voter.id)) {
            return Err(MemberError::Unhealthy);
        }
        self.members.push(member);
        self.members.sort_by_key(|member| member.id);
        self.index += 1;
        Ok(())
    }

    /// Makes a learner a voter. Returns whether that succeeded.
    pub(crate) fn promote(&mut self, id: u64, running: &BTreeSet<u64>) -> bool {
        if !self.has_quorum(running) || !running.contains(&id) {
            return false;
        }
        let Some(member) = self.members.iter_mut().find(|member| member.id == id) else {
            return false;
        };
        member.learner = false;
        self.index += 1;
        true
    }

    pub(crate) fn remove(&mut self, id: u64, running: &BTreeSet<u64>) -> Result<(), MemberError> {
        if !self.has_quorum(running) {
            return Err(MemberError::NoLeader);
        }
        let Some(member) = self.member(id) else {
            return Err(MemberError::NotFound);
        };
        if !member.learner {
            let others: Vec<&Member> = self.voters().filter(|voter| voter.id != id).collect();
            let started = others.iter().filter(|voter| !voter.name.is_empty()).count();
            if started < others.len() / 2 + 1 {
                return Err(MemberError::NotEnoughStarted);
            }
            let voters = others.len() + 1;
            let active = self
                .voters()
                .filter(|voter| running.contains(&voter.id))
                .count();
            // Removing a stopped member does not reduce the active ones.
            if running.contains(&id) && active - 1 < 1 + (voters - 1) / 2 {
                return Err(MemberError::Unhealthy);
            }
        }
        self.members.retain(|member| member.id != id);
        self.index += 1;
        self.elect(running);
        Ok(())
    }

    /// Returns the members as etcd lists them: sorted by the text of their peer URLs
    /// (`RaftCluster.Members` in `server/etcdserver/api/membership`).
    pub(crate) fn list(&self) -> Vec<&Member> {
        let mut members: Vec<&Member> = self.members.iter().collect();
        members.sort_by_cached_key(|member| member.peer_url());
        members
    }

    /// Moves leadership away from a member. Returns the name of the new leader, or nothing if the
    /// member was not the leader.
    ///
    /// Talos chooses the first other member, even if it cannot lead (`ForfeitLeadership` in
    /// `internal/pkg/etcd/etcd.go`).
    pub(crate) fn move_leader(
        &mut self,
        id: u64,
        running: &BTreeSet<u64>,
    ) -> Result<String, MemberError> {
        let next = self.list().into_iter().find(|member| member.id != id);
        let Some(next) = next.filter(|_| self.leader == id) else {
            return Ok(String::new());
        };
        if next.learner {
            return Err(MemberError::BadTransferee);
        }
        if !running.contains(&next.id) {
            return Err(MemberError::NoLeader);
        }
        let name = next.name.clone();
        let next = next.id;
        self.leader = next;
        self.term += 1;
        self.index += 1;
        Ok(name)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn member(id: u64, learner: bool) -> Member {
        Member {
            id,
            name: format!("g{id}"),
            instance: format!("i-{id}"),
            address: Ipv4Addr::LOCALHOST,
            learner,
        }
    }

    fn cluster(voters: u64) -> EtcdCluster {
        let mut etcd = EtcdCluster::new("a".to_owned(), member(1, false));
        etcd.members
            .extend((2..=voters).map(|id| member(id, false)));
        etcd
    }

    fn running(ids: &[u64]) -> BTreeSet<u64> {
        ids.iter().copied().collect()
    }

    #[test]
    fn rejects_removal_of_the_last_member() {
        assert_eq!(
            cluster(1).remove(1, &running(&[1])),
            Err(MemberError::NotEnoughStarted)
        );
    }

    #[test]
    fn removes_one_of_two_running_members() {
        let mut etcd = cluster(2);
        assert_eq!(etcd.remove(1, &running(&[1, 2])), Ok(()));
        assert_eq!((etcd.leader, etcd.term), (2, 3));
    }

    #[test]
    fn rejects_changes_without_quorum() {
        assert_eq!(
            cluster(2).remove(2, &running(&[1])),
            Err(MemberError::NoLeader)
        );
        assert_eq!(
            cluster(2).add_learner(member(3, true), &running(&[1])),
            Err(MemberError::NoLeader)
        );
    }

    #[test]
    fn removes_only_the_stopped_member_of_three() {
        assert_eq!(cluster(3).remove(3, &running(&[1, 2])), Ok(()));
        assert_eq!(
            cluster(3).remove(2, &running(&[1, 2])),
            Err(MemberError::Unhealthy)
        );
    }

    #[test]
    fn adds_one_learner_at_a_time_while_all_members_run() {
        let mut etcd = cluster(3);
        assert_eq!(
            etcd.add_learner(member(4, true), &running(&[1, 2])),
            Err(MemberError::Unhealthy)
        );
        assert_eq!(
            etcd.add_learner(member(4, true), &running(&[1, 2, 3])),
            Ok(())
        );
        assert_eq!(
            etcd.add_learner(member(5, true), &running(&[1, 2, 3])),
            Err(MemberError::TooManyLearners)
        );
        assert!(etcd.promote(4, &running(&[1, 2, 3, 4])));
        assert_eq!(
            etcd.add_learner(member(5, true), &running(&[1, 2, 3, 4])),
            Ok(())
        );
    }

    #[test]
    fn only_the_leader_moves_leadership() {
        let mut etcd = cluster(3);
        assert_eq!(etcd.move_leader(2, &running(&[1, 2, 3])), Ok(String::new()));
        assert_eq!(
            etcd.move_leader(1, &running(&[1, 2, 3])),
            Ok("g2".to_owned())
        );
    }

    #[test]
    fn leadership_does_not_move_to_a_learner() {
        let mut etcd = cluster(1);
        etcd.members.push(member(2, true));
        assert_eq!(
            etcd.move_leader(1, &running(&[1, 2])),
            Err(MemberError::BadTransferee)
        );
    }

    #[test]
    fn reports_each_loss_of_the_quorum_once() {
        let mut etcd = cluster(3);
        assert_eq!(etcd.check_quorum(&running(&[1])), None, "it never had one");
        assert_eq!(etcd.check_quorum(&running(&[1, 2])), None);
        assert_eq!(etcd.check_quorum(&running(&[2])), Some((1, 3)));
        assert_eq!(etcd.check_quorum(&running(&[])), None);
    }

    #[test]
    fn the_downtime_of_a_single_voter_is_no_loss() {
        let mut etcd = cluster(1);
        assert_eq!(etcd.check_quorum(&running(&[1])), None);
        assert_eq!(etcd.check_quorum(&running(&[])), None);
    }
}
