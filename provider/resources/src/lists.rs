//! The list resources, with which `terraform query` finds the resources of an environment.

use clouds::{AnchorResource, CloudRegion, ProviderType, ResourceKind};
use futures_util::{StreamExt, stream};
use tf_provider::{Diagnostic, Diagnostics, ListResource, Model, ReadContext, Value, path};

use crate::diagnostics;
use crate::ids::{MemberId, RegionId};
use crate::names::resource_type;
use crate::provider_data::ProviderData;

/// How many cloud regions are searched at the same time.
const CONCURRENCY: usize = 8;

/// Finds the existing resources of the provider's `environment`, whether or not a state manages
/// them.
#[derive(Model, Clone, PartialEq)]
pub(crate) struct Search {
    /// Cloud to search: `aws`, `digitalocean`, `docker` or `gcp`.
    #[attr(required)]
    provider_type: Value<String>,
    /// Cloud region to search, such as `us-east-1`, or one of the provider's names, such as `nyc1`.
    /// Defaults to all regions of the cloud.
    #[attr(optional)]
    provider_region: Value<String>,
}

macro_rules! list_resource {
    ($list:ident, $name:literal, $kind:expr) => {
        pub(crate) struct $list;

        impl ListResource for $list {
            const NAME: &'static str = $name;
            type ProviderData = ProviderData;
            type Model = Search;

            async fn list(
                &self,
                cx: &ReadContext<ProviderData>,
                search: Search,
            ) -> Result<Vec<String>, Diagnostics> {
                list(cx, $kind, &search).await
            }
        }
    };
}

list_resource!(RegionList, "region", ResourceKind::Region);
list_resource!(ClusterList, "cluster", ResourceKind::Cluster);
list_resource!(BackupList, "fdb_backup", ResourceKind::Backup);

impl Search {
    fn cloud_regions(&self) -> Result<Vec<CloudRegion>, Diagnostic> {
        let invalid = |name: &'static str| {
            move |problem: String| {
                Diagnostic::error(format!("Invalid `{name}`"))
                    .detail(problem)
                    .at(path!(name))
            }
        };
        let provider_type: ProviderType = self
            .provider_type
            .require("provider_type")?
            .parse()
            .map_err(invalid("provider_type"))?;
        let descriptor = provider_type.descriptor();
        let names = match self.provider_region.as_str() {
            Some(name) => vec![
                descriptor
                    .region(name)
                    .map_err(invalid("provider_region"))?,
            ],
            None => descriptor.regions.to_vec(),
        };
        let cloud_region = |name: &str| CloudRegion {
            provider_type,
            provider_region: name.to_owned(),
        };
        Ok(names.into_iter().map(cloud_region).collect())
    }
}

/// Accounts can disable cloud regions, so an error is a warning unless all regions have one.
async fn list(
    cx: &ReadContext<ProviderData>,
    kind: ResourceKind,
    search: &Search,
) -> Result<Vec<String>, Diagnostics> {
    let results: Vec<_> = stream::iter(search.cloud_regions()?)
        .map(|region| async move { (Box::pin(list_in(cx, kind, &region)).await, region) })
        .buffered(CONCURRENCY)
        .collect()
        .await;
    let has_searched = results.iter().any(|(result, _)| result.is_ok());
    let mut ids = Vec::new();
    for (result, region) in results {
        match result {
            Ok(found) => ids.extend(found),
            Err(error) if has_searched => cx.warn(
                Diagnostic::warning(format!("`{region}` was not searched"))
                    .detail(error.to_string()),
            ),
            Err(error) => return Err(error.into()),
        }
    }
    ids.sort();
    // The import reports objects with the same tags.
    ids.dedup();
    Ok(ids)
}

async fn list_in(
    cx: &ReadContext<ProviderData>,
    kind: ResourceKind,
    cloud_region: &CloudRegion,
) -> Result<Vec<String>, Diagnostic> {
    let environment = cx.provider_data.environment().require("environment")?;
    let connection = cx.provider_data.connection(cloud_region).await?;
    let summary = format!("Cannot list `{}` in `{cloud_region}`", resource_type(kind));
    let anchors = connection.cloud.anchors(kind).await;
    let anchors = anchors.map_err(|error| diagnostics::read_error(&summary, &error))?;
    let mut ids = Vec::new();
    for anchor in anchors
        .iter()
        .filter(|anchor| anchor.scope.environment == *environment)
    {
        let id = id_of(anchor, cloud_region);
        match reason_to_skip(anchor) {
            Some(reason) => {
                cx.warn(Diagnostic::warning(format!("`{id}` is not listed")).detail(reason));
            }
            None => ids.push(id),
        }
    }
    Ok(ids)
}

fn id_of(anchor: &AnchorResource, cloud_region: &CloudRegion) -> String {
    let region = RegionId {
        environment: anchor.scope.environment.clone(),
        cloud_region: cloud_region.clone(),
        name: anchor.scope.region.clone(),
    };
    if anchor.kind == ResourceKind::Region {
        return region.to_string();
    }
    let name = anchor.name.clone();
    MemberId { region, name }.to_string()
}

fn reason_to_skip(anchor: &AnchorResource) -> Option<&'static str> {
    if anchor.is_kept() {
        return Some("A destroy has kept this backup store, and no state is meant to manage it.");
    }
    anchor.ownership_id.is_none().then_some(
        "It has no ownership ID, and a query changes no tags. Import it with its ID, which adds one.",
    )
}
