//! Production gets a third region, and a colleague replaces nodes before and during an outage. The
//! clusters are as small as the profile allows, and have no Flux.

use serde_json::Value as Json;
use terraform_driver::Kind;

use super::guide::section;
use super::laptop::Laptop;
use super::resolver::Resolver;

const RUNBOOK: &str = "runbooks/node-replacement.md";
/// Those of every zone in the sandbox.
pub(super) const NAME_SERVERS: [&str; 2] = ["ns-2048.awsdns-64.com", "ns-2049.awsdns-65.net"];
/// The options of `apply` for clusters that serve nothing. The smoke test stays on this machine.
pub(super) const WITHOUT_GATEWAY: &str = "--connect-to 127.0.0.1:1 --accept-problems";

pub(super) async fn add_region(laptop: &Laptop, index: usize, name: &str, options: &str) {
    let pools = "{general: {count: 1, machine_type: t3.xlarge}, database: {count: 1, \
                 machine_type: t3.xlarge, taints: [dedicated=database:NoSchedule]}}";
    let options = format!(
        "{options} {} --set regions.{name}.control_plane.count=1 \
         --set 'regions.{name}.worker_pools={pools}'",
        laptop.network(name, index)
    );
    laptop.init("production", &options).await;
}

/// Follows a section of the runbook, and checks that exactly that node is new.
async fn replace_node(laptop: &Laptop, generation: u32, heading: &str, options: &str) {
    let before = laptop.instances().await;
    let setting = format!("regions.sfo1.node_generations={{general-0: {generation}}}");
    laptop.edit("production", &setting).await;
    let mut commands = section(RUNBOOK, heading);
    commands.retain(|command| !command.starts_with("kubectl drain"));
    laptop.follow(&commands, options).await;
    laptop.sandbox.ledger().clear();
    let after = laptop.instances().await;
    let changed: Vec<_> = before.symmetric_difference(&after).collect();
    let is_the_node = |name: &str| name.contains("sfo1") && name.contains("general-0");
    assert!(
        changed.len() == 2 && changed.iter().all(|(name, _)| is_the_node(name)),
        "{changed:?}"
    );
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slow, needs terraform, aws, terraform-provider-aws, helm, kustomize, machinery, gpg, unzip"]
async fn a_third_region_and_a_repair_without_us_east_1() {
    let mut laptop = Laptop::start(Kind::Terraform).await;
    laptop.provide_secrets();
    let resolver = Resolver::start();
    resolver.delegate(&NAME_SERVERS);
    let bootstrap = format!(
        "flux inferadb bootstrap production --push --yes --until infrastructure --resolver {}",
        resolver.address
    );
    let first = "--region us-east-1 --domain example.org --require-signatures=false \
                 --set subnet_routers=false --admin-cidrs 127.0.0.0/8 --set database.redundancy=single";
    add_region(&laptop, 0, "nyc1", first).await;
    add_region(&laptop, 1, "sfo1", "--region us-west-2").await;
    laptop.run(&bootstrap).await.succeeds();
    let two = laptop.instances().await;

    add_region(&laptop, 2, "fra1", "--region eu-central-1").await;
    laptop.run(&format!("{bootstrap} fra1")).await.succeeds();
    let three = laptop.instances().await;
    assert!(three.is_superset(&two) && three.len() * 2 == two.len() * 3);
    assert!(
        laptop
            .secret("eu-central-1", "production/control")
            .await
            .contains("master_key")
    );

    laptop.hand_to_colleague().await;
    replace_node(&laptop, 1, "Procedure", WITHOUT_GATEWAY).await;

    laptop.run("git clean -qffdx").await.succeeds();
    laptop.sandbox.take_down_aws_region("us-east-1");
    let listed = laptop
        .run("flux inferadb secrets list --output json 2>/dev/null")
        .await;
    let listed: Json = serde_json::from_str(&listed.output).unwrap();
    assert_eq!(listed["secrets"][0]["key"], "control");
    assert!(
        listed["errors"][0]
            .as_str()
            .unwrap()
            .contains("because us-east-1 fails")
    );
    replace_node(&laptop, 2, "If another region is down", "").await;
    assert_eq!(
        laptop.sandbox.nodes().unwrap().violations(),
        Vec::<String>::new()
    );

    // Only the third region goes, although all share one account.
    laptop
        .init("production", "--set deletion_protection=false")
        .await;
    // It has no Flux yet, which `apply` would install.
    let remove =
        format!("{bootstrap} fra1 && flux inferadb destroy production fra1 --confirm production");
    let mut remaining = laptop.instances().await;
    remaining.retain(|(name, _)| !name.contains("fra1"));
    laptop.run(&remove).await.succeeds();
    assert_eq!(laptop.instances().await, remaining);
}
