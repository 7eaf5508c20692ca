//! The report of `plan`. Its JSON form is also the approval that `apply` reads. Unlike Terraform's
//! saved plans, it contains no secrets.

use clap::ValueEnum;
use inferadb_environment::KeyChange;
use serde::{Deserialize, Serialize};
use serde_json::Value as Json;

use super::resources::RootChanges;

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, ValueEnum)]
pub(crate) enum Format {
    #[default]
    Text,
    Json,
    Markdown,
}

#[derive(Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct Preview {
    pub(crate) environment: String,
    /// The revision whose deployed objects and costs it is compared with.
    pub(crate) base: String,
    /// Whether Terraform did not run, so that no resource was compared.
    pub(crate) is_offline: bool,
    /// The keys that take effect without `apply`.
    pub(crate) at_merge: Vec<KeyChange>,
    /// The keys that take effect without `apply`, with a value that the file no longer has.
    #[serde(skip)]
    pub(crate) outdated: Vec<String>,
    /// Whether `init --force` has changed a key that cannot change.
    #[serde(skip)]
    pub(crate) is_forced: bool,
    /// The digest of the files that the plan follows from.
    pub(crate) inputs: String,
    /// `None` if the plan leaves the account out.
    pub(crate) account: Option<RootChanges>,
    /// In the order in which they are applied.
    pub(crate) regions: Vec<RegionChanges>,
    /// `None` if both sides have the same files.
    pub(crate) flux: Option<ObjectChanges>,
    pub(crate) monthly_cost: Option<Cost>,
    pub(crate) notes: Vec<String>,
}

#[derive(Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct RegionChanges {
    pub(crate) cluster: String,
    pub(crate) is_standby: bool,
    /// `None` offline, or if Terraform cannot plan before the DNS zone exists.
    pub(crate) terraform: Option<RootChanges>,
    /// The keys in which the region differs from the file.
    pub(crate) keys: Vec<KeyChange>,
    /// Whether Flux gets a commit. It also does for the rest of an interrupted change.
    pub(crate) has_commit: bool,
    pub(crate) nodes: Option<NodeChange>,
}

/// The fewest and the most nodes of a region, which differ with autoscaling.
#[derive(Serialize, Deserialize)]
pub(crate) struct NodeChange {
    pub(crate) before: [u64; 2],
    pub(crate) after: [u64; 2],
}

/// The output of `diff`.
#[derive(Serialize, Deserialize)]
pub(crate) struct ObjectChanges {
    pub(crate) changed: bool,
    pub(crate) complete: bool,
    /// Whether `diff` predicts a failure.
    pub(crate) fails: bool,
    clusters: Vec<Json>,
    #[serde(flatten)]
    rest: serde_json::Map<String, Json>,
    /// The same for people.
    #[serde(default, skip_serializing)]
    pub(super) rendered: String,
}

/// US dollars at list prices.
#[derive(Serialize, Deserialize)]
pub(crate) struct Cost {
    /// `None` if nothing is deployed, or if it has no estimate.
    pub(crate) before: Option<f64>,
    pub(crate) after: f64,
}

impl Preview {
    pub(crate) fn has_changes(&self) -> bool {
        let has_changes = |region: &RegionChanges| {
            if self.is_offline {
                region.has_commit || !region.keys.is_empty()
            } else {
                region.has_changes()
            }
        };
        self.account.iter().any(|account| !account.is_empty())
            || !self.at_merge.is_empty()
            || self.regions.iter().any(has_changes)
            || self.flux.as_ref().is_some_and(|flux| flux.changed)
    }

    pub(crate) fn is_complete(&self) -> bool {
        self.flux.as_ref().is_none_or(|flux| flux.complete)
    }

    /// Returns the keys that change in any region, each once.
    pub(crate) fn keys(&self) -> Vec<&KeyChange> {
        distinct(self.regions.iter().flat_map(|region| &region.keys))
    }

    /// Whether the API server or a check of `validate` would refuse a changed object.
    pub(crate) fn fails(&self) -> bool {
        self.flux.as_ref().is_some_and(|flux| flux.fails)
    }

    /// Returns the planned root modules by name.
    pub(crate) fn roots(&self) -> impl Iterator<Item = (&str, &RootChanges)> {
        let account = self.account.iter().map(|account| ("the account", account));
        let regions = self.regions.iter();
        account.chain(
            regions
                .filter_map(|region| Some((region.cluster.as_str(), region.terraform.as_ref()?))),
        )
    }
}

pub(super) fn distinct<'a>(changes: impl IntoIterator<Item = &'a KeyChange>) -> Vec<&'a KeyChange> {
    let mut distinct = Vec::new();
    for change in changes {
        if !distinct.contains(&change) {
            distinct.push(change);
        }
    }
    distinct
}

impl RegionChanges {
    pub(crate) fn has_changes(&self) -> bool {
        self.has_commit || self.has_new_values()
    }

    pub(crate) fn has_new_values(&self) -> bool {
        (self.has_commit && !self.keys.is_empty())
            || self.terraform.as_ref().is_none_or(|root| !root.is_empty())
    }
}

impl ObjectChanges {
    pub(crate) fn may_lose_data(&self) -> bool {
        self.objects_at_risk().next().is_some()
    }

    /// Returns the objects whose data may be lost, as `NAMESPACE/NAME` or `NAME`.
    pub(super) fn objects_at_risk(&self) -> impl Iterator<Item = String> {
        let objects = self
            .clusters
            .iter()
            .filter_map(|it| it["objects"].as_array());
        // The objects that such a Kustomization prunes are listed themselves.
        let objects = objects.flatten().filter(|it| it["hasKnownObjects"] != true);
        let at_risk = objects.filter(|it| it["mayLoseData"] != false);
        at_risk.map(|object| {
            let parts = ["namespace", "name"].map(|key| object[key].as_str().unwrap_or_default());
            parts.join("/").trim_start_matches('/').to_owned()
        })
    }
}
