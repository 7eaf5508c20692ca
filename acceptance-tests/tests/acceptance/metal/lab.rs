//! Machines in maintenance mode, and a configuration that lists them.

use std::collections::BTreeSet;
use std::fmt::Write as _;
use std::net::Ipv4Addr;
use std::path::PathBuf;

use sandbox::cli_config::ADDRESS;
use sandbox::nodes::{Content, HardDisk, Hardware, Machine, NodeHost};
use terraform_driver::{Kind, Outcome, Workspace};
use test_support::versions::{KUBERNETES, TALOS};

use crate::harness::assertions::cluster;
use crate::harness::world::World;

pub(super) const SIZE: u64 = 64 << 30;
pub(super) const BUCKET: &str = "lab-inventory";
pub(super) const NOTHING: [&str; 0] = [];
/// The schematic of a Raspberry Pi.
pub(super) const BOARD: &str = "overlay: {image: siderolabs/sbc-raspberrypi, name: rpi_generic}\n\
                                customization: {extraKernelArgs: [console=ttyAMA0]}";
/// A repository with installers that no Image Factory has built.
pub(super) const INSTALLER: &str = "registry.example.com/boards/installer";
const VIP: u8 = 250;

/// The sandbox, and a workspace. Machine N is `mN`, with the address `NETWORK.N`.
pub(super) struct Lab {
    pub(super) world: World,
    pub(super) workspace: Workspace,
    /// The first three numbers of each address, with a dot.
    network: String,
    pub(super) cluster: Cluster,
}

#[derive(Clone)]
pub(super) struct Cluster {
    pub(super) talos_version: String,
    pub(super) kubernetes_version: String,
    pub(super) control_plane: Vec<Block>,
    pub(super) workers: Vec<Block>,
    /// The attributes of their pool.
    pub(super) pool: String,
    /// The attributes `endpoint` and `vip_link`.
    pub(super) endpoint: String,
    /// Further HCL for the block `metal`, for the resource, and for the file.
    pub(super) metal: String,
    pub(super) extra: String,
    pub(super) others: String,
}

#[derive(Clone)]
pub(super) struct Block {
    pub(super) index: u8,
    /// An expression.
    pub(super) address: String,
    /// The content of `install_disk`.
    pub(super) disk: Option<String>,
    pub(super) extra: String,
}

pub(super) fn disk(name: &str, serial: Option<&str>, content: Content) -> HardDisk {
    HardDisk {
        name: name.to_owned(),
        size: SIZE,
        serial: serial.map(str::to_owned),
        content,
    }
}

pub(super) fn uuid(number: u8) -> String {
    format!("4c4c4544-0000-4000-8000-0000000000{number:02x}")
}

/// Returns the entries of `NodeHost::take_erasures` for the installation of these machines.
pub(super) fn installed(numbers: &[u8]) -> Vec<String> {
    numbers
        .iter()
        .map(|number| format!("m{number}: sdb"))
        .collect()
}

pub(super) fn reset(numbers: &[u8]) -> Vec<String> {
    numbers
        .iter()
        .map(|number| format!("m{number}: STATE, EPHEMERAL"))
        .collect()
}

/// Returns the block `adopt` that an error suggests.
pub(super) fn suggested_adoption(refused: &Outcome) -> String {
    let report = refused.report();
    let block = &report[report.find("adopt {").expect(&report)..];
    block[..=block.find('}').unwrap()].to_owned()
}

impl Lab {
    /// Starts without machines, and with the inventory in a directory.
    pub(super) async fn start(kind: Kind) -> Self {
        let world = World::start().await;
        let mut workspace = world.workspace(kind, &world.region());
        std::fs::create_dir(workspace.path().join("inventory")).unwrap();
        workspace.set(
            "INFERADB_METAL_INVENTORY",
            workspace.path().join("inventory").to_str().unwrap(),
        );
        let network = world.cidr().replace("0/16", "");
        let cluster = Cluster {
            talos_version: TALOS.to_owned(),
            kubernetes_version: KUBERNETES.to_owned(),
            control_plane: Vec::new(),
            workers: Vec::new(),
            pool: "name = \"general\"".to_owned(),
            endpoint: format!("endpoint = \"https://{network}{VIP}:6443\"\nvip_link = \"eth0\""),
            metal: String::new(),
            extra: String::new(),
            others: String::new(),
        };
        let lab = Self {
            world,
            workspace,
            network,
            cluster,
        };
        lab.nodes().route_virtual_ip(lab.vip()).await.unwrap();
        lab
    }

    /// Boots machines from 1, and lists them.
    pub(super) async fn list(&mut self, control_plane: u8, workers: u8) {
        for number in 1..=control_plane + workers {
            self.boot(number).await;
        }
        self.cluster.control_plane = (0..control_plane)
            .map(|index| self.block(index, index + 1))
            .collect();
        self.cluster.workers = (0..workers)
            .map(|index| self.block(index, control_plane + index + 1))
            .collect();
    }

    pub(super) async fn with_cluster(kind: Kind, control_plane: u8, workers: u8) -> Self {
        let mut lab = Self::start(kind).await;
        lab.list(control_plane, workers).await;
        lab.apply().await.succeeds();
        lab.nodes().take_erasures();
        lab
    }

    /// Keeps the inventory in a bucket, which also makes each write a call in the ledger.
    pub(super) fn use_bucket(&mut self) {
        self.world.digitalocean().put_bucket(BUCKET, false);
        for (name, value) in self.world.env() {
            match name.as_str() {
                "SPACES_ENDPOINT_URL" => self
                    .workspace
                    .set("INFERADB_S3_ENDPOINT", value.replace("{{.Region}}", "nyc3")),
                "SPACES_ACCESS_KEY_ID" => self.workspace.set("INFERADB_S3_ACCESS_KEY_ID", value),
                "SPACES_SECRET_ACCESS_KEY" => {
                    self.workspace.set("INFERADB_S3_SECRET_ACCESS_KEY", value);
                }
                _ => {}
            }
        }
        self.workspace
            .set("INFERADB_METAL_INVENTORY", format!("s3://{BUCKET}"));
    }

    pub(super) fn inventory(&self) -> PathBuf {
        self.workspace.path().join("inventory")
    }

    pub(super) fn nodes(&self) -> &NodeHost {
        self.world.nodes().unwrap()
    }

    pub(super) fn address(&self, number: u8) -> Ipv4Addr {
        format!("{}{number}", self.network).parse().unwrap()
    }

    pub(super) fn vip(&self) -> Ipv4Addr {
        self.address(VIP)
    }

    pub(super) fn machine(&self, number: u8, disks: Vec<HardDisk>) -> Machine {
        Machine {
            name: format!("m{number}"),
            address: self.address(number),
            hardware: Hardware {
                uuid: uuid(number),
                disks,
            },
            talos: self.cluster.talos_version.clone(),
            schematic: None,
            config: None,
        }
    }

    /// Boots a machine from an ISO. Its first disk has data, and its second is empty.
    pub(super) async fn boot(&self, number: u8) -> String {
        let disks = vec![
            disk("sda", Some(&format!("DATA{number}")), Content::FileSystem),
            disk("sdb", Some(&format!("SYSTEM{number}")), Content::Empty),
        ];
        self.boot_with(number, disks).await
    }

    /// Returns the fingerprint on its console.
    pub(super) async fn boot_with(&self, number: u8, disks: Vec<HardDisk>) -> String {
        self.nodes().add_machine(self.machine(number, disks));
        self.nodes()
            .wait_for_maintenance_mode(&format!("m{number}"))
            .await
    }

    /// Creates a schematic, and returns its ID.
    pub(super) fn schematic(&self, yaml: &str) -> String {
        self.nodes().schematics().create(yaml.as_bytes()).unwrap().0
    }

    /// Runs a command of the provider's program.
    pub(super) async fn command(&self, arguments: &[&str]) -> Outcome {
        let program = sandbox::cli_config::provider().unwrap();
        let run = self.workspace.start_program(&program, arguments).unwrap();
        run.finish(self.workspace.limit()).await.unwrap()
    }

    /// Returns the `secrets.yaml` of the cluster.
    pub(super) async fn export_secrets(&self) -> String {
        let export = ["export", "test/metal/local/lab/demo", "--output", "export"];
        self.command(&export).await.succeeds();
        std::fs::read_to_string(self.workspace.path().join("export/secrets.yaml")).unwrap()
    }

    pub(super) async fn wait_until_ready(&self, names: &[&str]) {
        while !names.iter().all(|name| self.nodes().is_ready(name)) {
            tokio::time::sleep(std::time::Duration::from_millis(20)).await;
        }
    }

    pub(super) fn block(&self, index: u8, number: u8) -> Block {
        Block {
            index,
            address: format!("\"{}\"", self.address(number)),
            disk: Some(format!("serial = \"SYSTEM{number}\"")),
            extra: String::new(),
        }
    }

    /// Writes a file with the provider, and this HCL.
    pub(super) fn write(&self, hcl: &str) {
        let factory = self.world.image_factory_setting();
        let file = format!(
            r#"
terraform {{
  required_providers {{
    inferadb = {{
      source = "{ADDRESS}"
    }}
  }}
}}

provider "inferadb" {{
  environment = "test"
  {factory}
}}

{hcl}"#
        );
        self.workspace.write("main.tf", &file).unwrap();
    }

    pub(super) fn configure(&self) {
        let Cluster {
            talos_version,
            kubernetes_version,
            pool,
            endpoint,
            metal,
            extra,
            others,
            ..
        } = &self.cluster;
        let control_plane = blocks(&self.cluster.control_plane);
        let workers = blocks(&self.cluster.workers);
        let network = &self.network;
        self.write(&format!(
            r#"
resource "inferadb_region" "nyc1" {{
  name          = "lab"
  provider_type = "metal"
  cidr_block    = "{network}0/24"
}}

resource "inferadb_cluster" "demo" {{
  name               = "demo"
  region_id          = inferadb_region.nyc1.id
  talos_version      = "{talos_version}"
  kubernetes_version = "{kubernetes_version}"
  {extra}

  metal {{
    {endpoint}
    {metal}
  }}

  control_plane {{
{control_plane}
  }}

  worker_pool {{
    {pool}
{workers}
  }}
}}

{others}
"#
        ));
    }

    pub(super) async fn plan(&self) -> Outcome {
        self.configure();
        self.workspace.plan().await.unwrap()
    }

    pub(super) async fn apply(&self) -> Outcome {
        self.configure();
        self.workspace.apply().await.unwrap()
    }

    pub(super) async fn node_names(&self) -> BTreeSet<String> {
        let state = cluster(&self.workspace).await;
        state["nodes"]
            .as_object()
            .unwrap()
            .keys()
            .cloned()
            .collect()
    }

    /// Switches two machines off, and on again with each other's address.
    pub(super) fn place(&self, places: [(u8, u8); 2]) {
        let names = places.map(|(number, _)| format!("m{number}"));
        for name in &names {
            self.nodes().power_off(name);
        }
        for (name, (_, address)) in names.iter().zip(places) {
            self.nodes().set_private_ip(name, self.address(address));
        }
        for name in &names {
            self.nodes().power_on(name);
        }
    }
}

fn blocks(blocks: &[Block]) -> String {
    let mut hcl = String::new();
    for Block {
        index,
        address,
        disk,
        extra,
    } in blocks
    {
        let disk = disk
            .as_ref()
            .map_or_default(|it| format!("install_disk {{\n{it}\n}}"));
        writeln!(
            hcl,
            "machine {{\nindex = {index}\naddress = {address}\n{extra}\n{disk}\n}}"
        )
        .unwrap();
    }
    hcl
}
