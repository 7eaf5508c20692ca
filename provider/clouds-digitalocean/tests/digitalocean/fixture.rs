//! A sandbox, and a deployment that is applied as the provider does it.

use std::collections::BTreeMap;
use std::sync::Arc;

use clouds::digitalocean::DigitalOceanSettings;
use clouds::{
    AnchorResource, AnchorTag, ApplyContext, BackupSpec, BackupState, Cloud, ClusterRef,
    ClusterSpec, ClusterState, DiskImage, DiskImageSource, DiskImageSpec, DnsSpec, Machine,
    MachineRole, MachineSpec, NetworkSpec, OwnershipId, ProviderType, RegionSpec, RegionState,
    ResourceKind, Result, RootDisk, Scope, Topology, VolumePolicy,
};
use clouds_macros::async_trait;
use futures_util::FutureExt as _;
use ipnet::Ipv4Net;
use sandbox_digitalocean::{Config, Sandbox};
use serde_json::Value as Json;
use test_support::versions::TALOS;

pub(crate) const BUCKET: &str = "test-backup";

pub(crate) async fn start() -> Sandbox {
    Sandbox::start(Config {
        runs_nodes: false,
        ..Config::default()
    })
    .await
    .unwrap()
}

pub(crate) fn settings(sandbox: &Sandbox) -> DigitalOceanSettings {
    let mut env = BTreeMap::from_iter(sandbox.env());
    DigitalOceanSettings {
        token: env.remove("DIGITALOCEAN_TOKEN").map(Into::into),
        spaces_access_id: env.remove("SPACES_ACCESS_KEY_ID"),
        spaces_secret_key: env.remove("SPACES_SECRET_ACCESS_KEY").map(Into::into),
        api_endpoint: env.remove("DIGITALOCEAN_API_URL"),
        spaces_endpoint: env.remove("SPACES_ENDPOINT_URL"),
        http_retry_wait_min: Some(0.1),
        deregistration_delay: Some(0.0),
        ..DigitalOceanSettings::default()
    }
}

/// Returns the objects of a kind, such as `droplets`.
pub(crate) fn list(sandbox: &Sandbox, kind: &str) -> Json {
    sandbox
        .call("GET", &format!("/v2/{kind}"), &Json::Null)
        .unwrap()[kind]
        .take()
}

/// Asserts that exactly what [`Run::apply`] creates exists.
#[track_caller]
pub(crate) fn assert_complete(sandbox: &Sandbox) {
    let mut kinds: Vec<String> = sandbox
        .inventory()
        .into_iter()
        .map(|object| object.kind)
        .filter(|kind| kind != "tag")
        .collect();
    kinds.sort();
    assert_eq!(
        kinds.join(" "),
        "bucket bucket bucket domain-record droplet firewall image load-balancer load-balancer ssh-key \
         vpc"
    );
}

pub(crate) async fn destroy(sandbox: &Sandbox) {
    Run::new(sandbox).destroy().await.unwrap();
    assert_eq!(sandbox.inventory(), []);
}

fn scope() -> Scope {
    Scope {
        environment: "test".to_owned(),
        region: "nyc1".to_owned(),
    }
}

/// One process of the provider, and its configuration.
pub(crate) struct Run {
    pub(crate) cloud: Arc<dyn Cloud>,
    pub(crate) owner: OwnershipId,
    pub(crate) cidrs: Vec<Ipv4Net>,
    pub(crate) record: &'static str,
    pub(crate) user_data: &'static str,
    pub(crate) tags: BTreeMap<String, String>,
}

impl Run {
    pub(crate) fn new(sandbox: &Sandbox) -> Self {
        // With all credentials, it sends no request.
        let cloud = clouds_digitalocean::connect("nyc1", settings(sandbox)).now_or_never();
        Self {
            cloud: cloud.unwrap().unwrap(),
            owner: OwnershipId::random(),
            cidrs: vec!["192.0.2.0/24".parse().unwrap()],
            record: "api",
            user_data: "secrets",
            tags: BTreeMap::new(),
        }
    }

    async fn adopt(&self, kind: ResourceKind) -> Result<Option<AnchorResource>> {
        let Some(anchor) = self.cloud.anchors(kind).await?.pop() else {
            return Ok(None);
        };
        self.cloud
            .tag_anchor(&anchor, &AnchorTag::Owner(self.owner.clone()))
            .await?;
        Ok(Some(anchor))
    }

    pub(crate) async fn region(&self) -> Result<RegionState> {
        let spec = RegionSpec {
            scope: scope(),
            // The block that the sandbox would give the default VPC.
            network: NetworkSpec::New("10.116.0.0/16".parse().unwrap()),
            topology: Topology::Public,
            single_nat_gateway: false,
            public_ingress: true,
            zones: Vec::new(),
            ingress_sizing: clouds::BalancerSizing::default(),
            ingress_allowed_cidrs: self.cidrs.clone(),
            ingress_proxy_protocol: false,
            dns: vec![DnsSpec {
                zone: "inferadb.com".to_owned(),
                record: self.record.to_owned(),
                failover: None,
                health_check: None,
            }],
            ports: BTreeMap::new(),
            tags: self.tags.clone(),
        };
        self.cloud
            .apply_region(
                &spec,
                &ApplyContext::new(
                    &self.owner,
                    self.adopt(ResourceKind::Region).await?.as_ref(),
                ),
            )
            .await
    }

    pub(crate) async fn backup(&self) -> Result<BackupState> {
        let spec = BackupSpec {
            scope: scope(),
            name: BUCKET.to_owned(),
            noncurrent_days: 7,
            lock_mode: clouds::LockMode::Governance,
            abort_incomplete_days: 3,
            second_region: None,
            archive_after_days: None,
            retention_days: Some(90),
            replica: None,
            tags: self.tags.clone(),
        };
        self.cloud
            .apply_backup(
                &spec,
                &ApplyContext::new(
                    &self.owner,
                    self.adopt(ResourceKind::Backup).await?.as_ref(),
                ),
            )
            .await
    }

    async fn cluster(&self, region: &RegionState) -> Result<ClusterState> {
        let spec = ClusterSpec {
            scope: scope(),
            name: "demo".to_owned(),
            region: region.clone(),
            public_api: true,
            kubernetes_api_allowed_cidrs: self.cidrs.clone(),
            firewall_rules: clouds::FirewallRules::new(),
            talos_api_allowed_cidrs: self.cidrs.clone(),
            integration: None,
            tags: self.tags.clone(),
        };
        self.cloud
            .apply_cluster(
                &spec,
                &ApplyContext::new(
                    &self.owner,
                    self.adopt(ResourceKind::Cluster).await?.as_ref(),
                ),
            )
            .await
    }

    pub(crate) async fn machine(
        &self,
        region: &RegionState,
        cluster: &ClusterState,
        index: u32,
    ) -> Result<Machine> {
        let cluster = ClusterRef {
            scope: scope(),
            name: "demo".to_owned(),
            anchor_id: cluster.anchor_id.clone(),
        };
        let schematic = ProviderType::DigitalOcean
            .descriptor()
            .imported_schematic()
            .unwrap()
            .to_owned();
        let source = Url(format!(
            "https://factory.talos.dev/image/{schematic}/{TALOS}/digital-ocean-amd64.raw.gz"
        ));
        let image = DiskImageSpec {
            schematic,
            talos_version: TALOS.to_owned(),
            architecture: "amd64".to_owned(),
            tags: BTreeMap::new(),
        };
        let spec = MachineSpec {
            role: MachineRole::ControlPlane,
            pool: String::new(),
            index,
            replaces: None,
            machine_type: "s-2vcpu-4gb".to_owned(),
            zone: region.subnets[0].zone.clone(),
            subnet_id: region.subnets[0].id.clone(),
            public_address: true,
            image_id: self
                .cloud
                .disk_images()
                .unwrap()
                .upload_image(&cluster, &image, &source)
                .await?
                .id,
            root_disk: RootDisk {
                size_gib: 50,
                volume_type: String::new(),
                encryption_key: None,
            },
            user_data: self.user_data.as_bytes().to_vec().into(),
            temporary_config: None,
            bundle_fingerprint: "0123".to_owned(),
            identity: None,
            tags: self.tags.clone(),
        };
        self.cloud.create_machine(&cluster, &spec).await
    }

    pub(crate) async fn apply(&self) -> Result<(RegionState, ClusterState, Machine)> {
        let region = self.region().await?;
        self.backup().await?;
        let cluster = self.cluster(&region).await?;
        let machine = self.machine(&region, &cluster, 0).await?;
        self.cloud
            .allow_nodes(&cluster, machine.public_ip.as_slice())
            .await?;
        self.cloud
            .set_targets(
                &cluster.api_target_group_ids,
                std::slice::from_ref(&machine.id),
            )
            .await?;
        self.cloud.allow_ingress(&cluster, &region, true).await?;
        Ok((region, cluster, machine))
    }

    pub(crate) async fn destroy(&self) -> Result<()> {
        if let Some(anchor) = self.adopt(ResourceKind::Cluster).await? {
            self.cloud
                .delete_cluster(&anchor.id, &self.owner, VolumePolicy::Retain)
                .await?;
        }
        if let Some(anchor) = self.adopt(ResourceKind::Backup).await? {
            self.cloud
                .delete_backup(&anchor.id, &self.owner, true)
                .await?;
        }
        if let Some(anchor) = self.adopt(ResourceKind::Region).await? {
            self.cloud.delete_region(&anchor.id, &self.owner).await?;
        }
        Ok(())
    }
}

struct Url(String);

#[async_trait]
impl DiskImageSource for Url {
    async fn open(&self) -> std::result::Result<DiskImage, String> {
        Err("the cloud must download the image".to_owned())
    }

    async fn url(&self) -> std::result::Result<String, String> {
        Ok(self.0.clone())
    }
}
