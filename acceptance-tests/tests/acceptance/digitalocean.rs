//! What only DigitalOcean does. Tests with `every_cloud` or without a cloud cover the rest.

use acceptance_macros::acceptance;
use sandbox::ledger::Matcher;
use serde_json::{Value as Json, json};
use terraform_driver::{Kind, Workspace};
use test_support::versions::{KUBERNETES, PREVIOUS_KUBERNETES};

use crate::harness::assertions;
use crate::harness::configuration::Configuration;
use crate::harness::configuration::dns_blocks;
use crate::harness::imports::import;
use crate::harness::kubernetes;
use crate::harness::world::World;

const CLUSTER: &str = r#"
  ingress                      = true
  extensions                   = ["siderolabs/iscsi-tools"]
  kubernetes_api_allowed_cidrs = ["127.0.0.1/32", "192.0.2.0/24"]
  talos_api_allowed_cidrs      = ["192.0.2.0/24", "127.0.0.1/32"]
"#;

#[acceptance(digitalocean, opentofu)]
async fn imports_all_resources_and_scales_behind_a_firewall(kind: Kind) {
    let world = World::start().await;
    let configuration = world.backup().with_cluster(|it| {
        it.control_plane = 1;
        it.extra = CLUSTER.into();
    });
    let configuration = configuration.with(|it| {
        it.provider_extra = world.image_factory_setting();
        it.region_extra = "ingress_proxy_protocol = true\n tags = { Team = \"a/b\" }\n".to_owned()
            + &dns_blocks(&["*", "@", "www.shop"], "");
    });
    let first = world.workspace(kind, &configuration);
    first.apply().await.unwrap().succeeds();
    let backup = first.attributes("inferadb_fdb_backup.demo").await.unwrap();
    assert!(
        backup["url"]
            .as_str()
            .unwrap()
            .ends_with("&region=nyc3&secure_connection=1"),
        "{backup}"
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
    let cluster = assertions::cluster(&second).await;
    assert_eq!(cluster["node_cidr"], world.cidr());
    let worker = cluster["nodes"]["general-0"]["instance_id"]
        .as_str()
        .unwrap();
    assert_eq!(
        cluster["schematic_id"],
        world.nodes().unwrap().schematic(worker).unwrap()
    );

    second
        .write(
            "main.tf",
            &configuration.with_cluster(|it| it.workers = 1).hcl(),
        )
        .unwrap();
    second.apply().await.unwrap().succeeds();
    second.plan().await.unwrap().is_empty_plan();
    second.destroy().await.unwrap().succeeds();
    world.assert_empty().await;
}

#[acceptance(digitalocean)]
async fn restores_a_snapshot_from_spaces(kind: Kind) {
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
    let upload = world
        .ledger()
        .calls()
        .into_iter()
        .find(|call| call.action == "CompleteMultipartUpload")
        .unwrap()
        .detail;

    let restore = format!(
        "restore_from {{\n bucket = {}\n key = {}\n }}",
        upload["Bucket"], upload["Key"]
    );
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

#[acceptance(digitalocean)]
async fn the_plan_says_what_to_use_instead(kind: Kind) {
    let world = World::start().await;
    let region = |extra: &str| world.region().with(|it| it.region_extra = extra.to_owned());
    let cluster = |extra: &str| {
        world
            .cluster()
            .with_cluster(|it| it.extra = extra.to_owned())
    };
    let pool = |extra: &str| {
        cluster(&format!(
            "worker_pool {{\n name = \"a\"\n count = 1\n machine_type = \"small\"\n {extra}\n }}"
        ))
    };
    for (configuration, words) in [
        (
            region("topology = \"private\""),
            ["`topology` is not supported", "_allowed_cidrs"],
        ),
        (
            region("zones = [\"nyc1a\"]"),
            ["`nyc1a` does not exist", "`nyc1`"],
        ),
        (
            region("dns {\n zone = \"inferadb.com\"\n failover = \"PRIMARY\"\n }"),
            ["`dns[0].failover`", "Route 53"],
        ),
        (
            pool("disk_size = 100"),
            ["disk_size` is not supported", "`machine_type`"],
        ),
        (
            pool("zones = [\"nyc1\", \"nyc3\"]"),
            ["zones` is not supported", "second region"],
        ),
        (
            cluster("cloud_integration = true"),
            ["has no API token", "`digitalocean.controller_token`"],
        ),
        (
            cluster("aws {\n worker_instance_profile = \"a\"\n }"),
            [
                "`aws.worker_instance_profile` is not supported",
                "another cloud",
            ],
        ),
        (
            region(
                "dns {\n provider_type = \"aws\"\n zone = \"a.com\"\n failover = \"PRIMARY\"\n }",
            ),
            ["never fail over", "`health_check`"],
        ),
        (pool("spot {}"), ["spot` is not supported", "`count`"]),
        (
            cluster("talos_api_allowed_cidrs = [\"192.0.2.0/24\"]"),
            ["Both APIs", "the same list"],
        ),
        (
            world.region().with(|it| {
                it.backup = Some("replica {\n provider_region = \"sfo1\"\n }".to_owned());
            }),
            ["`replica`", "`cloud_region`"],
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
    workspace.unset("SPACES_ACCESS_KEY_ID");
    workspace
        .plan()
        .await
        .unwrap()
        .fails()
        .says(&["No credentials for DigitalOcean", "`SPACES_ACCESS_KEY_ID`"]);
    world.assert_unchanged_since(0);
}

fn with_token(world: &World, token: &str) -> Configuration {
    let extra = format!(
        "cloud_integration = true\n delete_volumes = true\n digitalocean {{\n controller_token = \"{token}\"\n }}"
    );
    world.cluster().with_cluster(|it| {
        it.control_plane = 1;
        it.workers = 1;
        it.extra = extra;
    })
}

async fn assert_initialized(workspace: &Workspace) {
    let nodes = kubernetes::get(workspace, "/api/v1/nodes").await;
    let has_id = |node: &&Json| {
        node["spec"]["providerID"]
            .as_str()
            .is_some_and(|id| id.starts_with("digitalocean://"))
    };
    assert_eq!(
        nodes["items"]
            .as_array()
            .unwrap()
            .iter()
            .filter(has_id)
            .count(),
        2,
        "{nodes}"
    );
    assert!(!nodes.to_string().contains("uninitialized"), "{nodes}");
}

#[acceptance(digitalocean)]
async fn the_controller_gets_its_token_and_a_destroy_deletes_only_own_volumes(kind: Kind) {
    let world = World::start().await;
    let workspace = world.workspace(kind, &with_token(&world, "dop_first"));
    workspace.apply().await.unwrap().succeeds();
    assert_initialized(&workspace).await;
    let cluster = assertions::cluster(&workspace).await;
    let configs = world.nodes().unwrap().configs();
    assert_eq!(configs.len(), 2);
    for config in configs {
        assert!(
            !config.contains("dop_first") && !config.contains("ZG9wX2ZpcnN0"),
            "`os:reader` can read inline manifests"
        );
        let rule = config
            .split("\n---\n")
            .find(|document| document.contains("RoutingRuleConfig"))
            .unwrap();
        assert!(
            ["10.244.0.0/16", "169.254.169.254/32", "prohibit"]
                .iter()
                .all(|part| rule.contains(part)),
            "{rule}"
        );
    }
    assertions::valid_configs(&world);

    workspace
        .write("main.tf", &with_token(&world, "dop_other").hcl())
        .unwrap();
    workspace
        .apply()
        .await
        .unwrap()
        .succeeds()
        .warns(&["rollout restart"]);
    let secret = kubernetes::get(
        &workspace,
        "/api/v1/namespaces/kube-system/secrets/digitalocean",
    )
    .await;
    assert_eq!(secret["data"]["access-token"], "ZG9wX290aGVy");
    workspace.plan().await.unwrap().is_empty_plan();

    let call = |path: &str, body: Json| world.digitalocean().call("POST", path, &body).unwrap();
    let volume = |name: &str, region: &str, tag: &Json| {
        let created = call(
            "/v2/volumes",
            json!({ "name": name, "region": region, "size_gigabytes": 8, "tags": [tag] }),
        );
        created["volume"]["id"].as_str().unwrap().to_owned()
    };
    let own = volume("own", "nyc1", &cluster["cloud_cluster_id"]);
    let others = [
        volume("elsewhere", "fra1", &cluster["cloud_cluster_id"]),
        volume("foreign", "nyc1", &json!("other")),
    ];
    let worker: u64 = cluster["nodes"]["general-0"]["instance_id"]
        .as_str()
        .unwrap()
        .parse()
        .unwrap();
    call(
        &format!("/v2/volumes/{own}/actions"),
        json!({ "type": "attach", "droplet_id": worker }),
    );
    workspace.destroy().await.unwrap().succeeds().warns(&[&own]);
    for path in others
        .map(|id| format!("volumes/{id}"))
        .into_iter()
        .chain(["tags/other", "tags/test-nyc1-demo"].map(str::to_owned))
    {
        world
            .digitalocean()
            .call("DELETE", &format!("/v2/{path}"), &Json::Null)
            .unwrap();
    }
    world.assert_empty().await;
}

#[acceptance(digitalocean, slow)]
async fn a_running_cluster_gets_the_controller_and_can_be_imported(kind: Kind) {
    let world = World::start().await;
    let first = world.workspace(
        kind,
        &world.cluster().with_cluster(|it| {
            it.control_plane = 1;
            it.workers = 1;
        }),
    );
    first.apply().await.unwrap().succeeds();
    first
        .write("main.tf", &with_token(&world, "dop_first").hcl())
        .unwrap();
    first.apply().await.unwrap().succeeds();
    assert_initialized(&first).await;

    let second = first.copy().unwrap();
    let before = world.ledger().count(&Matcher::talos("ApplyConfiguration"));
    for address in ["inferadb_region.nyc1", "inferadb_cluster.demo"] {
        import(
            &second,
            address,
            first.attributes(address).await.unwrap()["id"]
                .as_str()
                .unwrap(),
        )
        .await;
    }
    // It adds the token to the state.
    second.apply().await.unwrap().succeeds();
    assert!(before > 0 && world.ledger().count(&Matcher::talos("ApplyConfiguration")) == before);
    second.destroy().await.unwrap().succeeds();
    world.assert_empty().await;
}
