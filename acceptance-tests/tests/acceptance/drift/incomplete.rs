//! A refresh that cannot see everything fails the plan.

use acceptance_macros::acceptance;
use sandbox::ledger::{Fault, Injection, Matcher};
use serde_json::json;
use terraform_driver::{Kind, Workspace};

use super::deployment::{create, small};
use super::objects;
use crate::harness::world::World;

#[acceptance(digitalocean)]
async fn a_refresh_fails_for_what_it_cannot_see(kind: Kind) {
    let world = World::start().await;
    let configuration = small(&world, "").with(|it| it.backup = Some(String::new()));
    let strict = configuration
        .clone()
        .with(|it| it.provider_extra += "\nstrict_refresh = true");
    let workspace = create(&world, kind, &strict).await;
    a_strict_refresh_needs_the_kubernetes_api(&world, &workspace).await;
    workspace.write("main.tf", &configuration.hcl()).unwrap();
    a_resource_without_its_anchor_is_not_created_again(&world, &workspace).await;
}

async fn a_strict_refresh_needs_the_kubernetes_api(world: &World, workspace: &Workspace) {
    for action in ["list persistentvolumes", "list poddisruptionbudgets"] {
        let fault = Fault::Refuse {
            code: "Forbidden".to_owned(),
            message: "the list is forbidden".to_owned(),
        };
        let injection =
            world
                .ledger()
                .inject(Matcher::action(action), Injection::Fault(fault), None);
        workspace
            .plan()
            .await
            .unwrap()
            .fails()
            .says(&["Cannot read the volumes and disruption budgets"]);
        assert!(world.ledger().withdraw(injection));
    }
    world.delete_api_load_balancer().await;
    workspace
        .plan()
        .await
        .unwrap()
        .fails()
        .says(&["Kubernetes API of cluster `demo` does not respond"]);
}

async fn a_resource_without_its_anchor_is_not_created_again(world: &World, workspace: &Workspace) {
    let objects = objects::read(world).await;
    let find = |kind: &str| {
        objects
            .values()
            .find(|it| it.kind == kind && it.fields["default"] != true)
            .unwrap()
    };

    for bucket in objects.values().filter(|it| it.kind == "internal-bucket") {
        world.digitalocean().delete_bucket(bucket.id());
    }
    workspace
        .plan()
        .await
        .unwrap()
        .fails()
        .says(&["no longer recognized", "of node `control-plane-0`"])
        .says(&["no longer recognized", "Bucket `inferadb-test-fdb-backup`"]);

    let mut vpc = find("vpc").clone();
    vpc.fields["name"] = json!("renamed");
    objects::write(world, &objects, &[vpc]).await;
    workspace
        .plan()
        .await
        .unwrap()
        .fails()
        .says(&["no longer recognized", "Network"]);
}
