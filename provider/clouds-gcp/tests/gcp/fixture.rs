//! A sandbox, and a deployment that is applied as the provider does it.

use std::collections::BTreeMap;
use std::sync::Arc;

use clouds::gcp::GcpSettings;
use clouds::{
    AnchorResource, AnchorTag, ApplyContext, BackupSpec, BackupState, Cloud, ClusterRef,
    ClusterSpec, ClusterState, DiskImage, DiskImageSource, DiskImageSpec, DnsSpec, GroupSize,
    GroupSpec, IntegrationSpec, Machine, MachineRole, MachineSpec, NetworkSpec, NodeTemplate,
    OwnershipId, ProviderType, RegionSpec, RegionState, ResourceKind, Result, RootDisk, Scope,
    Spot, TokenIssuerSpec, Topology, VolumePolicy,
};
use clouds_macros::async_trait;
use ipnet::Ipv4Net;
use sandbox_gcp::{Config, Sandbox};
use serde_json::{Value as Json, json};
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

pub(crate) fn settings(sandbox: &Sandbox) -> GcpSettings {
    let mut env = BTreeMap::from_iter(sandbox.env());
    GcpSettings {
        project: env.remove("GOOGLE_PROJECT"),
        access_token: env.remove("GOOGLE_OAUTH_ACCESS_TOKEN").map(Into::into),
        compute_custom_endpoint: env.remove("GOOGLE_COMPUTE_CUSTOM_ENDPOINT"),
        storage_custom_endpoint: env.remove("GOOGLE_STORAGE_CUSTOM_ENDPOINT"),
        dns_custom_endpoint: env.remove("GOOGLE_DNS_CUSTOM_ENDPOINT"),
        secret_manager_custom_endpoint: env.remove("GOOGLE_SECRET_MANAGER_CUSTOM_ENDPOINT"),
        iam_beta_custom_endpoint: env.remove("GOOGLE_IAM_BETA_CUSTOM_ENDPOINT"),
        resource_manager_custom_endpoint: env.remove("GOOGLE_RESOURCE_MANAGER_CUSTOM_ENDPOINT"),
        ..GcpSettings::default()
    }
}

/// Returns an object. A relative path is one of Compute Engine.
pub(crate) fn get(sandbox: &Sandbox, path: &str) -> Json {
    sandbox.call("GET", path, &Json::Null).unwrap()
}

/// Returns the number of objects of each kind.
pub(crate) fn counts(sandbox: &Sandbox) -> BTreeMap<String, usize> {
    let mut counts = BTreeMap::new();
    for object in sandbox.inventory() {
        *counts.entry(object.kind).or_default() += 1;
    }
    counts
}

pub(crate) async fn destroy(sandbox: &Sandbox) {
    Run::new(sandbox).destroy().await.unwrap();
    assert_eq!(sandbox.inventory(), []);
    assert_eq!(sandbox.violations(), Vec::<String>::new());
    crate::permissions::assert_allowed(sandbox);
}

pub(crate) fn cluster_ref() -> ClusterRef {
    ClusterRef {
        scope: scope(),
        name: "demo".to_owned(),
        anchor_id: "test-nyc1-demo".to_owned(),
    }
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
    pub(crate) topology: Topology,
    pub(crate) public_ingress: bool,
    pub(crate) proxy_protocol: bool,
    pub(crate) second_region: Option<&'static str>,
    pub(crate) key_id: &'static str,
    image_factory: String,
    pub(crate) user_data: &'static str,
    pub(crate) tags: BTreeMap<String, String>,
}

impl Run {
    pub(crate) fn new(sandbox: &Sandbox) -> Self {
        let cloud = clouds_gcp::connect("us-east4", &settings(sandbox)).unwrap();
        Self {
            cloud,
            owner: OwnershipId::random(),
            cidrs: vec![
                "10.116.0.0/16".parse().unwrap(),
                "192.0.2.0/24".parse().unwrap(),
            ],
            topology: Topology::Public,
            public_ingress: true,
            proxy_protocol: false,
            second_region: None,
            key_id: "first",
            image_factory: sandbox.image_factory(),
            user_data: "secrets",
            tags: [("team".to_owned(), "a".to_owned())].into(),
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

    pub(crate) fn region_spec(&self) -> RegionSpec {
        RegionSpec {
            scope: scope(),
            network: NetworkSpec::New("10.116.0.0/16".parse().unwrap()),
            topology: self.topology,
            single_nat_gateway: false,
            public_ingress: self.public_ingress,
            zones: Vec::new(),
            ingress_sizing: clouds::BalancerSizing::default(),
            ingress_allowed_cidrs: self.cidrs.clone(),
            ingress_proxy_protocol: self.proxy_protocol,
            dns: vec![DnsSpec {
                zone: "inferadb.com".to_owned(),
                record: "api".to_owned(),
                failover: None,
                health_check: None,
            }],
            ports: BTreeMap::new(),
            tags: self.tags.clone(),
        }
    }

    pub(crate) async fn region(&self) -> Result<RegionState> {
        let spec = self.region_spec();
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
            second_region: self.second_region.map(str::to_owned),
            archive_after_days: Some(30),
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
            integration: Some(IntegrationSpec::default()),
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

    pub(crate) async fn machine_spec(&self, region: &RegionState) -> Result<MachineSpec> {
        let schematic = ProviderType::Gcp
            .descriptor()
            .imported_schematic()
            .unwrap()
            .to_owned();
        let source = Url(format!(
            "http://{}/image/{schematic}/{TALOS}/gcp-amd64.raw.tar.gz",
            self.image_factory
        ));
        let image = DiskImageSpec {
            schematic,
            talos_version: TALOS.to_owned(),
            architecture: "amd64".to_owned(),
            tags: BTreeMap::new(),
        };
        Ok(MachineSpec {
            role: MachineRole::ControlPlane,
            pool: String::new(),
            index: 0,
            replaces: None,
            machine_type: "e2-medium".to_owned(),
            zone: region.subnets[0].zone.clone(),
            subnet_id: region.subnets[0].id.clone(),
            public_address: self.topology == Topology::Public,
            image_id: self
                .cloud
                .disk_images()
                .unwrap()
                .upload_image(&cluster_ref(), &image, &source)
                .await?
                .id,
            root_disk: RootDisk {
                size_gib: 50,
                volume_type: "pd-balanced".to_owned(),
                encryption_key: None,
            },
            user_data: self.user_data.as_bytes().to_vec().into(),
            temporary_config: None,
            bundle_fingerprint: "0123".to_owned(),
            identity: None,
            tags: self.tags.clone(),
        })
    }

    pub(crate) async fn group_spec(&self, region: &RegionState) -> Result<GroupSpec> {
        let machine = MachineSpec {
            role: MachineRole::Worker,
            pool: "spot".to_owned(),
            ..self.machine_spec(region).await?
        };
        Ok(GroupSpec {
            revision: "1".to_owned(),
            pool_zones: vec![machine.zone.clone()],
            machine_types: vec![machine.machine_type.clone()],
            machine,
            size: GroupSize { min: 0, max: 3 },
            initial_size: 0,
            spot: Some(Spot {
                on_demand_base: 0,
                max_price: None,
            }),
            node_template: Some(NodeTemplate {
                labels: self.tags.clone(),
                taints: vec!["spot:NoSchedule".to_owned()],
            }),
            target_group_ids: region.ingress.clone().unwrap().target_group_ids,
            role: None,
        })
    }

    pub(crate) fn keys(&self) -> String {
        json!({ "keys": [{ "kty": "RSA", "alg": "RS256", "use": "sig", "kid": self.key_id, "n": "AQAB", "e": "AQAB" }] })
            .to_string()
    }

    /// Returns the out-of-band changes.
    pub(crate) async fn drift(&self) -> Vec<String> {
        let cloud = &self.cloud;
        let id = &cluster_ref().anchor_id;
        let anchor = cloud
            .anchor(ResourceKind::Cluster, id)
            .await
            .unwrap()
            .unwrap();
        let mut drift = cloud
            .read_region("test-nyc1-us-east4")
            .await
            .unwrap()
            .unwrap()
            .drift;
        drift.extend(cloud.read_cluster(id).await.unwrap().unwrap().drift);
        drift.extend(
            cloud
                .token_issuers()
                .unwrap()
                .token_issuer_drift(&anchor, Some(&self.keys()))
                .await
                .unwrap(),
        );
        drift
    }

    pub(crate) async fn apply(&self) -> Result<(RegionState, ClusterState, Machine)> {
        let region = self.region().await?;
        self.backup().await?;
        let cluster = self.cluster(&region).await?;
        let issuer = TokenIssuerSpec {
            url: None,
            keys: self.keys(),
            tags: self.tags.clone(),
        };
        self.cloud
            .token_issuers()
            .unwrap()
            .apply_token_issuer(&cluster_ref(), &issuer)
            .await?;
        let identity = cluster
            .integration
            .clone()
            .map(|integration| integration.control_plane_identity.name);
        let machine = self
            .cloud
            .create_machine(
                &cluster_ref(),
                &MachineSpec {
                    identity,
                    ..self.machine_spec(&region).await?
                },
            )
            .await?;
        self.cloud.hide_user_data(&machine.id).await?;
        self.cloud
            .groups()
            .unwrap()
            .apply_group(&cluster_ref(), &self.group_spec(&region).await?)
            .await?;
        self.cloud
            .allow_nodes(
                &cluster,
                &[machine.public_ip.as_slice(), &region.nat_addresses].concat(),
            )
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
                .delete_cluster(&anchor.id, &self.owner, VolumePolicy::Delete)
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
        let image = reqwest::get(&self.0)
            .await
            .unwrap()
            .error_for_status()
            .unwrap()
            .bytes()
            .await
            .unwrap();
        Ok(Box::pin(futures_util::stream::iter([Ok(image)])))
    }

    async fn url(&self) -> std::result::Result<String, String> {
        Err("Google downloads nothing".to_owned())
    }
}
