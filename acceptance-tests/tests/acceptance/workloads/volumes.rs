//! A claimed volume keeps a node on which its pod can run.

use std::collections::BTreeMap;

use acceptance_macros::acceptance;
use sandbox::kube_api::PodKind;
use sandbox::ledger::{Fault, Injection, Matcher};
use serde_json::json;
use terraform_driver::Kind;

use crate::harness::configuration::Cluster;
use crate::harness::kubernetes;
use crate::harness::running::Running;

const OTHER_HOST_NAME: &str = r#"config_patches = [yamlencode({
  apiVersion = "v1alpha1", kind = "HostnameConfig", auto = "off", hostname = "other"
})]"#;

const REFUSED: &[&str] = &[
    "would lose their last node",
    "`default/data`",
    "`accept_volume_loss`",
];

/// Turns the volume `pv` into a local one of this Kubernetes node.
async fn bind_volume(cluster: &Running, node: &str) {
    let hostname = json!({ "key": "kubernetes.io/hostname", "operator": "In", "values": [node] });
    let affinity =
        json!({ "required": { "nodeSelectorTerms": [{ "matchExpressions": [hostname] }] } });
    let local = json!({ "spec": { "local": { "path": "/var/data" }, "nodeAffinity": affinity } });
    kubernetes::patch(&cluster.workspace, "/api/v1/persistentvolumes/pv", &local).await;
}

#[acceptance]
async fn local_volumes_go_only_if_their_loss_is_accepted(kind: Kind) {
    let cluster = Running::create(kind, |_| ()).await;
    cluster
        .configure(|it| it.worker_type = "medium".into())
        .plan()
        .await
        .has_changes();
    cluster.on(cluster.instance("general-1"), |kubernetes, _| {
        kubernetes.add_volume("pv", "data", "nyc1");
    });
    bind_volume(&cluster, &cluster.kubernetes_name("general-1")).await;

    let machines = cluster.world.inventory().await.machines();
    cluster
        .workspace
        .apply_plan()
        .await
        .unwrap()
        .fails()
        .says(REFUSED);
    assert_eq!(cluster.world.inventory().await.machines(), machines);
    cluster.plan().await.fails().says(REFUSED);
    cluster
        .configure(|it| it.extra = "ca_generation = 1".into())
        .plan()
        .await
        .fails()
        .says(REFUSED);

    cluster.configure(|it| {
        it.worker_type = "medium".into();
        it.extra = "accept_volume_loss = [\"default/data\"]".into();
    });
    cluster
        .apply()
        .await
        .succeeds()
        .warns(&["`default/data`"])
        .warns(&["cannot be undone"]);
    assert!(
        !cluster
            .world
            .inventory()
            .await
            .machines()
            .contains(cluster.instance("general-1"))
    );

    // The entry is still in the configuration when a claim of that name has data again.
    bind_volume(&cluster, &cluster.kubernetes_name("control-plane-0")).await;
    let with_entry = |change: fn(&mut Cluster)| {
        cluster.configure(|it| {
            it.worker_type = "medium".into();
            it.extra = "accept_volume_loss = [\"default/data\"]".into();
            change(it);
        })
    };
    let replaced = with_entry(|it| it.control_plane_type = "large".into());
    let refused = replaced.plan().await.fails().says(REFUSED);
    refused.warns(&["no longer count", "default/data"]);
    let renamed = with_entry(|it| it.control_plane_extra = OTHER_HOST_NAME.into());
    let refused = renamed.plan().await.fails();
    refused.says(&["another host name", "`default/data`"]);

    // The apply checks again, because its plan has not seen this volume on the node.
    bind_volume(&cluster, "elsewhere").await;
    renamed.plan().await.has_changes();
    bind_volume(&cluster, &cluster.kubernetes_name("control-plane-0")).await;
    let refused = cluster.workspace.apply_plan().await.unwrap().fails();
    refused.says(&["another host name", "`default/data`"]);
}

#[acceptance(slow)]
async fn the_control_plane_stays_while_its_volumes_cannot_be_read(kind: Kind) {
    let cluster = Running::create(kind, |it| it.workers = 0).await;
    let machines = cluster.world.inventory().await.machines();
    let fault = Fault::Refuse {
        code: "Forbidden".to_owned(),
        message: "the list is forbidden".to_owned(),
    };
    cluster.world.ledger().inject(
        Matcher::action("list persistentvolumes"),
        Injection::Fault(fault),
        None,
    );
    cluster
        .configure(|it| {
            it.control_plane_type = "large".into();
            it.extra = "timeouts {\nupdate = \"30s\"\n}".into();
        })
        .apply()
        .await
        .fails()
        .says(&["Cannot read the volumes and disruption budgets"])
        .warns(&["Cannot check the volumes and disruption budgets"]);
    assert_eq!(cluster.world.inventory().await.machines(), machines);
}

#[acceptance(slow)]
async fn a_dead_worker_does_not_delay_a_lost_member(kind: Kind) {
    let cluster = Running::create(kind, |it| it.control_plane = 3).await;
    let world = &cluster.world;
    let fault = Fault::Refuse {
        code: "Forbidden".to_owned(),
        message: "the list is forbidden".to_owned(),
    };
    let volumes = Matcher::action("list persistentvolumes");
    world
        .ledger()
        .inject(volumes, Injection::Fault(fault), None);
    let worker = cluster.kubernetes_name("general-1");
    world
        .nodes()
        .unwrap()
        .power_off(cluster.instance("general-1"));
    kubernetes::report_unresponsive(&cluster.workspace, &worker, 60).await;
    world
        .terminate_instance(cluster.instance("control-plane-1"))
        .await;

    cluster.configure(|it| it.extra = "timeouts {\nupdate = \"100s\"\n}".into());
    cluster
        .apply()
        .await
        .fails()
        .says(&["Cannot read the volumes"]);
    let state = crate::harness::assertions::cluster(&cluster.workspace).await;
    let member = state["nodes"]["control-plane-1"]["instance_id"].as_str();
    assert!(world.nodes().unwrap().is_ready(member.unwrap()));
}

#[acceptance(slow)]
async fn a_limit_of_disruption_does_not_block_a_lost_member(kind: Kind) {
    let mut cluster = Running::create(kind, |it| it.control_plane = 3).await;
    let worker = cluster.kubernetes_name("general-1");
    let nodes = cluster.world.nodes().unwrap().clone();
    nodes.power_off(cluster.instance("general-1"));
    kubernetes::report_unresponsive(&cluster.workspace, &worker, 60).await;
    let instance = async |cluster: &Running, node: &str| {
        let state = crate::harness::assertions::cluster(&cluster.workspace).await;
        state["nodes"][node]["instance_id"]
            .as_str()
            .unwrap()
            .to_owned()
    };
    cluster
        .world
        .terminate_instance(cluster.instance("control-plane-1"))
        .await;

    cluster.workspace.set("INFERADB_MAX_DISRUPTION", "reboot");
    let warning = ["are not replaced", "general-1", "INFERADB_MAX_DISRUPTION"];
    cluster.apply().await.succeeds().warns(&warning);
    assert!(nodes.is_ready(&instance(&cluster, "control-plane-1").await));
    assert_eq!(
        instance(&cluster, "general-1").await,
        cluster.instance("general-1")
    );
    cluster
        .apply()
        .await
        .fails()
        .says(&["exceed `INFERADB_MAX_DISRUPTION`"]);

    // Neither does a change of the configuration that exceeds the limit.
    cluster
        .world
        .terminate_instance(cluster.instance("control-plane-2"))
        .await;
    cluster.workspace.set("INFERADB_MAX_DISRUPTION", "none");
    cluster.configure(|it| it.extra = "node_generations = { general-0 = 1 }".into());
    cluster
        .apply()
        .await
        .fails()
        .says(&["exceed the limit of disruption"]);
    assert!(nodes.is_ready(&instance(&cluster, "control-plane-2").await));
    assert_eq!(
        instance(&cluster, "general-0").await,
        cluster.instance("general-0")
    );
    assert_eq!(cluster.world.inventory().await.machines().len(), 5);
}

#[acceptance(zones)]
async fn a_worker_that_the_pod_cannot_use_does_not_count(kind: Kind) {
    let cloud = crate::harness::cloud::Cloud::selected();
    let pool = |name: &str, count: u32, zones: &str| {
        format!(
            "worker_pool {{\nname = \"{name}\"\ncount = {count}\nmachine_type = \"small\"\n{}\n\
             labels = {{ pool = \"db\" }}\ntaints = [\"dedicated=database:NoSchedule\"]\n}}",
            cloud.zones(zones)
        )
    };
    let cluster = Running::create(kind, |it| it.extra = pool("db", 2, "ab")).await;
    assert_eq!(
        cluster.created["nodes"]["general-1"]["zone"],
        cloud.zone('b')
    );
    cluster.on(cluster.instance("db-1"), |kubernetes, node| {
        kubernetes.add_volume("pv", "data", &cloud.zone('b'));
        kubernetes.add_pod("default", "db", node, PodKind::Plain, BTreeMap::new());
    });
    let pod = json!({ "spec": {
        "nodeSelector": { "pool": "db", "kubernetes.io/os": "linux" },
        "tolerations": [{ "key": "dedicated", "value": "database" }],
        "volumes": [{ "name": "data", "persistentVolumeClaim": { "claimName": "data" } }],
    } });
    kubernetes::patch(
        &cluster.workspace,
        "/api/v1/namespaces/default/pods/db",
        &pod,
    )
    .await;

    for stranding in [
        pool("db", 2, "ac"),
        pool("db", 1, "ab"),
        pool("db", 2, "ab").replace("pool = \"db\"", "other = \"db\""),
        pool("renamed", 2, "ab").replace("=database", "=other"),
        String::new(),
    ] {
        cluster
            .configure(|it| it.extra = stranding)
            .plan()
            .await
            .fails()
            .says(REFUSED);
    }
    for harmless in [pool("db", 2, "bc"), pool("renamed", 2, "ab")] {
        cluster
            .configure(|it| it.extra = harmless)
            .plan()
            .await
            .has_changes();
    }
}
