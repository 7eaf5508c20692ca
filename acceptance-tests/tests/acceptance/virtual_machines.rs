//! Real Talos in QEMU: what neither simulated nodes nor containers can show. Only `make test-vms`
//! runs this: docs/develop/testing.md.

use std::path::Path;
use std::time::{Duration, Instant};

use sandbox::ledger::Call;
use sandbox::virtual_machines::{self, Config, Namespace};
use serde_json::Value as Json;
use terraform_driver::{Kind, Outcome, Workspace};
use test_support::versions::{PREVIOUS_KUBERNETES, PREVIOUS_TALOS, TALOS};

use crate::harness::assertions::{cluster, credentials};
use crate::harness::configuration::Configuration;
use crate::harness::engine::variable;
use crate::harness::signals::Signal;
use crate::harness::world::World;

const BLOCK: &str = "{apiVersion: v1alpha1, kind: NetworkDefaultActionConfig, ingress: block}";

/// Without KVM, a boot takes minutes.
const COMMAND_TIMEOUT: Duration = Duration::from_hours(1);
const BOOT_TIMEOUT: Duration = Duration::from_mins(20);

/// A cluster with one control-plane node, and the worker `tested-0`.
struct Lab {
    world: World,
    workspace: Workspace,
    configuration: Configuration,
    /// The version of Talos in the disk image.
    first_version: String,
}

impl Lab {
    fn new(world: World, first_version: String) -> Self {
        let patches = |name| {
            let patch = variable(name).map(|file| format!("file({file:?})"));
            format!("config_patches = [{}]\n", patch.unwrap_or_default())
        };
        let configuration = world
            .region()
            .with(|it| it.cidr_block = virtual_machines::VPC.to_string())
            .with_cluster(|it| {
                it.talos_version = first_version.clone();
                it.kubernetes_version = variable("INFERADB_TEST_KUBERNETES_VERSION")
                    .unwrap_or_else(|| PREVIOUS_KUBERNETES.to_owned());
                it.control_plane = 1;
                it.workers = 0;
                it.control_plane_extra = patches("INFERADB_TEST_CONTROL_PLANE_PATCH");
                it.extra = patches("INFERADB_TEST_CONFIG_PATCH") + "disk_encryption = true\n";
            });
        let mut workspace = world.workspace(Kind::Terraform, &configuration);
        workspace.allow(COMMAND_TIMEOUT);
        Self {
            world,
            workspace,
            configuration,
            first_version,
        }
    }

    /// Writes the configuration, with these attributes for the worker's pool.
    fn configure(&self, attributes: &str) {
        let pool = format!(
            "worker_pool {{\nname = \"tested\"\ncount = 1\nmachine_type = \"medium\"\n{attributes}\n}}"
        );
        let configuration = self.configuration.clone();
        let hcl = configuration.with_cluster(|it| it.extra += &pool).hcl();
        self.workspace.write("main.tf", &hcl).unwrap();
    }

    async fn talosctl(&self, arguments: &[&str]) -> Outcome {
        let nodes = &cluster(&self.workspace).await["nodes"];
        let address = nodes["tested-0"]["public_ip"].as_str().unwrap();
        let target = ["--talosconfig=talosconfig", "-e", address, "-n", address];
        let arguments = [arguments, &target].concat();
        let run = self
            .workspace
            .start_program(Path::new("talosctl"), &arguments);
        run.unwrap().finish(BOOT_TIMEOUT).await.unwrap()
    }

    /// Returns the spec of a resource of the worker, or `None` if it does not answer.
    async fn get(&self, kind: &str, id: &str) -> Option<Json> {
        let outcome = self.talosctl(&["get", kind, id, "--output=json"]).await;
        let mut resource: Json = serde_json::from_str(&outcome.stdout).ok()?;
        Some(resource["spec"].take())
    }

    async fn version(&self) -> Option<String> {
        let version = self.get("version", "version").await?;
        version["version"].as_str().map(str::to_owned)
    }

    async fn boot_id(&self) -> String {
        let file = "/proc/sys/kernel/random/boot_id";
        self.talosctl(&["read", file]).await.succeeds().stdout
    }

    async fn assert_encrypted(&self) {
        for volume in ["STATE", "EPHEMERAL"] {
            let status = self.get("volumestatus", volume).await.unwrap();
            assert_eq!(status["phase"], "ready", "{status}");
            assert_eq!(status["encryptionProvider"], "luks2", "{status}");
        }
    }
}

async fn creates_an_encrypted_node(lab: &Lab) {
    lab.configure("");
    lab.workspace.apply().await.unwrap().succeeds();
    let talosconfig = credentials(&lab.workspace, "talosconfig").await;
    lab.workspace.write("talosconfig", &talosconfig).unwrap();
    lab.assert_encrypted().await;
    lab.workspace.plan().await.unwrap().is_empty_plan();
}

async fn a_blocking_firewall_is_reverted(lab: &Lab) {
    let boot_id = lab.boot_id().await;
    lab.configure(&format!("config_patches = [{BLOCK:?}]"));
    let applied = lab.workspace.apply().await.unwrap().fails();
    applied.says(&["cut node `tested-0` off"]);
    assert_eq!(lab.boot_id().await, boot_id);

    let config = lab.talosctl(&["get", "machineconfig", "-oyaml"]).await;
    assert!(!config.succeeds().stdout.contains("ingress: block"));
    lab.configure("");
    lab.workspace.apply().await.unwrap().succeeds();
    lab.workspace.plan().await.unwrap().is_empty_plan();
}

/// Kills the provider when the installer has ended, and before the Droplet has the tag that says
/// so. The next apply cannot know what the disk has.
async fn resumes_an_upgrade(lab: &Lab) {
    lab.configure(&format!("talos_version = \"{TALOS}\""));
    let creates_the_second_tag = |call: &Call| {
        let name = call.detail["Name"].as_str().unwrap_or_default();
        call.action == "POST /v2/tags" && name.contains(":installs:1:")
    };
    let apply = ["apply", "-json", "-auto-approve"];
    let signal = Signal::KillProvider;
    let (outcome, killed) = lab
        .world
        .try_signal_at(&lab.workspace, &apply, signal, creates_the_second_tag)
        .await;
    assert!(killed.is_some(), "{}", outcome.report());
    assert_eq!(lab.version().await.unwrap(), lab.first_version);

    lab.workspace.apply().await.unwrap().succeeds();
    assert_eq!(lab.version().await.unwrap(), TALOS);
    lab.assert_encrypted().await;
    lab.workspace.plan().await.unwrap().is_empty_plan();
}

async fn the_first_version_still_boots(lab: &Lab) {
    let boot_id = lab.boot_id().await;
    lab.talosctl(&["rollback"]).await.succeeds();
    let deadline = Instant::now() + BOOT_TIMEOUT;
    loop {
        let status = lab.get("machinestatus", "machine").await;
        let is_ready = status.is_some_and(|it| it["status"]["ready"] == true);
        if is_ready && lab.version().await.as_ref() == Some(&lab.first_version) {
            break;
        }
        assert!(Instant::now() < deadline, "the first version does not run");
        tokio::time::sleep(Duration::from_secs(5)).await;
    }
    assert_ne!(lab.boot_id().await, boot_id);
    lab.assert_encrypted().await;
    let plan = lab.workspace.plan().await.unwrap().has_changes();
    plan.warns(&["Upgrade 1 node"]);
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs terraform, qemu"]
async fn an_encrypted_node_survives_a_firewall_an_upgrade_and_a_rollback() {
    let Some(namespace) = Namespace::current() else {
        let test = std::thread::current();
        let arguments = ["--ignored", "--nocapture", "--exact", test.name().unwrap()];
        assert!(Namespace::run(&arguments).await.unwrap().success());
        return;
    };
    let disk_image = variable("INFERADB_TEST_TALOS_DISK");
    let talos_version =
        variable("INFERADB_TEST_TALOS_DISK_VERSION").unwrap_or_else(|| PREVIOUS_TALOS.to_owned());
    let config = Config {
        disk_image: disk_image.expect("INFERADB_TEST_TALOS_DISK").into(),
        talos_version: talos_version.clone(),
        logs: test_support::repository().join(".build/consoles"),
    };
    let (cloud, mut failures) = virtual_machines::start(&namespace, config).await.unwrap();
    let lab = Lab::new(World::of_digitalocean(cloud), talos_version);
    let scenario = Box::pin(async {
        let started = Instant::now();
        creates_an_encrypted_node(&lab).await;
        eprintln!("created after {:.0?}", started.elapsed());
        a_blocking_firewall_is_reverted(&lab).await;
        eprintln!("firewall reverted after {:.0?}", started.elapsed());
        resumes_an_upgrade(&lab).await;
        eprintln!("upgraded after {:.0?}", started.elapsed());
        the_first_version_still_boots(&lab).await;
        eprintln!("rolled back after {:.0?}", started.elapsed());
        lab.workspace.destroy().await.unwrap().succeeds();
        lab.world.assert_empty().await;
    });
    tokio::select! {
        () = scenario => {}
        Some(failure) = failures.recv() => panic!("{failure}"),
    }
}
