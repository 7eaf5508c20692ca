//! What always holds. These checks use no stamp, epoch or function of the rules: they compare the
//! commits that clients have made with those that the databases have.

use std::time::Duration;

use inferadb_recovery::{Limit, Loss};

use crate::bug::Bug;
use crate::world::{Content, World};

/// The rules of `docs/operate/fencing.md`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Rule {
    KeepsNewestData,
    OneWriter,
    BoundsLoss,
    HasWayOut,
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
        let has_copy = others
            .filter_map(|other| self.sites[other].content)
            .any(is_as_good);
        rule.require(
            is_restore || history.is_backup || has_copy,
            "the only live copy of the newest data is deleted",
        )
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
    pub(crate) fn check_is_alone(&self, site: usize) -> Checked {
        let has_data = |other: usize| self.sites[other].content.is_some_and(|it| it.writes != 0);
        let is_alone = self
            .writers()
            .into_iter()
            .all(|other| other == site || !has_data(other));
        Rule::OneWriter.require(
            is_alone,
            "a region is activated although it can see another writer",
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
        let before = self.written_histories()?;
        for history in before.iter().map(|id| self.histories[*id]) {
            rule.require(
                !history.has_yielded,
                "a region that has yielded accepts writes again",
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
