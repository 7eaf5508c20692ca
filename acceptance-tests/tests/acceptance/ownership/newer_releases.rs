//! States and anchors that a newer release of the provider has written.

use std::fs;

use acceptance_macros::acceptance;
use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use serde_json::{Value as Json, json};
use terraform_driver::{Kind, Outcome, Workspace};

use crate::harness::world::World;

const VERSION: &str = "inferadb.com/version";
const NEWER: &str = "needs a newer release of the provider";

#[acceptance(digitalocean)]
async fn nothing_of_a_newer_release_is_lost(kind: Kind) {
    let world = World::start().await;
    let tagged = |team: &str| {
        let tags = format!("tags = {{ team = \"{team}\" }}");
        let mut configuration = world.two_nodes(&tags);
        configuration.region_extra.clone_from(&tags);
        configuration.backup = Some(tags);
        configuration
    };
    let workspace = world.workspace(kind, &tagged("a"));
    workspace.apply().await.unwrap().succeeds();

    only_caches_of_the_private_state_may_be_unreadable(&workspace).await;

    // Each of the three resources has a file with its tags.
    edit_files(&world, |_, file| file["added"] = json!(true)).await;
    workspace.write("main.tf", &tagged("b").hcl()).unwrap();
    workspace.apply().await.unwrap().succeeds();
    let mut kept = Vec::new();
    edit_files(&world, |_, file| {
        kept.push(json!([file["tags"]["team"], file["added"]]));
    })
    .await;
    assert_eq!(kept, vec![json!(["b", true]); 3]);

    newer_anchors_are_left_alone(&world, &workspace).await;
}

async fn only_caches_of_the_private_state_may_be_unreadable(workspace: &Workspace) {
    let path = workspace.path().join("terraform.tfstate");
    let original = fs::read(&path).unwrap();
    let edit = |change: fn(&mut Json)| {
        let mut state: Json = serde_json::from_slice(&original).unwrap();
        let mut resources = state["resources"].as_array_mut().unwrap().iter_mut();
        let cluster = resources.find(|resource| resource["type"] == "inferadb_cluster");
        let encoded = &mut cluster.unwrap()["instances"][0]["private"];
        let decoded = STANDARD.decode(encoded.as_str().unwrap()).unwrap();
        let mut private: Json = serde_json::from_slice(&decoded).unwrap();
        change(&mut private);
        *encoded = STANDARD.encode(private.to_string()).into();
        fs::write(&path, state.to_string()).unwrap();
    };

    edit(|stored| {
        let facts = stored["private"]["facts"].as_object_mut().unwrap();
        facts.remove("has_lost_nodes").unwrap();
    });
    workspace.plan().await.unwrap().is_empty_plan();
    let destroy = ["plan", "-destroy", "-refresh=false"];
    workspace.run(&destroy).await.unwrap().succeeds();

    edit(|stored| stored["private"]["added"] = json!(true));
    workspace.plan().await.unwrap().fails().says(&["`added`"]);
    edit(|stored| stored["version"] = json!(2));
    let plan = workspace.plan().await.unwrap();
    plan.fails().says(&["requires a newer provider"]);
    fs::write(&path, &original).unwrap();
}

async fn newer_anchors_are_left_alone(world: &World, workspace: &Workspace) {
    let is_refused = |outcome: Outcome| {
        outcome
            .fails()
            .says(&["cluster `demo`", NEWER, "Upgrade the provider"])
            .says(&["backup store", NEWER]);
    };
    edit_files(world, |key, file| {
        if key != "region.json" {
            assert_eq!(file["notes"][VERSION], "1");
            file["notes"][VERSION] = json!("2");
        }
    })
    .await;
    let before = world.ledger().newest();
    is_refused(workspace.plan().await.unwrap());
    let destroy = ["destroy", "-json", "-auto-approve", "-refresh=false"];
    is_refused(workspace.run(&destroy).await.unwrap());
    world.assert_unchanged_since(before);
}

/// Edits the JSON files in all buckets. `change` also gets the key of each.
async fn edit_files(world: &World, mut change: impl FnMut(&str, &mut Json)) {
    let cloud = world.digitalocean();
    for bucket in world.inventory().await.of("bucket") {
        for (key, content) in cloud.objects(&bucket.name).unwrap() {
            if let Ok(mut file @ Json::Object(_)) = serde_json::from_slice(&content) {
                change(&key, &mut file);
                let content = file.to_string().into();
                cloud.put_object(&bucket.name, &key, content).unwrap();
            }
        }
    }
}
