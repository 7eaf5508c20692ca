//! What only DigitalOcean does. Tests with `any_cloud` or `every_cloud` cover the rest.

use acceptance_macros::acceptance;
use acceptance_tests::terraform::Kind;
use sandbox::ledger::Matcher;

use crate::harness::assertions;
use crate::harness::imports::import;
use crate::harness::world::{Cloud, World};

const CLUSTER: &str = r#"
  ingress                      = true
  extensions                   = ["siderolabs/iscsi-tools"]
  kubernetes_api_allowed_cidrs = ["127.0.0.1/32", "192.0.2.0/24"]
  talos_api_allowed_cidrs      = ["192.0.2.0/24", "127.0.0.1/32"]
"#;

#[acceptance]
async fn imports_all_resources_and_scales_behind_a_firewall(kind: Kind) {
    let world = World::start_on(Cloud::DigitalOcean).await;
    let configuration = world.backup().with_cluster(|it| (it.control_plane, it.extra) = (1, CLUSTER.to_owned())).with(|it| {
        it.provider_extra = world.image_factory_setting();
        it.region_extra = "tags = { Team = \"a/b\" }\n dns {\n zone = \"inferadb.com\"\n record = \"api\"\n }".to_owned();
    });
    let first = world.workspace(kind, &configuration);
    first.apply().await.unwrap().succeeds();
    let backup = first.attributes("inferadb_fdb_backup.demo").await.unwrap();
    assert!(backup["url"].as_str().unwrap().ends_with("&region=nyc3&secure_connection=1"), "{backup}");

    let (second, before) = (first.copy().unwrap(), world.ledger().newest());
    for address in ["inferadb_region.nyc1", "inferadb_cluster.demo", "inferadb_fdb_backup.demo"] {
        import(&second, address, first.attributes(address).await.unwrap()["id"].as_str().unwrap()).await;
    }
    second.plan().await.unwrap().is_empty_plan();
    world.assert_unchanged_since(before);
    let cluster = assertions::cluster(&second).await;
    assert_eq!(cluster["node_cidr"], world.cidr());
    let worker = cluster["nodes"]["general-0"]["instance_id"].as_str().unwrap();
    assert_eq!(cluster["schematic_id"], world.nodes().unwrap().schematic(worker).unwrap());

    second.write("main.tf", &configuration.with_cluster(|it| it.workers = 1).hcl()).unwrap();
    second.apply().await.unwrap().succeeds();
    second.plan().await.unwrap().is_empty_plan();
    second.destroy().await.unwrap().succeeds();
    world.assert_empty().await;
}

#[acceptance]
async fn restores_a_snapshot_from_spaces(kind: Kind) {
    let world = World::start_on(Cloud::DigitalOcean).await;
    let configuration = |version: &str, extra: &str| {
        world.region().with(|it| it.backup = Some("force_destroy = true".to_owned())).with_cluster(|it| {
            (it.control_plane, it.workers, it.kubernetes_version) = (1, 0, version.to_owned());
            it.extra = format!("etcd_snapshots {{\n bucket = inferadb_fdb_backup.demo.bucket\n }}\n{extra}");
        })
    };
    let workspace = world.workspace(kind, &configuration("1.35.4", ""));
    workspace.apply().await.unwrap().succeeds();
    workspace.write("main.tf", &configuration("1.36.8", "").hcl()).unwrap();
    workspace.apply().await.unwrap().succeeds();
    let upload = world.ledger().calls().into_iter().find(|call| call.action == "CompleteMultipartUpload").unwrap().detail;

    let restore = format!("restore_from {{\n bucket = {}\n key = {}\n }}", upload["Bucket"], upload["Key"]);
    workspace.write("main.tf", &configuration("1.35.4", &restore).hcl()).unwrap();
    workspace.run(&["taint", "inferadb_cluster.demo"]).await.unwrap().succeeds();
    workspace.apply().await.unwrap().succeeds();
    assert_eq!(world.ledger().count(&Matcher::node("restore")), 1);
    workspace.destroy().await.unwrap().succeeds();
    world.assert_empty().await;
}

#[acceptance]
async fn the_plan_says_what_to_use_instead(kind: Kind) {
    let world = World::start_on(Cloud::DigitalOcean).await;
    let region = |extra: &str| world.region().with(|it| it.region_extra = extra.to_owned());
    let cluster = |extra: &str| world.cluster().with_cluster(|it| it.extra = extra.to_owned());
    let pool =
        |extra: &str| cluster(&format!("worker_pool {{\n name = \"a\"\n count = 1\n machine_type = \"small\"\n {extra}\n }}"));
    for (configuration, words) in [
        (region("topology = \"private\""), ["`topology` is not supported", "_allowed_cidrs"]),
        (region("zones = [\"nyc1a\"]"), ["`nyc1a` does not exist", "`nyc1`"]),
        (region("dns {\n zone = \"inferadb.com\"\n failover = \"PRIMARY\"\n }"), ["`dns.failover`", "`ingress_address`"]),
        (pool("disk_size = 100"), ["disk_size` is not supported", "`machine_type`"]),
        (pool("spot {}"), ["spot` is not supported", "`count`"]),
        (cluster("talos_api_allowed_cidrs = [\"192.0.2.0/24\"]"), ["Both APIs", "the same list"]),
        (
            world.region().with(|it| it.backup = Some("replica {\n provider_region = \"sfo1\"\n }".to_owned())),
            ["`replica`", "another region"],
        ),
    ] {
        world.workspace(kind, &configuration).plan().await.unwrap().fails().says(&words);
    }
    let mut workspace = world.workspace(kind, &world.region());
    workspace.unset("SPACES_ACCESS_KEY_ID");
    workspace.plan().await.unwrap().fails().says(&["No credentials for DigitalOcean", "`SPACES_ACCESS_KEY_ID`"]);
    world.assert_unchanged_since(0);
}
