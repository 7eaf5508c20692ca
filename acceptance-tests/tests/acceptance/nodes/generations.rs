//! `node_generations` replaces single nodes.

use acceptance_macros::acceptance;
use terraform_driver::Kind;

use super::replacement::{each, is_complete, surge};
use crate::harness::assertions::cluster;
use crate::harness::configuration::Configuration;
use crate::harness::kubernetes;
use crate::harness::world::World;

fn with_generations(world: &World, generations: &str) -> Configuration {
    world.cluster().with_cluster(|it| {
        it.control_plane = 1;
        it.workers = 1;
        it.extra = format!("node_generations = {{ {generations} }}");
    })
}

#[acceptance]
async fn replaces_only_the_named_node(kind: Kind) {
    let world = World::start().await;
    let workspace = world.workspace(kind, &with_generations(&world, "general-7 = 1"));
    workspace
        .plan()
        .await
        .unwrap()
        .fails()
        .says(&["node_generations", "general-7"]);
    workspace
        .write("main.tf", &with_generations(&world, "").hcl())
        .unwrap();
    workspace.apply().await.unwrap().succeeds();

    for (name, generations) in [
        ("general-0", "general-0 = 1, control-plane-0 = 0"),
        ("control-plane-0", "general-0 = 1, control-plane-0 = 1"),
    ] {
        let before = cluster(&workspace).await;
        let newest = world.ledger().newest();
        workspace
            .write("main.tf", &with_generations(&world, generations).hcl())
            .unwrap();
        workspace.plan().await.unwrap().has_changes().warns(&[name]);
        workspace.apply_plan().await.unwrap().succeeds();
        let after = cluster(&workspace).await;
        let old = each(&before, "instance_id");
        let new = each(&after, "instance_id");
        assert_eq!(
            old.keys()
                .filter(|name| old[*name] != new[*name])
                .collect::<Vec<_>>(),
            [name]
        );
        assert_eq!(each(&after, "zone"), each(&before, "zone"));
        assert_eq!(
            surge(&world.ledger().calls_after(newest), 2),
            1,
            "the new machine comes first"
        );
        is_complete(&world, &workspace).await;
    }
}

#[acceptance(slow)]
async fn a_killed_replacement_is_not_repeated(kind: Kind) {
    let world = World::start().await;
    let workspace = world.workspace(kind, &with_generations(&world, "general-0 = 1"));
    workspace.apply().await.unwrap().succeeds();
    for (generation, request) in [
        (2, world.cloud().creation()),
        (3, world.cloud().termination()),
    ] {
        let old = each(&cluster(&workspace).await, "instance_id");
        workspace
            .write(
                "main.tf",
                &with_generations(&world, &format!("general-0 = {generation}")).hcl(),
            )
            .unwrap();
        world.kill_provider_at(&workspace, request.clone()).await;
        workspace.apply().await.unwrap().succeeds();
        assert_ne!(
            each(&cluster(&workspace).await, "instance_id")["general-0"],
            old["general-0"]
        );
        assert_eq!(
            world.created_instances(),
            1 + generation,
            "killed at {request:?}"
        );
        is_complete(&world, &workspace).await;
    }
}

#[acceptance(docker, slow)]
async fn replaces_a_container(kind: Kind) {
    let world = World::start().await;
    let workspace = world.workspace(kind, &with_generations(&world, ""));
    workspace.apply().await.unwrap().succeeds();
    let old = each(&cluster(&workspace).await, "instance_id");
    workspace
        .write("main.tf", &with_generations(&world, "general-0 = 1").hcl())
        .unwrap();
    workspace.apply().await.unwrap().succeeds();
    let new = each(&cluster(&workspace).await, "instance_id");
    assert_eq!(
        old.keys()
            .filter(|name| old[*name] != new[*name])
            .collect::<Vec<_>>(),
        ["general-0"]
    );
    assert_eq!(
        (
            world.inventory().await.machines().len(),
            kubernetes::node_names(&workspace).await.len()
        ),
        (2, 2)
    );
    assert_eq!(
        kubernetes::cordoned_nodes(&workspace).await,
        Vec::<String>::new()
    );
    workspace.plan().await.unwrap().is_empty_plan();
    workspace.destroy().await.unwrap().succeeds();
    world.assert_empty().await;
}
