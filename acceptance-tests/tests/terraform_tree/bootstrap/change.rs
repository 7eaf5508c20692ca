//! A branch changes a node count and a replica count, and a colleague applies it.

use std::fs;

use serde_json::Value as Json;
use terraform_driver::Kind;

use super::existing_flux::versions;
use super::guide::section;
use super::runbooks;
use super::running::Running;

const GUIDE: &str = "operate/changing-an-environment.md";
const MAX_REPLICAS: &str = "get hpa -n inferadb -o jsonpath={..maxReplicas}";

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
    let plain =
        "cd terraform/environments/qa/fra1 && terraform init && terraform plan -detailed-exitcode";
    laptop.run(plain).await.succeeds();
    fs::write(laptop.path("../plan.json"), report).unwrap();
    let commands = section(GUIDE, "Apply the change");
    let (merge, apply) = commands.split_at(2);
    laptop.follow(merge, "").await;
    let unchanged = "git diff --exit-code HEAD~1 -- flux";
    laptop.run(unchanged).await.succeeds();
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
    assert_eq!(laptop.run("git status --porcelain").await.succeeds(), "");
}
