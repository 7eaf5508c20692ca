//! A cluster of `talosctl` becomes an `inferadb_cluster`.

use std::time::Duration;

use acceptance_macros::acceptance;
use sandbox::kube_api::PodKind;
use sandbox::ledger::{Fault, Injection, Matcher};
use sandbox::nodes::{Content, Machine};
use serde_json::json;
use talos::client::{Client, Identity};
use talos::config::{ClusterInput, MachineConfig, NodeInput, Role, generate};
use talos::patch::Patch;
use talos::secrets::{ClusterDetails, SecretsBundle};
use talos::version::{KubernetesVersion, TalosVersion};
use terraform_driver::{Kind, Outcome};
use test_support::versions::{KUBERNETES, PREVIOUS_KUBERNETES, PREVIOUS_TALOS, TALOS};

use super::lab::{BOARD, INSTALLER, Lab, NOTHING, disk, installed, reset};

const MACHINES: [u8; 4] = [1, 2, 3, 4];
const PASSWORD: &str = "registry-password";

fn registry_patch() -> String {
    let auth = json!({ "auth": { "username": "lab", "password": PASSWORD } });
    json!({ "machine": { "registries": { "config": { "registry.example.com": auth } } } })
        .to_string()
}

/// Starts three control-plane nodes and a worker with the configs of `talosctl gen config`.
async fn start_cluster(lab: &mut Lab, contract: &str, shared_patch: &str, has_hostnames: bool) {
    let disks = || vec![disk("sda", Some("SYSTEM"), Content::Talos)];
    let machines = MACHINES.map(|number| (lab.machine(number, disks()), shared_patch.to_owned()));
    start_machines(lab, contract, machines.into(), has_hostnames).await;
}

/// Starts machines from 1, each with a patch. The first three are the control plane.
async fn start_machines(
    lab: &mut Lab,
    contract: &str,
    machines: Vec<(Machine, String)>,
    has_hostnames: bool,
) {
    let secrets = SecretsBundle::generate().unwrap();
    let version = TalosVersion::parse(&lab.cluster.talos_version).unwrap();
    let contract = TalosVersion::parse(contract).unwrap();
    let cluster = ClusterInput {
        cluster_name: "Home_Lab".to_owned(),
        endpoint: format!("https://{}:6443", lab.vip()),
        talos_version: version.clone(),
        contract: contract.clone(),
        kubernetes_version: KubernetesVersion::parse(PREVIOUS_KUBERNETES).unwrap(),
        pod_cidrs: vec!["10.42.0.0/16".parse().unwrap()],
        service_cidrs: vec!["10.43.0.0/16".parse().unwrap()],
        cert_sans: Vec::new(),
        schedule_on_control_planes: true,
        service_account_issuer: None,
        previous_service_account_issuer: None,
        original_endpoint: None,
        external_cloud_provider: false,
    };
    let names: Vec<String> = machines.iter().map(|(it, _)| it.name.clone()).collect();
    for ((machine, patch), number) in machines.into_iter().zip(1..) {
        let role = if number > 3 {
            Role::Worker
        } else {
            Role::ControlPlane
        };
        let name = format!("node-{number}");
        let hostname = if contract.minor() >= 12 {
            json!({ "apiVersion": "v1alpha1", "kind": "HostnameConfig", "auto": "off", "hostname": name })
        } else {
            json!({ "machine": { "network": { "hostname": name } } })
        };
        let vip = json!({ "apiVersion": "v1alpha1", "kind": "Layer2VIPConfig", "name": lab.vip(), "link": "eth0" });
        let mut texts = vec![patch];
        texts.extend(has_hostnames.then(|| hostname.to_string()));
        texts.extend((role == Role::ControlPlane).then(|| vip.to_string()));
        let patches: Vec<Patch> = texts
            .iter()
            .map(|text| Patch::parse(text, &version).unwrap())
            .collect();
        let node = NodeInput {
            install_disk: Some("/dev/sda".to_owned()),
            install_image: Some(format!("ghcr.io/siderolabs/installer:{version}")),
            patches: &patches,
            ..NodeInput::new(role)
        };
        let config = generate(&secrets, &cluster, &node)
            .unwrap()
            .to_yaml()
            .to_owned();
        lab.nodes().add_machine(Machine {
            config: Some(config),
            ..machine
        });
    }
    let identity = Identity::talos_admin(&secrets, time::Duration::HOUR).unwrap();
    let first = Client::new(&lab.address(1).to_string(), &identity).unwrap();
    while first.bootstrap().await.is_err() {
        tokio::time::sleep(Duration::from_millis(20)).await;
    }
    lab.wait_until_ready(&names.iter().map(String::as_str).collect::<Vec<_>>())
        .await;
    lab.nodes().with_kubernetes("m4", |kubernetes, node| {
        kubernetes.add_pod("default", "web", node, PodKind::Plain, [].into());
    });
    let file = secrets.to_file(&ClusterDetails::default());
    lab.workspace.write("secrets.yaml", &file).unwrap();
    lab.workspace.set("TF_VAR_secrets", file.as_str());
}

/// Returns what the command `adopt` prints.
async fn adopt(lab: &Lab, control_plane: &[u8], workers: &[u8]) -> Outcome {
    let list = |numbers: &[u8]| {
        numbers
            .iter()
            .map(|it| lab.address(*it).to_string())
            .collect::<Vec<_>>()
            .join(",")
    };
    let arguments = [
        "adopt",
        "--secrets",
        "secrets.yaml",
        "--control-plane",
        &list(control_plane),
        "--workers",
        &list(workers),
    ];
    lab.command(&arguments).await
}

async fn draft(lab: &Lab, control_plane: &[u8], workers: &[u8]) -> String {
    adopt(lab, control_plane, workers).await.succeeds().stdout
}

fn configs(lab: &Lab) -> Vec<MachineConfig> {
    let parse = |number| {
        MachineConfig::parse(
            &lab.nodes().config(&format!("m{number}")).unwrap(),
            &TalosVersion::parse(TALOS).unwrap(),
        )
    };
    MACHINES.map(|number| parse(number).unwrap()).into()
}

#[track_caller]
fn assert_undisturbed(lab: &Lab) {
    assert_eq!(
        MACHINES.map(|number| lab.nodes().boots(&format!("m{number}"))),
        [1; 4]
    );
    assert_eq!(lab.nodes().take_erasures(), [""; 0]);
    assert_eq!(lab.nodes().interrupted_pods(), [""; 0]);
    assert_eq!(lab.nodes().refused_tokens(), [""; 0]);

    let has_pod = lab
        .nodes()
        .with_kubernetes("m4", |kubernetes, node| kubernetes.workloads_on(node).len());
    assert_eq!(has_pod, Some(1));
    lab.world.assert_valid_nodes();
}

#[acceptance(slow, opentofu)]
async fn adopts_a_running_cluster_without_disturbing_it(kind: Kind) {
    for contract in [TALOS, "v1.11.0"] {
        let mut lab = Lab::start(kind).await;
        let sysctl = json!({ "machine": { "sysctls": { "vm.swappiness": "${one}" } } });
        start_cluster(&mut lab, contract, &sysctl.to_string(), true).await;
        let before = configs(&lab);
        let hcl = draft(&lab, &[1, 2, 3], &[4]).await;
        lab.write(&hcl);
        lab.workspace
            .plan()
            .await
            .unwrap()
            .has_changes()
            .warns(&["adopts the running cluster `home-lab`", "inferadb.com/node"]);
        lab.workspace.apply_plan().await.unwrap().succeeds();
        assert_undisturbed(&lab);
        let state = lab
            .workspace
            .attributes("inferadb_cluster.adopted")
            .await
            .unwrap();
        let listed = ["added_paths", "changed_paths", "removed_paths"]
            .map(|key| state["rollout"][key].as_array().unwrap().clone())
            .concat();
        for (before, after) in before.iter().zip(configs(&lab)) {
            for change in before.changes_to(&after, &TalosVersion::parse(TALOS).unwrap()) {
                assert!(
                    listed.contains(&json!(change.path)),
                    "the plan has not listed {change:?}"
                );
            }
        }

        lab.workspace.unset("TF_VAR_secrets");
        lab.workspace.plan().await.unwrap().is_empty_plan();
        lab.write(&hcl.replace(PREVIOUS_KUBERNETES, KUBERNETES));
        lab.workspace.apply().await.unwrap().succeeds();
        lab.workspace.plan().await.unwrap().is_empty_plan();
        lab.workspace.destroy().await.unwrap().succeeds();
        assert_undisturbed(&lab);
    }
}

#[acceptance(slow)]
async fn a_new_machine_joins_adopted_ones_that_share_their_patches(kind: Kind) {
    for contract in [TALOS, "v1.11.0"] {
        let mut lab = Lab::start(kind).await;
        start_cluster(&mut lab, contract, "machine: {sysctls: {a: b}}", false).await;
        let hcl = draft(&lab, &[1, 2, 3], &[4]).await;
        lab.write(&hcl);
        lab.workspace.apply().await.unwrap().succeeds();
        lab.boot(5).await;
        let block = format!(
            "control_plane {{\nmachine {{\nindex = 3\naddress = \"{}\"\n\
             install_disk {{\nserial = \"SYSTEM5\"\n}}\n}}",
            lab.address(5)
        );
        lab.write(&hcl.replace("control_plane {", &block));
        lab.workspace.apply().await.unwrap().succeeds();
        assert_eq!(lab.nodes().take_erasures(), installed(&[5]));
        // Without it, the installer of an upgrade would refuse the config.
        assert!(lab.nodes().config("m1").unwrap().contains("/dev/sda"));
    }
}

#[acceptance(slow)]
async fn a_failed_adoption_leaves_the_cluster_alone(kind: Kind) {
    let mut lab = Lab::start(kind).await;
    start_cluster(&mut lab, "v1.11.0", &registry_patch(), true).await;
    let before = lab.world.ledger().newest();
    let hcl = draft(&lab, &[1, 2, 3], &[4]).await;
    assert!(!hcl.contains(PASSWORD) && hcl.contains("Left out"), "{hcl}");
    lab.write(&hcl);
    lab.workspace
        .plan()
        .await
        .unwrap()
        .fails()
        .says(&["machine.registries"]);

    let complete = |hcl: &str| {
        let patches = format!(
            "config_patches_wo = [{:?}]\n  metal {{\n wipe_on_destroy = true\n",
            registry_patch()
        );
        hcl.replace("  metal {\n", &patches)
    };
    let hcl = complete(&hcl);
    for (wrong, error) in [
        (
            complete(&draft(&lab, &[1, 2], &[4]).await),
            "etcd has members that `control_plane` does not list",
        ),
        (hcl.replace("node-2", "other"), "hostname"),
        (hcl.replace("talosctl_defaults = true", ""), "cluster.token"),
        (
            hcl.replace(PREVIOUS_KUBERNETES, KUBERNETES),
            "machine.kubelet.image",
        ),
        (
            hcl.replace(
                &format!("{}:6443", lab.vip()),
                &format!("{}:6443", lab.address(1)),
            ),
            "endpoint",
        ),
    ] {
        lab.write(&wrong);
        lab.workspace.plan().await.unwrap().fails().says(&[error]);
    }
    let workers = hcl.find("\n  worker_pool {").unwrap();
    lab.write(&format!("{}}}\n", &hcl[..workers]));
    let plan = lab.workspace.plan().await.unwrap();
    plan.has_changes().warns(&["are not listed", "node-4"]);
    lab.world.assert_unchanged_since(before);

    lab.write(&hcl);
    let refusal = Fault::Refuse {
        code: "InvalidArgument".to_owned(),
        message: "not now".to_owned(),
    };
    let fault = lab.world.ledger().inject(
        Matcher::talos("ApplyConfiguration").on("m2"),
        Injection::Fault(refusal),
        None,
    );
    lab.workspace
        .apply()
        .await
        .unwrap()
        .fails()
        .says(&["not now"]);
    lab.workspace.destroy().await.unwrap().succeeds();
    assert_undisturbed(&lab);
    lab.workspace
        .apply()
        .await
        .unwrap()
        .fails()
        .says(&["not now"]);
    lab.world.ledger().withdraw(fault);
    let (start, end) = (
        hcl.find("    adopt {").unwrap(),
        hcl.find("\n  control_plane {").unwrap(),
    );
    lab.write(&format!("{}}}\n{}", &hcl[..start], &hcl[end..]));
    lab.workspace
        .plan()
        .await
        .unwrap()
        .fails()
        .says(&["adoption of cluster `home-lab` is unfinished"]);
    lab.write(&hcl);
    lab.workspace.apply().await.unwrap().succeeds();
    lab.workspace.plan().await.unwrap().is_empty_plan();
    assert_undisturbed(&lab);
}

#[acceptance(slow)]
async fn a_cluster_whose_state_is_lost_is_adopted_again(kind: Kind) {
    let mut lab = Lab::start(kind).await;
    lab.list(1, 1).await;
    lab.cluster.workers[0].index = 7;
    lab.apply().await.succeeds();
    let secrets = lab.export_secrets().await;
    lab.workspace.write("secrets.yaml", &secrets).unwrap();
    lab.workspace.set("TF_VAR_secrets", secrets);
    std::fs::remove_file(lab.workspace.path().join("terraform.tfstate")).unwrap();
    let before = lab.world.ledger().newest();
    lab.write(&draft(&lab, &[1], &[2]).await);
    let applied = lab.workspace.apply().await.unwrap();
    applied.succeeds().warns(&["Another state may manage"]);
    lab.world.assert_unchanged_since(before);
    let state = lab
        .workspace
        .attributes("inferadb_cluster.adopted")
        .await
        .unwrap();
    assert!(state["nodes"]["general-7"].is_object());

    // The inventory had the only copy of the secrets, apart from `secrets_wo`.
    std::fs::remove_dir_all(lab.inventory()).unwrap();
    std::fs::create_dir(lab.inventory()).unwrap();
    lab.workspace.set("INFERADB_REBUILD_INVENTORY", "true");
    lab.workspace.apply().await.unwrap().succeeds();
    lab.workspace.unset("TF_VAR_secrets");
    lab.workspace.plan().await.unwrap().is_empty_plan();
}

/// Removes the block of a machine from a configuration that `adopt` has written.
fn take_block(lab: &Lab, hcl: &mut String, number: u8) -> String {
    let address = hcl.find(&format!("\"{}\"", lab.address(number))).unwrap();
    let start = hcl[..address].rfind("\n    machine {").unwrap();
    let end = address + hcl[address..].find("\n    }\n").unwrap() + "\n    }".len();
    hcl.drain(start..end).collect()
}

#[acceptance(slow)]
async fn machines_keep_their_images_and_data_through_kills(kind: Kind) {
    let mut lab = Lab::start(kind).await;
    lab.cluster.talos_version = PREVIOUS_TALOS.to_owned();
    let board = lab.schematic(BOARD);
    lab.nodes().schematics().publish_installer(INSTALLER);
    let machine = |number: u8| {
        let data = disk("sdb", Some("DATA"), Content::Empty);
        let machine = lab.machine(
            number,
            vec![disk("sda", Some("SYSTEM"), Content::Talos), data],
        );
        (machine, "machine: {sysctls: {a: b}}".to_owned())
    };
    let mut machines: Vec<_> = (1..=5).map(machine).collect();
    machines[3].0.schematic = Some(board.clone());
    machines[4].1 = format!(
        "machine: {{install: {{image: '{INSTALLER}:v1.12.0', extraKernelArgs: [net.ifnames=0]}}}}\n---\n\
         {{apiVersion: v1alpha1, kind: UserVolumeConfig, name: data, \
         provisioning: {{diskSelector: {{match: '!system_disk'}}, minSize: 1GiB}}}}"
    );
    start_machines(&mut lab, PREVIOUS_TALOS, machines, true).await;
    assert_eq!(lab.nodes().take_erasures(), ["m5: sdb"]);
    let mut hcl = draft(&lab, &[1, 2, 3], &[4, 5]).await;
    assert!(hcl.contains("net.ifnames"), "{hcl}");
    lab.write(&hcl);
    lab.workspace.apply().await.unwrap().succeeds();
    lab.workspace.plan().await.unwrap().is_empty_plan();

    hcl = hcl.replace(
        &format!("talos_version      = \"{PREVIOUS_TALOS}"),
        &format!("talos_version = \"{TALOS}"),
    );
    let entry = "kernel_argument:net.ifnames";
    lab.write(&hcl);
    lab.workspace
        .plan()
        .await
        .unwrap()
        .fails()
        .says(&["`workers-1` would lose", entry]);
    hcl = hcl.replace(
        "installer = ",
        &format!("accept_image_loss = [\"{entry}\"]\ninstaller = "),
    );
    lab.write(&hcl.replace("installer = ", "# "));
    lab.workspace
        .plan()
        .await
        .unwrap()
        .fails()
        .says(&[&format!("installer:{INSTALLER}")]);

    let apply_with_kill = async |hcl: &str, at: Matcher| {
        lab.write(hcl);
        lab.world.kill_provider_at(&lab.workspace, at).await;
        lab.workspace.apply().await.unwrap().succeeds();
        lab.workspace.plan().await.unwrap().is_empty_plan();
    };
    apply_with_kill(&hcl, Matcher::talos("Reboot").on("m5")).await;
    let boots = || ["m4", "m5"].map(|name| lab.nodes().boots(name));
    let upgraded = boots();
    hcl = hcl.replace("name = \"workers\"", "name = \"boards\"");
    apply_with_kill(&hcl, Matcher::talos("ApplyConfiguration").on("m4")).await;
    let block = take_block(&lab, &mut hcl, 5);
    hcl = hcl.replace(
        "\n  worker_pool {",
        &format!("\nworker_pool {{\nname = \"storage\"{block}\n}}\n  worker_pool {{"),
    );
    apply_with_kill(&hcl, Matcher::talos("ApplyConfiguration").on("m5")).await;

    assert_eq!(boots(), upgraded);
    assert_eq!(lab.nodes().take_erasures(), NOTHING);
    assert_eq!(lab.nodes().schematic("m4"), Some(board));
    assert_eq!(
        lab.nodes().schematic("m5"),
        None,
        "the stock installer has one"
    );
    for (name, node) in [("m4", "boards-0"), ("m5", "storage-1")] {
        assert_eq!(lab.nodes().talos_version(name).unwrap(), TALOS);
        assert!(lab.nodes().config(name).unwrap().contains(node));
    }
    lab.world.assert_valid_nodes();
}

#[acceptance(slow)]
async fn a_removal_fails_if_the_machine_returns_as_a_member(kind: Kind) {
    let mut lab = Lab::start(kind).await;
    start_cluster(&mut lab, TALOS, "machine: {sysctls: {a: b}}", true).await;
    let mut hcl = draft(&lab, &[1, 2, 3], &[4]).await;
    lab.write(&hcl);
    lab.workspace.apply().await.unwrap().succeeds();
    for number in [4, 3] {
        take_block(&lab, &mut hcl, number);
        lab.write(&hcl);
        let refused = lab.workspace.apply().await.unwrap();
        refused
            .fails()
            .says(&["has returned with a config", "shut_down_after_reset"]);
        let name = format!("m{number}");
        lab.wait_until_ready(&[&name]).await;
        lab.write(&hcl.replace("  metal {", "  metal {\nshut_down_after_reset = true"));
        lab.workspace.apply().await.unwrap().succeeds();
        lab.workspace.plan().await.unwrap().is_empty_plan();
        assert!(lab.nodes().is_off(&name));
        assert_eq!(lab.nodes().take_erasures(), reset(&[number, number]));
    }
}

#[acceptance(slow)]
async fn adopt_shuts_down_removed_machines_only_if_an_address_is_static(kind: Kind) {
    const SHUT_DOWN: &str = "shut_down_after_reset = true";
    let mut lab = Lab::start(kind).await;
    start_cluster(&mut lab, TALOS, "machine: {sysctls: {a: b}}", true).await;
    assert!(!draft(&lab, &[1, 2, 3], &[4]).await.contains(SHUT_DOWN));

    let addresses = json!([{ "address": format!("{}/24", lab.address(4)) }]);
    let link = json!({ "apiVersion": "v1alpha1", "kind": "LinkConfig", "name": "eth0", "addresses": addresses });
    let config = format!("{}\n---\n{link}\n", lab.nodes().config("m4").unwrap());
    lab.nodes().apply_config("m4", &config).await.unwrap();
    let hcl = draft(&lab, &[1, 2, 3], &[4]).await;
    assert!(hcl.contains(SHUT_DOWN), "{hcl}");
    lab.write(&hcl);
    lab.workspace.plan().await.unwrap().has_changes();
}

#[acceptance(slow)]
async fn the_patch_that_made_a_config_describes_it(kind: Kind) {
    let mut lab = Lab::start(kind).await;
    let file = "machine: {files: [{op: create, path: /var/a, content: secret MODE}]}";
    // As `talosctl` writes it.
    start_cluster(
        &mut lab,
        "v1.11.0",
        &file.replace(" MODE", ", permissions: 0o0"),
        true,
    )
    .await;
    let hcl = draft(&lab, &[1, 2, 3], &[4]).await;
    let with_patch = |mode: &str| {
        let patch = file.replace(" MODE", mode);
        hcl.replace(
            "    machine {",
            &format!("machine {{\nconfig_patches_wo = [{patch:?}]"),
        )
    };
    lab.write(&with_patch(", permissions: 420"));
    lab.workspace
        .plan()
        .await
        .unwrap()
        .fails()
        .says(&["machine.files[/var/a].permissions"]);
    lab.write(&with_patch(""));
    lab.workspace.apply().await.unwrap().succeeds();
    lab.workspace.plan().await.unwrap().is_empty_plan();
    assert_undisturbed(&lab);
    let state = std::fs::read_to_string(lab.workspace.path().join("terraform.tfstate")).unwrap();
    assert!(!state.contains("/var/a, content"));
    lab.write(&hcl.replace(PREVIOUS_KUBERNETES, KUBERNETES));
    let refused = lab.workspace.plan().await.unwrap();
    refused
        .fails()
        .says(&["worker_pool.workers.machine.0.config_patches_wo"]);
}

#[acceptance(slow)]
async fn the_output_of_adopt_always_plans(kind: Kind) {
    let mut lab = Lab::start(kind).await;
    start_cluster(&mut lab, "v1.11.0", "machine: {sysctls: {a: b}}", true).await;
    let config = lab.nodes().config("m4").unwrap();
    let lines = config.lines().filter(|line| !line.contains("clusterName"));
    let label = "\n    nodeLabels: {node-role.kubernetes.io/storage: a}\n    sysctls:";
    let labeled = config.replacen("\n    sysctls:", label, 1);
    lab.nodes().apply_config("m4", &labeled).await.unwrap();
    let refused = adopt(&lab, &[1, 2, 3], &[4]).await;
    assert!(
        refused.stderr.contains("talosctl edit machineconfig"),
        "{}",
        refused.report()
    );

    let older = lines.collect::<Vec<_>>().join("\n");
    assert!(config.contains("clusterName"));
    lab.nodes().apply_config("m4", &older).await.unwrap();
    lab.write(&draft(&lab, &[1, 2, 3], &[4]).await);
    lab.workspace.plan().await.unwrap().has_changes();
}
