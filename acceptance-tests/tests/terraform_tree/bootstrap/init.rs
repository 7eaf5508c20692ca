//! One file has the user's values, and everything else follows from it.

use insta::assert_snapshot;
use serde_json::Value as Json;
use test_support::program;

use super::fork::Fork;

/// Returns the findings of the rule `generated`, as `FILE:LINE`.
async fn stale_files(fork: &Fork, cluster: &str) -> Vec<String> {
    let tools = program("kustomize").parent().unwrap().display().to_string();
    let output = fork
        .run(&format!(
            "PATH=$PATH:{tools} flux inferadb validate {cluster} --output json 2> /dev/null"
        ))
        .await
        .output;
    let report: Json = serde_json::from_str(&output).unwrap();
    let findings = report["findings"]
        .as_array()
        .unwrap()
        .iter()
        .filter(|finding| finding["rule"] == "generated");
    findings
        .map(|finding| finding["file"].as_str().unwrap().to_owned())
        .collect()
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs terraform, helm, kustomize, aws"]
async fn generates_everything_from_one_file() {
    let fork = Fork::without_terraform().await;
    let options = "--require-signatures=false \
                   --domain example.org --size small --no-tailscale --admin-cidrs \
                   198.51.100.0/24,203.0.113.7/32";
    assert_snapshot!(fork.init("production", options).await, @r"
      wrote environments/production.yaml
      wrote terraform/environments/production/generated.auto.tfvars
      wrote terraform/environments/production/backend.tf
      wrote terraform/accounts/production/generated.auto.tfvars
      wrote terraform/accounts/production/backend.tf
      wrote flux/clusters/prod-nyc1/cluster-settings.yaml
      wrote flux/clusters/prod-nyc1/flux-system/flux-instance.yaml
      wrote flux/clusters/prod-sfo1/cluster-settings.yaml
      wrote flux/clusters/prod-sfo1/flux-system/flux-instance.yaml
      wrote flux/apps/production/kustomization.yaml

    Commit and push these files. Then run `flux inferadb bootstrap production`.
    ");
    assert_eq!(fork.sandbox.inventory().await.unwrap().len(), 0);
    fork.run("terraform fmt -check -recursive terraform")
        .await
        .succeeds();
    assert_eq!(
        fork.run("flux inferadb init production").await.succeeds(),
        "All files of production are up to date.\n"
    );
    let placeholders = fork
        .run(
            "grep -rE '210987654321|inferadb/deploy|inferadb-production-|\"inferadb.com\"' \
             flux/clusters/prod-*",
        )
        .await;
    assert_eq!(placeholders.output, "");
    assert_eq!(
        fork.run("grep -rh FDB_NODES: flux/clusters/prod-*")
            .await
            .output,
        "  FDB_NODES: \"3\"\n".repeat(2)
    );

    // With only that file, a clone of the original gets the same result.
    let script = "git checkout -q HEAD~1 -- flux terraform && git rm -qf \
                  terraform/*/production/generated.auto.tfvars && flux inferadb init production \
                  --image-tag v1.0.0 > /dev/null && git add --all && git status --porcelain";
    assert_eq!(fork.run(script).await.succeeds(), "");
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs terraform, helm, kustomize, aws"]
async fn validate_finds_each_stale_file() {
    let fork = Fork::without_terraform().await;
    fork.init("trial", "").await;
    assert_eq!(stale_files(&fork, "trial-nyc1").await, Vec::<String>::new());
    let file = "environments/trial.yaml";
    let settings = "flux/clusters/trial-nyc1/cluster-settings.yaml";
    let variables = "terraform/environments/trial/generated.auto.tfvars";
    fork.replace(file, "127.0.0.0/8", "203.0.113.0/24");
    assert_eq!(
        stale_files(&fork, "trial-nyc1").await,
        [settings, variables]
    );
    fork.run("flux inferadb init trial").await.succeeds();

    let instance = "flux/clusters/trial-nyc1/flux-system/flux-instance.yaml";
    let backend = "terraform/accounts/trial/backend.tf";
    fork.replace(instance, "deploy.git", "other.git");
    fork.run(&format!("rm {backend}")).await.succeeds();
    assert_eq!(stale_files(&fork, "trial-nyc1").await, [instance, backend]);
    fork.replace(file, "email:", "emial:");
    assert_eq!(stale_files(&fork, "trial-nyc1").await, [file]);
    fork.run(&format!("rm {file}")).await.succeeds();
    assert_eq!(stale_files(&fork, "trial-nyc1").await, [variables]);
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs terraform, helm, aws"]
async fn writes_nothing_unless_all_values_are_valid() {
    let fork = Fork::without_terraform().await;
    let values = "--image-repository ghcr.io/example --allowed-client-cidrs 203.0.113.7/32 \
                  --email ops@example.com";
    let mut errors = String::new();
    for arguments in [
        "trial".to_owned(),
        format!("trial {values} --domain example.com"),
        format!("trial {values} --git-url https://me:planted@example.com/deploy.git"),
        format!("trial {values} --image-tag ledger=v1"),
        format!("staging {values} --domain example.com --no-tailscale"),
    ] {
        let ended = fork.run(&format!("flux inferadb init {arguments}")).await;
        assert_eq!(ended.code, Some(2), "{}", ended.output);
        errors += &ended.output;
    }
    assert_snapshot!(errors, @r"
    error: `image_repository` is not set. Registry and path that contain the images engine, control and dashboard. Pass `--image-repository`.
    error: trial has no setting `domain`. Use one of: account, git_url, image_repository, private_registry, image_signer, image_signer_issuer, require_signatures, allowed_client_cidrs, email, admin_cidrs, permissions_boundary, shared_account, activate_cost_tag.
    error: `git_url` is invalid. URL of this Git repository: HTTPS without credentials, or `ssh://USER@HOST/PATH` on port 22 or 443. Use a value such as `https://github.com/example/deploy.git`.
    error: `ledger=v1` is not the tag of an image. Use `TAG` or `IMAGE=TAG`, where IMAGE is one of: engine, control, dashboard.
    error: environments/staging.yaml: without Tailscale, nobody can reach the clusters. Set `admin_cidrs` to your own addresses.
    ");
    assert_eq!(fork.run("git status --porcelain").await.succeeds(), "");
    let linked = fork
        .run(&format!(
            "mkdir ~/outside; ln -s ~/outside environments; flux inferadb init trial {values}"
        ))
        .await;
    assert_eq!(
        (linked.code, fork.run("ls ~/outside").await.output.as_str()),
        (Some(2), "")
    );
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs terraform, helm, aws"]
async fn a_region_on_another_cloud_needs_its_values_and_credentials() {
    let fork = Fork::without_terraform().await;
    let refuses = async |command: &str, message: &str| {
        let output = fork.run(command).await.output;
        assert!(output.contains(message), "{command}: {output}");
    };
    let regions = "terraform/environments/production/regions.tf";
    let bootstrap = "flux inferadb bootstrap production --yes";
    fork.init(
        "production",
        "--domain example.org --require-signatures=false",
    )
    .await;
    fork.replace(regions, "sfo1/aws", "sfo1/gcp");
    refuses(bootstrap, "`gcp_project` is missing").await;
    refuses("flux inferadb init production", "Pass `--gcp-project`").await;
    fork.replace(regions, "sfo1/gcp", "sfo1/aws");

    fork.replace(regions, "nyc1/aws", "nyc1/digitalocean");
    refuses("flux inferadb init production", "Pass `--admin-cidrs`").await;
    fork.init(
        "production",
        "--admin-cidrs 127.0.0.0/8 --digitalocean-team 00000000-0000-4000-8000-000000000000",
    )
    .await;
    refuses(bootstrap, "Set `TF_VAR_digitalocean_controller_token`").await;
    refuses(
        &format!("TF_VAR_digitalocean_controller_token=a {bootstrap}"),
        "but production is in 00000000-",
    )
    .await;

    // The cluster on AWS can stay private.
    let variables = async || {
        fork.run("cat terraform/environments/production/generated.auto.tfvars")
            .await
            .output
    };
    assert!(variables().await.contains("public_endpoint"));
    fork.run("flux inferadb init production --no-public-endpoint")
        .await
        .succeeds();
    let private = variables().await;
    assert!(
        private.contains("talos_api_allowed_cidrs") && !private.contains("public_endpoint"),
        "{private}"
    );
    refuses(
        "flux inferadb init production --no-tailscale",
        "nobody can reach private APIs",
    )
    .await;
    assert_eq!(fork.sandbox.inventory().await.unwrap().len(), 0);
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs terraform, helm, aws"]
async fn enter_keeps_each_tag_and_opens_nothing() {
    let fork = Fork::without_terraform().await;
    let init = "flux inferadb init trial --account 123456789012 --git-url https://example.com/a.git \
                --image-repository ghcr.io/example --email ops@example.com \
                --allowed-client-cidrs 0.0.0.0/0";
    let mut session = fork.spawn_on_terminal(init).await;
    session.answer("[y/N]", "").await;
    assert_eq!(session.finish().await.code, Some(2));
    assert_eq!(fork.run("git status --porcelain").await.succeeds(), "");

    let mut session = fork.spawn_on_terminal(init).await;
    session.answer("[y/N]", "y").await;
    for question in ["/engine [", "/control [", "/dashboard ["] {
        session.answer(question, "").await;
    }
    session.finish().await.succeeds();
    assert_eq!(fork.run("git diff flux/apps").await.succeeds(), "");
}
