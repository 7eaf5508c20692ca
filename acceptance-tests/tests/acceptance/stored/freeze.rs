//! Writes the provider's part of a new format, for `cargo xtask freeze`.
//!
//! The provider of the format's commit creates the resources. Today's provider then plans, changes
//! and destroys them while their nodes run, which no frozen folder can offer.

use std::collections::BTreeMap;
use std::fs;

use acceptance_macros::acceptance;
use clouds::ProviderType;
use sandbox::NUMBERS;
use terraform_driver::Kind;
use test_support::stored::Freezing;

use super::deployment::{Deployment, MACHINES, Stage, selected_cloud};
use super::names::{tag_keys, tag_keys_file};
use super::records::Records;
use super::state_files;
use super::states::assert_no_disruption;

#[acceptance(every_cloud, needs = "freeze")]
async fn each_cloud(kind: Kind) {
    freeze_and_take_over(kind, selected_cloud()).await;
}

#[acceptance(docker, needs = "freeze")]
async fn on_docker(kind: Kind) {
    freeze_and_take_over(kind, ProviderType::Docker).await;
}

#[acceptance(needs = "freeze")]
async fn existing_machines(kind: Kind) {
    freeze_and_take_over(kind, ProviderType::Metal).await;
}

#[test]
#[ignore = "needs freeze"]
fn keys_of_tags() {
    let freezing = Freezing::from_environment();
    let file = tag_keys_file(&freezing.format);
    let keys = tag_keys(&freezing.checkout);
    fs::create_dir_all(file.parent().unwrap()).unwrap();
    fs::write(
        file,
        keys.iter()
            .map(|key| format!("{key}\n"))
            .collect::<String>(),
    )
    .unwrap();
}

async fn freeze_and_take_over(kind: Kind, cloud: ProviderType) {
    let Freezing {
        format, programs, ..
    } = Freezing::from_environment();
    // Later tests connect to the addresses in a frozen state. No other test may answer there, and
    // sandboxes take the first free number, so each cloud gets one of the last.
    let number = NUMBERS - 1 - cloud as u8;
    let mut deployment = Deployment::start(kind, cloud, Some(number)).await;
    deployment.workspace.use_provider_in(&programs).unwrap();
    deployment.create().await;
    deployment.workspace.plan().await.unwrap().is_empty_plan();
    deployment.workspace.run(&["fmt"]).await.unwrap().succeeds();
    state_files::freeze(&deployment, &format).await;
    Records::of(&deployment).await.freeze(&format, cloud);

    deployment.workspace.use_todays_provider();
    take_over(&deployment).await;
}

async fn take_over(deployment: &Deployment) {
    let Deployment {
        world, workspace, ..
    } = deployment;
    let before = boots(deployment).await;
    assert!(before.len() >= 2, "{before:?}");
    let objects = world.inventory().await;

    let planned = workspace
        .run(&["plan", "-json", "-out=plan"])
        .await
        .unwrap()
        .succeeds();
    assert_no_disruption(&planned);
    workspace.apply_plan().await.unwrap().succeeds();
    workspace.plan().await.unwrap().is_empty_plan();

    deployment.configure(Stage::Changed);
    assert_no_disruption(&workspace.plan().await.unwrap().has_changes());
    workspace.apply_plan().await.unwrap().succeeds();
    workspace.plan().await.unwrap().is_empty_plan();

    let mut after = boots(deployment).await;
    assert_eq!(after.len(), before.len() + 1, "a worker has joined");
    after.retain(|node, _| before.contains_key(node));
    assert_eq!(after, before, "no node was replaced or rebooted");
    let remaining = world.inventory().await;
    // Docker and DigitalOcean keep tags in objects of their own, which a new value replaces.
    for object in objects
        .0
        .iter()
        .filter(|object| !["mark", "tag"].contains(&object.kind.as_str()))
    {
        let exists = remaining
            .of(&object.kind)
            .iter()
            .any(|other| other.id == object.id);
        assert!(exists, "{object:?} was replaced");
    }

    deployment.destroy().await;
}

/// Returns how often each node of the clusters has booted.
async fn boots(deployment: &Deployment) -> BTreeMap<String, u64> {
    let world = &deployment.world;
    let mut ids = world.node_ids().await;
    let nodes = world.nodes().unwrap();
    if deployment.cloud == ProviderType::Metal {
        ids = MACHINES.map(str::to_owned).into();
        ids.retain(|name| nodes.config(name).is_some());
    }
    ids.into_iter()
        .map(|id| (id.clone(), nodes.boots(&id)))
        .collect()
}
