//! A branch changes a node count and a replica count, and a colleague applies it. The next change
//! only needs Terraform.

use std::fs;

use serde_json::Value as Json;
use terraform_driver::Kind;

use super::existing_flux::versions;
use super::guide::section;
use super::laptop::Laptop;
use super::live_cluster::LiveCluster;
use super::runbooks;
use super::running::Running;

const GUIDE: &str = "operate/changing-an-environment.md";
const MAX_REPLICAS: &str = "get hpa -n inferadb -o jsonpath={..maxReplicas}";

const TERRAFORM: &str = "terraform -chdir=terraform/environments/qa/fra1";

async fn assert_plan_is_empty(laptop: &Laptop) {
    let plan = format!("{TERRAFORM} plan -detailed-exitcode");
    laptop.run(&plan).await.succeeds();
}

/// Waits until Flux has applied what deploys at the merge.
async fn await_merge(laptop: &Laptop, cluster: &LiveCluster) {
    let head = laptop.run("git rev-parse HEAD").await.succeeds();
    let head = head.trim();
    let request = format!("reconcile.fluxcd.io/requestedAt={head}");
    let annotate =
        format!("-n flux-system annotate --overwrite gitrepository/flux-system {request}");
    cluster.kubectl(&annotate).await;
    let applied = format!("jsonpath={{.status.lastAppliedRevision}}=refs/heads/main@sha1:{head}");
    let wait =
        format!("-n flux-system wait --timeout=3m kustomization/cluster-state --for={applied}");
    cluster.kubectl(&wait).await;
}

/// After `init`, a change of the nodes, the settings and the user's patches needs no plugin.
async fn assert_terraform_alone_deploys(laptop: &Laptop, cluster: &LiveCluster) {
    let patch = "- target: {kind: ConfigMap}
  patch: '{apiVersion: v1, kind: ConfigMap, metadata: {name: any, labels: {team: qa}}}'
";
    laptop.run("mkdir -p patches/qa").await.succeeds();
    laptop.write("patches/qa/apps.yaml", patch);
    let init = "flux inferadb init qa --set replicas.engine.max=9 \
                --set regions.fra1.worker_pools.general.count=1";
    laptop.run(init).await.succeeds();
    let early = laptop.run(&format!("{TERRAFORM} plan -no-color")).await;
    assert!(early.output.contains("not committed"), "{}", early.output);

    let instances = laptop.instances().await.len();
    laptop.push().await;
    let commands = section(GUIDE, "Apply with Terraform");
    let apply = commands.last().unwrap();
    laptop
        .run(&format!("{apply} -auto-approve"))
        .await
        .succeeds();
    assert!(cluster.kubectl(MAX_REPLICAS).await.contains('9'));
    let patched = "get configmaps -n inferadb -l team=qa -o name";
    assert_ne!(cluster.kubectl(patched).await, "");
    assert_eq!(laptop.instances().await.len(), instances - 1);
    assert_plan_is_empty(laptop).await;

    laptop
        .run("flux inferadb init qa --image-tag dashboard=v9")
        .await
        .succeeds();
    laptop.push().await;
    await_merge(laptop, cluster).await;
    let tag = "get configmap cluster-state -n flux-system -o jsonpath={.data.DASHBOARD_TAG}";
    assert_eq!(cluster.kubectl(tag).await, "v9");
    assert_plan_is_empty(laptop).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs terraform, aws, terraform-provider-aws, flux-live, kubectl, kustomize, charts, schemas, helm, machinery, gpg, unzip"]
async fn a_plan_changes_nothing_and_a_second_clone_applies_it() {
    let mut running = Running::start(Kind::Terraform).await;
    let Running {
        laptop,
        cluster,
        smoke,
        ..
    } = &mut running;
    let instances = laptop.instances().await;
    let calls = laptop.sandbox.ledger().newest();
    let objects = versions(cluster).await;

    laptop
        .edit("qa", "regions.fra1.worker_pools.general.count=2")
        .await;
    laptop.edit("qa", "replicas.engine.max=7").await;
    let shown = laptop.follow(&section(GUIDE, "Preview a change"), "").await;
    for expected in [
        "count: 1 → 2",
        "general-1",
        "maxReplicas: 7",
        "more than what is deployed",
    ] {
        assert!(shown.contains(expected), "{expected}: {shown}");
    }
    let report = laptop.read("../plan.json");
    let cost = serde_json::from_str::<Json>(&report).unwrap()["monthlyCost"].take();
    assert!(
        cost["after"].as_f64().unwrap() > cost["before"].as_f64().unwrap() + 50.0,
        "{cost}"
    );
    // The second is the start of PEM in Base64.
    assert!(!report.contains("BEGIN") && !report.contains("LS0tLS1"));
    let early = laptop.run("flux inferadb apply qa --yes").await;
    assert!(early.code == Some(2) && early.output.contains("from `main`, which Flux reads"));
    assert_eq!(laptop.writes_after(calls), Vec::<String>::new());
    assert_eq!(versions(cluster).await, objects);
    assert!(!cluster.kubectl(MAX_REPLICAS).await.contains('7'));

    laptop.hand_to_colleague().await;
    laptop.run(&format!("{TERRAFORM} init")).await.succeeds();
    assert_plan_is_empty(laptop).await;
    fs::write(laptop.path("../plan.json"), report).unwrap();
    let commands = section(GUIDE, "Apply the change");
    let (merge, apply) = commands.split_at(2);
    laptop.follow(merge, "").await;
    await_merge(laptop, cluster).await;
    assert!(!cluster.kubectl(MAX_REPLICAS).await.contains('7'));
    let status = laptop.run("flux inferadb status qa").await.succeeds();
    assert!(
        status.contains("replicas.engine.max: 1 → 7 is merged"),
        "{status}"
    );
    let applied = laptop.follow(apply, smoke).await;
    assert_eq!(applied.matches("passes the smoke test").count(), 2);
    let grown = laptop.instances().await;
    assert!(grown.is_superset(&instances) && grown.len() == instances.len() + 1);
    assert!(cluster.kubectl(MAX_REPLICAS).await.contains('7'));
    laptop
        .run("flux inferadb plan qa --exit-code")
        .await
        .succeeds();
    runbooks::assert_can_investigate(laptop, smoke).await;
    assert_terraform_alone_deploys(laptop, cluster).await;
    assert_eq!(laptop.run("git status --porcelain").await.succeeds(), "");
}
