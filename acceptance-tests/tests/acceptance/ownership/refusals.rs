//! Applies that would create an existing resource again. They change nothing, so they share a
//! cluster.

use acceptance_macros::acceptance;
use terraform_driver::Kind;

use super::create_before_destroy::a_cluster_that_cannot_exist_twice_stays;
use super::lost_state::an_apply_without_state_needs_an_import;
use super::renames::a_rename_without_moved_destroys_nothing;
use crate::harness::world::World;

#[acceptance(opentofu)]
async fn an_existing_cluster_is_not_created_again(kind: Kind) {
    let world = World::start().await;
    let configuration = world
        .two_nodes("")
        .with(|it| it.backup = Some(String::new()));
    let workspace = world.workspace(kind, &configuration);
    workspace.apply().await.unwrap().succeeds();

    // Before any refresh, so that nothing but the apply can have tagged the resources.
    an_apply_without_state_needs_an_import(&world, &workspace).await;
    a_cluster_that_cannot_exist_twice_stays(&world, &workspace, &configuration).await;
    // Removes the dependent resource.
    workspace.write("main.tf", &configuration.hcl()).unwrap();
    workspace.apply().await.unwrap().succeeds();
    a_rename_without_moved_destroys_nothing(&world, &workspace, &configuration).await;
    workspace.destroy().await.unwrap().succeeds();
    world.assert_empty().await;
}
