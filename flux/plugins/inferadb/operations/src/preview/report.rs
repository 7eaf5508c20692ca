//! The report of `plan`. Its JSON form is also the approval that `apply` reads. Unlike Terraform's
//! saved plans, it contains no secrets.

use clap::ValueEnum;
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
    /// The revision that objects and costs are compared with.
    pub(crate) base: String,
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
    /// `None` if Terraform cannot plan before the DNS zone exists.
    pub(crate) terraform: Option<RootChanges>,
    pub(crate) release: Option<ReleaseChange>,
}

#[derive(PartialEq, Serialize, Deserialize)]
pub(crate) struct ReleaseChange {
    pub(crate) from: String,
    pub(crate) to: String,
}

/// The output of `diff`.
#[derive(Serialize, Deserialize)]
pub(crate) struct ObjectChanges {
    pub(crate) changed: bool,
    pub(crate) complete: bool,
    clusters: Vec<Json>,
    #[serde(flatten)]
    rest: serde_json::Map<String, Json>,
    /// The same for people.
    #[serde(skip)]
    pub(super) rendered: String,
}

/// US dollars at list prices.
#[derive(Serialize, Deserialize)]
pub(crate) struct Cost {
    /// `None` if the base has no estimate.
    pub(crate) before: Option<f64>,
    pub(crate) after: f64,
}

impl Preview {
    pub(crate) fn has_changes(&self) -> bool {
        self.account.iter().any(|account| !account.is_empty())
            || self.regions.iter().any(RegionChanges::has_changes)
            || self.flux.as_ref().is_some_and(|flux| flux.changed)
    }

    pub(crate) fn is_complete(&self) -> bool {
        self.flux.as_ref().is_none_or(|flux| flux.complete)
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

impl RegionChanges {
    pub(crate) fn has_changes(&self) -> bool {
        self.release.is_some() || self.terraform.as_ref().is_none_or(|root| !root.is_empty())
    }
}

impl ObjectChanges {
    pub(crate) fn may_lose_data(&self) -> bool {
        self.clusters
            .iter()
            .filter_map(|cluster| cluster["objects"].as_array())
            .flatten()
            .any(|object| object["mayLoseData"] != false)
    }
}
