//! A run without the state does no harm to what another run has finished.

use std::fs;

use acceptance_macros::acceptance;
use terraform_driver::{Kind, Workspace};

use crate::harness::configuration::Configuration;
use crate::harness::imports::import;
use crate::harness::world::World;

fn small_cluster(world: &World) -> Configuration {
    world.cluster().with_cluster(|it| {
        it.control_plane = 1;
        it.workers = 0;
    })
}

pub(super) async fn an_apply_without_state_needs_an_import(world: &World, first: &Workspace) {
    let machines = world.inventory().await.machines();

    let second = first.copy().unwrap();
    second.plan().await.unwrap().has_changes().warns(&[
        "inferadb_region",
        "The apply will fail",
        "terraform import",
    ]);
    let before = world.ledger().newest();
    second
        .apply()
        .await
        .unwrap()
        .fails()
        .says(&["terraform import inferadb_region.LABEL "]);
    world.assert_unchanged_since(before);

    import(&second, "inferadb_region.nyc1", &world.region_id()).await;
    let before = world.ledger().newest();
    second
        .apply()
        .await
        .unwrap()
        .fails()
        .says(&["terraform import inferadb_cluster.LABEL "]);
    second
        .destroy()
        .await
        .unwrap()
        .fails()
        .says(&["is in use", "`demo`"]);
    let changes = world
        .ledger()
        .calls_after(before)
        .into_iter()
        .filter(|call| call.action.to_lowercase().starts_with("delete"));
    assert_eq!(
        changes.count(),
        0,
        "the region's destroy does not take the cluster along"
    );
    assert_eq!(world.inventory().await.machines(), machines);

    first.plan().await.unwrap().is_empty_plan();
}

/// Other runs may refresh an outdated state, for example plans with `-lock=false`.
#[acceptance(slow)]
async fn a_refresh_never_restores_deletion_protection(kind: Kind) {
    let world = World::start().await;
    let configuration = small_cluster(&world).with(|it| it.backup = Some(String::new()));
    let protection = || "deletion_protection = true".to_owned();
    let protected = configuration
        .clone()
        .with(|it| it.backup = Some(protection()))
        .with_cluster(|it| it.extra = protection());
    let workspace = world.workspace(kind, &protected);
    workspace.apply().await.unwrap().succeeds();
    let outdated = workspace.copy().unwrap();
    outdated
        .write(
            "terraform.tfstate",
            &fs::read_to_string(workspace.path().join("terraform.tfstate")).unwrap(),
        )
        .unwrap();
    workspace.write("main.tf", &configuration.hcl()).unwrap();
    workspace.apply().await.unwrap().succeeds();

    let before = world.ledger().newest();
    let plan = outdated.plan().await.unwrap().has_changes();
    let updated: Vec<String> = plan.planned().into_keys().collect();
    assert_eq!(
        updated,
        ["inferadb_cluster.demo", "inferadb_fdb_backup.demo"],
        "the plan shows the missing protection"
    );
    world.assert_unchanged_since(before);
    outdated
        .destroy()
        .await
        .unwrap()
        .fails()
        .says(&["is protected from deletion"]);
    workspace.plan().await.unwrap().is_empty_plan();

    // An apply restores the protection that its configuration has.
    outdated.apply_plan().await.unwrap().succeeds();
    outdated.plan().await.unwrap().is_empty_plan();
    workspace
        .destroy()
        .await
        .unwrap()
        .fails()
        .says(&["is protected from deletion"]);
    workspace.apply().await.unwrap().succeeds();
    workspace.destroy().await.unwrap().succeeds();
    world.assert_empty().await;
}

#[acceptance(every_cloud)]
async fn deletion_protection_holds_for_other_states(kind: Kind) {
    let world = World::start().await;
    let configuration = small_cluster(&world);
    let first = world.workspace(kind, &configuration);
    first.apply().await.unwrap().succeeds();
    let second = first.copy().unwrap();
    import(&second, "inferadb_region.nyc1", &world.region().region_id()).await;
    import(
        &second,
        "inferadb_cluster.demo",
        &format!("{}/demo", world.region().region_id()),
    )
    .await;

    let protected = configuration
        .clone()
        .with_cluster(|it| it.extra = "deletion_protection = true".to_owned());
    first.write("main.tf", &protected.hcl()).unwrap();
    first.apply().await.unwrap().succeeds();
    let machines = world.inventory().await.machines();
    let destroy = second
        .run(&["destroy", "-json", "-auto-approve", "-refresh=false"])
        .await
        .unwrap();
    destroy.fails().says(&[
        "is protected from deletion",
        "inferadb.com/deletion-protection",
    ]);
    // A refresh finds the protection, so that the plan shows it.
    second
        .destroy()
        .await
        .unwrap()
        .fails()
        .says(&["is protected from deletion"]);
    assert_eq!(world.inventory().await.machines(), machines);

    first.write("main.tf", &configuration.hcl()).unwrap();
    first.apply().await.unwrap().succeeds();
    first.destroy().await.unwrap().succeeds();
    world.assert_empty().await;
}
