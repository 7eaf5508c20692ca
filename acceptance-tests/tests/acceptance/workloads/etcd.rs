//! Changes while etcd cannot store an eviction.

use acceptance_macros::acceptance;
use terraform_driver::Kind;

use crate::harness::assertions::etcd_kept_its_quorum;
use crate::harness::running::Running;

const QUOTA: &str = "config_patches = [yamlencode({ cluster = { etcd = { extraArgs = \
                     { quota-backend-bytes = \"8589934592\" } } } })]";

async fn three_members(kind: Kind) -> Running {
    Running::create(kind, |it| {
        it.control_plane = 3;
        it.workers = 0;
    })
    .await
}

#[acceptance(slow)]
async fn a_full_etcd_can_get_a_larger_quota(kind: Kind) {
    let cluster = three_members(kind).await;
    let last = cluster.instance("control-plane-2");
    cluster.on(last, |kubernetes, _| kubernetes.set_etcd_full(true));
    cluster
        .configure(|it| it.workers = 1)
        .apply()
        .await
        .fails()
        .says(&["NOSPACE", "quota-backend-bytes"]);

    let nodes = cluster.world.nodes().unwrap();
    let boots = nodes.boots(last);
    cluster
        .configure(|it| it.control_plane_extra = QUOTA.into())
        .apply()
        .await
        .succeeds()
        .warns(&["alarm disarm"]);
    assert!(nodes.boots(last) > boots);
    etcd_kept_its_quorum(&cluster.world);
}

#[acceptance(slow)]
async fn a_stranded_learner_joins_a_full_etcd(kind: Kind) {
    let cluster = three_members(kind).await;
    let learner = cluster.instance("control-plane-1");
    cluster.world.nodes().unwrap().strand_learner(learner).await;
    cluster.on(learner, |kubernetes, _| kubernetes.set_etcd_full(true));
    cluster
        .apply()
        .await
        .succeeds()
        .warns(&["Reboot 1 node to join etcd again: control-plane-1"]);
    etcd_kept_its_quorum(&cluster.world);
    cluster.plan().await.is_empty_plan();
}

#[acceptance(slow)]
async fn names_the_restore_if_most_members_hang(kind: Kind) {
    let cluster = three_members(kind).await;
    for node in ["control-plane-1", "control-plane-2"] {
        cluster
            .world
            .nodes()
            .unwrap()
            .power_off(cluster.instance(node));
    }
    cluster.configure(|it| {
        it.extra = "node_generations = { control-plane-1 = 1, control-plane-2 = 1 }\n\
                    timeouts {\nupdate = \"40s\"\n}"
            .into();
    });
    let advice = &["quorum", "`restore_from`"];
    cluster.apply().await.fails().warns(advice).says(advice);
}
