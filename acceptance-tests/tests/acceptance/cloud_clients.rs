//! The vendors' Go clients read a region that the provider has created, and change objects of their
//! own.

use acceptance_tests::terraform::Kind;

use crate::harness::world::{Cloud, World};

/// Runs the tests in `oracles/cloud-clients` with this prefix.
async fn run_go_tests(cloud: Cloud, prefix: &str) {
    let world = World::start_on(cloud).await;
    let configuration = world
        .backup()
        .with_cluster(|it| (it.control_plane, it.workers) = (1, 1));
    let mut workspace = world.workspace(Kind::Terraform, &configuration);
    workspace.apply().await.unwrap().succeeds();
    if cloud == Cloud::Gcp {
        workspace.set(
            "SANDBOX_GOOGLE_CREDENTIALS",
            world.gcp().credentials().to_string(),
        );
    }
    let run = workspace
        .start_program(
            &test_support::program("cloud-clients"),
            &["-test.v", "-test.run", prefix],
        )
        .unwrap();
    let outcome = run.finish(workspace.limit()).await.unwrap();
    assert!(
        outcome.code == Some(0) && outcome.stdout.contains("--- PASS"),
        "{}{}",
        outcome.stdout,
        outcome.stderr
    );
    workspace.destroy().await.unwrap().succeeds();
    world.assert_empty().await;
}

#[test]
#[ignore = "needs Terraform and godo"]
fn digitalocean() {
    Cloud::DigitalOcean.run(Box::pin(run_go_tests(
        Cloud::DigitalOcean,
        "TestDigitalOcean",
    )));
}

#[test]
#[ignore = "needs Terraform and Google's Go client"]
fn gcp() {
    Cloud::Gcp.run(Box::pin(run_go_tests(Cloud::Gcp, "TestGoogle")));
}
