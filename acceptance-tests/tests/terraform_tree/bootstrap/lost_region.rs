//! Production gives up its first region, by the runbook. The clusters have no Flux.

use std::os::unix::fs::symlink;

use inferadb_environment::Environment;
use sandbox::ledger::Plane;
use terraform_driver::Kind;
use test_support::program;

use super::guide::section;
use super::laptop::Laptop;
use super::outage::{NAME_SERVERS, WITHOUT_GATEWAY, add_region};
use super::resolver::Resolver;

const RUNBOOK: &str = "runbooks/lost-region.md";
/// Instead of the runbook's us-east-1, whose loss in the sandbox also ends IAM and Route 53.
const LOST: &str = "eu-west-1";

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slow, needs terraform, aws, aws-cli, terraform-provider-aws, helm, kustomize, machinery, gpg, unzip"]
async fn the_region_with_the_secrets_and_the_accounts_state_never_returns() {
    let mut laptop = Laptop::start(Kind::Terraform).await;
    laptop.provide_secrets();
    symlink(program("aws"), laptop.home().join("bin/aws")).unwrap();
    let resolver = Resolver::start();
    resolver.delegate(&NAME_SERVERS);
    let bootstrap = format!(
        "flux inferadb bootstrap production --push --yes --resolver {} --until",
        resolver.address
    );
    let first = format!(
        "--region {LOST} --region-name nyc1 --domain example.com --require-signatures=false \
         --set subnet_routers=false --admin-cidrs 127.0.0.0/8 --set database.redundancy=single \
         --set deletion_protection=false"
    );
    add_region(&laptop, 0, "nyc1", &first).await;
    let second = format!("--region us-west-2 --backup-replica-region {LOST}");
    add_region(&laptop, 1, "sfo1", &second).await;
    let script = format!("{bootstrap} infrastructure");
    laptop.run(&script).await.succeeds();
    let master_key = laptop.secret(LOST, "production/control").await;

    laptop.sandbox.take_down_aws_region(LOST);
    let root = laptop.path("");
    for file in Environment::with_active_region(&root, "production", "sfo1").unwrap() {
        file.write(&root).unwrap();
    }
    laptop.push().await;
    laptop.hand_to_colleague().await;

    let commands = section(RUNBOOK, "Delete its DNS record").join(" && ");
    let commands = commands.replace("us-east-1", LOST);
    let script = format!("export AWS_DEFAULT_REGION=us-west-2; {commands}");
    laptop.run(&script).await.succeeds();
    let mut commands = section(RUNBOOK, "Change the environment");
    for command in &mut commands {
        *command = command.replace("us-east-1", LOST);
    }
    laptop.follow(&commands, WITHOUT_GATEWAY).await;

    let before = laptop.sandbox.ledger().newest();
    let verify = "flux inferadb plan production --exit-code && ! git ls-files | grep nyc1";
    laptop.run(verify).await.succeeds();
    let listed = laptop.run("flux inferadb secrets list").await.output;
    assert!(
        listed.contains("control") && !listed.contains("copies"),
        "{listed}"
    );
    let objects = laptop.sandbox.inventory().await.unwrap();
    let is_replica = |name: &str| name.ends_with("sfo1-fdb-backup-replica-use2");
    assert!(
        objects.iter().any(|it| is_replica(&it.name)),
        "{objects:#?}"
    );

    // Only an original can be copied to a new standby.
    add_region(
        &laptop,
        2,
        "fra1",
        "--region eu-central-1 --backup-replica-region us-east-2",
    )
    .await;
    laptop.run(&format!("{bootstrap} secrets")).await.succeeds();
    let copy = laptop.secret("eu-central-1", "production/control").await;
    assert!(copy.contains("master_key") && copy == master_key);
    let calls = laptop.sandbox.ledger().calls_after(before).into_iter();
    let to_lost: Vec<_> = calls
        .filter(|it| it.plane == Plane::Cloud && format!("{it:?}").contains(LOST))
        .collect();
    assert!(to_lost.is_empty(), "{to_lost:#?}");

    let destroy = "flux inferadb destroy production --confirm production";
    let remains = laptop.run(destroy).await.output;
    assert!(
        remains.contains("nyc1-fdb-backup-replica-") && !remains.contains("replica-use2"),
        "{remains}"
    );
}
