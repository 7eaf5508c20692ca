//! What `bootstrap` does with a Flux that it finds in a cluster. The test of the guide calls this
//! with its running trial.

use std::fs;

use super::hosting::READ_TOKEN;
use super::laptop::Laptop;
use super::live_cluster::LiveCluster;

const INSTALL: &str = "flux inferadb bootstrap qa --only flux --yes";
const VERSIONS: &str = "get secrets,configmaps,fluxinstances -n flux-system \
                        -o jsonpath={.items[*].metadata.resourceVersion}";

pub(super) async fn assert_refuses_or_repairs(laptop: &Laptop, cluster: &LiveCluster) {
    // Flux would revert the changes below.
    cluster.kubectl(r#"patch kustomization flux-system -n flux-system --type merge -p {"spec":{"suspend":true}}"#).await;
    refuses_another_folder(laptop, cluster).await;
    adopts_the_operator(laptop, cluster).await;
    repairs_the_source(laptop, cluster).await;
}

/// Returns the versions of the objects that `bootstrap` writes.
pub(super) async fn versions(cluster: &LiveCluster) -> String {
    cluster.kubectl(VERSIONS).await
}

async fn set_sync(cluster: &LiveCluster, field: &str, value: &str) {
    let patch = format!(r#"{{"spec":{{"sync":{{"{field}":"{value}"}}}}}}"#);
    cluster
        .kubectl(&format!(
            "patch fluxinstance flux -n flux-system --type merge -p {patch}"
        ))
        .await;
}

async fn refuses_another_folder(laptop: &Laptop, cluster: &LiveCluster) {
    set_sync(cluster, "path", "flux/clusters/staging-nyc1").await;
    let before = versions(cluster).await;
    let refused = laptop
        .run(&format!("GIT_PASSWORD={READ_TOKEN} {INSTALL}"))
        .await;
    assert_eq!(refused.code, Some(2), "{}", refused.output);
    assert!(
        refused
            .output
            .contains("Flux in qa-fra1 syncs `flux/clusters/staging-nyc1`"),
        "{}",
        refused.output
    );
    assert_eq!(versions(cluster).await, before);
    // The following runs accept this spelling of the right folder.
    set_sync(cluster, "path", "./flux/clusters/qa-fra1/").await;
}

async fn adopts_the_operator(laptop: &Laptop, cluster: &LiveCluster) {
    let installations = || {
        fs::read_to_string(laptop.home().join("arguments"))
            .unwrap()
            .matches("helm upgrade ")
            .count()
    };
    let operator = async |path: &str| {
        cluster
            .kubectl(&format!(
                "get deployment flux-operator -n flux-system -o jsonpath={{{path}}}"
            ))
            .await
    };
    assert_eq!(
        installations(),
        1,
        "Helm has touched an operator that Flux manages"
    );

    // As from the operator's plain manifests, whose selector Helm cannot change.
    cluster
        .kubectl("delete deployment flux-operator -n flux-system")
        .await;
    cluster
        .kubectl(
            "create deployment flux-operator -n flux-system --image flux-operator --replicas 0",
        )
        .await;
    laptop.run(INSTALL).await.succeeds();
    assert_eq!(
        operator(".spec.selector.matchLabels").await,
        r#"{"app.kubernetes.io/name":"flux-operator"}"#
    );

    // Helm's own Deployment, which Flux has not adopted yet, is upgraded in place.
    let id = operator(".metadata.uid").await;
    laptop.run(INSTALL).await.succeeds();
    assert_eq!((installations(), operator(".metadata.uid").await), (3, id));

    laptop.run("mv ~/chart ~/moved").await.succeeds();
    let failed = laptop.run(INSTALL).await;
    assert!(
        failed.code == Some(2)
            && failed
                .output
                .contains("To resume it: flux inferadb bootstrap qa"),
        "{}",
        failed.output
    );
    laptop.run("mv ~/moved ~/chart").await.succeeds();
}

/// Flux cannot fetch the commit that would repair these.
async fn repairs_the_source(laptop: &Laptop, cluster: &LiveCluster) {
    let sync = async |field: &str| {
        cluster
            .kubectl(&format!(
                "get fluxinstance flux -n flux-system -o jsonpath={{.spec.sync.{field}}}"
            ))
            .await
    };
    let with_token = format!("GIT_PASSWORD={READ_TOKEN} {INSTALL}");
    set_sync(cluster, "url", "https://example.com/moved.git").await;
    laptop.run(&with_token).await.succeeds();
    assert_eq!(sync("url").await, laptop.git_url());

    let secret = format!("secret {} -n flux-system", sync("pullSecret").await);
    cluster.kubectl(&format!("delete {secret}")).await;
    let refused = laptop.run(INSTALL).await;
    assert!(
        refused.code == Some(2) && refused.output.contains("Flux needs a token"),
        "{}",
        refused.output
    );
    laptop.run(&with_token).await.succeeds();
    cluster.kubectl(&format!("get {secret}")).await;
}
