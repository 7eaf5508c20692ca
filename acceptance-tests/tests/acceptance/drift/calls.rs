//! An unchanged plan of many clusters makes the calls of one cluster, plus pages, plus those that
//! the API cannot batch (docs/architecture-decisions/provider.md).

use std::collections::BTreeMap;

use acceptance_macros::acceptance;
use sandbox::ledger::Plane;
use terraform_driver::{Kind, Workspace};

use super::deployment::small;
use crate::harness::cloud::Cloud;
use crate::harness::world::World;

/// Returns the calls that each cluster adds.
fn unbatched(cloud: Cloud) -> &'static [&'static str] {
    match cloud {
        Cloud::Aws => &[
            "DescribeListeners",
            "DescribeLoadBalancerAttributes",
            "DescribeTargetGroupAttributes",
            "DescribeTargetGroupAttributes",
            "DescribeTargetHealth",
            "DescribeTargetHealth",
            "GetBucketOwnershipControls",
            "GetBucketPolicy",
            "GetOpenIDConnectProvider",
            "GetPublicAccessBlock",
            "ListObjectsV2",
        ],
        Cloud::Gcp => &["providers.list", "serviceAccounts.getIamPolicy"],
        _ => &["GetObject"],
    }
}

/// Creates clusters that share the ingress, and counts the calls of the next plan by action.
async fn calls_of_plan(
    world: &World,
    workspace: &Workspace,
    clusters: usize,
) -> BTreeMap<String, usize> {
    let cloud = world.cloud();
    let extra = format!(
        "count = {clusters}\ningress = true\ntags = {{ team = \"a\" }}\n{}",
        cloud.integration()
    );
    let hcl = small(world, &extra)
        .hcl()
        .replace("= \"demo\"", "= \"demo${count.index}\"");
    workspace.write("main.tf", &hcl).unwrap();
    workspace.apply().await.unwrap().succeeds();
    let before = world.ledger().newest();
    workspace.plan().await.unwrap().is_empty_plan();
    let mut counts = BTreeMap::new();
    for call in world.ledger().calls_after(before) {
        if call.plane == Plane::Cloud {
            *counts.entry(call.action).or_default() += 1;
        }
    }
    let total: usize = counts.values().sum();
    println!("{clusters} clusters: {total} calls: {counts:?}");
    counts
}

async fn compare_with_one_cluster(kind: Kind, clusters: usize) {
    let world = World::start().await;
    let mut workspace = world.workspace(kind, &world.region());
    workspace.allow(workspace.limit() * 4);
    let mut allowed = calls_of_plan(&world, &workspace, 1).await;
    for action in unbatched(world.cloud()) {
        *allowed.get_mut(*action).expect(action) += clusters - 1;
    }
    // A call takes 20 objects. The region and each cluster have a load balancer and two target
    // groups.
    if let Some(calls) = allowed.get_mut("DescribeTags") {
        *calls = (3 * (clusters + 1)).div_ceil(20);
    }
    let mut excess = calls_of_plan(&world, &workspace, clusters).await;
    excess.retain(|action, calls| allowed.get(action).is_none_or(|limit| *calls > *limit));
    assert!(excess.is_empty(), "{excess:?} exceeds {allowed:?}");
}

#[acceptance(every_cloud)]
async fn a_second_cluster_adds_only_unbatched_calls(kind: Kind) {
    compare_with_one_cluster(kind, 2).await;
}

#[acceptance(every_cloud, slow)]
async fn twenty_clusters_add_only_unbatched_calls(kind: Kind) {
    compare_with_one_cluster(kind, 20).await;
}
