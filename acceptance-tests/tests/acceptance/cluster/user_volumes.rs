//! Volumes of the machine config, which can fail while Talos and Kubernetes report a ready node.

use acceptance_macros::acceptance;
use sandbox::ledger::Matcher;
use serde_json::json;
use terraform_driver::Kind;

use crate::harness::kubernetes;
use crate::harness::running::Running;

const FREE_SPACE: &str =
    "{apiVersion: v1alpha1, kind: VolumeConfig, name: EPHEMERAL, provisioning: {maxSize: 6GiB}}";

fn volume(name: &str, disk: &str, passphrase: &str) -> String {
    let key = json!({ "slot": 0, "static": { "passphrase": passphrase } });
    let document = json!({
        "apiVersion": "v1alpha1", "kind": "UserVolumeConfig", "name": name,
        "provisioning": { "diskSelector": { "match": disk }, "minSize": "1GiB", "maxSize": "1GiB" },
        "encryption": { "provider": "luks2", "keys": [key] },
    });
    document.to_string()
}

fn pool(patches: &[&str]) -> String {
    format!(
        "worker_pool {{\nname = \"data\"\ncount = 2\nmachine_type = \"medium\"\n\
         config_patches = {patches:?}\n}}"
    )
}

async fn create(kind: Kind, patches: &[&str]) -> Running {
    Running::create(kind, |it| {
        it.workers = 0;
        it.extra = pool(patches);
    })
    .await
}

fn is_untouched(cluster: &Running, node: &str) -> bool {
    let configured = Matcher::talos("ApplyConfiguration").on(cluster.instance(node));
    cluster.world.ledger().count(&configured) == 0
}

#[acceptance(slow)]
async fn a_volume_that_fails_stops_the_apply_at_the_first_node(kind: Kind) {
    let data = &volume("data", "system_disk", "first");
    let cluster = create(kind, &[FREE_SPACE, data]).await;

    let rekeyed = &volume("data", "system_disk", "second");
    cluster.configure(|it| it.extra = pool(&[FREE_SPACE, rekeyed]));
    let plan = cluster.plan().await.fails();
    plan.says(&["The encryption of the volume `u-data`", "another slot"]);

    let without_disk = &volume("logs", "!system_disk", "first");
    cluster.configure(|it| it.extra = pool(&[FREE_SPACE, data, without_disk]));
    let applied = cluster.apply().await.fails();
    applied.says(&["data-0", "`u-logs`", "no disks matched"]);
    assert!(is_untouched(&cluster, "data-1"));

    cluster.configure(|_| ()).apply().await.succeeds();
    cluster.plan().await.is_empty_plan();
}

/// `EPHEMERAL` never shrinks, so the reboot frees no space.
#[acceptance(slow)]
async fn a_node_stays_cordoned_if_a_volume_fails_after_its_reboot(kind: Kind) {
    let cluster = create(kind, &[]).await;
    let data = &volume("data", "system_disk", "first");
    cluster.configure(|it| it.extra = pool(&[FREE_SPACE, data]));
    for _ in 0..2 {
        cluster.apply().await.fails().says(&["data-0", "`u-data`"]);
        assert!(is_untouched(&cluster, "data-1"));
        let cordoned = kubernetes::cordoned_nodes(&cluster.workspace).await;
        assert_eq!(cordoned, [cluster.kubernetes_name("data-0")]);
    }

    cluster.configure(|_| ()).apply().await.succeeds();
    assert_eq!(
        kubernetes::cordoned_nodes(&cluster.workspace).await,
        [] as [String; 0]
    );
}
