//! Plans refuse two clusters with one `cloud_cluster_id`.

use acceptance_macros::acceptance;
use terraform_driver::Kind;

use crate::harness::world::World;

/// Returns a region in one half of the sandbox's network, with a cluster.
fn region_with_cluster(world: &World, half: u8, region: &str, cluster: &str) -> String {
    let configuration = world
        .cluster()
        .with_cluster(|it| {
            it.control_plane = 1;
            it.workers = 0;
        })
        .with(|it| {
            it.cidr_block = world.half_cidr(half);
            it.region_extra = "provider_region = \"us-east-1\"".to_owned();
        });
    configuration
        .hcl()
        .replace("nyc1", region)
        .replace("demo", cluster)
}

#[acceptance(aws)]
async fn refuses_the_id_of_a_planned_or_existing_cluster(kind: Kind) {
    let world = World::start().await;
    let first = region_with_cluster(&world, 0, "us", "prod-db");
    let second = region_with_cluster(&world, 1, "us-prod", "db");
    let error = "cannot have the `cloud_cluster_id` `test-us-prod-db`";
    let workspace = world.workspace(kind, &world.region());
    workspace
        .write(
            "main.tf",
            &format!("{first}{}", &second[second.find("resource ").unwrap()..]),
        )
        .unwrap();
    workspace
        .plan()
        .await
        .unwrap()
        .fails()
        .says(&[error, "us/prod-db`", "us-prod/db`"]);

    workspace.write("main.tf", &first).unwrap();
    workspace.apply().await.unwrap().succeeds();
    let other_state = world.workspace(kind, &world.region());
    other_state.write("main.tf", &second).unwrap();
    other_state
        .plan()
        .await
        .unwrap()
        .fails()
        .says(&[error, "cluster `prod-db` in region `us` has it"]);
}
