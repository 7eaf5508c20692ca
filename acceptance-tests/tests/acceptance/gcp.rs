//! What only Google Cloud does. Tests with `every_cloud` or without a cloud cover the rest.

use acceptance_macros::acceptance;
use sandbox::ledger::Matcher;
use serde_json::Value as Json;
use terraform_driver::Kind;
use test_support::versions::{KUBERNETES, PREVIOUS_KUBERNETES};

use crate::harness::assertions;
use crate::harness::configuration::dns_blocks;
use crate::harness::imports::import;
use crate::harness::kubernetes;
use crate::harness::world::World;

const RESTRICTED: &str = r#"
  kubernetes_api_allowed_cidrs = ["127.0.0.1/32", "192.0.2.0/24"]
  talos_api_allowed_cidrs      = ["127.0.0.1/32"]
"#;

fn pool(extra: &str) -> String {
    format!(
        "worker_pool {{\n name = \"spot\"\n count = 1\n machine_type = \"small\"\n {extra}\n }}\n"
    )
}

#[acceptance(gcp)]
async fn hides_user_data_and_still_imports_all_resources(kind: Kind) {
    let world = World::start().await;
    let extra = format!("ingress = true\n extensions = [\"siderolabs/iscsi-tools\"]\n{RESTRICTED}");
    let configuration = world.backup().with_cluster(|it| {
        it.control_plane = 1;
        it.workers = 1;
        it.extra = extra;
    });
    let configuration = configuration.with(|it| {
        it.region_extra = "ingress_proxy_protocol = true\n tags = { team = \"a\" }\n".to_owned()
            + &dns_blocks(&["*.shop", "@"], "");
    });
    let first = world.workspace(kind, &configuration);
    first.apply().await.unwrap().succeeds();
    assert_eq!(world.gcp().instances_with_user_data(), [""; 0]);
    let kubeconfig = assertions::credentials(&first, "kubeconfig").await;
    assert_eq!(
        kubernetes::node_names_with(&kubeconfig).await,
        world.node_ids().await
    );

    let second = first.copy().unwrap();
    let before = world.ledger().newest();
    for address in [
        "inferadb_region.nyc1",
        "inferadb_cluster.demo",
        "inferadb_fdb_backup.demo",
    ] {
        import(
            &second,
            address,
            first.attributes(address).await.unwrap()["id"]
                .as_str()
                .unwrap(),
        )
        .await;
    }
    second.plan().await.unwrap().is_empty_plan();
    world.assert_unchanged_since(before);

    let account =
        "gcp {\n worker_service_account = \"workers@inferadb-sandbox.iam.gserviceaccount.com\"\n }";
    second
        .write(
            "main.tf",
            &configuration
                .clone()
                .with_cluster(|it| it.extra.push_str(account))
                .hcl(),
        )
        .unwrap();
    second
        .plan()
        .await
        .unwrap()
        .fails()
        .says(&["`gcp.worker_service_account` of an existing cluster cannot be changed"]);

    // The node reboots without its user data.
    second
        .write(
            "main.tf",
            &configuration
                .with_cluster(|it| it.control_plane_extra = "disk_size = 200".to_owned())
                .hcl(),
        )
        .unwrap();
    second.apply().await.unwrap().succeeds();
    let node = assertions::cluster(&second).await["nodes"]["control-plane-0"].take();
    let disk = format!(
        "zones/{}/disks/{}",
        node["zone"].as_str().unwrap(),
        node["instance_id"].as_str().unwrap()
    );
    assert_eq!(
        world.gcp().call("GET", &disk, &Json::Null).unwrap()["sizeGb"],
        "200"
    );
    second.destroy().await.unwrap().succeeds();
    world.assert_empty().await;
}

#[acceptance(gcp, slow)]
async fn rolls_a_spot_pool_in_a_private_region(kind: Kind) {
    for endpoint in [
        String::new(),
        format!("public_endpoint = true\n{RESTRICTED}"),
    ] {
        let world = World::start().await;
        let configuration = |size: u32| {
            let extra = format!(
                "ingress = true\n{endpoint}{}",
                pool(&format!("disk_size = {size}\n spot {{}}"))
            );
            let region = world
                .region()
                .with(|it| it.region_extra = "topology = \"private\"".to_owned());
            region.with_cluster(|it| {
                it.control_plane = 1;
                it.workers = 1;
                it.extra = extra;
            })
        };
        let first = world.workspace(kind, &configuration(50));
        first.apply().await.unwrap().succeeds();
        let workspace = first.copy().unwrap();
        let before = world.node_ids().await;
        for address in ["inferadb_region.nyc1", "inferadb_cluster.demo"] {
            import(
                &workspace,
                address,
                first.attributes(address).await.unwrap()["id"]
                    .as_str()
                    .unwrap(),
            )
            .await;
        }
        workspace.plan().await.unwrap().is_empty_plan();

        workspace
            .write("main.tf", &configuration(60).hcl())
            .unwrap();
        workspace.apply().await.unwrap().succeeds();
        let after = world.node_ids().await;
        assert_eq!((after.len(), after.difference(&before).count()), (3, 1));
        assert_eq!(world.inventory().await.of("instance-template").len(), 3);
        workspace.plan().await.unwrap().is_empty_plan();
        workspace.destroy().await.unwrap().succeeds();
        world.assert_empty().await;
    }
}

#[acceptance(gcp, slow)]
async fn restores_a_snapshot_from_cloud_storage(kind: Kind) {
    let world = World::start().await;
    let configuration = |version: &str, extra: &str| {
        world
            .region()
            .with(|it| it.backup = Some("force_destroy = true".to_owned()))
            .with_cluster(|it| {
                it.control_plane = 1;
                it.workers = 0;
                it.kubernetes_version = version.into();
                it.extra = format!(
                    "etcd_snapshots {{\n bucket = inferadb_fdb_backup.demo.bucket\n }}\n{extra}"
                );
            })
    };
    let workspace = world.workspace(kind, &configuration(PREVIOUS_KUBERNETES, ""));
    workspace.apply().await.unwrap().succeeds();
    workspace
        .write("main.tf", &configuration(KUBERNETES, "").hcl())
        .unwrap();
    workspace.apply().await.unwrap().succeeds();
    let bucket = world.inventory().await.of("bucket")[0].name.clone();
    let objects = world
        .gcp()
        .call("GET", &format!("/storage/v1/b/{bucket}/o"), &Json::Null)
        .unwrap();
    let mut keys = objects["items"]
        .as_array()
        .unwrap()
        .iter()
        .map(|object| object["name"].to_string());
    let key = keys.find(|key| !key.contains("secrets")).unwrap();

    let restore = format!("restore_from {{\n bucket = \"{bucket}\"\n key = {key}\n }}");
    workspace
        .write(
            "main.tf",
            &configuration(PREVIOUS_KUBERNETES, &restore).hcl(),
        )
        .unwrap();
    workspace
        .run(&["taint", "inferadb_cluster.demo"])
        .await
        .unwrap()
        .succeeds();
    workspace.apply().await.unwrap().succeeds();
    assert_eq!(world.ledger().count(&Matcher::node("restore")), 1);
    workspace.destroy().await.unwrap().succeeds();
    world.assert_empty().await;
}

#[acceptance(gcp)]
async fn the_plan_says_what_to_use_instead(kind: Kind) {
    let world = World::start().await;
    let region = |extra: &str| world.region().with(|it| it.region_extra = extra.to_owned());
    let cluster = |extra: &str| {
        region("topology = \"private\"").with_cluster(|it| it.extra = extra.to_owned())
    };
    for (configuration, words) in [
        (region("tags = { Team = \"a\" }"), ["`Team`", "lower-case"]),
        (
            region("dns {\n zone = \"inferadb.com\"\n failover = \"PRIMARY\"\n }"),
            ["`health_check`", "Set both"],
        ),
        (
            region("topology = \"private\"\n ingress_allowed_cidrs = [\"192.0.2.0/24\"]"),
            ["must include", &world.cidr()],
        ),
        (
            cluster(RESTRICTED),
            ["`talos_api_allowed_cidrs` must include", &world.cidr()],
        ),
        (
            cluster(&pool("disk_type = \"gp3\"")),
            ["gp3", "pd-balanced"],
        ),
        (
            cluster(&pool("spot {\n on_demand_base = 1\n }")),
            ["on_demand_base` is not supported", "without `spot`"],
        ),
    ] {
        world
            .workspace(kind, &configuration)
            .plan()
            .await
            .unwrap()
            .fails()
            .says(&words);
    }
    let mut workspace = world.workspace(kind, &world.region());
    workspace.unset("GOOGLE_PROJECT");
    workspace
        .plan()
        .await
        .unwrap()
        .fails()
        .says(&["`project`", "`GOOGLE_PROJECT`"]);
    world.assert_unchanged_since(0);
}
