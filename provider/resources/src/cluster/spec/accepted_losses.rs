//! The entries of `accept_*_loss` that count in an apply: those that the state does not have yet.
//!
//! An entry names a claim, a disk or a part of an image, and names come back. For example, a user
//! accepts the loss of `cache/data-0` to replace its node, and leaves the entry. Months later, the
//! new claim of that name has data that matters, and the entry would let any plan delete it. Only a
//! complete apply records the entries, so they still count when an interrupted one is resumed.

use std::collections::BTreeSet;

use super::cluster::{ObjectNames, Spec};
use super::listed::ListedMachine;

impl Spec {
    pub(crate) fn accepted_volume_loss(&self, prior: &Self) -> ObjectNames {
        ObjectNames(&self.accepted_volume_loss - &prior.accepted_volume_loss)
    }

    pub(crate) fn accepted_image_loss(&self, prior: Option<&Self>) -> BTreeSet<String> {
        &self.accepted_image_loss - &prior.map_or_default(|prior| prior.accepted_image_loss.clone())
    }
}

impl ListedMachine {
    /// Removes the entries that the machine has in the state, also under another name or address.
    pub(crate) fn without_spent_entries(mut self, prior: Option<&Spec>) -> Self {
        let nodes = prior.into_iter().flat_map(|prior| prior.nodes.values());
        for before in nodes.filter_map(|node| node.listed.as_ref()) {
            if before.address == self.address || before.request.node == self.request.node {
                self.accepted_image_loss = &self.accepted_image_loss - &before.accepted_image_loss;
                self.accepted_disk_loss = &self.accepted_disk_loss - &before.accepted_disk_loss;
            }
        }
        self
    }
}
