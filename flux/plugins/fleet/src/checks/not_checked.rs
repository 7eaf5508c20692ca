//! Objects that a rule could not check.

use std::collections::{BTreeMap, BTreeSet};

use super::Checker;
use crate::builder::Cluster;
use crate::kubernetes::object::Object;

/// An object that a rule could not check, or only in part.
pub(crate) struct NotChecked {
    /// `KIND NAMESPACE/NAME`.
    pub(crate) object: String,
    pub(crate) rule: &'static str,
    pub(crate) reason: String,
    pub(crate) clusters: Vec<String>,
}

/// Clusters by object, rule and reason.
pub(super) type Entries = BTreeMap<(String, &'static str, String), BTreeSet<String>>;

impl Checker<'_> {
    /// Records that a rule could not check an object, unless the rule is off.
    pub fn not_checked(
        &self,
        rule: &'static str,
        cluster: &Cluster,
        object: &Object,
        reason: impl Into<String>,
    ) {
        if self
            .context
            .rules
            .all
            .iter()
            .any(|known| known.id == rule && self.context.rules.includes(known))
        {
            let key = (object.id().to_string(), rule, reason.into());
            self.not_checked
                .borrow_mut()
                .entry(key)
                .or_default()
                .insert(cluster.name.clone());
        }
    }

    /// Returns the entries, sorted by object.
    pub(super) fn take_not_checked(&self) -> Vec<NotChecked> {
        let entries = self.not_checked.take().into_iter();
        entries
            .map(|((object, rule, reason), clusters)| NotChecked {
                object,
                rule,
                reason,
                clusters: Vec::from_iter(clusters),
            })
            .collect()
    }
}
