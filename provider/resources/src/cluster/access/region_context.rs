//! The region of a cluster: its cloud, its network, and the subnets for nodes.

use std::sync::Arc;

use clouds::{AnchorResource, Cloud, RegionState, Scope};
use talos::version::KubernetesVersion;
use tf_provider::{Diagnostic, Diagnostics, path};

use crate::cluster::spec::cluster::Spec;
use crate::cluster::spec::planning::Zones;
use crate::ids::{MemberId, RegionId};
use crate::provider_data::ProviderData;
use crate::{diagnostics, ownership};

/// An existing region, and the connection to its cloud.
pub(crate) struct RegionContext {
    pub(crate) cloud: Arc<dyn Cloud>,
    pub(crate) account_id: String,
    pub(crate) region_id: RegionId,
    pub(crate) anchor: AnchorResource,
    pub(crate) region: RegionState,
    /// Host of the Image Factory.
    pub(crate) image_factory: String,
}

impl RegionContext {
    /// Connects to the cloud and reads the region. Fails if the region is unfinished.
    pub(crate) async fn open(
        provider: &ProviderData,
        region_id: RegionId,
    ) -> Result<Self, Diagnostics> {
        check_environment(provider, &region_id)?;
        let connection = provider.connection(&region_id.cloud_region).await?;
        let cloud = connection.cloud;
        let summary = format!("Cannot read region `{region_id}`");
        let failed = |error: clouds::Error| diagnostics::read_error(&summary, &error);
        let anchor = ownership::region(&*cloud, &region_id.scope())
            .await
            .map_err(failed)?;
        let anchor = anchor.ok_or_else(|| missing_region(&region_id))?;
        if !anchor.finished {
            return Err(
                Diagnostic::error(format!("Region `{region_id}` is unfinished"))
                    .detail(
                        "Its creation was interrupted. Apply its `inferadb_region` first. The \
                         cluster was not changed.",
                    )
                    .at(path!("region_id"))
                    .into(),
            );
        }
        let region = cloud
            .read_region(&anchor.id)
            .await
            .map_err(failed)?
            .ok_or_else(|| missing_region(&region_id))?;
        let image_factory = provider.image_factory().to_owned();
        Ok(Self {
            cloud,
            account_id: connection.account_id,
            region_id,
            anchor,
            region,
            image_factory,
        })
    }

    pub(crate) fn scope(&self) -> Scope {
        self.region_id.scope()
    }

    pub(crate) fn cluster_id(&self, name: &str) -> MemberId {
        MemberId {
            region: self.region_id.clone(),
            name: name.to_owned(),
        }
    }
}

/// Checks that the region belongs to the provider's environment.
pub(crate) fn check_environment(
    provider: &ProviderData,
    region_id: &RegionId,
) -> Result<(), Diagnostic> {
    provider
        .check_environment(
            &region_id.to_string(),
            &region_id.environment,
            "`region_id`",
        )
        .map_err(|error| error.at(path!("region_id")))
}

fn missing_region(region_id: &RegionId) -> Diagnostic {
    Diagnostic::error(format!("Region `{region_id}` does not exist"))
        .detail("The cluster was not changed. Set `region_id` to the `id` of an `inferadb_region`.")
        .at(path!("region_id"))
}

/// Returns the zones of the region that each pool lists and that offer its machine type, sorted.
pub(crate) async fn usable_zones(
    cloud: &dyn Cloud,
    spec: &Spec,
    of_region: &[String],
) -> Result<Zones, Diagnostic> {
    let mut zones = Zones::new();
    for node in spec.first_nodes().collect::<Vec<_>>() {
        if spec.lists_machines() {
            zones.insert(node.pool_name(), of_region.to_vec());
            continue;
        }
        let name = spec.machine_type(node);
        let failed = |error| {
            diagnostics::read_error(&format!("Cannot look up machine type `{name}`"), &error)
        };
        let mut offered = cloud
            .machine_type(name)
            .await
            .map_err(failed)?
            .map_or_default(|it| it.zones);
        offered.retain(|zone| {
            of_region.contains(zone) && (node.zones.is_empty() || node.zones.contains(zone))
        });
        zones.insert(node.pool_name(), offered);
    }
    Ok(zones)
}

/// Refuses a Kubernetes version that the cloud's machines cannot run.
pub(crate) async fn check_kubernetes(
    cloud: &dyn Cloud,
    version: &KubernetesVersion,
) -> Result<(), Diagnostic> {
    let Some(host) = cloud.container_host() else {
        return Ok(());
    };
    host.check_kubernetes(version.minor())
        .await
        .map_err(|error| {
            diagnostics::read_error(&format!("Nodes cannot run Kubernetes {version}"), &error)
                .at(path!("kubernetes_version"))
        })
}
