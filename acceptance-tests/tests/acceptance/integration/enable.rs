//! Enabling `cloud_integration` on a running cluster.

use acceptance_macros::acceptance;
use sandbox::ledger::{Fault, Injection, Matcher};
use terraform_driver::{Kind, Workspace};
use test_support::versions::TALOS;

use super::cloud_controller::{
    create_objects_of_controllers, nodes_are_initialized, remaining_kinds,
};
use super::pod_roles::{AWS, BACKUP, assume, create_role};
use crate::harness::assertions::{self, cluster};
use crate::harness::aws;
use crate::harness::configuration::Configuration;
use crate::harness::imports::import_region_and_cluster;
use crate::harness::policies::documented_policy;
use crate::harness::world::World;

fn configuration(world: &World, talos: &str, enabled: bool) -> Configuration {
    world.cluster().with_cluster(|it| {
        talos.clone_into(&mut it.talos_version);
        "1.35.4".clone_into(&mut it.kubernetes_version);
        it.workers = 1;
        it.extra = format!("cloud_integration = {enabled}");
    })
}

/// Asserts that the same nodes run without a reboot, that no token was ever refused, and that pods
/// can assume roles.
async fn is_enabled(world: &World, workspace: &Workspace) {
    let nodes = world.nodes().unwrap();
    assert_eq!(nodes.refused_tokens(), Vec::<String>::new());
    assert!(
        world
            .inventory()
            .await
            .machines()
            .iter()
            .all(|id| nodes.boots(id) == 1)
    );
    assertions::etcd_kept_its_quorum(world);
    assertions::valid_configs(world);
    nodes_are_initialized(workspace).await;
    aws::one_tagged_security_group_per_node(world).await;
    workspace.plan().await.unwrap().is_empty_plan();
    let cluster = cluster(workspace).await;
    assert_eq!(cluster["previous_issuer_url"], cluster["endpoint"]);
    create_role(world, &cluster).await;
    assert!(
        assume(world, &cluster, BACKUP, AWS)
            .await
            .ends_with(":assumed-role/backup/pod")
    );
    world
        .run_boto3("boto3.client('iam').delete_role(RoleName='backup')")
        .await;
}

/// With Talos v1.13, the issuers are an argument of the API server.
#[acceptance(aws, slow)]
async fn enables_it_in_place_and_destroys_all_but_volumes(kind: Kind) {
    let world = World::start().await;
    let workspace = world.workspace(kind, &configuration(&world, "v1.13.9", false));
    workspace.apply().await.unwrap().succeeds();
    let without = world.inventory().await.counts();

    // An apply that fails before the issuer changes can be reverted.
    world.aws().set_policy(Some(documented_policy()));
    let denied = Fault::Refuse {
        code: "AccessDenied".to_owned(),
        message: "No more OIDC providers.".to_owned(),
    };
    world.ledger().inject(
        Matcher::cloud("iam", "CreateOpenIDConnectProvider"),
        Injection::Fault(denied),
        Some(1),
    );
    workspace
        .write("main.tf", &configuration(&world, "v1.13.9", true).hcl())
        .unwrap();
    workspace.apply().await.unwrap().fails();
    workspace
        .write("main.tf", &configuration(&world, "v1.13.9", false).hcl())
        .unwrap();
    workspace.apply().await.unwrap().succeeds();
    assert_eq!(world.inventory().await.counts(), without);

    // The additional worker registers with the controller.
    workspace
        .write(
            "main.tf",
            &configuration(&world, "v1.13.9", true)
                .with_cluster(|it| it.workers = 2)
                .hcl(),
        )
        .unwrap();
    workspace.plan().await.unwrap().has_changes().warns(&[
        "gets a new issuer of service-account tokens",
        "no node reboots",
    ]);
    workspace.apply_plan().await.unwrap().succeeds();
    world.aws().set_policy(None);
    is_enabled(&world, &workspace).await;

    let imported = workspace.copy().unwrap();
    import_region_and_cluster(&imported).await;

    // The objects of controllers cause no diff. A destroy deletes their load balancers, and keeps
    // their volumes.
    create_objects_of_controllers(&world, &cluster(&imported).await).await;
    imported.plan().await.unwrap().is_empty_plan();
    world.aws().set_policy(Some(documented_policy()));
    imported.destroy().await.unwrap().succeeds().warns(&[
        "Volumes of cluster `demo` were kept",
        "- `db/data-0`: 64 GiB, vol-",
    ]);
    world.assert_valid_nodes();
    assert_eq!(
        remaining_kinds(&world).await,
        ["volume"; 2],
        "the listed one, and that of another cluster"
    );
}

/// Since Talos v1.14, the issuers have a document of their own.
#[acceptance(aws, slow)]
async fn resumes_after_kills_and_cannot_be_reverted_once_the_issuer_has_changed(kind: Kind) {
    let world = World::start().await;
    let workspace = world.workspace(kind, &configuration(&world, TALOS, false));
    workspace.apply().await.unwrap().succeeds();
    let first = cluster(&workspace).await["nodes"]["control-plane-0"]["instance_id"]
        .as_str()
        .unwrap()
        .to_owned();

    workspace
        .write("main.tf", &configuration(&world, TALOS, true).hcl())
        .unwrap();
    // When the first API server accepts the new issuer, and when it issues such tokens.
    for _ in 0..2 {
        world
            .kill_provider_at(
                &workspace,
                Matcher::talos("ApplyConfiguration")
                    .with("dry_run", "false")
                    .on(&first),
            )
            .await;
    }
    workspace
        .write("main.tf", &configuration(&world, TALOS, false).hcl())
        .unwrap();
    workspace
        .plan()
        .await
        .unwrap()
        .fails()
        .says(&["`cloud_integration` of an existing cluster cannot be disabled"]);

    workspace
        .write("main.tf", &configuration(&world, TALOS, true).hcl())
        .unwrap();
    workspace.apply().await.unwrap().succeeds();
    is_enabled(&world, &workspace).await;
    workspace.destroy().await.unwrap().succeeds();
    world.assert_empty().await;
}

#[acceptance(aws)]
async fn requires_talos_1_13(kind: Kind) {
    let world = World::start().await;
    let small = |talos, enabled| {
        configuration(&world, talos, enabled).with_cluster(|it| {
            it.control_plane = 1;
            it.workers = 0;
        })
    };
    let workspace = world.workspace(kind, &small("v1.12.0", false));
    workspace.apply().await.unwrap().succeeds();
    workspace
        .write("main.tf", &small("v1.13.9", true).hcl())
        .unwrap();
    workspace.plan().await.unwrap().fails().says(&[
        "`cloud_integration` cannot be enabled yet",
        "First upgrade to Talos v1.13",
    ]);
}
