//! One environment moves from the published release to a Git revision and back, so Flux reads both
//! kinds of sources.

use sandbox::cli_config::VERSION;
use terraform_driver::Kind;

use super::guide::section;
use super::running::Running;

/// The second release has one more resource, and one more object.
const CHANGE: &str = r#"
echo 'resource "terraform_data" "second" {}' >terraform/modules/region/second.tf
echo '{apiVersion: v1, kind: ConfigMap, metadata: {name: second, namespace: inferadb}}' >flux/inferadb/trial/second.yaml
sed -i 's/^resources:$/&\n  - second.yaml/' flux/inferadb/trial/kustomization.yaml"#;
const OBJECT: &str = "get configmap second -n inferadb --ignore-not-found -o name";

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slow, needs tofu, aws, terraform-provider-aws, flux-live, kubectl, kustomize, charts, schemas, helm, machinery, gpg, unzip"]
async fn one_environment_moves_to_a_second_release_and_back() {
    let mut running = Running::start(Kind::OpenTofu).await;
    let Running {
        laptop,
        cluster,
        smoke,
        ..
    } = &mut running;
    laptop
        .init("other", "--profile trial --region eu-west-1")
        .await;
    laptop.run("git tag before").await.succeeds();
    let instances = laptop.instances().await;
    let second = laptop.install_revision(CHANGE).await;
    let commands = section(
        "operate/changing-an-environment.md",
        "Upgrade to another release",
    );
    let (merge, apply) = commands.split_at(2);

    for (release, action, object) in [
        (second.as_str(), "create", "configmap/second\n"),
        (VERSION, "delete", ""),
    ] {
        laptop
            .variables
            .insert("RELEASE".to_owned(), release.to_owned());
        let shown = laptop.follow(merge, "").await;
        let resource = format!("{action} module.region.terraform_data.second");
        assert!(
            shown.contains(&resource) && shown.contains("ConfigMap inferadb/second"),
            "{shown}"
        );
        // The merge changes nothing that Flux reads.
        laptop
            .run("git diff --exit-code HEAD~1 -- flux")
            .await
            .succeeds();
        assert_ne!(cluster.kubectl(OBJECT).await, object);

        laptop.follow(apply, smoke).await;
        assert_eq!(cluster.kubectl(OBJECT).await, object);
        assert_eq!(laptop.instances().await, instances);
        // Also when the newer plugin is asked to generate it.
        let others = "flux inferadb init other && git diff --exit-code before -- '*other*'";
        laptop.run(others).await.succeeds();
    }
    laptop
        .run("git diff --exit-code before origin/main")
        .await
        .succeeds();
    assert_eq!(laptop.run("git status --porcelain").await.succeeds(), "");
}
