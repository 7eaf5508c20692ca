//! Only a planned step deletes a machine, and only one that the provider has created. `fields`
//! changes the tags of nodes one by one.

use std::collections::BTreeSet;

use acceptance_macros::acceptance;
use serde_json::json;
use terraform_driver::Kind;

use super::deployment::{create, planned_drift, small};
use super::mutations::mutations;
use super::objects::{self, Object};
use crate::harness::assertions;
use crate::harness::cloud::Cloud;
use crate::harness::world::World;

const TAGS: [&str; 4] = ["Tags", "labels", "providerTags", "tags"];

/// Removes all tags of these machines, and renames them where the cloud allows it.
async fn disguise(world: &World, ids: &BTreeSet<String>) {
    let current = objects::read(world).await;
    let mut nodes: Vec<Object> = current
        .values()
        .filter(|it| it.is_machine() && ids.contains(it.id()))
        .cloned()
        .collect();
    assert_eq!(nodes.len(), ids.len());
    for Object { fields, .. } in &mut nodes {
        match world.cloud() {
            Cloud::Aws => fields["Tags"] = json!({}),
            Cloud::Gcp => {
                fields["providerTags"] = json!({});
                fields["tags"]["items"] = json!([]);
            }
            _ => {
                fields["providerTags"] = json!({});
                fields["tags"] = json!([]);
                fields["name"] = json!("renamed");
            }
        }
    }
    assert!(objects::write(world, &current, &nodes).await.is_empty());
}

#[acceptance(every_cloud)]
async fn tags_and_names_decide_nothing_about_a_machine(kind: Kind) {
    let world = World::start().await;
    let workspace = create(&world, kind, &small(&world, "cloud_integration = false")).await;
    let nodes = assertions::cluster(&workspace).await["nodes"].take();
    let own = world.inventory().await.machines();

    // One foreign machine is like the worker, and each other one differs from it in one tag.
    let objects = objects::read(&world).await;
    let worker = objects
        .values()
        .find(|it| it.is_machine() && nodes["general-0"]["instance_id"] == it.id())
        .unwrap();
    let mut copies = vec![worker.clone()];
    for mutation in mutations(worker) {
        if TAGS
            .iter()
            .any(|field| mutation.path.split('.').next() == Some(field))
            && !mutation.path.ends_with("fingerprint")
        {
            copies.push(mutation.of(worker));
        }
    }
    let count = copies.len();
    println!("{count} foreign machines");
    objects::add_foreign_machines(&world, copies).await;
    let all = world.inventory().await.machines();
    assert_eq!(all.len(), own.len() + count);

    disguise(&world, &own).await;
    workspace
        .plan()
        .await
        .unwrap()
        .has_changes()
        .warns(&["Copies of nodes", "general-1"]);
    let drift = planned_drift(&workspace).await;
    assert!(
        own.iter()
            .all(|id| drift.contains(&format!("`{id}`) were changed"))),
        "{drift}"
    );
    workspace.apply_plan().await.unwrap().succeeds();
    assert_eq!(assertions::cluster(&workspace).await["nodes"], nodes);
    assert_eq!(world.inventory().await.machines(), all);
    workspace.plan().await.unwrap().is_empty_plan();

    // The foreign machines are in the region's network, so that stays.
    disguise(&world, &own).await;
    let destroy = [
        "destroy",
        "-json",
        "-auto-approve",
        "-target=inferadb_cluster.demo",
    ];
    workspace.run(&destroy).await.unwrap().succeeds();
    assert_eq!(world.inventory().await.machines(), &all - &own);
}
