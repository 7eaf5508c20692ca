//! Amazon Web Services.
//!
//! A region is a VPC with a subnet per zone, an ingress network load balancer and a Route 53
//! record. A cluster is a security group, an API network load balancer and EC2 instances. A backup
//! store is an S3 bucket with a replica.
//!
//! Start reading in [`region`], [`cluster`] and [`backup`]. They use, from top to bottom:
//! [`anchors`], [`inventory`], [`call`] and [`client`].
//!
//! A repeated call must not create duplicates. What prevents them depends on the object:
//! - Load balancers, target groups and roles have unique names with a hash of the anchor's ID.
//!   Names of security groups are unique in the VPC, those of buckets worldwide.
//! - Subnets have a unique CIDR block.
//! - Instances have a client token, health checks a caller reference.
//! - AMIs, Auto Scaling groups and launch templates have a unique name.
//! - VPCs, internet gateways, route tables and Elastic IP addresses have nothing of the kind. Their
//!   duplicates are deleted.
//! - NAT gateways and VPC endpoints are looked up in their subnet or VPC first.

mod anchors;
mod backup;
mod bucket;
mod bucket_content;
mod caches;
mod call;
mod client;
mod cluster;
mod cluster_secrets;
mod concurrency;
mod error_codes;
mod failure;
mod iam_role;
mod identity;
mod integration;
mod inventory;
mod load_balancer;
mod missing_credentials;
mod naming;
mod objects;
mod region;
mod s3_client;
mod s3_endpoint;
mod sdk;
mod secrets;
mod security_group;
mod security_rule;
mod tags;
mod token_issuer;
mod user_tags;

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::SystemTime;

use clouds::aws::AwsSettings;
use clouds::{
    AnchorApi, AnchorResource, AnchorTag, ApplyContext, BackupApi, BackupSpec, BackupState, Bucket,
    Cloud, CloudRegion, ClusterApi, ClusterImport, ClusterRef, ClusterSpec, ClusterState,
    ConsumedQuotas, ContainerHostApi, Demand, DiskImageApi, DiskImageSource, DiskImageSpec, DnsApi,
    DnsSpec, DnsState, ExistingNetwork, ExistingNetworkApi, ExternalDnsApi, ExternalRecords,
    GroupApi, HomeApi, Image, IntegrationApi, LateIntegrationApi, Machine, MachineApi, MachineSpec,
    MachineType, NetworkCheck, ObjectApi, OwnershipId, QuotaApi, RegionApi, RegionSpec,
    RegionState, ResourceKind, Result, RootDisk, RootDiskApi, SecretApi, StatusCheckApi,
    TargetHealth, TokenIssuer, TokenIssuerApi, TokenIssuerSpec, Topology, UserDataApi,
    UserDataTooLarge, Volume, VolumePolicy,
};
use clouds_macros::async_trait;
use futures_util::future::BoxFuture;
use zeroize::Zeroizing;

use self::client::Aws;
use self::inventory::CACHED;

/// Returns a client for a region of AWS. Its first call gets the credentials.
///
/// # Errors
///
/// [`clouds::Error::Settings`] if a setting is invalid.
pub fn connect(
    provider_region: &str,
    settings: AwsSettings,
) -> BoxFuture<'_, Result<Arc<dyn Cloud>>> {
    // rustc generates code for a `pub async fn` even if nothing calls it. For the unit tests, that
    // would be the whole crate, and take two more minutes.
    Box::pin(async move { Ok(Arc::new(Aws::connect(provider_region, settings).await?) as _) })
}

#[async_trait]
impl Cloud for Aws {
    fn cloud_region(&self) -> &CloudRegion {
        Aws::cloud_region(self)
    }

    async fn account(&self) -> Result<String> {
        Ok(self.identity().await?.account.clone())
    }

    async fn caller(&self) -> Result<Option<String>> {
        self.caller_arn().await
    }

    fn cluster_secrets(&self) -> Option<&dyn clouds::ClusterSecretsApi> {
        Some(self)
    }

    fn existing_networks(&self) -> Option<&dyn ExistingNetworkApi> {
        Some(self)
    }

    fn dns(&self) -> Option<&dyn DnsApi> {
        Some(self)
    }

    fn external_dns(&self) -> Option<&dyn ExternalDnsApi> {
        Some(self)
    }

    fn integration(&self) -> Option<&dyn IntegrationApi> {
        Some(self)
    }

    fn late_integration(&self) -> Option<&dyn LateIntegrationApi> {
        Some(self)
    }

    fn token_issuers(&self) -> Option<&dyn TokenIssuerApi> {
        Some(self)
    }

    fn groups(&self) -> Option<&dyn GroupApi> {
        Some(self)
    }

    fn disk_images(&self) -> Option<&dyn DiskImageApi> {
        Some(self)
    }

    fn root_disks(&self) -> Option<&dyn RootDiskApi> {
        Some(self)
    }

    fn container_host(&self) -> Option<&dyn ContainerHostApi> {
        None
    }

    fn status_checks(&self) -> Option<&dyn StatusCheckApi> {
        Some(self)
    }

    fn quotas(&self) -> Option<&dyn QuotaApi> {
        Some(self)
    }

    fn home(&self) -> Option<&dyn HomeApi> {
        None
    }

    fn secrets(&self) -> Option<&dyn SecretApi> {
        Some(self)
    }
}

#[async_trait]
impl AnchorApi for Aws {
    async fn anchors(&self, kind: ResourceKind) -> Result<Vec<AnchorResource>> {
        match kind {
            ResourceKind::Region => anchors::regions(self, CACHED).await,
            ResourceKind::Cluster => anchors::clusters(self, CACHED).await,
            ResourceKind::Backup => anchors::backups(self).await,
        }
    }

    async fn anchor(&self, kind: ResourceKind, id: &str) -> Result<Option<AnchorResource>> {
        anchors::find(self, kind, id, CACHED).await
    }

    async fn tag_anchor(&self, anchor: &AnchorResource, tag: &AnchorTag) -> Result<()> {
        anchors::set_tag(self, anchor, tag).await
    }
}

#[async_trait]
impl RegionApi for Aws {
    async fn zones(&self) -> Result<Vec<String>> {
        self.caches()
            .zones
            .get_or_try_init(|| region::zones(self))
            .await
            .cloned()
    }

    async fn networks(&self) -> Result<Vec<(String, ipnet::Ipv4Net)>> {
        region::cidr_blocks(self).await
    }

    async fn apply_region(
        &self,
        spec: &RegionSpec,
        cx: &ApplyContext<'_, RegionState>,
    ) -> Result<RegionState> {
        Box::pin(region::apply(self, spec, cx)).await
    }

    async fn read_region(&self, anchor_id: &str) -> Result<Option<RegionState>> {
        region::read(self, anchor_id, CACHED).await
    }

    async fn delete_region(&self, anchor_id: &str, ownership_id: &OwnershipId) -> Result<()> {
        region::delete(self, anchor_id, ownership_id).await
    }
}

#[async_trait]
impl ExistingNetworkApi for Aws {
    async fn check_network(
        &self,
        network: &ExistingNetwork,
        topology: Topology,
    ) -> Result<NetworkCheck> {
        region::check(self, network, topology, CACHED).await
    }

    async fn free_subnet_addresses(
        &self,
        region: &AnchorResource,
    ) -> Result<BTreeMap<String, usize>> {
        region::free_subnet_addresses(self, region, CACHED).await
    }
}

#[async_trait]
impl ClusterApi for Aws {
    async fn apply_cluster(
        &self,
        spec: &ClusterSpec,
        cx: &ApplyContext<'_, ClusterState>,
    ) -> Result<ClusterState> {
        Box::pin(cluster::apply(self, spec, cx)).await
    }

    async fn read_cluster(&self, anchor_id: &str) -> Result<Option<ClusterState>> {
        cluster::read(self, anchor_id, CACHED).await
    }

    async fn api_address(&self, anchor: &AnchorResource) -> Result<Option<String>> {
        cluster::api_address(self, anchor).await
    }

    async fn cluster_drift(
        &self,
        spec: &ClusterSpec,
        cluster: &ClusterState,
    ) -> Result<Vec<String>> {
        Box::pin(cluster::drift(self, spec, cluster)).await
    }

    async fn import_details(
        &self,
        cluster: &ClusterState,
        region: &RegionState,
    ) -> Result<ClusterImport> {
        cluster::import::read(self, cluster, region, CACHED).await
    }

    async fn delete_cluster(
        &self,
        anchor_id: &str,
        ownership_id: &OwnershipId,
        volumes: VolumePolicy,
    ) -> Result<()> {
        Box::pin(cluster::delete(self, anchor_id, ownership_id, volumes)).await
    }

    async fn targets(&self, target_group_ids: &[String]) -> Result<BTreeMap<String, TargetHealth>> {
        load_balancer::registered(self, target_group_ids).await
    }

    async fn set_own_targets(
        &self,
        target_group_ids: &[String],
        own: &[String],
        targets: &[String],
    ) -> Result<()> {
        load_balancer::set_own_targets(self, target_group_ids, own, targets).await
    }

    async fn set_targets(&self, target_group_ids: &[String], machine_ids: &[String]) -> Result<()> {
        load_balancer::set_targets(self, target_group_ids, machine_ids).await
    }

    async fn allow_nodes(
        &self,
        cluster: &ClusterState,
        addresses: &[std::net::Ipv4Addr],
    ) -> Result<()> {
        cluster::allow_nodes(self, cluster, addresses).await
    }

    async fn allow_ingress(
        &self,
        cluster: &ClusterState,
        region: &RegionState,
        allow: bool,
    ) -> Result<()> {
        cluster::allow_ingress(self, cluster, region, allow).await
    }
}

#[async_trait]
impl IntegrationApi for Aws {
    fn provider_id(&self, machine: &Machine) -> String {
        format!("aws:///{}/{}", machine.zone, machine.id)
    }

    async fn check_cluster_id(&self, scope: &clouds::Scope, name: &str) -> Result<()> {
        integration::check_unique_id(self, scope, name).await
    }

    async fn volumes(&self, cluster_id: &str) -> Result<Vec<Volume>> {
        integration::volumes::list(self, cluster_id).await
    }

    async fn delete_volumes(&self, cluster_id: &str, ids: &[String]) -> Result<()> {
        let is_selected = |id: &String| ids.contains(id);
        integration::volumes::delete(self, cluster_id, is_selected)
            .await
            .map(drop)
    }
}

#[async_trait]
impl LateIntegrationApi for Aws {
    async fn record_previous_issuer(&self, cluster: &ClusterRef, url: &str) -> Result<()> {
        integration::record_previous_issuer(self, &cluster.anchor_id, url).await
    }
}

#[async_trait]
impl TokenIssuerApi for Aws {
    async fn allows_public_buckets(&self) -> Result<bool> {
        token_issuer::allows_public_buckets(self).await
    }

    async fn apply_token_issuer(
        &self,
        cluster: &ClusterRef,
        spec: &TokenIssuerSpec,
    ) -> Result<TokenIssuer> {
        Box::pin(token_issuer::apply(self, cluster, spec)).await
    }

    async fn token_issuer_drift(
        &self,
        cluster: &AnchorResource,
        keys: Option<&str>,
    ) -> Result<Vec<String>> {
        Box::pin(token_issuer::drift(self, cluster, keys)).await
    }
}

#[async_trait]
impl DnsApi for Aws {
    async fn check_dns_zone(&self, zone: &str) -> Result<()> {
        region::hosted_zone(self, zone).await.map(drop)
    }

    async fn dns_zone(&self, zone: &str) -> Result<clouds::DnsZone> {
        region::dns_zone(self, zone).await
    }
}

#[async_trait]
impl ExternalDnsApi for Aws {
    async fn apply_external_records(
        &self,
        records: &ExternalRecords,
        specs: &[DnsSpec],
        address: &str,
        tags: &tags::Tags,
    ) -> Result<()> {
        region::external_records::apply(self, records, specs, address, tags).await
    }

    async fn read_external_records(
        &self,
        records: &ExternalRecords,
        address: Option<&str>,
    ) -> Result<(Vec<DnsState>, Vec<String>)> {
        region::external_records::read(self, records, address).await
    }

    async fn delete_external_records(&self, records: &ExternalRecords) -> Result<()> {
        region::external_records::delete(self, records).await
    }
}

#[async_trait]
impl UserDataApi for Aws {
    fn check_user_data(&self, user_data: &[u8]) -> std::result::Result<(), UserDataTooLarge> {
        cluster::user_data::compress(user_data).map(drop)
    }

    async fn user_data(&self, machine_id: &str) -> Result<Option<Zeroizing<Vec<u8>>>> {
        cluster::user_data::read(self, machine_id).await
    }

    /// The user data of a running instance cannot change.
    async fn hide_user_data(&self, _: &str) -> Result<()> {
        Ok(())
    }
}

#[async_trait]
impl MachineApi for Aws {
    async fn machine_type(&self, name: &str) -> Result<Option<MachineType>> {
        cluster::machine_types::machine_type(self, name).await
    }

    async fn image(
        &self,
        talos_version: &str,
        architecture: &str,
        image_id: Option<&str>,
    ) -> Result<Image> {
        cluster::images::image(self, talos_version, architecture, image_id).await
    }

    async fn machines(&self, cluster_anchor_id: &str) -> Result<Vec<Machine>> {
        cluster::machines::list(self, cluster_anchor_id, CACHED).await
    }

    async fn create_machine(&self, cluster: &ClusterRef, spec: &MachineSpec) -> Result<Machine> {
        cluster::machines::create(self, cluster, spec).await
    }

    async fn find_machine(
        &self,
        cluster_anchor_id: &str,
        machine_id: &str,
        tags: &tags::Tags,
    ) -> Result<Option<Machine>> {
        cluster::machines::find(self, cluster_anchor_id, machine_id, tags).await
    }

    async fn restore_machine(&self, cluster_anchor_id: &str, machine: &Machine) -> Result<()> {
        cluster::machines::restore(self, cluster_anchor_id, machine).await
    }

    async fn tag_machine(&self, machine_id: &str, key: &str, value: &str) -> Result<()> {
        cluster::machines::tag(self, machine_id, key, value).await
    }

    async fn terminate_machines(&self, machine_ids: &[String]) -> Result<()> {
        cluster::machines::terminate(self, machine_ids).await
    }
}

#[async_trait]
impl RootDiskApi for Aws {
    async fn change_disk(&self, machine_id: &str, disk: &RootDisk) -> Result<bool> {
        cluster::disks::change(self, machine_id, disk).await
    }
}

#[async_trait]
impl StatusCheckApi for Aws {
    async fn impaired_machines(&self) -> Result<BTreeMap<String, SystemTime>> {
        cluster::health::impaired(self, CACHED)
            .await
            .map(|impaired| BTreeMap::clone(&impaired))
    }
}

#[async_trait]
impl QuotaApi for Aws {
    async fn consumed_quotas(&self, demand: &Demand) -> Result<ConsumedQuotas> {
        cluster::quota::consumed(self, demand).await
    }

    async fn firewall_rule_quota(&self) -> Result<Option<usize>> {
        cluster::quota::of_rules(self).await
    }
}

#[async_trait]
impl DiskImageApi for Aws {
    async fn upload_image(
        &self,
        cluster: &ClusterRef,
        spec: &DiskImageSpec,
        source: &dyn DiskImageSource,
    ) -> Result<Image> {
        cluster::disk_images::ensure(self, cluster, spec, source).await
    }

    async fn uploaded_images(&self, cluster: &ClusterRef) -> Result<Vec<String>> {
        cluster::disk_images::list(self, &cluster.scope, &cluster.name).await
    }

    async fn delete_unused_images(&self, cluster: &ClusterRef) -> Result<()> {
        cluster::disk_images::delete_unused(self, cluster).await?;
        cluster::user_data::delete_unused_copies(self, &cluster.anchor_id).await
    }
}

#[async_trait]
impl ObjectApi for Aws {
    async fn bucket(&self, name: &str, owner: Option<&str>) -> Result<Box<dyn Bucket>> {
        Ok(Box::new(objects::find(self, name, owner).await?))
    }
}

#[async_trait]
impl BackupApi for Aws {
    async fn apply_backup(
        &self,
        spec: &BackupSpec,
        cx: &ApplyContext<'_, BackupState>,
    ) -> Result<BackupState> {
        backup::apply(self, spec, cx).await
    }

    async fn read_backup(&self, anchor_id: &str) -> Result<Option<BackupState>> {
        backup::read(self, anchor_id).await
    }

    async fn delete_backup(
        &self,
        anchor_id: &str,
        ownership_id: &OwnershipId,
        force: bool,
    ) -> Result<()> {
        backup::delete(self, anchor_id, ownership_id, force).await
    }

    async fn possible_replicas(&self) -> Result<Vec<String>> {
        bucket::list(self, self.region(), None).await
    }
}
