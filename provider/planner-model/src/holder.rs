//! The announcement and the hold in a cluster, and what the holder has really emptied.

use std::collections::{BTreeMap, BTreeSet};

use holds::{Announcement, Answer, Hold};
use planner::Holds;

use crate::config::{Config, Pool};

/// The pool that the holder holds.
pub(crate) const HELD: Pool = Pool::General;

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(crate) struct Board {
    announcement: Option<Announcement>,
    answer: Option<Answer>,
    /// The keys of the machines and groups without data. No planner sees them.
    emptied: BTreeSet<String>,
}

impl Board {
    pub(crate) fn observe(&self) -> Holds {
        let hold = Hold {
            pools: [HELD.as_str().to_owned()].into(),
            answer: self.answer.clone(),
            cluster: None,
        };
        Holds {
            announcement: self.announcement.clone(),
            holders: [("holder".to_owned(), Ok(hold))].into(),
        }
    }

    pub(crate) fn held_pool(&self) -> Option<&holds::Pool> {
        self.announcement.as_ref()?.pools.get(HELD.as_str())
    }

    fn leaving(&self) -> BTreeSet<String> {
        self.held_pool()
            .map_or_default(|pool| pool.leaving.keys().cloned().collect())
    }

    /// Replaces the announcement. Data returns at once to what stays, while the old answer remains.
    pub(crate) fn announce(&mut self, pools: BTreeMap<String, holds::Pool>) {
        let id = self.announcement.take().unwrap_or_default().id + "+";
        self.announcement = Some(Announcement { id, pools });
        self.emptied = &self.emptied & &self.leaving();
    }

    /// Empties and releases all that is announced.
    pub(crate) fn release(&mut self) {
        self.emptied = self.leaving();
        self.answer = self.announcement.as_ref().map(|announcement| Answer {
            announcement: announcement.id.clone(),
            released: self.emptied.clone(),
            ..Answer::default()
        });
    }

    pub(crate) fn is_emptied(&self, key: &str) -> bool {
        self.emptied.contains(key)
    }

    /// Returns whether the announcement has the sizes of this configuration, and nothing else.
    pub(crate) fn announces_only(&self, config: &Config) -> bool {
        let entry = |pool: Pool| {
            let groups = "abc".chars().filter_map(|zone| config.limits(pool, zone));
            let minimum: u32 = groups.map(|limits| limits.min).sum();
            let size = minimum + u32::from(config.nodes(pool).count);
            let leaving = BTreeMap::new();
            (pool.as_str().to_owned(), holds::Pool { size, leaving })
        };
        let pools: BTreeMap<_, _> = config.pools().skip(1).map(entry).collect();
        (self.announcement.as_ref()).is_some_and(|announcement| announcement.pools == pools)
    }
}
