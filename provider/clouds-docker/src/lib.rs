//! Docker as a cloud: clusters of real Talos nodes in containers, for example on a laptop.
//!
//! A region is a bridge network, an ingress load balancer and optional image caches. A cluster is
//! an API load balancer and a container per node. A backup store is an S3 gateway with a volume.
//! Public ports are published on the loopback address, or on all addresses of a remote host.
//! Containers reach each other at fixed addresses in the network.
//!
//! Start reading in [`region`], [`cluster`] and [`backup`]. They use, from top to bottom:
//! [`anchors`], [`containers`], [`inventory`] and [`client`].
//!
//! Unique names of containers and volumes, and unique CIDR blocks of networks, prevent duplicates.

mod anchors;
mod archive;
mod backup;
mod caches;
mod client;
mod cluster;
mod containers;

mod endpoint;
mod engine;
mod failure;
mod images;
mod inventory;
mod labels;
mod load_balancer;
mod machine_types;
mod naming;
mod network_bindings;
mod region;
mod tag_volumes;
mod targets;
mod volumes;

use std::collections::BTreeMap;
use std::net::Ipv4Addr;
use std::sync::Arc;

use clouds::docker::{DockerSettings, REGION};
use clouds::tags::Tags;
use clouds::{
    AnchorApi, AnchorResource, AnchorTag, ApplyContext, BackupApi, BackupSpec, BackupState, Bucket,
    Cloud, CloudRegion, ClusterApi, ClusterImport, ClusterRef, ClusterSpec, ClusterState,
    ContainerHostApi, DiskImageApi, DnsApi, Error, ExistingNetworkApi, ExternalDnsApi, GroupApi,
    HomeApi, Image, IntegrationApi, LateIntegrationApi, Machine, MachineApi, MachineSpec,
    MachineType, ObjectApi, OwnershipId, QuotaApi, RegionApi, RegionSpec, RegionState,
    ResourceKind, Result, RootDiskApi, SecretApi, StatusCheckApi, TargetHealth, TokenIssuerApi,
    UserDataApi, UserDataTooLarge, VolumePolicy,
};
use clouds_macros::async_trait;
use ipnet::Ipv4Net;
use zeroize::Zeroizing;

use self::client::Docker;
use self::cluster::{machine_container, machines};
use self::inventory::CACHED;

/// The only zone.
const ZONE: &str = "local";
/// The allowed CIDR block of published ports, for which there is no firewall.
const ANYWHERE: Ipv4Net = Ipv4Net::new_assert(Ipv4Addr::UNSPECIFIED, 0);

/// Returns a client for a Docker engine. Its first call connects.
///
/// # Errors
///
/// [`Error::Settings`] if a setting is invalid.
pub async fn connect(settings: DockerSettings) -> Result<Arc<dyn Cloud>> {
    Ok(Arc::new(Docker::connect(settings).await?))
}

#[async_trait]
impl Cloud for Docker {
    fn cloud_region(&self) -> &CloudRegion {
        Docker::cloud_region(self)
    }

    /// Returns the ID of the engine.
    async fn account(&self) -> Result<String> {
        Ok(self.engine().facts().await?.id.clone())
    }

    /// An engine has no users.
    async fn caller(&self) -> Result<Option<String>> {
        Ok(None)
    }

    fn cluster_secrets(&self) -> Option<&dyn clouds::ClusterSecretsApi> {
        None
    }

    fn existing_networks(&self) -> Option<&dyn ExistingNetworkApi> {
        None
    }

    fn dns(&self) -> Option<&dyn DnsApi> {
        None
    }

    fn external_dns(&self) -> Option<&dyn ExternalDnsApi> {
        None
    }

    fn integration(&self) -> Option<&dyn IntegrationApi> {
        None
    }

    fn late_integration(&self) -> Option<&dyn LateIntegrationApi> {
        None
    }

    fn token_issuers(&self) -> Option<&dyn TokenIssuerApi> {
        None
    }

    fn groups(&self) -> Option<&dyn GroupApi> {
        None
    }

    fn disk_images(&self) -> Option<&dyn DiskImageApi> {
        None
    }

    fn root_disks(&self) -> Option<&dyn RootDiskApi> {
        None
    }

    fn container_host(&self) -> Option<&dyn ContainerHostApi> {
        Some(self)
    }

    fn status_checks(&self) -> Option<&dyn StatusCheckApi> {
        None
    }

    fn quotas(&self) -> Option<&dyn QuotaApi> {
        None
    }

    fn home(&self) -> Option<&dyn HomeApi> {
        None
    }

    fn secrets(&self) -> Option<&dyn SecretApi> {
        None
    }
}

#[async_trait]
impl AnchorApi for Docker {
    async fn anchors(&self, kind: ResourceKind) -> Result<Vec<AnchorResource>> {
        anchors::list(self, kind, CACHED).await
    }

    async fn tag_anchor(&self, anchor: &AnchorResource, tag: &AnchorTag) -> Result<()> {
        anchors::set_tag(self, anchor, tag).await
    }
}

#[async_trait]
impl RegionApi for Docker {
    async fn zones(&self) -> Result<Vec<String>> {
        Ok(vec![ZONE.to_owned()])
    }

    async fn networks(&self) -> Result<Vec<(String, Ipv4Net)>> {
        let networks = Docker::networks(self, CACHED).await?;
        let ranges = networks.iter().flat_map(|network| {
            network
                .cidrs
                .iter()
                .map(|range| (network.id.clone(), *range))
        });
        Ok(ranges.collect())
    }

    async fn apply_region(
        &self,
        spec: &RegionSpec,
        cx: &ApplyContext<'_, RegionState>,
    ) -> Result<RegionState> {
        region::apply(self, spec, cx).await
    }

    async fn read_region(&self, anchor_id: &str) -> Result<Option<RegionState>> {
        region::read(self, anchor_id, CACHED).await
    }

    async fn delete_region(&self, anchor_id: &str, ownership_id: &OwnershipId) -> Result<()> {
        region::delete(self, anchor_id, ownership_id).await
    }
}

#[async_trait]
impl ClusterApi for Docker {
    async fn apply_cluster(
        &self,
        spec: &ClusterSpec,
        cx: &ApplyContext<'_, ClusterState>,
    ) -> Result<ClusterState> {
        cluster::apply(self, spec, cx).await
    }

    async fn read_cluster(&self, anchor_id: &str) -> Result<Option<ClusterState>> {
        cluster::read(self, anchor_id, CACHED).await
    }

    /// `read_cluster` already reports all drift, because on Docker no read needs another
    /// permission.
    async fn cluster_drift(&self, _: &ClusterSpec, _: &ClusterState) -> Result<Vec<String>> {
        Ok(Vec::new())
    }

    async fn import_details(
        &self,
        cluster: &ClusterState,
        region: &RegionState,
    ) -> Result<ClusterImport> {
        cluster::import_details(self, cluster, region).await
    }

    async fn delete_cluster(
        &self,
        anchor_id: &str,
        ownership_id: &OwnershipId,
        _: VolumePolicy,
    ) -> Result<()> {
        cluster::delete(self, anchor_id, ownership_id).await
    }

    async fn targets(&self, target_group_ids: &[String]) -> Result<BTreeMap<String, TargetHealth>> {
        targets::registered(self, target_group_ids).await
    }

    async fn set_own_targets(
        &self,
        target_group_ids: &[String],
        own: &[String],
        targets: &[String],
    ) -> Result<()> {
        targets::set_own_targets(self, target_group_ids, own, targets).await
    }

    async fn set_targets(&self, target_group_ids: &[String], machine_ids: &[String]) -> Result<()> {
        targets::set_targets(self, target_group_ids, machine_ids).await
    }

    /// Nodes reach the load balancer within their network.
    async fn allow_nodes(&self, _: &ClusterState, _: &[Ipv4Addr]) -> Result<()> {
        Ok(())
    }

    /// All containers in a network can reach each other.
    async fn allow_ingress(&self, _: &ClusterState, _: &RegionState, _: bool) -> Result<()> {
        Ok(())
    }
}

#[async_trait]
impl UserDataApi for Docker {
    fn check_user_data(&self, user_data: &[u8]) -> std::result::Result<(), UserDataTooLarge> {
        machine_container::check_user_data(user_data)
    }

    async fn user_data(&self, machine_id: &str) -> Result<Option<Zeroizing<Vec<u8>>>> {
        machines::user_data(self, machine_id).await
    }

    /// Hiding the user data would not help: whoever can inspect a container can also read its
    /// disks.
    async fn hide_user_data(&self, _: &str) -> Result<()> {
        Ok(())
    }
}

#[async_trait]
impl MachineApi for Docker {
    async fn machine_type(&self, name: &str) -> Result<Option<MachineType>> {
        machine_types::machine_type(self, name).await
    }

    async fn image(
        &self,
        talos_version: &str,
        architecture: &str,
        image_id: Option<&str>,
    ) -> Result<Image> {
        images::talos_image(self, talos_version, architecture, image_id).await
    }

    async fn machines(&self, cluster_anchor_id: &str) -> Result<Vec<Machine>> {
        machines::list(self, cluster_anchor_id, CACHED).await
    }

    async fn create_machine(&self, cluster: &ClusterRef, spec: &MachineSpec) -> Result<Machine> {
        Box::pin(machines::create(self, cluster, spec)).await
    }

    /// The labels of a container cannot change, so the list has every machine.
    async fn find_machine(
        &self,
        cluster_anchor_id: &str,
        machine_id: &str,
        _: &Tags,
    ) -> Result<Option<Machine>> {
        let machines = self.machines(cluster_anchor_id).await?;
        Ok(machines
            .into_iter()
            .find(|machine| machine.id == machine_id))
    }

    async fn restore_machine(&self, cluster_anchor_id: &str, machine: &Machine) -> Result<()> {
        let Some(current) = self
            .find_machine(cluster_anchor_id, &machine.id, &machine.tags)
            .await?
        else {
            return Ok(());
        };
        for (key, value) in &machine.tags {
            if current.tags.get(key) != Some(value) {
                machines::tag(self, &machine.id, key, value).await?;
            }
        }
        Ok(())
    }

    async fn tag_machine(&self, machine_id: &str, key: &str, value: &str) -> Result<()> {
        machines::tag(self, machine_id, key, value).await
    }

    async fn terminate_machines(&self, machine_ids: &[String]) -> Result<()> {
        cluster::terminate(self, machine_ids).await
    }
}

#[async_trait]
impl ContainerHostApi for Docker {
    async fn shared_memory_mib(&self) -> Result<u64> {
        Ok(self.engine().facts().await?.memory_mib)
    }

    async fn check_kubernetes(&self, minor: u16) -> Result<()> {
        self.engine().facts().await?.check_kubernetes(minor)
    }

    async fn fetch_image(&self, image_id: &str) -> Result<()> {
        images::pull_once(self, image_id).await
    }

    async fn rebuild_machine(
        &self,
        cluster: &ClusterRef,
        machine_id: &str,
        spec: &MachineSpec,
    ) -> Result<Machine> {
        Box::pin(machines::rebuild(self, cluster, machine_id, spec)).await
    }

    async fn restart_machine(&self, machine_id: &str) -> Result<()> {
        containers::restart(self, machine_id).await
    }

    async fn watch_machines(&self, machine_ids: &[String]) -> Error {
        machines::watch(self, machine_ids).await
    }
}

#[async_trait]
impl ObjectApi for Docker {
    async fn bucket(&self, name: &str, _owner: Option<&str>) -> Result<Box<dyn Bucket>> {
        clouds::directory_bucket::open(name).await
    }
}

#[async_trait]
impl BackupApi for Docker {
    async fn apply_backup(
        &self,
        spec: &BackupSpec,
        cx: &ApplyContext<'_, BackupState>,
    ) -> Result<BackupState> {
        backup::apply(self, spec, cx).await
    }

    async fn read_backup(&self, anchor_id: &str) -> Result<Option<BackupState>> {
        backup::read(self, anchor_id, CACHED).await
    }

    async fn delete_backup(
        &self,
        anchor_id: &str,
        ownership_id: &OwnershipId,
        force: bool,
    ) -> Result<()> {
        backup::delete(self, anchor_id, ownership_id, force).await
    }
}
