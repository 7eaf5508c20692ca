//! What always holds. These checks use no stamp, epoch or function of the rules: they compare the
//! commits that clients have made with those that the databases have.

use std::time::Duration;

use inferadb_recovery::pods::Tie;
use inferadb_recovery::{Limit, Loss, Name, Stake};

use crate::bug::Bug;
use crate::world::{Content, Person, World, index, name};

/// The rules of `docs/operate/fencing.md`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Rule {
    KeepsNewestData,
    OneWriter,
    BoundsLoss,
    HasWayOut,
    EndsReplication,
    KeepsRoles,
}

#[derive(Debug)]
pub struct Violation {
    pub rule: Rule,
    pub detail: String,
}

pub(crate) type Checked<T = ()> = Result<T, Violation>;

impl Rule {
    pub(crate) fn broken(self, detail: &str) -> Violation {
        Violation {
            rule: self,
            detail: detail.to_owned(),
        }
    }

    pub(crate) fn require(self, holds: bool, detail: &str) -> Checked {
        if holds {
            Ok(())
        } else {
            Err(self.broken(detail))
        }
    }
}

impl World {
    fn replaces(&self, newer: usize, older: usize) -> bool {
        self.histories[newer].replaces >> older & 1 == 1
    }

    /// Checks a deletion that is about to happen. `shown` is what the site had at the question.
    pub(crate) fn check_deletion(
        &self,
        site: usize,
        is_restore: bool,
        shown: Option<Content>,
    ) -> Checked {
        let rule = Rule::KeepsNewestData;
        let Some(own) = self.sites[site].content.filter(|it| it.writes != 0) else {
            return Ok(());
        };
        if !self.sites[site].is_abandoned {
            rule.require(
                self.sites[site].saved == Some(own),
                "no verified backup has the deleted data",
            )?;
            rule.require(
                shown.is_some_and(|it| it.history == own.history),
                "the person has approved the deletion of other data",
            )?;
        }
        rule.require(
            is_restore || self.has_copy(site, own),
            "the only live copy of the newest data is deleted",
        )
    }

    /// Whether a backup or another running site has the same data, or data that has replaced it.
    fn has_copy(&self, site: usize, own: Content) -> bool {
        let history = self.histories[own.history];
        let is_as_good = |other: Content| {
            let theirs = self.histories[other.history];
            if other.history == own.history {
                other.writes & own.writes == own.writes
            } else {
                let is_related = theirs.root == history.root || history.root != 0;
                is_related && !theirs.is_backup && !self.replaces(own.history, other.history)
            }
        };
        let others = self
            .all()
            .filter(|other| *other != site && self.sites[*other].is_up);
        let mut copies = others.filter_map(|other| self.sites[other].content);
        history.is_backup || copies.any(is_as_good)
    }

    /// Checks the deletion of a whole site. A person can give up one that does not answer.
    pub(crate) fn check_retirement(&self, site: usize, is_given_up: bool) -> Checked {
        let rule = Rule::KeepsNewestData;
        let it = &self.sites[site];
        let Some(own) = it.content.filter(|it| it.writes != 0 && !is_given_up) else {
            return Ok(());
        };
        rule.require(
            self.has_copy(site, own),
            "the region with the only live copy of the newest data is deleted",
        )?;
        let others = self.all().filter(|other| *other != site);
        let kept = others
            .filter_map(|other| self.sites[other].content)
            .filter(|other| other.history == own.history)
            .any(|other| other.writes & own.writes == own.writes);
        rule.require(
            kept || it.is_abandoned || it.saved == Some(own),
            "no verified backup has the commits of the deleted region",
        )
    }

    /// Checks that the region which serves keeps no mutations for a site that is deleted.
    pub(crate) fn check_is_not_fed(&self, source: usize, site: usize) -> Checked {
        let is_fed = self.sites[source].keys.feeds.contains(&name(site));
        Rule::EndsReplication.require(!is_fed, "mutations pile up for a deleted region")
    }

    /// Checks that the plan has named each other standby that `source` is about to remove.
    pub(crate) fn check_cut_off(
        &self,
        person: Person,
        source: usize,
        retired: Name,
        stakes: &[Stake],
    ) -> Checked {
        let is_named = |standby: &Name| {
            let is_known =
                index(*standby) < person.sites && !self.sites[index(*standby)].is_deleted;
            *standby == retired || !is_known || stakes.contains(&Stake::CutsOff(*standby))
        };
        Rule::EndsReplication.require(
            self.sites[source].keys.feeds.iter().all(is_named),
            "another standby is removed without a warning",
        )
    }

    /// Checks the decision to give a site a new database.
    pub(crate) fn check_creation(&self, person: Person, is_active: bool) -> Checked {
        let has_data = self.sites[..person.sites]
            .iter()
            .filter_map(|site| site.content)
            .map(|content| self.histories[content.history])
            .any(|history| history.root == 0 && !history.is_backup && !history.has_yielded);
        Rule::KeepsNewestData.require(
            !is_active || !has_data,
            "an empty database becomes the active one, although a region has the data",
        )
    }

    /// Whether a site is in the checkout, or a running site of the checkout refers to it.
    fn can_learn_of(&self, person: Person, site: usize) -> bool {
        let mut running = self.sites[..person.sites].iter().filter(|it| it.is_up);
        site < person.sites
            || running.any(|it| {
                let keys = [it.keys.stamp, it.keys.fence, it.keys.source];
                it.active == site || keys.contains(&self.sites[site].keys.stamp)
            })
    }

    /// Checks a promotion. `seen` has the histories that the command could read.
    pub(crate) fn check_loss(&self, site: usize, seen: u64, stated: Loss, limit: Limit) -> Checked {
        let rule = Rule::BoundsLoss;
        let own = self.sites[site]
            .content
            .ok_or_else(|| rule.broken("an incomplete copy is promoted"))?;
        let history = self.histories[own.history];
        let is_later = |other: usize| seen >> other & 1 == 1 && self.replaces(other, own.history);
        let real = if history.is_backup || (0..self.histories.len()).any(is_later) {
            Duration::MAX
        } else {
            Duration::from_mins((history.writes & !own.writes).count_ones().into())
        };
        let bound = match stated {
            Loss::None => Duration::ZERO,
            Loss::AtMost(bound) => bound,
            Loss::Unbounded(_) => Duration::MAX,
        };
        rule.require(real <= bound, "more is lost than was stated")?;
        rule.require(
            !matches!(limit, Limit::AtMost(limit) if real > limit),
            "more is lost than was accepted",
        )
    }

    /// Checks the decision to let a site accept writes.
    pub(crate) fn check_is_alone(&self, person: Person, site: usize) -> Checked {
        let has_data = |other: usize| self.sites[other].content.is_some_and(|it| it.writes != 0);
        let is_alone = self
            .writers()
            .into_iter()
            .all(|other| other == site || !has_data(other) || !self.can_learn_of(person, other));
        Rule::OneWriter.require(
            is_alone,
            "a region is activated although it can see another writer",
        )
    }

    /// Checks a change of a site's role, for a region that serves this history.
    pub(crate) fn check_pin(&self, site: usize, history: Option<usize>) -> Checked {
        let pair = self.sites[site].pinned_for.zip(history);
        Rule::KeepsRoles.require(
            !pair.is_some_and(|(earlier, own)| self.replaces(earlier, own)),
            "a late command undoes the roles of a later failover",
        )
    }

    /// Checks that a stamp tells a restored database from the copy that a silent region still has.
    /// A command cannot do that for a region that its checkout lacks.
    fn check_stamps_differ(&self) -> Checked {
        let data = self.sites.iter().filter(|site| site.keys.is_intact());
        let data: Vec<_> = data
            .filter_map(|site| Some((site.keys.stamp?, site.content?.history)))
            .filter(|(stamp, _)| stamp.is_established())
            .collect();
        let is_shared = |(stamp, history): &(_, usize)| {
            let mut others = data.iter();
            others.any(|(other, theirs)| other == stamp && theirs != history)
        };
        Rule::OneWriter.require(
            self.has_blind_restore || !data.iter().any(is_shared),
            "different data has the same stamp",
        )
    }

    /// Checks that plain Terraform cannot delete a site into which a replication runs.
    fn check_standbys_are_held(&self) -> Checked {
        let mut standbys = (self.sites.iter()).filter(|site| site.keys.replication.is_running());
        Rule::EndsReplication.require(
            standbys.all(|site| Tie::of(&site.pod_keys(), false).is_some()),
            "a standby does not hold its region",
        )
    }

    fn written_histories(&self) -> Checked<Vec<usize>> {
        let history = |site: usize| Some(self.sites[site].content?.history);
        let histories: Option<_> = self.writers().into_iter().map(history).collect();
        histories.ok_or_else(|| Rule::KeepsNewestData.broken("incomplete data serves"))
    }

    /// Checks what holds in every state.
    pub(crate) fn check_writers(&self, bug: Bug) -> Checked {
        let rule = Rule::OneWriter;
        self.check_stamps_differ()?;
        self.check_standbys_are_held()?;
        let before = self.written_histories()?;
        for history in before.iter().map(|id| self.histories[*id]) {
            rule.require(
                !history.has_yielded,
                "a region that has yielded accepts writes again",
            )?;
            rule.require(
                !history.is_latecomer,
                "a new database serves although it has seen the data serve",
            )?;
            rule.require(!history.is_backup, "restored data serves in its old epoch")?;
        }
        let root = |id: &usize| self.histories[*id].root;
        if before.len() < 2 || before.iter().any(|id| root(id) != root(&before[0])) {
            return Ok(());
        }
        let mut informed = self.clone();
        informed.exchange_epochs(bug);
        let after = informed.written_histories()?;
        rule.require(
            after.len() < 2,
            "two regions accept writes although they can learn of each other",
        )?;
        let is_replaced = |own: &usize| before.iter().any(|other| self.replaces(*other, *own));
        rule.require(
            !after.iter().any(is_replaced),
            "the newer region yields to the older one",
        )
    }
}
