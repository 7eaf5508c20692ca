//! Components that crash for good: the apply ends early with the reason, and a corrected config
//! repairs the node. For a failure that can pass, the apply names the reason and keeps waiting.

use acceptance_macros::acceptance;
use sandbox::ledger::{Call, Fault, Injection, Matcher};
use serde_json::{Value as Json, json};
use terraform_driver::{Kind, Workspace};

use crate::harness::configuration::Configuration;
use crate::harness::kubernetes;
use crate::harness::world::World;

const UNKNOWN_FLAG: &str = "unknown flag: --no-such-flag";
const UNKNOWN_ETCD_FLAG: &str = "flag provided but not defined: -listen-metrics-url";

/// Returns a cluster with one control-plane node, which has these patches, and one worker.
fn patched(world: &World, patches: &[Json]) -> Configuration {
    world.cluster().with_cluster(|it| {
        it.control_plane = 1;
        it.workers = 1;
        it.control_plane_extra = format!(
            "config_patches = [for patch in {} : jsonencode(patch)]",
            json!(patches)
        );
    })
}

fn flag(kind: &str, name: &str) -> Json {
    json!({ "apiVersion": "v1alpha1", "kind": kind, "extraArgs": { name: "4h" } })
}

fn unknown_etcd_flag() -> Json {
    json!({ "cluster": { "etcd": { "extraArgs": { "listen-metrics-url": "http://0.0.0.0:2381" } } } })
}

/// Creates a cluster, and then adds a patch to its configuration.
async fn before_an_update(kind: Kind, world: &World, patch: Json) -> Workspace {
    let workspace = world.workspace(kind, &patched(world, &[]));
    workspace.apply().await.unwrap().succeeds();
    workspace
        .write("main.tf", &patched(world, &[patch]).hcl())
        .unwrap();
    workspace
}

async fn recovers_without_the_patch(world: &World, workspace: &Workspace) {
    let machines = world.node_ids().await;
    workspace
        .write("main.tf", &patched(world, &[]).hcl())
        .unwrap();
    workspace.apply().await.unwrap().succeeds();
    assert!(
        world.node_ids().await.is_superset(&machines),
        "no node is replaced"
    );
    assert_eq!(kubernetes::node_names(workspace).await.len(), 2);
    workspace.plan().await.unwrap().is_empty_plan();
    world.assert_valid_nodes();
}

async fn fails_to_create(kind: Kind, patch: Json, words: &[&str]) {
    let world = World::start().await;
    let workspace = world.workspace(kind, &patched(&world, &[patch]));
    workspace.apply().await.unwrap().fails().says(words);
    assert!(world.ledger().count(&Matcher::talos("ServiceRestart")) <= 1);
    recovers_without_the_patch(&world, &workspace).await;
}

#[acceptance(slow)]
async fn an_api_server_that_never_started_is_repaired(kind: Kind) {
    fails_to_create(
        kind,
        flag("KubeAPIServerConfig", "no-such-flag"),
        &["kube-apiserver", UNKNOWN_FLAG],
    )
    .await;
}

#[acceptance(slow)]
async fn a_scheduler_that_never_started_is_repaired(kind: Kind) {
    fails_to_create(
        kind,
        flag("KubeSchedulerConfig", "no-such-flag"),
        &["kube-scheduler", UNKNOWN_FLAG],
    )
    .await;
}

#[acceptance(slow)]
async fn a_kubelet_that_never_started_is_repaired(kind: Kind) {
    fails_to_create(
        kind,
        flag("KubeletConfig", "no-such-flag"),
        &["`kubelet`", UNKNOWN_FLAG],
    )
    .await;
}

#[acceptance(slow)]
async fn an_etcd_that_never_started_is_repaired(kind: Kind) {
    fails_to_create(kind, unknown_etcd_flag(), &["`etcd`", UNKNOWN_ETCD_FLAG]).await;
}

#[acceptance(slow)]
async fn an_etcd_that_crashes_after_an_update_is_repaired(kind: Kind) {
    let world = World::start().await;
    let workspace = before_an_update(kind, &world, unknown_etcd_flag()).await;
    workspace
        .apply()
        .await
        .unwrap()
        .fails()
        .says(&["`etcd`", UNKNOWN_ETCD_FLAG]);
    recovers_without_the_patch(&world, &workspace).await;
}

#[acceptance(slow)]
async fn a_stuck_kubelet_is_restarted_if_an_earlier_apply_has_corrected_the_config(kind: Kind) {
    let world = World::start().await;
    let workspace =
        before_an_update(kind, &world, flag("KubeAPIServerConfig", "no-such-flag")).await;
    // The apply restarts the kubelet, so no API server has answered it afterwards.
    workspace
        .apply()
        .await
        .unwrap()
        .fails()
        .says(&["kube-apiserver", UNKNOWN_FLAG]);
    workspace
        .write("main.tf", &patched(&world, &[]).hcl())
        .unwrap();
    // After the dry run and the update.
    world
        .kill_provider_at(&workspace, Matcher::talos("ApplyConfiguration").after(1))
        .await;
    let restarts = world.ledger().count(&Matcher::talos("ServiceRestart"));
    recovers_without_the_patch(&world, &workspace).await;
    assert_eq!(
        world.ledger().count(&Matcher::talos("ServiceRestart")),
        restarts + 1
    );
}

#[acceptance(slow)]
async fn a_valid_change_succeeds_although_containers_cannot_be_listed(kind: Kind) {
    let world = World::start().await;
    let workspace = before_an_update(kind, &world, flag("KubeAPIServerConfig", "event-ttl")).await;
    // The API is away until the provider has asked for the containers, which fails after the
    // kubelet has replaced a pod.
    let ledger = world.ledger().clone();
    let fault = Fault::Refuse {
        code: "ServiceUnavailable".to_owned(),
        message: "the server is starting".to_owned(),
    };
    let outage = ledger.inject(Matcher::action("list pods"), Injection::Fault(fault), None);
    world
        .ledger()
        .on_answer(Matcher::talos("Containers"), false, move |_| async move {
            assert!(ledger.withdraw(outage));
        });
    workspace.apply().await.unwrap().succeeds();
    let calls = world.ledger().calls();
    assert!(calls.iter().any(|call| call.action == "Containers"
        && matches!(call.outcome, sandbox::ledger::Outcome::Failed(_))));
    assert_eq!(world.ledger().count(&Matcher::talos("ServiceRestart")), 0);
}

#[acceptance(slow)]
async fn names_the_missing_image_that_keeps_nodes_from_being_ready(kind: Kind) {
    const FLANNEL: &str = "ghcr.io/siderolabs/flannel";
    let world = World::start().await;
    world.nodes().unwrap().set_images(FLANNEL, false);
    let configuration = patched(&world, &[])
        .with_cluster(|it| "timeouts {\n create = \"45s\"\n}".clone_into(&mut it.extra));
    let workspace = world.workspace(kind, &configuration);
    workspace
        .apply()
        .await
        .unwrap()
        .fails()
        .says(&["cannot pull", FLANNEL, "not found"]);
    world.nodes().unwrap().set_images(FLANNEL, true);
    recovers_without_the_patch(&world, &workspace).await;
}

/// Applies, and runs each repair after the provider's warning with the words beside it.
async fn succeeds_after_warnings(workspace: &Workspace, repairs: &[(&[&str], &dyn Fn())]) {
    let mut run = workspace
        .start(&["apply", "-json", "-auto-approve"])
        .unwrap();
    let mut log = run.log().unwrap();
    let follow = async {
        for (words, repair) in repairs {
            let is_warning = |line: &str| {
                line.contains(".blocker") && words.iter().all(|word| line.contains(word))
            };
            while !is_warning(&log.recv().await.expect("a warning before the end")) {}
            repair();
        }
    };
    let (outcome, ()) = tokio::join!(run.finish(workspace.limit()), follow);
    outcome.unwrap().succeeds();
}

#[acceptance]
async fn names_a_failed_lookup_and_a_crashing_cni_while_it_waits(kind: Kind) {
    const LOG: &str = "time=T level=fatal msg=\"WireGuard not supported by the Linux kernel\"\n";
    const LOOKUP: &[&str] = &[
        "node `control-plane-0` cannot pull `registry.k8s.io/etcd:",
        "lookup registry.k8s.io",
        "its DNS servers",
    ];
    const CRASH: &[&str] = &[
        "pod `kube-system/kube-flannel-",
        "keeps crashing: `ghcr.io/siderolabs/flannel:",
        "WireGuard not supported",
    ];
    let world = World::start().await;
    let nodes = world.nodes().unwrap();
    let repair_dns = || nodes.set_dns(true);
    let repair_cni = || nodes.set_cni_crash(None);
    let mut workspace = world.workspace(kind, &patched(&world, &[]));
    workspace.set("TF_LOG_PROVIDER", "WARN");
    nodes.set_dns(false);
    nodes.set_cni_crash(Some(LOG));
    succeeds_after_warnings(&workspace, &[(LOOKUP, &repair_dns), (CRASH, &repair_cni)]).await;

    // The same holds after a reboot.
    let patch = json!({ "cluster": { "etcd": { "extraArgs": { "election-timeout": "2000" } } } });
    workspace
        .write("main.tf", &patched(&world, &[patch]).hcl())
        .unwrap();
    nodes.set_cni_crash(Some(LOG));
    let start = world.ledger().newest();
    succeeds_after_warnings(&workspace, &[(CRASH, &repair_cni)]).await;
    // Otherwise, the traffic of a rollout would grow with the square of the nodes.
    let mut lists = world.ledger().calls_after(start);
    lists.retain(|call| call.detail["fieldSelector"] == "spec.hostNetwork=true");
    let skips_daemon_sets = |call: &Call| call.detail["labelSelector"].is_string();
    assert!(lists.iter().all(skips_daemon_sets), "{lists:#?}");
    world.assert_valid_nodes();
}

#[acceptance(digitalocean, slow)]
async fn names_the_allow_list_while_no_node_answers(kind: Kind) {
    let world = World::start().await;
    let allowed = "kubernetes_api_allowed_cidrs = [\"127.0.0.0/8\"]\n\
                   talos_api_allowed_cidrs = [\"127.0.0.0/8\"]";
    let mut workspace = world.workspace(kind, &world.two_nodes(allowed));
    workspace.set("TF_LOG_PROVIDER", "WARN");
    let nodes = world.nodes().unwrap();
    nodes.set_isolated(true);
    let words = ["only 127.0.0.0/8 may connect", "`admin_cidrs`"];
    succeeds_after_warnings(&workspace, &[(&words, &|| nodes.set_isolated(false))]).await;
}

#[acceptance(slow)]
async fn the_error_for_an_unhealthy_node_has_its_services_and_addresses(kind: Kind) {
    let world = World::start().await;
    world.nodes().unwrap().set_cni_crash(Some("fatal\n"));
    let configuration = world.two_nodes("timeouts {\n create = \"1m\"\n }");
    let workspace = world.workspace(kind, &configuration);
    workspace.apply().await.unwrap().fails().says(&[
        "What Talos reports on node `control-plane-0`",
        "service kubelet: Running",
        "address on eth0",
    ]);
}
