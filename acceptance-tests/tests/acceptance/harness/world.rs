//! The cloud of a test, and assertions about it.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use sandbox::ledger::{Call, Ledger, Outcome, Plane};
use sandbox::nodes::{NodeHost, Timing};
use sandbox::{DiskImageSize, Object, Sandbox, SandboxConfig, Site, digitalocean, gcp};
use terraform_driver::workspace::Install;
use terraform_driver::{Kind, Tool, Workspace};
use test_support::versions::PREVIOUS_TALOS;

use super::cloud::Cloud;
use super::configuration::Configuration;
use super::engine::{Engine, required};

/// Label of containers with their address in the region's network.
const ADDRESS: &str = "inferadb.com/address";
/// The only CA that the provider trusts in the sandbox. It has signed nothing. Reading the system's
/// CAs takes a debug build 0.1 s each time.
pub(crate) const TRUSTED_CA: &str = concat!(
    env!("CARGO_MANIFEST_DIR"),
    "/acceptance/harness/unused-ca.crt"
);
/// Timeout of Terraform commands with real nodes, which pull images.
const REAL_NODES: Duration = Duration::from_mins(30);

/// A cloud with nodes for one test. It is deleted when the value is dropped.
pub(crate) struct World {
    stage: Stage,
    /// Whether Terraform gets the credentials of all clouds in the sandbox of AWS.
    has_all_clouds: bool,
}

enum Stage {
    Aws(Sandbox),
    DigitalOcean(digitalocean::Sandbox),
    Docker(Engine),
    Gcp(gcp::Sandbox),
}

/// The existing cloud resources.
#[derive(Clone, Debug)]
pub(crate) struct Inventory(pub(crate) Vec<Object>);

pub(crate) fn tool(kind: Kind) -> Tool {
    Tool::find(kind).unwrap()
}

impl World {
    fn new(stage: Stage) -> Self {
        Self {
            stage,
            has_all_clouds: false,
        }
    }

    /// Starts AWS, DigitalOcean and Google Cloud. Configurations default to AWS.
    pub(crate) async fn start_on_all_clouds() -> Self {
        Self {
            has_all_clouds: true,
            ..Self::start().await
        }
    }

    /// Starts a sandbox of AWS with this configuration.
    pub(crate) async fn start_with(config: SandboxConfig) -> Self {
        assert_eq!(Cloud::selected(), Cloud::Aws, "the test must say `aws`");
        Self::new(Stage::Aws(Sandbox::start(config).await.unwrap()))
    }

    /// Uses a DigitalOcean that the test has started.
    pub(crate) fn of_digitalocean(cloud: digitalocean::Sandbox) -> Self {
        Self::new(Stage::DigitalOcean(cloud))
    }

    /// Starts the cloud of the running test.
    pub(crate) async fn start() -> Self {
        Self::start_as(None).await
    }

    /// Starts the cloud of the running test as the sandbox with this number, which determines its
    /// addresses. `None` takes the first free number. A Docker engine has its own numbers.
    pub(crate) async fn start_as(number: Option<u8>) -> Self {
        let disk_images = DiskImageSize::Small;
        let site = async || {
            let site = Site::start(number, Ledger::new(), &Timing::default(), disk_images).await;
            let site = site.unwrap();
            (Some(site.network()), site)
        };
        match Cloud::selected() {
            Cloud::Aws => {
                Self::start_with(SandboxConfig {
                    number,
                    disk_images,
                    ..SandboxConfig::default()
                })
                .await
            }
            Cloud::DigitalOcean => {
                let (network, site) = site().await;
                let config = digitalocean::Config::default();
                let cloud = digitalocean::Sandbox::start_at(site, config, network).await;
                Self::of_digitalocean(cloud.unwrap())
            }
            Cloud::Gcp => {
                test_support::tool("google-discovery", "google-discovery");
                let (network, site) = site().await;
                let cloud = gcp::Sandbox::start_at(site, gcp::Config::default(), network).await;
                Self::new(Stage::Gcp(cloud.unwrap()))
            }
            Cloud::Docker => Self::new(Stage::Docker(Engine::open())),
        }
    }

    /// Connects to the Docker engine. Also returns a cluster before and after an upgrade from
    /// [`PREVIOUS_TALOS`].
    pub(crate) async fn before_a_talos_upgrade_on_docker() -> (Self, Configuration, Configuration) {
        let world = Self::start().await;
        let after = world.cluster();
        let before = after.clone().with_cluster(|it| {
            it.talos_version = PREVIOUS_TALOS.to_owned();
            it.image = Some(required("INFERADB_TEST_OLDER_TALOS_IMAGE"));
        });
        (world, before, after)
    }

    /// Returns the sandbox of AWS. Panics on other clouds.
    pub(crate) fn aws(&self) -> &Sandbox {
        match &self.stage {
            Stage::Aws(sandbox) => sandbox,
            _ => panic!("this test is not for AWS"),
        }
    }

    /// Returns the cloud that configurations default to.
    pub(crate) fn cloud(&self) -> Cloud {
        match self.stage {
            Stage::Aws(_) => Cloud::Aws,
            Stage::DigitalOcean(_) => Cloud::DigitalOcean,
            Stage::Docker(_) => Cloud::Docker,
            Stage::Gcp(_) => Cloud::Gcp,
        }
    }

    /// Returns Google Cloud. Panics if it does not run.
    pub(crate) fn gcp(&self) -> &gcp::Sandbox {
        if let Stage::Gcp(sandbox) = &self.stage {
            sandbox
        } else {
            self.aws().gcp()
        }
    }

    /// Returns DigitalOcean. Panics if it does not run.
    pub(crate) fn digitalocean(&self) -> &digitalocean::Sandbox {
        if let Stage::DigitalOcean(sandbox) = &self.stage {
            sandbox
        } else {
            self.aws().digitalocean()
        }
    }

    /// Returns the Docker engine. Panics on other clouds.
    pub(crate) fn docker(&self) -> &Engine {
        match &self.stage {
            Stage::Docker(engine) => engine,
            _ => panic!("this test is for Docker"),
        }
    }

    pub(crate) fn ledger(&self) -> &Ledger {
        match &self.stage {
            Stage::Aws(sandbox) => sandbox.ledger(),
            Stage::DigitalOcean(sandbox) => sandbox.ledger(),
            Stage::Gcp(sandbox) => sandbox.ledger(),
            Stage::Docker(engine) => engine.way.ledger(),
        }
    }

    /// Returns the simulated nodes, or `None` for real nodes.
    pub(crate) fn nodes(&self) -> Option<&NodeHost> {
        match &self.stage {
            Stage::Aws(sandbox) => sandbox.nodes(),
            Stage::DigitalOcean(sandbox) => Some(sandbox.nodes()),
            Stage::Gcp(sandbox) => Some(sandbox.nodes()),
            Stage::Docker(engine) => engine.nodes.as_ref(),
        }
    }

    /// Returns a CIDR block for the region, whose addresses are reachable from this machine.
    pub(crate) fn cidr(&self) -> String {
        match &self.stage {
            Stage::Aws(sandbox) => sandbox.vpc_cidr().to_string(),
            Stage::DigitalOcean(sandbox) => sandbox.vpc_cidr().to_string(),
            Stage::Gcp(sandbox) => sandbox.vpc_cidr().to_string(),
            Stage::Docker(engine) => engine.cidr(),
        }
    }

    /// Returns a template for the first (0) or second (1) half of [`Self::cidr`], for a test with
    /// two regions.
    pub(crate) fn half_cidr(&self, half: u8) -> String {
        format!("${{cidrsubnet(\"{}\", 1, {half})}}", self.cidr())
    }

    /// Returns a configuration with only a region.
    pub(crate) fn region(&self) -> Configuration {
        match &self.stage {
            Stage::Aws(_) => Configuration::region(self.cidr()),
            Stage::DigitalOcean(_) => Configuration::region(self.cidr())
                .with(|it| it.provider_type = "digitalocean".to_owned()),
            Stage::Gcp(_) => {
                Configuration::region(self.cidr()).with(|it| it.provider_type = "gcp".to_owned())
            }
            Stage::Docker(engine) => engine.region(),
        }
    }

    /// Returns a configuration with a region, and a cluster with three control-plane nodes and two
    /// workers.
    pub(crate) fn cluster(&self) -> Configuration {
        match &self.stage {
            Stage::Aws(_) | Stage::DigitalOcean(_) | Stage::Gcp(_) => {
                self.region().with_cluster(|_| ())
            }
            Stage::Docker(_) => self
                .region()
                .with(|it| it.cluster = Some(Engine::cluster())),
        }
    }

    /// Returns a configuration with one control-plane node, one worker and these attributes.
    pub(crate) fn two_nodes(&self, extra: &str) -> Configuration {
        self.cluster().with_cluster(|it| {
            it.control_plane = 1;
            it.workers = 1;
            it.extra = extra.to_owned();
        })
    }

    /// Returns a configuration with a region and a backup store.
    pub(crate) fn backup(&self) -> Configuration {
        self.region().with(|it| it.backup = Some(String::new()))
    }

    /// Returns the `id` of the region.
    pub(crate) fn region_id(&self) -> String {
        let Configuration {
            environment,
            provider_type,
            region_name,
            ..
        } = self.region();
        let provider_region = self.cloud().provider_region();
        format!("{environment}/{provider_type}/{provider_region}/{region_name}")
    }

    /// Returns the `id` of the cluster.
    pub(crate) fn cluster_id(&self) -> String {
        format!("{}/demo", self.region_id())
    }

    /// Returns how many instances a simulated cloud has created so far.
    pub(crate) fn created_instances(&self) -> usize {
        if let Stage::Aws(sandbox) = &self.stage {
            // A request that repeats a client token succeeds without a new instance.
            return sandbox.created()["RunInstances"];
        }
        let creation = self.cloud().creation();
        let is_created = |call: &&Call| creation.matches(call) && was_applied(call);
        self.ledger().calls().iter().filter(is_created).count()
    }

    /// Returns the environment variables with the endpoints and credentials of the cloud.
    pub(crate) fn env(&self) -> Vec<(String, String)> {
        match &self.stage {
            Stage::Aws(sandbox) if self.has_all_clouds => sandbox.env_of_all_clouds(),
            Stage::Aws(sandbox) => sandbox.env(),
            Stage::DigitalOcean(sandbox) => sandbox.env(),
            Stage::Gcp(sandbox) => sandbox.env(),
            Stage::Docker(engine) => engine.env(),
        }
    }

    /// Returns a directory with this configuration.
    pub(crate) fn workspace(&self, kind: Kind, configuration: &Configuration) -> Workspace {
        let mut workspace = Workspace::new(tool(kind), Install::Override, self.env()).unwrap();
        if self.cloud() != Cloud::Docker {
            workspace.set("SSL_CERT_FILE", TRUSTED_CA);
        }
        if self.nodes().is_none() {
            workspace.allow(REAL_NODES);
        }
        workspace.write("main.tf", &configuration.hcl()).unwrap();
        workspace
    }

    /// Returns the provider's setting for the Image Factory of the sandbox.
    pub(crate) fn image_factory_setting(&self) -> String {
        let host = if self.cloud() == Cloud::Gcp {
            self.gcp().image_factory()
        } else {
            self.digitalocean().image_factory()
        };
        format!("image_factory = \"{host}\"")
    }

    pub(crate) async fn inventory(&self) -> Inventory {
        Inventory(match &self.stage {
            Stage::Aws(sandbox) => sandbox.inventory().await.unwrap(),
            Stage::DigitalOcean(sandbox) => sandbox.inventory(),
            Stage::Gcp(sandbox) => sandbox.inventory(),
            Stage::Docker(engine) => engine.way.inventory(&engine.environment()).await.unwrap(),
        })
    }

    /// Returns the ledger's names for the existing nodes. Empty for real nodes.
    pub(crate) async fn node_ids(&self) -> BTreeSet<String> {
        let inventory = self.inventory().await;
        match &self.stage {
            Stage::Aws(_) | Stage::DigitalOcean(_) | Stage::Gcp(_) => inventory.machines(),
            Stage::Docker(engine) => {
                let addresses = inventory
                    .of("machine")
                    .into_iter()
                    .filter_map(|machine| machine.tags.get(ADDRESS));
                addresses
                    .filter_map(|address| engine.node_at(address))
                    .collect()
            }
        }
    }

    /// Asserts that all nodes booted with valid configs, and that nothing went wrong between them,
    /// such as a second etcd cluster.
    #[track_caller]
    pub(crate) fn assert_valid_nodes(&self) {
        let Some(nodes) = self.nodes() else { return };
        assert_eq!(nodes.violations(), Vec::<String>::new());
        assert!(
            nodes.boot_failures().is_empty(),
            "{:?}",
            nodes.boot_failures()
        );
    }

    /// Asserts that no cloud resources are left.
    pub(crate) async fn assert_empty(&self) {
        self.assert_valid_nodes();
        let inventory = self.inventory().await;
        let violations = match &self.stage {
            Stage::Aws(sandbox) => sandbox.gcp().violations(),
            Stage::DigitalOcean(_) | Stage::Docker(_) => Vec::new(),
            Stage::Gcp(sandbox) => sandbox.violations(),
        };
        assert_eq!(violations, Vec::<String>::new());
        assert!(
            inventory.0.is_empty(),
            "resources are left in the cloud: {:#?}",
            inventory.0
        );
    }

    /// Asserts that no request after this one changed anything.
    #[track_caller]
    pub(crate) fn assert_unchanged_since(&self, number: u64) {
        let changes: Vec<Call> = self
            .ledger()
            .calls_after(number)
            .into_iter()
            .filter(is_change)
            .collect();
        assert!(changes.is_empty(), "there were changes: {changes:#?}");
    }
}

impl Inventory {
    pub(crate) fn of(&self, kind: &str) -> Vec<&Object> {
        self.0.iter().filter(|object| object.kind == kind).collect()
    }

    /// Returns the IDs of the instances or containers of nodes.
    pub(crate) fn machines(&self) -> BTreeSet<String> {
        let machines = self
            .0
            .iter()
            .filter(|object| ["instance", "droplet", "machine"].contains(&object.kind.as_str()));
        machines.map(|object| object.id.clone()).collect()
    }

    /// Returns the number of resources of each kind. Ignores tags that are objects of their own.
    pub(crate) fn counts(&self) -> BTreeMap<String, usize> {
        let mut counts = BTreeMap::new();
        for object in self
            .0
            .iter()
            .filter(|object| !["mark", "tag"].contains(&object.kind.as_str()))
        {
            *counts.entry(object.kind.clone()).or_default() += 1;
        }
        counts
    }
}

/// Returns whether a request is meant to change something.
pub(crate) fn is_change(call: &Call) -> bool {
    match call.plane {
        Plane::Cloud if call.detail["Path"].is_string() && call.action.contains('.') => {
            ![".get", ".list", ".aggregatedList", ".access", ".wait"]
                .iter()
                .any(|verb| call.action.contains(verb))
        }
        Plane::Cloud => ![
            "Describe", "Get", "List", "Head", "Assume", "Decode", "GET ", "HEAD ",
        ]
        .iter()
        .any(|verb| call.action.starts_with(verb)),
        Plane::Talos => matches!(
            call.action.as_str(),
            "ApplyConfiguration"
                | "Bootstrap"
                | "Reboot"
                | "Reset"
                | "Shutdown"
                | "Upgrade"
                | "EtcdLeaveCluster"
                | "EtcdForfeitLeadership"
                | "EtcdRemoveMember"
                | "EtcdRemoveMemberByID"
                | "ServiceRestart"
                | "ServiceStop"
                | "Pull"
        ),
        Plane::Kubernetes => !["GET ", "HEAD ", "get ", "list ", "watch "]
            .iter()
            .any(|verb| call.action.starts_with(verb)),
        Plane::Node => false,
    }
}

/// Returns whether a request was applied.
pub(crate) fn was_applied(call: &Call) -> bool {
    matches!(call.outcome, Outcome::Ok | Outcome::Lost)
}
