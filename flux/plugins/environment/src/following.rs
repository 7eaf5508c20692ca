//! Decides whether a change only needs `terraform apply`.
//!
//! Most do. The regions' values then follow the environment's file at once, and so do the clusters'
//! folders. Nothing changes at the merge, because each cluster syncs the revision that Terraform
//! has given it. Every other change stays pending, and `flux inferadb apply` takes its steps.

use inferadb_fleet::repository::tree::Tree;
use serde_json::{Value as Json, json};

use crate::changes::{KeyChange, Stage, Step};
use crate::cluster_file::ClusterFile;
use crate::deployed::{Deployed, applied_folder};
use crate::environment::Environment;
use crate::settings::{Change, Order, Region};
use crate::user_patches;

impl Environment {
    /// Gives all regions the values of the file, unless that is refused or needs the plugin.
    #[must_use]
    pub fn followed(mut self) -> Self {
        if self.has_pending_changes() && !self.needs_plugin() && self.check_changes().is_ok() {
            for step in self.steps(None) {
                self.take(&step, None, None);
            }
        }
        self
    }

    /// Returns the environment with the regions' values of an earlier commit as its start, if no
    /// change is pending then. What was never committed has reached no cluster, so its correction
    /// needs neither a step nor `--force`.
    pub(crate) fn followed_from(&self, commit: &Tree) -> Option<Self> {
        commit
            .has_folder(&applied_folder(self.name()))
            .then_some(())?;
        let earlier = Deployed::read(commit, self.name(), self.settings(), &self.values).ok()?;
        let mut environment = self.clone();
        environment.deployed.applied = earlier.applied;
        Some(environment.followed()).filter(|it| !it.has_pending_changes())
    }

    fn needs_plugin(&self) -> bool {
        let is_terraforms =
            |step: &Step| matches!(step, Step::ApplyAccount | Step::Change(_, Stage::Apply));
        let has_step = |region: &Region| {
            !self.overlap(&region.name).is_empty()
                || self.changes(&region.name).iter().any(has_step)
                || self.changes_home(region)
        };
        !self.steps(None).iter().all(is_terraforms) || self.permanent_regions().any(has_step)
    }

    /// Returns whether a DNS record, a bucket's key or a bucket's retention changes that no root has.
    fn changes_home(&self, region: &Region) -> bool {
        let outside = |environment: &Self| -> Option<Vec<Json>> {
            let cluster = ClusterFile::new(environment, environment.region(&region.name).ok()?);
            let has_root = environment.account_folder().is_some();
            let retention = &environment.values["observability_retention_days"];
            let mut all = Vec::from_iter((!has_root).then(|| retention.clone()));
            for mut app in cluster.apps.into_values() {
                let settings = environment.settings();
                app.hosts
                    .retain(|host| !has_root || settings.is_external(host));
                let buckets = [app.backup_bucket, app.volume_bucket].into_iter().flatten();
                all.extend(app.hosts.iter().map(|host| json!(host)));
                all.extend(buckets.filter(|_| !has_root).map(|bucket| json!(bucket)));
            }
            Some(all)
        };
        let before = self.as_deployed_in(&region.name).ok();
        before.as_ref().and_then(outside) != outside(self)
    }
}

/// Returns whether the plugin does or checks something for a key, besides the steps in its plan.
fn has_step(change: &KeyChange) -> bool {
    match change.declaration() {
        Some(Change::Ordered(Order::Nodes | Order::Snapshots | Order::Hosts)) => false,
        Some(Change::Ordered(_)) => true,
        // Only the patches have no declaration, and the keys of another release.
        None => change
            .path
            .first()
            .is_none_or(|key| key != user_patches::KEY),
        // `apply` records until when the shorter retention has deleted backups.
        _ if change.key() == "backup.restorable_days" => {
            change.before.as_u64() < change.after.as_u64()
        }
        // Only the plugin of a release writes its folder, and checks that the database can follow.
        _ => matches!(&change.path[..], [key] | [_, _, key] if key == "release" || key == "format"),
    }
}
