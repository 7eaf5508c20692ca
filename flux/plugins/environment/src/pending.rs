//! What the file of an environment has and its regions do not, and the commits that deploy it.

use std::collections::{BTreeMap, BTreeSet};

use inferadb_fleet::repository::tree::Tree;
use serde::Deserialize as _;
use serde_json::Value as Json;

use crate::changes::{self, DeployedValues, KeyChange, Observed, Overlap, Stage, Step};
use crate::deployed::{self, applied_file};
use crate::environment::{Environment, file_of};
use crate::error::{EnvironmentError, Result};
use crate::settings::{App, Change, Region, Settings};
use crate::{migration, user_patches};

/// Returns the repository as it is after `apply`, if apps or patches await that. An environment whose
/// files cannot be generated stays as it is, and the rule `generated` says why.
pub fn after_apply(tree: &Tree) -> Option<Tree> {
    let mut applied = None;
    for name in Environment::names_in(tree) {
        let current = applied.as_ref().unwrap_or(tree);
        let environment = Environment::from_tree(current, name).ok();
        applied = environment
            .and_then(Environment::tree_after_apply)
            .or(applied);
    }
    applied
}

/// Returns a note for each environment with keys that await `apply`. No cluster's folder has them yet.
pub fn pending_notes(tree: &Tree) -> Vec<String> {
    let note = |name: &str| {
        let (values, regions) = read_values(tree, name).ok()?;
        let changes = regions
            .iter()
            .flat_map(|(region, it)| it.changes(&values, region));
        let keys: BTreeSet<String> = changes.map(|it| it.key()).collect();
        (!keys.is_empty()).then(|| {
            format!(
                "this diff leaves out the changes of `{}`, which await `apply`. To see them, run \
                 `flux inferadb plan {name} --offline`.",
                Vec::from_iter(keys).join("`, `")
            )
        })
    };
    Environment::names_in(tree)
        .into_iter()
        .filter_map(note)
        .collect()
}

/// Returns the values of an environment's file and the deployed values, without checking them.
pub(crate) fn read_values(
    tree: &Tree,
    name: &str,
) -> Result<(Json, BTreeMap<String, DeployedValues>)> {
    let file = file_of(name);
    if !tree.has_file(&file) {
        return Ok(Default::default());
    }
    // A commit can have a second document or a repeated key, which earlier releases have ignored.
    // That must not fail the plan of the change that removes it.
    let text = tree.text(&file)?;
    let mut values = crate::read_values(&file, &text)
        .or_else(|_| crate::yaml_edit::parse(&file, &text).map(|node| node.to_json()))?;
    migration::identify(tree, name, None, &mut values);
    user_patches::add(tree, name, &mut values);
    let regions = deployed::read_applied(tree, name, &values)?;
    Ok((values, regions))
}

impl Environment {
    /// Returns the regions that have deployed values, each with the path of their file.
    pub fn deployed_regions(&self) -> impl Iterator<Item = (&str, String)> {
        let regions = self.deployed.applied.keys();
        regions.map(|region| (region.as_str(), applied_file(self.name(), region)))
    }

    /// Returns the keys in which a region differs from the file.
    pub fn changes(&self, region: &str) -> Vec<KeyChange> {
        let current = self.deployed.applied.get(region);
        current.map_or_else(Vec::new, |current| current.changes(&self.values, region))
    }

    /// Returns the values that a region still uses, or already does, beside its deployed values.
    pub fn overlap(&self, region: &str) -> Overlap {
        let current = self.deployed.applied.get(region);
        current.map_or_default(|it| it.overlap.clone())
    }

    /// Returns the time before which a shorter retention may have deleted a region's backups, in
    /// seconds since 1970.
    pub(crate) fn backups_kept_since(&self, region: &str) -> Option<u64> {
        self.deployed.applied.get(region)?.backups_kept_since
    }

    /// Returns the hosts of an app, and those that will replace some of them.
    pub(crate) fn served_hosts(&self, region: &Region, name: &str, app: &App) -> Vec<String> {
        let new = self.overlap(&region.name).hosts.remove(name);
        let new = new
            .into_iter()
            .flatten()
            .filter(|it| !app.hosts.contains(it));
        app.hosts.iter().cloned().chain(new).collect()
    }

    fn tree_after_apply(mut self) -> Option<Tree> {
        let regions = || self.deployed.applied.keys();
        let mut changes = regions().flat_map(|region| self.changes(region));
        let is_checked = |key: &String| key == "apps" || key == user_patches::KEY;
        let awaits_apply = changes.any(|it| it.path.first().is_some_and(is_checked));
        if !awaits_apply || regions().any(|it| self.has_other_release(it)) {
            return None;
        }
        self.check_changes().ok()?;
        for step in self.steps(None) {
            self.take(&step, None, None);
        }
        let files = self.generated_files().ok()?;
        let obsolete = self.obsolete_besides(&files);
        let files = files.into_iter().map(|file| (file.path, file.content));
        Some(self.tree.edited(files, &obsolete))
    }

    /// Returns the generated files that steps of `apply` change, each with its new text unless it
    /// goes. The files must be up to date before these steps.
    pub fn edits_of(
        &self,
        steps: &[Step],
        only: Option<&str>,
    ) -> Result<BTreeMap<String, Option<String>>> {
        let mut after = self.clone();
        for step in steps {
            after.take(step, only, None);
        }
        if after.deployed.applied == self.deployed.applied {
            return Ok(BTreeMap::new());
        }
        after.check_changes()?;
        let files = after.generated_files()?;
        let obsolete = after.obsolete_besides(&files).into_iter();
        let stale = files.into_iter().filter(|file| file.stale_line.is_some());
        let texts = stale.map(|file| (file.path, Some(file.content)));
        Ok(texts.chain(obsolete.map(|path| (path, None))).collect())
    }

    /// Returns whether `apply` has a commit for a region.
    pub fn is_pending(&self, region: &str) -> bool {
        !self.changes(region).is_empty() || !self.overlap(region).is_empty()
    }

    /// Returns whether `apply` has yet to create a permanent region, and to tell the active one.
    pub(crate) fn is_joining(&self, region: &str) -> bool {
        let applied = &self.deployed.applied;
        let active = applied.get(self.active_region());
        applied.contains_key(region)
            && active.is_some_and(|it| it.values["regions"].get(region).is_none())
    }

    /// Returns whether `apply` has a commit for any region.
    pub fn has_pending_changes(&self) -> bool {
        let mut regions = self.deployed.applied.keys();
        regions.any(|region| self.is_pending(region))
    }

    /// Returns the keys that take effect when these files replace those in `base`.
    pub fn changes_at_merge(&self, base: &Tree) -> Result<Vec<KeyChange>> {
        let mut changes = Vec::new();
        for (region, old) in read_values(base, self.name())?.1 {
            if let Some(new) = self.deployed.applied.get(&region) {
                let waits = (self.region(&region)).is_ok_and(|it| self.syncs_revision_in(base, it));
                let is_at_merge =
                    |it: &KeyChange| !waits || it.declaration() == Some(Change::AtMerge);
                changes.extend(
                    old.changes(&new.values, &region)
                        .into_iter()
                        .filter(is_at_merge),
                );
            }
        }
        Ok(changes)
    }

    /// Returns the keys whose deployed values differ from those in `base`, although the
    /// file does not ask for the new value.
    pub fn outdated_at_merge(&self, base: &Tree) -> Result<BTreeSet<String>> {
        let mut keys = BTreeSet::new();
        for (region, old) in read_values(base, self.name())?.1 {
            if let Some(new) = self.deployed.applied.get(&region) {
                keys.extend(old.outdated_keys(new, &self.values, &region));
            }
        }
        Ok(keys)
    }

    /// Returns whether a region runs another release than it should.
    pub fn has_other_release(&self, region: &str) -> bool {
        let current = self.deployed.applied.get(region);
        current.is_some_and(|current| !current.has_release_of(&self.values, region))
    }

    /// Returns a warning for each cluster whose folder this plugin cannot generate.
    pub fn pending_warnings(&self) -> Vec<String> {
        let regions = self.regions().iter();
        let behind = regions.filter(|region| self.has_other_release(&region.name));
        let warning = |region| {
            format!(
                "{} still follows release {}, so its files are neither updated nor checked. Image \
                 tags and patches reach it with `flux inferadb apply {}`, or after an `upgrade` \
                 back to that release",
                self.cluster_name(region),
                self.applied_release(region),
                self.name()
            )
        };
        behind.map(warning).collect()
    }

    /// Returns the regions that cannot get to the values of the file, each with the reason.
    pub fn refusals(&self) -> impl Iterator<Item = (&str, String)> {
        self.deployed
            .applied
            .iter()
            .filter_map(|(region, current)| {
                self.values["regions"].get(region)?;
                Some((region.as_str(), self.refusal(current, region)?))
            })
    }

    /// Returns why a region cannot get from `current` to the values of the file.
    pub(crate) fn refusal(&self, current: &DeployedValues, region: &str) -> Option<String> {
        let environment = (self.name(), self.settings());
        changes::refusal(current, &self.values, region, environment)
    }

    /// Fails if a key has changed in a way that its declaration does not allow, if the database's
    /// nodes are too small, or if the change adds a risk that the file does not accept.
    pub fn check_changes(&self) -> Result<()> {
        let Some((region, refusal)) = self.refusals().next() else {
            self.check_database_memory()?;
            return self.check_new_risks();
        };
        let condition = match self.taken_back(region) {
            Some(_) => "never got the earlier value",
            None => "has no cluster",
        };
        Err(EnvironmentError::Usage(format!(
            "{refusal} If {region} {condition}, run `flux inferadb init {}` with `--force`.",
            self.name()
        )))
    }

    /// Overrides the refusal for a region. Only a region without a cluster can take every value. A
    /// running one may never have got a raised value, and its other changes still need their steps.
    pub fn force(&mut self, region: &str) {
        match self.taken_back(region) {
            Some(values) => self.deployed.applied.extend([(region.to_owned(), values)]),
            None => self.start_over(region),
        }
    }

    /// Returns the values of a region with the file's versions and sizes, if that ends its refusal.
    fn taken_back(&self, region: &str) -> Option<DeployedValues> {
        let current = self.deployed.applied.get(region)?;
        let next = current.taken_back(&self.values, region);
        self.refusal(&next, region).is_none().then_some(next)
    }

    /// A risk that a region already takes must not hold back a repair or an upgrade.
    fn check_new_risks(&self) -> Result<()> {
        let mut risks = self.settings().unaccepted_risks();
        let deployed = self.deployed.applied.values();
        let deployed = deployed.filter_map(|current| Settings::deserialize(&current.values).ok());
        let taken: Vec<_> = deployed
            .flat_map(|settings| settings.risks_to_accept())
            .collect();
        risks.retain(|risk| !taken.iter().any(|other| other.is_same_risk(risk)));
        match risks.first().filter(|_| !self.deployed.applied.is_empty()) {
            Some(risk) => Err(EnvironmentError::Usage(risk.to_string())),
            None => Ok(()),
        }
    }

    /// Returns the steps of `apply` for all regions and the account, or only for one region.
    pub fn steps(&self, only: Option<&str>) -> Vec<Step> {
        let deployed = &self.deployed.applied;
        let regions = changes::summarize(deployed, &self.values, self.active_region());
        changes::plan(&regions, only)
    }

    /// Changes the deployed values as one of [`Environment::steps`] does. [`Environment::write`]
    /// then has its commit. A plan has nothing `observed`.
    pub fn take(&mut self, step: &Step, only: Option<&str>, observed: Option<&Observed>) {
        let (region, stage) = match step {
            Step::Create(region) => (region, Stage::Apply),
            Step::Change(region, stage) => (region, *stage),
            Step::Forget(region) => {
                self.deployed.applied.remove(region);
                return;
            }
            Step::ChangeRecipients | Step::ApplyAccount | Step::StoreSecrets => return,
        };
        let mut desired = self.values.clone();
        // The apply of one region has created no other, so it must not refer to a new one.
        if let (Some(current), Some(Json::Object(regions))) = (
            self.deployed.applied.get(region).filter(|_| only.is_some()),
            desired.get_mut("regions"),
        ) {
            let is_known = |name: &str| current.values["regions"][name].is_object();
            regions.retain(|name, _| is_known(name));
            if let Some(Json::Object(apps)) = desired.get_mut("apps") {
                apps.retain(|_, app| {
                    let regions = app.get_mut("regions").and_then(Json::as_array_mut);
                    regions.is_none_or(|regions| {
                        regions.retain(|name| name.as_str().is_some_and(is_known));
                        !regions.is_empty()
                    })
                });
            }
        }
        if let Some(current) = self.deployed.applied.get_mut(region) {
            let mut next = current.after(stage, &desired, region);
            if let Some(observed) = observed {
                next.note(observed, current);
            }
            *current = next;
        }
    }

    /// Lets a region that has no cluster follow the file, without any step or refusal.
    pub fn start_over(&mut self, region: &str) {
        self.deployed.applied.remove(region);
        let is_permanent = self.permanent_regions().any(|it| it.name == region);
        if is_permanent && self.profile().is_on_cloud() {
            let current = DeployedValues::new(&self.values);
            self.deployed.applied.insert(region.to_owned(), current);
        }
    }

    /// Returns the environment with a region's deployed values, if it has any.
    pub(crate) fn as_deployed_in(&self, region: &str) -> Result<Self> {
        match self.deployed.applied.get(region) {
            Some(current) if current.values != self.values => self
                .with_values(&current.values)
                .map_err(|why| deployed::invalid(&applied_file(self.name(), region), &why)),
            _ => Ok(self.clone()),
        }
    }

    /// Returns the environment as the active region knows it, with each region's own nodes.
    pub(crate) fn as_deployed(&self) -> Result<Self> {
        let Some(active) = self.deployed.applied.get(self.active_region()) else {
            return Ok(self.clone());
        };
        let mut values = active.values.clone();
        for (region, current) in &self.deployed.applied {
            if let Some(Json::Object(entry)) = values["regions"].get_mut(region) {
                for key in ["control_plane", "worker_pools"] {
                    entry.insert(
                        key.to_owned(),
                        current.values["regions"][region][key].clone(),
                    );
                }
            }
        }
        self.with_values(&values).map_err(|why| {
            EnvironmentError::Usage(format!(
                "this release cannot read the regions' values: {why}"
            ))
        })
    }
}
