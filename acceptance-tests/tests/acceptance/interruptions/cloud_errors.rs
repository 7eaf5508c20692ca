//! If the cloud refuses a request, the apply shows the cloud's message and keeps what exists in the
//! state. The next apply resumes it.

use acceptance_macros::acceptance;
use sandbox::ledger::{Fault, Injection, Matcher};
use terraform_driver::Kind;

use crate::harness::assertions;
use crate::harness::cloud::Cloud;
use crate::harness::world::World;

async fn resumes_with_a_higher_quota(kind: Kind, lifecycle: &str) {
    let world = World::start().await;
    let configuration = world
        .cluster()
        .with_cluster(|cluster| cluster.extra = lifecycle.to_owned());
    let workspace = world.workspace(kind, &configuration);

    world.set_instance_quota(Some(3));
    workspace
        .apply()
        .await
        .unwrap()
        .fails()
        .says(match world.cloud() {
            Cloud::DigitalOcean => &["exceed your droplet limit"],
            Cloud::Gcp => &["Quota 'INSTANCES' exceeded"],
            _ => &["VcpuLimitExceeded", "current vCPU limit of 6"],
        });
    let kept = world.inventory().await.machines();
    assert_eq!(kept.len(), 3, "three instances exist after the error");
    let cluster = workspace.attributes("inferadb_cluster.demo").await.unwrap();
    assert_eq!(
        cluster["status"], "unfinished",
        "the state has the unfinished cluster: {cluster}"
    );

    world.set_instance_quota(None);
    workspace.plan().await.unwrap().has_changes().warns(&[
        "This apply resumes the creation of `inferadb_cluster`",
        "Terraform shows a replacement because the creation failed",
        "3 of 5 nodes exist (",
    ]);
    workspace.apply_plan().await.unwrap().succeeds();
    let now = world.inventory().await;
    assert_eq!(now.machines().len(), 5);
    assert!(
        now.machines().is_superset(&kept),
        "kept: {kept:?}, now: {:?}",
        now.machines()
    );
    assertions::one_etcd_cluster(&world).await;
    workspace.plan().await.unwrap().is_empty_plan();

    workspace.destroy().await.unwrap().succeeds();
    world.assert_empty().await;
}

#[acceptance(every_cloud, slow)]
async fn resumes_after_a_quota_error(kind: Kind) {
    resumes_with_a_higher_quota(kind, "").await;
}

#[acceptance(slow)]
async fn resumes_after_a_quota_error_with_create_before_destroy(kind: Kind) {
    resumes_with_a_higher_quota(kind, "lifecycle {\n    create_before_destroy = true\n  }").await;
}

#[acceptance(slow)]
async fn resumes_the_creation_of_a_protected_cluster(kind: Kind) {
    let world = World::start().await;
    let configuration = world.cluster();
    let protected = configuration
        .clone()
        .with_cluster(|cluster| cluster.extra = "deletion_protection = true".to_owned());
    let workspace = world.workspace(kind, &protected);
    world.set_instance_quota(Some(3));
    workspace.apply().await.unwrap().fails();
    let kept = world.inventory().await.machines();

    world.set_instance_quota(None);
    workspace.apply().await.unwrap().succeeds();
    assert!(world.inventory().await.machines().is_superset(&kept));
    workspace
        .destroy()
        .await
        .unwrap()
        .fails()
        .says(&["is protected from deletion"]);

    workspace.write("main.tf", &configuration.hcl()).unwrap();
    workspace.apply().await.unwrap().succeeds();
    workspace.destroy().await.unwrap().succeeds();
    world.assert_empty().await;
}

#[acceptance(aws, slow)]
async fn destroys_a_cluster_that_is_protected_but_unfinished(kind: Kind) {
    let world = World::start().await;
    let protected = world.cluster().with_cluster(|cluster| {
        cluster.control_plane = 1;
        cluster.workers = 0;
        cluster.extra = "deletion_protection = true".to_owned();
    });
    let workspace = world.workspace(kind, &protected);
    // The region is finished first.
    let finish = Matcher::cloud("ec2", "CreateTags")
        .with("Tag.1.Value", "finished")
        .after(1);
    let fault = Fault::Refuse {
        code: "UnauthorizedOperation".to_owned(),
        message: "No more tags.".to_owned(),
    };
    world
        .ledger()
        .inject(finish, Injection::Fault(fault), Some(1));
    workspace
        .apply()
        .await
        .unwrap()
        .fails()
        .says(&["No more tags."]);
    let protections =
        Matcher::cloud("ec2", "CreateTags").with("Tag.1.Key", "inferadb.com/deletion-protection");
    assert_eq!(world.ledger().count(&protections), 1);
    workspace.destroy().await.unwrap().succeeds();
    world.assert_empty().await;
}

#[acceptance(every_cloud, slow)]
async fn destroys_everything_after_a_quota_error(kind: Kind) {
    let world = World::start().await;
    let workspace = world.workspace(kind, &world.cluster());
    world.set_instance_quota(Some(3));
    workspace.apply().await.unwrap().fails();
    assert_eq!(world.inventory().await.machines().len(), 3);
    workspace.destroy().await.unwrap().succeeds();
    world.assert_empty().await;
}

#[acceptance(aws)]
async fn shows_the_clouds_message_for_a_missing_permission(kind: Kind) {
    let world = World::start().await;
    let workspace = world.workspace(kind, &world.region());
    let denied = world
        .aws()
        .deny("elasticloadbalancing", "CreateLoadBalancer");
    workspace.apply().await.unwrap().fails().says(&[
        "AccessDenied",
        "is not authorized to perform: elasticloadbalancing:CreateLoadBalancer",
    ]);
    world.ledger().withdraw(denied);
    let vpc = world.inventory().await.of("vpc")[0].id.clone();
    workspace.apply().await.unwrap().succeeds();
    assert_eq!(
        world.inventory().await.of("vpc")[0].id,
        vpc,
        "the existing network is kept"
    );
    workspace.destroy().await.unwrap().succeeds();
    world.assert_empty().await;
}

#[acceptance(slow)]
async fn replaces_a_tainted_cluster(kind: Kind) {
    let world = World::start().await;
    let workspace = world.workspace(kind, &world.cluster());
    workspace.apply().await.unwrap().succeeds();
    workspace.plan().await.unwrap().is_empty_plan();
    let before = world.inventory().await;

    let taint = workspace
        .run(&["taint", "inferadb_cluster.demo"])
        .await
        .unwrap();
    assert_eq!(taint.code, Some(0), "{}", taint.report());
    workspace.apply().await.unwrap().succeeds();
    let after = world.inventory().await;
    assert!(
        after.machines().is_disjoint(&before.machines()),
        "all instances are new"
    );
    assert_eq!(after.counts(), before.counts());
    assert_eq!(
        after.of("vpc")[0].id,
        before.of("vpc")[0].id,
        "the region does not change"
    );
    workspace.plan().await.unwrap().is_empty_plan();
    workspace.destroy().await.unwrap().succeeds();
    world.assert_empty().await;
}
