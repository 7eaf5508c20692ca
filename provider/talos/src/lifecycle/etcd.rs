//! The state of etcd as its members see it: whether all have joined, and whether one can go down.

use std::collections::BTreeMap;

use tokio::sync::Mutex;

use super::{
    Error, Operation,
    crashes::Watch,
    wait::{CALL_TIMEOUT, Check, Recheck, RetryPolicy, first_few},
};
use crate::client::{self, ETCD, EtcdMember, EtcdStatus};

/// The member list of each control-plane node, by address.
pub(super) type MemberLists = BTreeMap<String, Result<Vec<EtcdMember>, client::Error>>;

impl Operation<'_> {
    /// Waits until every control-plane node lists exactly `count` members and all of them vote.
    /// Returns the members.
    ///
    /// A joining member first has no name, then is a learner for about 15 s, then votes.
    pub(super) async fn poll_etcd(
        &self,
        control_plane: &[String],
        count: usize,
    ) -> Result<Vec<EtcdMember>, Error> {
        const STEP: &str = "Waiting for etcd";
        let retry = &Mutex::new(RetryPolicy::default());
        self.wait_until(STEP, || async move {
            let lists = self.member_lists(control_plane).await;
            let mut retry = retry.lock().await;
            for (address, list) in &lists {
                match list {
                    Ok(_) => retry.end_grace_period(address),
                    Err(error) if retry.should_retry(error) => {}
                    Err(error) => {
                        return Err(Error::Node {
                            step: STEP,
                            source: error.clone(),
                        });
                    }
                }
            }
            Ok(check_members(&lists, count))
        })
        .await
    }

    /// Waits until these nodes are healthy voters, also in the member lists of the `witnesses`.
    /// Other members may be down.
    pub async fn wait_for_voters(
        &self,
        nodes: &[String],
        witnesses: &[String],
    ) -> Result<(), Error> {
        if nodes.is_empty() {
            return Ok(());
        }
        let wait = self.poll_nodes("Waiting for etcd", nodes, Recheck::No, |node| async move {
            // Talos has the ID once etcd is healthy. Until then, calls to etcd only time out.
            let Some(id) = node.etcd_member_id().await? else {
                return Ok(Check::Pending("it does not vote yet".to_owned()));
            };
            let status = node.etcd_status().await?;
            let lists = self.member_lists(witnesses).await;
            let is_listed = lists
                .values()
                .flatten()
                .all(|list| list.iter().any(|member| member.id == id && !member.learner));
            Ok(match status.errors.first() {
                _ if status.votes() && is_listed => Check::Ready(()),
                Some(error) => Check::Pending(error.clone()),
                None if status.leader == 0 => Check::Pending("it knows no leader".to_owned()),
                None => Check::Pending("it is still a learner".to_owned()),
            })
        });
        self.unless_crashing(nodes, Watch::Service(ETCD), Box::pin(wait))
            .await
            .map(drop)
    }

    /// Asks each node for its own member list.
    pub(super) async fn member_lists(&self, control_plane: &[String]) -> MemberLists {
        self.talos
            .each(control_plane, CALL_TIMEOUT, |node| async move {
                node.etcd_members().await
            })
            .await
    }

    /// Waits until etcd keeps its quorum while `node` is down, for example for a reboot: enough of
    /// the other members must be healthy. Does not wait for a single control-plane node, whose
    /// downtime cannot be avoided.
    pub async fn wait_for_quorum_without(
        &self,
        control_plane: &[String],
        node: &str,
    ) -> Result<(), Error> {
        let others: Vec<&String> = control_plane
            .iter()
            .filter(|address| *address != node)
            .collect();
        if others.is_empty() {
            return Ok(());
        }
        let others = &others;
        let watched: Vec<String> = others.iter().copied().cloned().collect();
        let wait = self.wait_until("Waiting for etcd quorum", || async move {
            Ok(match self.etcd_state(others).await {
                Err(reason) => Check::Pending(reason),
                Ok(etcd) => {
                    let healthy = etcd.voting;
                    let voters = etcd.voters();
                    let quorum = quorum(voters);
                    if healthy >= quorum {
                        Check::Ready(())
                    } else {
                        Check::Pending(format!(
                            "without `{node}`, {healthy} of {voters} voting members are healthy, \
                             but {quorum} are required"
                        ))
                    }
                }
            })
        });
        self.unless_crashing(&watched, Watch::Service(ETCD), wait)
            .await
    }

    /// Asks `nodes` for their view of etcd. Returns the reason if none of them responds or they
    /// disagree.
    pub(super) async fn etcd_state(&self, nodes: &[&String]) -> Result<EtcdState, String> {
        let responses = self
            .talos
            .each(nodes, CALL_TIMEOUT, |node| async move {
                Ok((node.etcd_members().await?, node.etcd_status().await?))
            })
            .await;
        combine(responses)
    }
}

fn check_members(lists: &MemberLists, count: usize) -> Check<Vec<EtcdMember>> {
    let pending: Vec<(&String, String)> = lists
        .iter()
        .filter_map(|(address, list)| match list {
            Err(error) => Some((address, error.to_string())),
            Ok(list) => reason_incomplete(list, count).map(|reason| (address, reason)),
        })
        .collect();
    if let Some((_, reason)) = pending.first() {
        let all_agree =
            pending.len() == lists.len() && pending.iter().all(|(_, other)| other == reason);
        let reasons = |(address, reason): &(&String, String)| match lists[*address] {
            Ok(_) => format!("`{address}`: {reason}"),
            Err(_) => reason.clone(),
        };
        return Check::Pending(if all_agree {
            reason.clone()
        } else {
            first_few(&pending.iter().map(reasons).collect::<Vec<_>>())
        });
    }
    let mut distinct: Vec<&Vec<EtcdMember>> = lists.values().flatten().collect();
    distinct.dedup_by_key(|list| list.iter().map(|member| member.id).collect::<Vec<_>>());
    match distinct.as_slice() {
        [members] => Check::Ready((*members).clone()),
        [] => Check::Pending("there is no control-plane node to ask".to_owned()),
        _ => Check::Pending(
            "the nodes list different members: there is more than one etcd cluster".to_owned(),
        ),
    }
}

/// Returns why a list does not consist of `count` voting members.
fn reason_incomplete(list: &[EtcdMember], count: usize) -> Option<String> {
    match list.len() {
        members if members < count => {
            return Some(format!("{members} of {count} members have joined"));
        }
        members if members > count => {
            return Some(format!("there are {members} members instead of {count}"));
        }
        _ => {}
    }
    list.iter()
        .find_map(|member| match (member.name.as_str(), member.learner) {
            ("", _) => Some("a member has not started yet".to_owned()),
            (name, true) => Some(format!("member `{name}` is still a learner")),
            _ => None,
        })
}

/// Returns how many of `voters` are a majority.
pub(super) fn quorum(voters: usize) -> usize {
    voters / 2 + 1
}

/// The state of etcd on which several nodes agree.
pub(super) struct EtcdState {
    /// All members.
    pub(super) members: Vec<EtcdMember>,
    /// The number of healthy members among the nodes that were asked. They vote, know the leader
    /// and report no errors.
    pub(super) healthy: usize,
    /// The same, including those whose database is full.
    voting: usize,
}

impl EtcdState {
    /// Returns the number of voting members.
    pub(super) fn voters(&self) -> usize {
        self.members.iter().filter(|member| !member.learner).count()
    }
}

fn combine(
    responses: BTreeMap<String, Result<(Vec<EtcdMember>, EtcdStatus), client::Error>>,
) -> Result<EtcdState, String> {
    let mut agreed: Option<Vec<EtcdMember>> = None;
    let mut healthy = 0;
    let mut voting = 0;
    let mut errors = Vec::new();
    for (address, response) in responses {
        match response {
            Ok((members, status)) => {
                if status.leader != 0 && !status.learner && status.errors.is_empty() {
                    healthy += 1;
                }
                voting += usize::from(status.votes());
                match &agreed {
                    Some(known) if *known != members => {
                        return Err(format!("`{address}` lists other members than the rest"));
                    }
                    Some(_) => {}
                    None => agreed = Some(members),
                }
            }
            Err(error) => errors.push(error.to_string()),
        }
    }
    match agreed {
        Some(members) => Ok(EtcdState {
            members,
            healthy,
            voting,
        }),
        None if errors.is_empty() => Err("there is no control-plane node to ask".to_owned()),
        None => Err(first_few(&errors)),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn member(id: u64, name: &str, learner: bool) -> EtcdMember {
        EtcdMember {
            id,
            name: name.to_owned(),
            peer_urls: Vec::new(),
            client_urls: Vec::new(),
            learner,
        }
    }

    fn three_members() -> Vec<EtcdMember> {
        vec![
            member(1, "a", false),
            member(2, "b", false),
            member(3, "c", false),
        ]
    }

    /// Returns the number of members, or the reason for waiting.
    fn check(lists: Vec<Vec<EtcdMember>>, count: usize) -> Result<usize, String> {
        let lists = lists
            .into_iter()
            .enumerate()
            .map(|(index, list)| (format!("10.0.0.{index}"), Ok(list)))
            .collect();
        match check_members(&lists, count) {
            Check::Ready(members) => Ok(members.len()),
            Check::Pending(reason) => Err(reason),
        }
    }

    #[test]
    fn is_ready_when_all_nodes_list_all_voters() {
        assert_eq!(
            check(vec![three_members(), three_members(), three_members()], 3),
            Ok(3)
        );
        assert_eq!(check(vec![vec![member(1, "a", false)]], 1), Ok(1));
    }

    #[test]
    fn waits_for_missing_members() {
        let two_members = || three_members()[..2].to_vec();
        assert_eq!(
            check(vec![three_members(), two_members()], 3),
            Err("`10.0.0.1`: 2 of 3 members have joined".to_owned())
        );
        assert_eq!(
            check(vec![two_members(), two_members()], 3),
            Err("2 of 3 members have joined".to_owned())
        );
    }

    #[test]
    fn waits_for_surplus_members_to_leave() {
        assert_eq!(
            check(vec![three_members()], 2),
            Err("there are 3 members instead of 2".to_owned())
        );
    }

    #[test]
    fn waits_for_learners_and_members_that_have_not_started() {
        let learner = vec![
            member(1, "a", false),
            member(2, "b", false),
            member(3, "c", true),
        ];
        assert_eq!(
            check(vec![learner.clone(), learner], 3),
            Err("member `c` is still a learner".to_owned())
        );
        let not_started = vec![member(1, "a", false), member(2, "", false)];
        assert_eq!(
            check(vec![not_started], 2),
            Err("a member has not started yet".to_owned())
        );
    }

    #[test]
    fn rejects_separate_etcd_clusters() {
        let reason = check(
            vec![vec![member(1, "a", false)], vec![member(2, "b", false)]],
            1,
        );
        assert_eq!(
            reason,
            Err("the nodes list different members: there is more than one etcd cluster".to_owned())
        );
    }

    #[test]
    fn a_quorum_is_a_majority() {
        assert_eq!([1, 2, 3, 4, 5, 7].map(quorum), [1, 2, 2, 3, 3, 4]);
    }

    #[test]
    fn members_without_a_leader_or_with_errors_are_not_healthy() {
        let status = |leader, learner, errors: &[&str]| EtcdStatus {
            member: 1,
            leader,
            learner,
            errors: errors.iter().map(ToString::to_string).collect(),
        };
        let responses = [
            status(1, false, &[]),
            status(0, false, &[]),
            status(1, true, &[]),
            status(1, false, &["no space"]),
        ]
        .into_iter()
        .enumerate()
        .map(|(index, status)| (index.to_string(), Ok((three_members(), status))))
        .collect();
        assert_eq!(combine(responses).map(|etcd| etcd.healthy), Ok(1));
    }

    proptest::proptest! {
        #[test]
        fn ready_means_the_same_voters_on_every_list(
            lists in proptest::collection::vec(
                proptest::collection::vec((0..3_u64, proptest::bool::weighted(0.9), proptest::bool::weighted(0.1)), 0..4), 0..4,
            ),
            count in 1..4_usize,
        ) {
            let lists: Vec<Vec<EtcdMember>> = lists
                .into_iter()
                .map(|list| list.into_iter().map(|(id, named, learner)| member(id, if named { "x" } else { "" }, learner)).collect())
                .collect();
            let complete = |list: &Vec<EtcdMember>| {
                list.len() == count && list.iter().all(|member| member.name == "x" && !member.learner)
            };
            let ids = |list: &Vec<EtcdMember>| list.iter().map(|member| member.id).collect::<Vec<_>>();
            let expected = !lists.is_empty() && lists.iter().all(|list| complete(list) && ids(list) == ids(&lists[0]));
            proptest::prop_assert_eq!(check(lists, count).is_ok(), expected);
        }
    }
}
