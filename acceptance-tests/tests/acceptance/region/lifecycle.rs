//! Regions that are created, replaced and destroyed.

use acceptance_macros::acceptance;
use sandbox::SandboxConfig;
use sandbox::ledger::{Fault, Injection, Matcher};
use terraform_driver::workspace::Install;
use terraform_driver::{Kind, Workspace};

use crate::harness::configuration::dns_blocks;
use crate::harness::world::{self, World};

/// Enables the PROXY protocol for HTTPS only.
const ENABLE_PROXY_PROTOCOL: &str = r#"
elb = boto3.client("elbv2")
[arn] = [group["TargetGroupArn"] for group in elb.describe_target_groups()["TargetGroups"] if group["Port"] == 30443]
elb.modify_target_group_attributes(TargetGroupArn=arn, Attributes=[{"Key": "proxy_protocol_v2.enabled", "Value": "true"}])
"#;

#[acceptance(aws)]
async fn creates_and_destroys(kind: Kind) {
    let world = World::start().await;
    let configuration = world.region().with(|it| {
        it.region_extra = r#"
  dns {
    zone     = "inferadb.com"
    record   = "api"
    failover = "PRIMARY"
    health_check {
      path              = "/healthz"
      failure_threshold = 3
      request_interval  = 10
    }
  }
"#
        .to_owned()
            + &dns_blocks(
                &["@", "*.shop"],
                "health_check {\n path = \"/healthz/shop\"\n }",
            );
    });
    // This test installs the provider with `terraform init`. All others use a development override.
    let workspace = Workspace::new(world::tool(kind), Install::Mirror, world.aws().env()).unwrap();
    workspace.write("main.tf", &configuration.hcl()).unwrap();
    let init = workspace.init().await.unwrap();
    assert_eq!(init.code, Some(0), "{}", init.report());

    workspace.apply().await.unwrap().succeeds();
    let region = workspace.attributes("inferadb_region.nyc1").await.unwrap();
    assert_eq!(region["id"], "test/aws/us-east-1/nyc1");
    assert_eq!(region["fqdn"], "api.inferadb.com");
    assert_eq!(
        world.ledger().count(&Matcher::action("CreateHealthCheck")),
        2
    );
    workspace.plan().await.unwrap().is_empty_plan();
    let world_now = world.inventory().await;
    assert_eq!(world_now.of("vpc").len(), 1, "{world_now:#?}");
    world.run_boto3(ENABLE_PROXY_PROTOCOL).await;
    workspace.plan().await.unwrap().has_changes();

    workspace.destroy().await.unwrap().succeeds();
    world.assert_empty().await;
}

#[acceptance(aws)]
async fn deletes_an_internet_gateway_that_is_still_in_use_at_first(kind: Kind) {
    let world = World::start().await;
    let workspace = world.workspace(kind, &world.region());
    workspace.apply().await.unwrap().succeeds();
    let message = "The internetGateway has dependencies and cannot be deleted.".to_owned();
    let fault = Fault::Refuse {
        code: "DependencyViolation".to_owned(),
        message,
    };
    world.ledger().inject(
        Matcher::cloud("ec2", "DeleteInternetGateway"),
        Injection::Fault(fault),
        Some(1),
    );
    workspace.destroy().await.unwrap().succeeds();
    world.assert_empty().await;
}

#[acceptance]
async fn refuses_to_replace_a_region_in_use(kind: Kind) {
    let world = World::start().await;
    let configuration = world.backup();
    let workspace = world.workspace(kind, &configuration);
    workspace.apply().await.unwrap().succeeds();
    let before = world.ledger().newest();
    let smaller = configuration.with(|it| it.cidr_block = it.cidr_block.replace("/16", "/17"));
    workspace.write("main.tf", &smaller.hcl()).unwrap();
    workspace.plan().await.unwrap().fails().says(&[
        "in use and cannot be replaced",
        "`cidr_block`",
        "`inferadb_fdb_backup` `inferadb-test-fdb-backup`",
    ]);
    let changes: Vec<_> = world
        .ledger()
        .calls_after(before)
        .into_iter()
        .filter(world::is_change)
        .collect();
    // The first refresh tags resources as managed by a state. Nothing else changes.
    assert!(
        changes
            .iter()
            .all(|call| call.action.ends_with("Tags") || call.action.ends_with("Tagging")),
        "{changes:#?}"
    );

    workspace
        .write("main.tf", &smaller.with(|it| it.backup = None).hcl())
        .unwrap();
    workspace
        .run(&[
            "destroy",
            "-auto-approve",
            "-target=inferadb_fdb_backup.demo",
        ])
        .await
        .unwrap();
    workspace.plan().await.unwrap().has_changes();
    workspace.apply_plan().await.unwrap().succeeds();
    workspace.plan().await.unwrap().is_empty_plan();
    workspace.destroy().await.unwrap().succeeds();
    world.assert_empty().await;
}

#[acceptance]
async fn replaces_a_region_without_a_refresh(kind: Kind) {
    let world = World::start().await;
    let configuration = world.region();
    let workspace = world.workspace(kind, &configuration);
    workspace.apply().await.unwrap().succeeds();
    // The refresh tags the network as managed by a state.
    workspace.plan().await.unwrap().is_empty_plan();
    let smaller = configuration.with(|it| it.cidr_block = it.cidr_block.replace("/16", "/17"));
    workspace.write("main.tf", &smaller.hcl()).unwrap();
    workspace
        .run(&["apply", "-json", "-auto-approve", "-refresh=false"])
        .await
        .unwrap()
        .succeeds();
    assert_eq!(world.inventory().await.of("vpc").len(), 1);
    workspace.plan().await.unwrap().is_empty_plan();
    workspace.destroy().await.unwrap().succeeds();
    world.assert_empty().await;
}

#[acceptance(aws)]
async fn skips_zones_without_the_named_machine_types(kind: Kind) {
    let mut config = SandboxConfig::default();
    // One zone of `us-east-1` lacks newer machine types. Its letter differs between accounts.
    config.aws.swapped_zones = Some(("us-east-1b".to_owned(), "us-east-1e".to_owned()));
    let world = World::start_with(config).await;
    let workspace = world.workspace(kind, &world.region());
    workspace.apply().await.unwrap().succeeds();
    let region = workspace.attributes("inferadb_region.nyc1").await.unwrap();
    assert_eq!(
        region["zones"],
        serde_json::json!(["us-east-1a", "us-east-1c", "us-east-1d"])
    );
    workspace.destroy().await.unwrap().succeeds();
    world.assert_empty().await;
}
