//! The region of a cluster: its cloud, its network, and the subnets for nodes.

use std::collections::BTreeMap;
use std::sync::Arc;

use clouds::{AnchorResource, Cloud, RegionState, Scope, Subnet};
use tf_provider::{Diagnostic, Diagnostics, Value, path};

use super::desired::DesiredNode;
use crate::diagnostics;
use crate::ids::{MemberId, RegionId};
use crate::ownership;
use crate::provider_data::ProviderData;

/// An existing region, and the connection to its cloud.
pub(super) struct RegionContext {
    pub(super) cloud: Arc<dyn Cloud>,
    pub(super) account_id: String,
    pub(super) region_id: RegionId,
    pub(super) anchor: AnchorResource,
    pub(super) region: RegionState,
    /// Host of the Image Factory.
    pub(super) image_factory: String,
}

impl RegionContext {
    /// Connects to the cloud and reads the region. Fails if the region is unfinished.
    pub(super) async fn open(provider: &ProviderData, region_id: &Value<String>) -> Result<Self, Diagnostics> {
        let region_id = parse_region_id(region_id)?;
        check_environment(provider, &region_id)?;
        let connection = provider.connection(&region_id.cloud_region).await?;
        let cloud = connection.cloud;
        let summary = format!("Cannot read region `{region_id}`");
        let failed = |error: clouds::Error| diagnostics::read_error(&summary, &error);
        let anchor = ownership::region(&*cloud, &region_id.scope()).await.map_err(failed)?;
        let anchor = anchor.ok_or_else(|| missing_region(&region_id))?;
        if !anchor.finished {
            return Err(Diagnostic::error(format!("Region `{region_id}` is unfinished"))
                .detail("Its creation was interrupted. Apply its `inferadb_region` first. The cluster was not changed.")
                .at(path!("region_id"))
                .into());
        }
        let region = cloud.read_region(&anchor.id).await.map_err(failed)?.ok_or_else(|| missing_region(&region_id))?;
        let image_factory = provider.image_factory().to_owned();
        Ok(Self { cloud, account_id: connection.account_id, region_id, anchor, region, image_factory })
    }

    pub(super) fn scope(&self) -> Scope {
        self.region_id.scope()
    }

    pub(super) fn cluster_id(&self, name: &str) -> MemberId {
        MemberId { region: self.region_id.clone(), name: name.to_owned() }
    }

    /// Returns the subnet for a node. The nodes of the control plane and of each pool are spread over the zones by index.
    /// `available` are the zones that offer the machine type, if they are known.
    pub(super) fn subnet(&self, node: &DesiredNode, available: Option<&[String]>) -> Result<&Subnet, Diagnostics> {
        let is_allowed = |subnet: &&Subnet| {
            (node.zones.is_empty() || node.zones.contains(&subnet.zone))
                && available.is_none_or(|zones| zones.contains(&subnet.zone))
        };
        let subnets: Vec<&Subnet> = self.region.subnets.iter().filter(is_allowed).collect();
        if subnets.is_empty() {
            return Err(self.no_zone(node, available).into());
        }
        Ok(subnets[node.index as usize % subnets.len()])
    }

    fn no_zone(&self, node: &DesiredNode, available: Option<&[String]>) -> Diagnostic {
        let list = |zones: Vec<&String>| zones.iter().map(|zone| format!("`{zone}`")).collect::<Vec<_>>().join(", ");
        let mut zones =
            vec![format!("- in the region: {}", list(self.region.subnets.iter().map(|subnet| &subnet.zone).collect()))];
        if !node.zones.is_empty() {
            zones.push(format!("- in `zones`: {}", list(node.zones.iter().collect())));
        }
        if let Some(available) = available {
            zones.push(format!("- with the machine type `{}`: {}", node.machine_type, list(available.iter().collect())));
        }
        Diagnostic::error(format!("No zone is suitable for the nodes of {}", node.group()))
            .detail(format!(
                "The nodes need a zone that is in each of these lists:\n{}\n\nChange `zones` or `machine_type`.",
                zones.join("\n")
            ))
            .at(node.config_path().attribute("zones"))
    }

    /// Returns the cloud's machine type for each node name.
    pub(super) fn machine_types(&self, nodes: &BTreeMap<String, DesiredNode>) -> BTreeMap<String, String> {
        nodes
            .iter()
            .map(|(name, node)| {
                (name.clone(), self.region_id.cloud_region.descriptor().machine_type(&node.machine_type).to_owned())
            })
            .collect()
    }
}

/// Parses `region_id`, which the validators have already checked.
pub(super) fn parse_region_id(id: &Value<String>) -> Result<RegionId, Diagnostics> {
    let text = id.as_str().unwrap_or_default();
    text.parse()
        .map_err(|error| Diagnostic::error("Invalid `region_id`").detail(format!("{error}")).at(path!("region_id")).into())
}

/// Checks that the region belongs to the provider's environment.
pub(super) fn check_environment(provider: &ProviderData, region_id: &RegionId) -> Result<(), Diagnostic> {
    provider
        .check_environment(&region_id.to_string(), &region_id.environment, "`region_id`")
        .map_err(|error| error.at(path!("region_id")))
}

fn missing_region(region_id: &RegionId) -> Diagnostic {
    Diagnostic::error(format!("Region `{region_id}` does not exist"))
        .detail("The cluster was not changed. Set `region_id` to the `id` of an `inferadb_region`.")
        .at(path!("region_id"))
}
