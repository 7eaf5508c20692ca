//! Taints that delete pods, and taints that keep evicted pods away.

use acceptance_macros::acceptance;
use terraform_driver::Kind;

use crate::harness::kubernetes;
use crate::harness::running::Running;

const EVICTING: &str = "dedicated=db:NoExecute";
const OUTDATED: &str = "inferadb.com/outdated:PreferNoSchedule";

fn pool(settings: &str) -> String {
    format!(
        "drain_timeout = \"2s\"\n\
         worker_pool {{\nname = \"db\"\ncount = 2\nmachine_type = \"small\"\n{settings}\n}}\n"
    )
}

async fn nodes_with(cluster: &Running, taint: &str) -> usize {
    let taints = kubernetes::taints(&cluster.workspace).await;
    taints.iter().filter(|other| *other == taint).count()
}

#[acceptance(slow)]
async fn a_no_execute_taint_follows_a_drain(kind: Kind) {
    let cluster = Running::create(kind, |it| {
        it.workers = 0;
        it.extra = pool("");
    })
    .await;
    let first = cluster.instance("db-0");
    cluster.protect_pod_on(first);
    let taint = format!("taints = [\"{EVICTING}\"]");

    cluster.configure(|it| it.extra = pool(&taint) + "max_disruption = \"none\"");
    let plan = cluster.plan().await.fails();
    plan.says(&["exceed `max_disruption`", "Drain and update 2 nodes"]);

    for reboot in ["config_patches = [\"machine: {env: {A: b}}\"]", ""] {
        cluster.configure(|it| it.extra = pool(&format!("{taint}\n{reboot}")));
        let applied = cluster.apply().await.fails();
        applied
            .says(&["is not drained"])
            .warns(&["`default/app-web`"]);
        assert_eq!(nodes_with(&cluster, EVICTING).await, 0);
    }

    cluster.on(first, |kubernetes, _| {
        kubernetes.remove_disruption_budgets("default");
    });
    cluster.apply().await.succeeds();
    assert_eq!(nodes_with(&cluster, EVICTING).await, 2);
    assert_eq!(cluster.world.nodes().unwrap().boots(first), 1);
    assert_eq!(
        kubernetes::cordoned_nodes(&cluster.workspace).await,
        [] as [String; 0]
    );
    cluster.plan().await.is_empty_plan();
}

#[acceptance(slow)]
async fn all_workers_that_go_repel_pods_before_the_first_eviction(kind: Kind) {
    let cluster = Running::create(kind, |it| {
        it.workers = 1;
        it.extra = pool("");
    })
    .await;
    cluster.protect_pod_on(cluster.instance("db-0"));
    cluster.configure(|it| {
        it.extra = "drain_timeout = \"2s\"\nunchecked_disruption_budgets = [\"default/*\"]".into();
    });
    cluster.apply().await.fails().says(&["is not drained"]);
    assert_eq!(nodes_with(&cluster, OUTDATED).await, 2);

    cluster.configure(|_| ()).apply().await.succeeds();
    assert_eq!(nodes_with(&cluster, OUTDATED).await, 0);
    cluster.plan().await.is_empty_plan();
}
