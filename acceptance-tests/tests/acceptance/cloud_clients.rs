//! The vendors' Go clients read a region that the provider has created, and change objects of their
//! own.

use acceptance_macros::acceptance;
use terraform_driver::Kind;

use crate::harness::cloud::Cloud;
use crate::harness::world::World;

/// Runs the tests in `oracles/cloud-clients` with this prefix.
async fn run_go_tests(kind: Kind, prefix: &str) {
    let world = World::start().await;
    let configuration = world.backup().with_cluster(|it| {
        it.control_plane = 1;
        it.workers = 1;
    });
    let mut workspace = world.workspace(kind, &configuration);
    workspace.apply().await.unwrap().succeeds();
    if world.cloud() == Cloud::Gcp {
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

#[acceptance(digitalocean, needs = "cloud-clients")]
async fn godo_works(kind: Kind) {
    run_go_tests(kind, "TestDigitalOcean").await;
}

#[acceptance(gcp, needs = "cloud-clients")]
async fn googles_client_works(kind: Kind) {
    run_go_tests(kind, "TestGoogle").await;
}
