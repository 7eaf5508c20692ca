//! Two states cannot manage the same resources.

use acceptance_macros::acceptance;
use terraform_driver::Kind;

use crate::harness::configuration::Configuration;
use crate::harness::world::World;

async fn second_state_must_import(
    kind: Kind,
    configuration: impl Fn(&World) -> Configuration,
    import: &str,
) {
    let world = World::start().await;
    let first = world.workspace(kind, &configuration(&world));
    first.apply().await.unwrap().succeeds();
    // The refresh tags the resources as managed by a state.
    first.plan().await.unwrap().is_empty_plan();
    let existing = world.inventory().await;

    let second = first.copy().unwrap();
    second
        .plan()
        .await
        .unwrap()
        .has_changes()
        .warns(&["The apply will fail", "import", import]);
    second
        .apply()
        .await
        .unwrap()
        .fails()
        .says(&["import", import])
        .says(&["create_before_destroy"]);
    assert_eq!(world.inventory().await.counts(), existing.counts());
    assert_eq!(world.inventory().await.machines(), existing.machines());

    first.plan().await.unwrap().is_empty_plan();
    first.destroy().await.unwrap().succeeds();
    world.assert_empty().await;
}

#[acceptance]
async fn a_second_state_must_import_the_region(kind: Kind) {
    second_state_must_import(kind, World::region, "inferadb_region").await;
}

#[acceptance(slow)]
async fn a_second_state_must_import_the_cluster(kind: Kind) {
    // Import the region, so that only the cluster is missing in the state.
    let world = World::start().await;
    let first = world.workspace(kind, &world.cluster());
    first.apply().await.unwrap().succeeds();
    first.plan().await.unwrap().is_empty_plan();
    let machines = world.inventory().await.machines();

    let second = first.copy().unwrap();
    let import = second
        .run(&[
            "import",
            "-no-color",
            "inferadb_region.nyc1",
            &world.region_id(),
        ])
        .await
        .unwrap();
    assert_eq!(import.code, Some(0), "{}{}", import.stdout, import.stderr);
    let id = &world.cluster_id();
    second
        .apply()
        .await
        .unwrap()
        .fails()
        .says(&["terraform import inferadb_cluster.", id]);
    assert_eq!(world.inventory().await.machines(), machines);
}
