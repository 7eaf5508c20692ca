//! The resources whose state and records are frozen: a region, a small cluster and a backup store.

use std::collections::BTreeMap;
use std::fmt::Write as _;
use std::fs;
use std::net::Ipv4Addr;
use std::path::PathBuf;

use clouds::ProviderType;
use sandbox::nodes::{Content, HardDisk, Hardware, Machine};
use serde_json::Value as Json;
use terraform_driver::{Kind, Workspace};
use test_support::folders::files_below;
use test_support::versions::{KUBERNETES, PREVIOUS_KUBERNETES, TALOS};

use crate::harness::assertions::cluster;
use crate::harness::cloud::Cloud;
use crate::harness::world::World;

/// The bucket on DigitalOcean with the snapshots of etcd.
pub(super) const SNAPSHOTS: &str = "etcd-snapshots";
/// How the configuration protects the clusters and the backup store until it is changed.
const PROTECTED: &str = "deletion_protection = true";
const UNPROTECTED: &str = "deletion_protection = false";
const TAGS: &str = "tags = { team = \"a\" }";
const OTHER_TAGS: &str = "tags = { team = \"b\" }";
/// The existing machines: that of the control plane, and the workers of [`Stage::Changed`].
pub(super) const MACHINES: [&str; 3] = ["m1", "m2", "m3"];
/// The last number of the address that the control plane of existing machines shares.
const VIRTUAL_IP: u8 = 250;

/// A version of the configuration.
#[derive(Clone, Copy, PartialEq)]
pub(super) enum Stage {
    /// With an older Kubernetes, whose upgrade takes a snapshot of etcd.
    BeforeUpgrade,
    Frozen,
    /// With a second worker and other settings, and ready for a destroy.
    Changed,
}

/// A cloud and a workspace. Existing machines run in the sandbox of DigitalOcean.
pub(super) struct Deployment {
    pub(super) cloud: ProviderType,
    pub(super) world: World,
    pub(super) workspace: Workspace,
}

/// Returns the cloud that `#[acceptance]` has selected.
pub(super) fn selected_cloud() -> ProviderType {
    match Cloud::selected() {
        Cloud::Aws => ProviderType::Aws,
        Cloud::DigitalOcean => ProviderType::DigitalOcean,
        Cloud::Docker => ProviderType::Docker,
        Cloud::Gcp => ProviderType::Gcp,
    }
}

impl Deployment {
    /// Starts an empty cloud. `number` is that of [`World::start_as`].
    pub(super) async fn start(kind: Kind, cloud: ProviderType, number: Option<u8>) -> Self {
        let world = World::start_as(number).await;
        let workspace = world.workspace(kind, &world.region());
        let mut deployment = Self {
            cloud,
            world,
            workspace,
        };
        if cloud == ProviderType::Metal {
            let inventory = deployment.inventory();
            fs::create_dir(&inventory).unwrap();
            let factory = deployment.world.digitalocean().image_factory();
            let workspace = &mut deployment.workspace;
            workspace.set("INFERADB_METAL_INVENTORY", inventory.to_str().unwrap());
            workspace.set("INFERADB_IMAGE_FACTORY", factory);
        }
        deployment
    }

    /// Returns the directory with the inventory of existing machines.
    pub(super) fn inventory(&self) -> PathBuf {
        self.workspace.path().join("inventory")
    }

    /// Creates the resources of [`Stage::Frozen`].
    pub(super) async fn create(&self) {
        if self.cloud == ProviderType::Metal {
            self.boot_machines().await;
        }
        // Snapshots have the same names and contents on every cloud, so the cheapest one has them.
        if self.cloud == ProviderType::DigitalOcean {
            self.world.digitalocean().put_bucket(SNAPSHOTS, false);
            self.configure(Stage::BeforeUpgrade);
            self.workspace.apply().await.unwrap().succeeds();
        }
        self.configure(Stage::Frozen);
        self.workspace.apply().await.unwrap().succeeds();
    }

    /// Returns the machine config that each node of the first cluster runs, by its `instance_id`.
    pub(super) async fn machine_configs(&self) -> BTreeMap<String, String> {
        let mut configs = BTreeMap::new();
        for node in cluster(&self.workspace).await["nodes"]
            .as_object()
            .unwrap()
            .values()
        {
            let id = node["instance_id"].as_str().unwrap();
            let address = node["private_ip"].as_str().unwrap();
            let in_sandbox = match self.cloud {
                ProviderType::Docker => self.world.docker().node_at(address).unwrap(),
                ProviderType::Metal => format!("m{}", address.rsplit('.').next().unwrap()),
                ProviderType::Aws | ProviderType::DigitalOcean | ProviderType::Gcp => id.to_owned(),
            };
            let config = self.world.nodes().unwrap().config(&in_sandbox);
            configs.insert(id.to_owned(), config.unwrap());
        }
        configs
    }

    /// Destroys the resources, which must be unprotected, and asserts that nothing is left.
    pub(super) async fn destroy(&self) {
        self.workspace.destroy().await.unwrap().succeeds();
        match self.cloud {
            ProviderType::DigitalOcean => {
                let cloud = self.world.digitalocean();
                cloud.delete_bucket(SNAPSHOTS);
                // DigitalOcean keeps the names of the user's tags, because others may use them.
                for tag in ["/v2/tags/team:a", "/v2/tags/team:b"] {
                    cloud.call("DELETE", tag, &Json::Null).unwrap();
                }
            }
            ProviderType::Metal => {
                assert_eq!(files_below(&self.inventory()), Vec::<PathBuf>::new());
            }
            ProviderType::Aws | ProviderType::Docker | ProviderType::Gcp => {}
        }
        self.world.assert_empty().await;
    }

    /// Turns `deletion_protection` off in the configuration, and applies that.
    pub(super) async fn unprotect(&self) {
        let configuration = fs::read_to_string(self.workspace.path().join("main.tf")).unwrap();
        let unprotected = configuration.replace(PROTECTED, UNPROTECTED);
        self.workspace.write("main.tf", &unprotected).unwrap();
        self.workspace.apply().await.unwrap().succeeds();
    }

    pub(super) fn configure(&self, stage: Stage) {
        let hcl = match self.cloud {
            ProviderType::Metal => self.on_machines(stage),
            _ => self.on_cloud(stage),
        };
        self.workspace.write("main.tf", &hcl).unwrap();
    }

    fn on_cloud(&self, stage: Stage) -> String {
        let (protection, tags) = settings(stage);
        let is_simulated = self.cloud != ProviderType::Docker;
        let mut cluster = format!("secrets_in_state = true\ningress = true\n{protection}\n{tags}");
        if self.cloud == ProviderType::DigitalOcean {
            write!(cluster, "\netcd_snapshots {{\nbucket = \"{SNAPSHOTS}\"\n}}").unwrap();
        }
        let mut backup = format!("{protection}\n{tags}");
        if stage == Stage::Changed && is_simulated {
            backup.push_str("\nnoncurrent_days = 7");
        }
        let mut configuration = self.world.two_nodes(&cluster).with_cluster(|cluster| {
            cluster.workers = workers(stage).into();
            if stage == Stage::BeforeUpgrade {
                cluster.kubernetes_version = PREVIOUS_KUBERNETES.to_owned();
            }
        });
        write!(configuration.region_extra, "\n{tags}").unwrap();
        configuration.backup = Some(backup);
        let mut hcl = configuration.hcl();
        if is_simulated {
            hcl.push_str(&with_secret_store(protection));
        }
        hcl
    }

    fn address(&self, number: u8) -> Ipv4Addr {
        let address = self.world.cidr().replace("0/16", &number.to_string());
        address.parse().unwrap()
    }

    async fn boot_machines(&self) {
        let nodes = self.world.nodes().unwrap();
        nodes
            .route_virtual_ip(self.address(VIRTUAL_IP))
            .await
            .unwrap();
        for (number, name) in (1..).zip(MACHINES) {
            let disk = HardDisk {
                name: "sda".to_owned(),
                size: 64 << 30,
                serial: Some(format!("SYSTEM{number}")),
                content: Content::Empty,
            };
            nodes.add_machine(Machine {
                name: name.to_owned(),
                address: self.address(number),
                hardware: Hardware {
                    uuid: format!("4c4c4544-0000-4000-8000-{number:012x}"),
                    disks: vec![disk],
                },
                talos: TALOS.to_owned(),
                schematic: None,
                config: None,
            });
            nodes.wait_for_maintenance_mode(name).await;
        }
    }

    fn on_machines(&self, stage: Stage) -> String {
        let (protection, tags) = settings(stage);
        let machine = |index: u8, number: u8| {
            let address = self.address(number);
            let disk = format!("install_disk {{\nserial = \"SYSTEM{number}\"\n}}");
            format!("machine {{\nindex = {index}\naddress = \"{address}\"\n{disk}\n}}\n")
        };
        let control_plane = machine(0, 1);
        let workers: String = (0..workers(stage))
            .map(|index| machine(index, index + 2))
            .collect();
        let virtual_ip = self.address(VIRTUAL_IP);
        let wipe = if stage == Stage::Changed {
            "wipe_on_destroy = true"
        } else {
            ""
        };
        let region = self.world.region().with(|region| {
            region.provider_type = "metal".to_owned();
            region.region_name = "lab".to_owned();
            region.cidr_block = format!("{}/24", self.address(0));
            region.region_extra = tags.to_owned();
        });
        let cluster = format!(
            r#"
resource "inferadb_cluster" "demo" {{
  name               = "demo"
  region_id          = inferadb_region.nyc1.id
  talos_version      = "{TALOS}"
  kubernetes_version = "{KUBERNETES}"
  secrets_in_state   = true
  {protection}
  {tags}

  metal {{
    endpoint = "https://{virtual_ip}:6443"
    vip_link = "eth0"
    {wipe}
  }}

  control_plane {{
    {control_plane}
  }}

  worker_pool {{
    name = "general"
    {workers}
  }}
}}
"#
        );
        region.hcl() + &cluster
    }
}

fn settings(stage: Stage) -> (&'static str, &'static str) {
    match stage {
        Stage::BeforeUpgrade | Stage::Frozen => (PROTECTED, TAGS),
        Stage::Changed => (UNPROTECTED, OTHER_TAGS),
    }
}

fn workers(stage: Stage) -> u8 {
    if stage == Stage::Changed { 2 } else { 1 }
}

/// Returns a second cluster, whose secrets only the cloud has. If the provider no longer found
/// them, nobody could manage that cluster.
fn with_secret_store(protection: &str) -> String {
    format!(
        r#"
resource "inferadb_cluster" "vault" {{
  name               = "vault"
  region_id          = inferadb_region.nyc1.id
  talos_version      = "{TALOS}"
  kubernetes_version = "{KUBERNETES}"
  secrets_in_state   = false
  {protection}

  kubernetes_api_allowed_cidrs = ["0.0.0.0/0"]
  talos_api_allowed_cidrs      = ["0.0.0.0/0"]

  control_plane {{
    count        = 1
    machine_type = "medium"
  }}
}}
"#
    )
}
