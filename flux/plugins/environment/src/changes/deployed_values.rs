//! The file `environments/NAME.applied/REGION.yaml`.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use inferadb_recovery::kept_period;
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value as Json, json};

use super::keys::{KeyChange, compare};
use crate::settings::{Change, Component, Order, Release, hosts_overlap, schema_at};
use crate::validation::check_value;
use crate::{migration, yaml_edit};

const HEADER: &str = "\
# The values from which this region's folder in flux/clusters is generated. `flux inferadb init` writes them.
# While a change needs further steps, `flux inferadb apply` does.
";
const BACKUPS_KEPT_SINCE: &str = "backups_kept_since";

/// What a region has deployed. Another release can have written it, so its values have no type.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct DeployedValues {
    pub(crate) values: Json,
    pub(crate) overlap: Overlap,
    /// The time before which an earlier, shorter retention may have deleted backups, in seconds since
    /// 1970.
    pub(crate) backups_kept_since: Option<u64>,
}

/// The values that stay in use beside the deployed values, until a change is complete.
#[derive(Clone, Debug, Default, PartialEq, Eq, Deserialize, Serialize)]
#[serde(default, deny_unknown_fields)]
pub struct Overlap {
    /// Further names that the gateway serves.
    #[serde(skip_serializing_if = "BTreeSet::is_empty")]
    pub dns_record: BTreeSet<String>,
    /// Further repositories whose images may run.
    #[serde(skip_serializing_if = "BTreeSet::is_empty")]
    pub image_repository: BTreeSet<String>,
    /// URLs that Flux may still read.
    #[serde(skip_serializing_if = "BTreeSet::is_empty")]
    pub git_url: BTreeSet<String>,
    /// Hosts that will replace others, by app. They get their listeners and certificates first.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub hosts: BTreeMap<String, BTreeSet<String>>,
    /// Whether Flux has stopped using what Terraform has yet to remove. The rest of such a change
    /// must not look like one that needs no step.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub awaits_terraform: bool,
}

/// What `apply` knows at a step, and a plan does not.
#[derive(Clone, Debug)]
pub struct Observed {
    /// The time since 1970.
    pub now: Duration,
}

/// A part of a region's change. Each has at most one commit, and most changes only need `Apply`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Stage {
    /// Flux adds what must exist before Terraform runs, and stops using what that removes.
    Prepare,
    /// Terraform runs, and then Flux gets the values of the file.
    Apply,
    /// Flux drops the replaced values, once nothing uses them.
    CleanUp,
}

impl Overlap {
    /// Returns whether no change is under way.
    pub fn is_empty(&self) -> bool {
        *self == Self::default()
    }

    fn by_key(&mut self) -> [(&'static str, &mut BTreeSet<String>); 3] {
        [
            ("dns_record", &mut self.dns_record),
            ("image_repository", &mut self.image_repository),
            ("git_url", &mut self.git_url),
        ]
    }
}

impl DeployedValues {
    /// Returns the deployed values of a new region.
    pub(crate) fn new(values: &Json) -> Self {
        Self {
            values: values.clone(),
            overlap: Overlap::default(),
            backups_kept_since: None,
        }
    }

    pub(crate) fn from_file(mut values: Map<String, Json>) -> Result<Self, String> {
        let mut overlap = values.shift_remove("overlap").unwrap_or(json!({}));
        // An interrupted shrink of an earlier release has stored this. The operator keeps its marks.
        if let Some(entries) = overlap.as_object_mut() {
            entries.shift_remove("smaller_database");
        }
        let mut overlap = Overlap::deserialize(overlap).map_err(|error| error.to_string())?;
        // They become part of manifests.
        for (key, others) in overlap.by_key() {
            others
                .iter()
                .try_for_each(|other| check_value(&[key], &json!(other)))?;
        }
        for (app, hosts) in &overlap.hosts {
            check_value(&["apps", app, "hosts"], &json!(hosts))?;
        }
        let kept_since = values.shift_remove(BACKUPS_KEPT_SINCE).unwrap_or_default();
        let backups_kept_since = Option::deserialize(kept_since)
            .map_err(|error| format!("`{BACKUPS_KEPT_SINCE}`: {error}"))?;
        Ok(Self {
            values: values.into(),
            overlap,
            backups_kept_since,
        })
    }

    pub(crate) fn text(&self) -> String {
        let mut text = HEADER.to_owned();
        let stored = migration::as_stored(&self.values);
        for (key, value) in stored.as_object().into_iter().flatten() {
            text += &yaml_edit::entry(key, value, 0);
        }
        if let Some(time) = self.backups_kept_since {
            text +=
                "# A shorter retention may have deleted older backups. In seconds since 1970.\n";
            text += &yaml_edit::entry(BACKUPS_KEPT_SINCE, &json!(time), 0);
        }
        if !self.overlap.is_empty() {
            text += "# Also in use, until the change is complete.\n";
            text += &yaml_edit::entry("overlap", &json!(self.overlap), 0);
        }
        text
    }

    pub(crate) fn changes(&self, desired: &Json, region: &str) -> Vec<KeyChange> {
        compare(&self.values, desired, region)
    }

    pub(crate) fn release(&self, region: &str) -> Option<Release> {
        Release::deserialize(release_of(&self.values, region)).ok()
    }

    pub(crate) fn has_release_of(&self, desired: &Json, region: &str) -> bool {
        release_of(&self.values, region) == release_of(desired, region)
    }

    /// Takes the image tags of the file, which deploy at the merge. They wait while another
    /// repository or release is pending, because they may only exist in it or only fit it.
    pub(crate) fn follow_tags(&mut self, desired: &Json, region: &str) {
        let (tags, repository) = ("image_tags", "image_repository");
        if self.has_release_of(desired, region)
            && self.values[repository] == desired[repository]
            && self.values[tags].is_object()
            && desired[tags].is_object()
        {
            self.values[tags] = desired[tags].clone();
        }
    }

    /// Returns these values with the file's versions and sizes, which can otherwise only grow.
    pub(crate) fn taken_back(&self, desired: &Json, region: &str) -> Self {
        let mut next = self.clone();
        for change in self.changes(desired, region) {
            if matches!(change.declaration(), Some(Change::Upwards(_))) {
                next.set(&change);
            }
        }
        next
    }

    fn set(&mut self, change: &KeyChange) {
        let path: Vec<&str> = change.path.iter().map(String::as_str).collect();
        yaml_edit::set_in(&mut self.values, &path, &change.after);
    }

    /// Returns the deployed values after a stage of a change.
    pub(crate) fn after(&self, stage: Stage, desired: &Json, region: &str) -> Self {
        match stage {
            Stage::Prepare => self.prepared(desired, region),
            Stage::Apply => self.applied(desired, region),
            Stage::CleanUp => Self {
                overlap: Overlap::default(),
                ..self.clone()
            },
        }
    }

    /// Returns the keys in which `next` has a value that no stage leads to, on the way from these
    /// values to `desired`. Such a commit was made for an earlier version of the file.
    pub(crate) fn outdated_keys(&self, next: &Self, desired: &Json, region: &str) -> Vec<String> {
        let prepared = self.prepared(desired, region);
        let differences = [desired, &prepared.values].map(|it| next.changes(it, region));
        let is_outdated = |change: &KeyChange| {
            // The apply of one region leaves new regions out of an app's list.
            let is_list_of_regions =
                |it: &KeyChange| it.path.last().is_some_and(|it| it == "regions");
            let differs =
                |it: &KeyChange| it.path.starts_with(&change.path) && !is_list_of_regions(it);
            differences.iter().all(|all| all.iter().any(differs))
        };
        let changes = self.changes(&next.values, region).into_iter();
        let mut keys: Vec<String> = changes.filter(is_outdated).map(|it| it.key()).collect();
        let stages = [self, &prepared, &prepared.applied(desired, region)];
        if !next.overlap.is_empty() && stages.iter().all(|stage| stage.overlap != next.overlap) {
            keys.push("overlap".to_owned());
        }
        keys
    }

    /// Adds what `apply` has observed at the step that led from `earlier` to these values.
    pub(crate) fn note(&mut self, observed: &Observed, earlier: &Self) {
        let days = |it: &Self| it.values["backup"]["restorable_days"].as_u64();
        if let Some(old) = days(earlier).filter(|old| Some(*old) < days(self)) {
            let start = observed.now.saturating_sub(kept_period(old)).as_secs();
            self.backups_kept_since = self.backups_kept_since.max(Some(start));
        }
    }

    /// Returns what must be deployed before Terraform runs: the gateway knows a name before it
    /// resolves, and nothing uses what Terraform is about to remove.
    pub(super) fn prepared(&self, desired: &Json, region: &str) -> Self {
        let mut next = self.clone();
        for change in self.changes(desired, region) {
            if change.has_order(Order::PublicName) {
                let names = &mut next.overlap.dns_record;
                names.extend(text_of(desired, "dns_record"));
                names.retain(|name| Some(name) != text_of(&self.values, "dns_record").as_ref());
            } else if change.has_order(Order::Hosts) {
                next.overlap.hosts.extend(self.replacing_hosts(&change));
            } else if change.has_order(Order::Components) {
                next.stop_using_buckets(desired);
            } else if change.has_order(Order::Snapshots) && change.after.is_null() {
                next.set(&change);
            }
        }
        next.overlap.awaits_terraform |= next.values != self.values;
        next
    }

    /// Returns an app with its new hosts, if it also loses one. A host that another app still has
    /// must wait, because only one app may get its requests.
    fn replacing_hosts(&self, change: &KeyChange) -> Option<(String, BTreeSet<String>)> {
        let hosts = |list: &Json| BTreeSet::<String>::deserialize(list).unwrap_or_default();
        let (app, old, new) = (
            change.path.get(1)?,
            hosts(&change.before),
            hosts(&change.after),
        );
        let others = self.values["apps"]
            .as_object()?
            .iter()
            .filter(|(name, _)| *name != app);
        let taken: Vec<String> = others
            .flat_map(|(_, other)| hosts(&other["hosts"]))
            .collect();
        let mut added = &new - &old;
        added.retain(|host| !taken.iter().any(|other| hosts_overlap(host, other)));
        (!old.is_subset(&new) && !added.is_empty()).then(|| (app.clone(), added))
    }

    /// Removes the components whose buckets are about to go.
    fn stop_using_buckets(&mut self, desired: &Json) {
        for (component, key, _) in Component::WITH_BUCKETS {
            if component.is_in(desired) || !component.is_in(&self.values) {
                continue;
            }
            if let Some(list) = self.values["components"].as_array_mut() {
                list.retain(|listed| *listed != json!(component));
            }
            let path = ["observability_retention_days", key];
            yaml_edit::set_in(&mut self.values, &path, &Json::Null);
        }
    }

    /// Returns what is deployed after Terraform. The replaced values stay in use.
    pub(super) fn applied(&self, desired: &Json, region: &str) -> Self {
        let mut next = self.clone();
        // Otherwise, the entry of another region alone would cause a commit.
        if !self.changes(desired, region).is_empty() {
            next.values = desired.clone();
        }
        next.overlap.hosts.clear();
        next.overlap.awaits_terraform = false;
        for (key, others) in next.overlap.by_key() {
            others.extend(text_of(&self.values, key));
            others.retain(|other| Some(other) != text_of(desired, key).as_ref());
        }
        next
    }
}

fn release_of<'a>(values: &'a Json, region: &str) -> &'a Json {
    let own = values["regions"][region].get("release");
    own.unwrap_or(&values["release"])
}

/// Returns the value of a key at the top of the file, or its default.
fn text_of(values: &Json, key: &str) -> Option<String> {
    let default = &schema_at(&[key])["default"];
    let value = values.get(key).unwrap_or(default);
    value.as_str().map(str::to_owned)
}
