//! The real provider's answers to the Flux plugin, whose own tests use a fake.

use std::time::Duration;

use acceptance_macros::acceptance;
use provider_requests::cluster::{IssueKubeconfig, Login, MergeKubeconfig, MergeTalosconfig};
use provider_requests::general::{FindImportId, PlannedResource};
use terraform_driver::{Kind, Workspace};

use crate::harness::kubernetes;
use crate::harness::requests::ask;
use crate::harness::world::World;

/// Returns the answers for a cluster's region, and for the cluster.
async fn import_ids(workspace: &Workspace, cluster_id: &str) -> Vec<String> {
    let (region_id, name) = cluster_id.rsplit_once('/').unwrap();
    let mut ids = Vec::new();
    for resource in [
        PlannedResource::Region {
            id: region_id.to_owned(),
        },
        PlannedResource::Cluster {
            region_id: region_id.to_owned(),
            name: name.to_owned(),
        },
    ] {
        ids.extend(ask(workspace, (), FindImportId { resource }).await.unwrap());
    }
    ids
}

#[acceptance]
async fn answers_with_import_ids_and_checked_credentials(kind: Kind) {
    let world = World::start().await;
    let workspace = world.workspace(kind, &world.two_nodes(""));
    let id = world.cluster_id();
    assert_eq!(import_ids(&workspace, &id).await, [] as [String; 0]);
    workspace.apply().await.unwrap().succeeds();
    let (region_id, _) = id.rsplit_once('/').unwrap();
    assert_eq!(import_ids(&workspace, &id).await, [region_id, &id]);

    let ttl = Duration::from_hours(1);
    let issue = |ttl| ask(&workspace, id.clone(), IssueKubeconfig { ttl });
    let admin = issue(ttl).await.unwrap();
    assert!(kubernetes::refusal(admin.expose()).await.is_none());
    let refusal = issue(ttl * 10_000).await.map(drop).unwrap_err();
    assert!(refusal.contains("is not a duration between"), "{refusal}");

    let kubeconfig = |user: &str| {
        let file = workspace.path().join("kubeconfig");
        let login = Login::Certificate {
            user: Some(user.to_owned()),
            groups: vec!["viewers".to_owned()],
        };
        ask(&workspace, id.clone(), MergeKubeconfig { file, ttl, login })
    };
    assert_eq!(kubeconfig("ada").await.unwrap().context, "viewers@demo");
    let refusal = kubeconfig("system:admin").await.err().unwrap();
    assert!(refusal.contains("the name of a person"), "{refusal}");

    let talosconfig = |roles| {
        let file = workspace.path().join("talosconfig");
        ask(
            &workspace,
            id.clone(),
            MergeTalosconfig { file, ttl, roles },
        )
    };
    assert_eq!(talosconfig(Vec::new()).await.unwrap().context, "demo");
    let refusal = talosconfig(vec!["os:root".to_owned()]).await.err().unwrap();
    assert!(refusal.contains("`os:root`"), "{refusal}");
}
