//! A cluster of `talosctl` becomes an `inferadb_cluster`.

use std::time::Duration;

use acceptance_macros::acceptance;
use sandbox::cli_config;
use sandbox::kube_api::PodKind;
use sandbox::ledger::{Fault, Injection, Matcher};
use sandbox::nodes::{Content, Machine};
use serde_json::json;
use talos::client::{Client, Identity};
use talos::config::{ClusterInput, MachineConfig, NodeInput, Role, generate};
use talos::patch::Patch;
use talos::secrets::{ClusterDetails, SecretsBundle};
use talos::version::{KubernetesVersion, TalosVersion};
use terraform_driver::Kind;
use test_support::versions::{KUBERNETES, PREVIOUS_KUBERNETES, TALOS};

use super::lab::{Lab, disk, installed};

const MACHINES: [u8; 4] = [1, 2, 3, 4];
const PASSWORD: &str = "registry-password";

fn registry_patch() -> String {
    let auth = json!({ "auth": { "username": "lab", "password": PASSWORD } });
    json!({ "machine": { "registries": { "config": { "registry.example.com": auth } } } })
        .to_string()
}

/// Starts three control-plane nodes and a worker with the configs of `talosctl gen config`.
async fn start_cluster(lab: &mut Lab, contract: &str, shared_patch: &str, has_hostnames: bool) {
    let secrets = SecretsBundle::generate().unwrap();
    let version = TalosVersion::parse(TALOS).unwrap();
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
    for number in MACHINES {
        let role = if number == 4 {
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
        let mut texts = vec![shared_patch.to_owned()];
        texts.extend(has_hostnames.then(|| hostname.to_string()));
        texts.extend((role == Role::ControlPlane).then(|| vip.to_string()));
        let patches: Vec<Patch> = texts
            .iter()
            .map(|text| Patch::parse(text, &version).unwrap())
            .collect();
        let node = NodeInput {
            install_disk: Some("/dev/sda".to_owned()),
            install_image: Some(format!("ghcr.io/siderolabs/installer:{TALOS}")),
            patches: &patches,
            ..NodeInput::new(role)
        };
        let config = generate(&secrets, &cluster, &node)
            .unwrap()
            .to_yaml()
            .to_owned();
        let machine = lab.machine(number, vec![disk("sda", Some("SYSTEM"), Content::Talos)]);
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
    while !MACHINES
        .iter()
        .all(|number| lab.nodes().is_ready(&format!("m{number}")))
    {
        tokio::time::sleep(Duration::from_millis(20)).await;
    }
    lab.nodes().with_kubernetes("m4", |kubernetes, node| {
        kubernetes.add_pod("default", "web", node, PodKind::Plain, [].into());
    });
    let file = secrets.to_file(&ClusterDetails::default());
    lab.workspace.write("secrets.yaml", &file).unwrap();
    lab.workspace.set("TF_VAR_secrets", file.as_str());
}

/// Returns what the command `adopt` prints.
async fn draft(lab: &Lab, control_plane: &[u8], workers: &[u8]) -> String {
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
    let run = lab
        .workspace
        .start_program(&cli_config::provider().unwrap(), &arguments)
        .unwrap();
    run.finish(lab.workspace.limit())
        .await
        .unwrap()
        .succeeds()
        .stdout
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
    // So that the inventory has the secrets as plain text.
    lab.workspace.unset("INFERADB_ENCRYPTION_KEY");
    lab.list(1, 1).await;
    lab.cluster.workers[0].index = 7;
    lab.apply().await.succeeds();
    let secrets =
        std::fs::read_to_string(lab.inventory().join("secrets/test/lab/demo.yaml")).unwrap();
    lab.workspace.write("secrets.yaml", &secrets).unwrap();
    lab.workspace.set("TF_VAR_secrets", secrets);
    std::fs::remove_file(lab.workspace.path().join("terraform.tfstate")).unwrap();
    let before = lab.world.ledger().newest();
    lab.write(&draft(&lab, &[1], &[2]).await);
    lab.workspace.apply().await.unwrap().succeeds();
    lab.world.assert_unchanged_since(before);
    let state = lab
        .workspace
        .attributes("inferadb_cluster.adopted")
        .await
        .unwrap();
    assert!(state["nodes"]["general-7"].is_object());
}
