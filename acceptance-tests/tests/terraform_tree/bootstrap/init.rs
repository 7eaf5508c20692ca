//! One file has the user's values, and everything else follows from it.

use insta::assert_snapshot;
use serde_json::Value as Json;

use super::laptop::Laptop;
use crate::tree::read_yaml;

/// Returns the findings of the rule `generated`, as `FILE:LINE`.
async fn stale_files(laptop: &Laptop, cluster: &str) -> Vec<String> {
    let output = laptop
        .run(&format!(
            "flux inferadb validate {cluster} --output json 2> /dev/null"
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
#[ignore = "needs terraform, helm, kustomize, aws, gpg, unzip"]
async fn generates_everything_from_one_file() {
    let laptop = Laptop::without_terraform().await;
    let options = "--require-signatures=false \
                   --domain example.org --size small --no-tailscale --admin-cidrs \
                   198.51.100.0/24,203.0.113.7/32";
    assert_snapshot!(laptop.init_locally("production", options).await, @r"
    ► Locking the providers of terraform/accounts/production
    ► Locking the providers of terraform/environments/production/nyc1
      wrote environments/production.yaml
      wrote environments/production.roles.yaml
      wrote environments/production.schema.json
      wrote environments/production.applied/nyc1.yaml
      wrote flux/clusters/prod-nyc1/apps.yaml
      wrote flux/clusters/prod-nyc1/cluster-settings.yaml
      wrote flux/clusters/prod-nyc1/cluster.yaml
      wrote flux/clusters/prod-nyc1/configs.yaml
      wrote flux/clusters/prod-nyc1/controllers.yaml
      wrote flux/clusters/prod-nyc1/database.yaml
      wrote flux/clusters/prod-nyc1/flux-system/flux-instance.yaml
      wrote flux/clusters/prod-nyc1/kustomization.yaml
      wrote flux/clusters/prod-nyc1/operations.yaml
      wrote flux/clusters/prod-nyc1/release.yaml
      wrote flux/clusters/prod-nyc1/sources.yaml
      wrote flux/clusters/prod-nyc1/state.yaml
      wrote flux/clusters/prod-nyc1/state/image-tags.yaml
      wrote flux/clusters/prod-nyc1/state/kustomization.yaml
      wrote flux/clusters/prod-nyc1/state/role.yaml
      wrote terraform/accounts/production/backend.tf
      wrote terraform/accounts/production/main.tf
      wrote terraform/accounts/production/providers_override.tf
      wrote terraform/environments/production/nyc1/backend.tf
      wrote terraform/environments/production/nyc1/flux.tf
      wrote terraform/environments/production/nyc1/main.tf
      wrote terraform/environments/production/nyc1/providers_override.tf
      wrote .flux-inferadb.yaml
      wrote .gitignore
      wrote renovate.json
      wrote terraform/accounts/production/.terraform.lock.hcl
      wrote terraform/environments/production/nyc1/.terraform.lock.hcl

    Review environments/production.yaml. Then run `flux inferadb bootstrap production --push`.
    ");
    // Before the first commit, nothing is deployed, so nothing waits for `apply`.
    laptop
        .init("production", "--with tailscale --region us-west-2")
        .await;
    assert_eq!(laptop.sandbox.inventory().await.unwrap().len(), 0);
    laptop
        .run("terraform fmt -check -recursive terraform")
        .await
        .succeeds();
    assert_eq!(
        laptop.run("flux inferadb init production").await.succeeds(),
        "All files of production are up to date.\n"
    );
    let placeholders = laptop
        .run(
            "grep -rE '210987654321|inferadb/deploy|inferadb-production-|\"inferadb.com\"' \
             flux/clusters/prod-*",
        )
        .await;
    assert_eq!(placeholders.output, "");
    assert_eq!(
        laptop
            .run("grep -rh FDB_NODES: flux/clusters/prod-*")
            .await
            .output,
        "  FDB_NODES: \"3\"\n".repeat(2)
    );

    // With only that file, another repository gets the same result.
    let script = "git rm -rq . ':!environments/production.yaml' && flux inferadb init production \
                  &> /dev/null && git add --all && git status --porcelain";
    assert_eq!(laptop.run(script).await.succeeds(), "");
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs terraform, helm, kustomize, aws, gpg, unzip"]
async fn validate_finds_each_stale_file() {
    let laptop = Laptop::without_terraform().await;
    laptop.init("trial", "").await;
    assert_eq!(
        stale_files(&laptop, "trial-nyc1").await,
        Vec::<String>::new()
    );
    let file = "environments/trial.yaml";
    let variables = "terraform/environments/trial/nyc1/main.tf";
    laptop.replace(file, "127.0.0.0/8", "203.0.113.0/24");
    assert_eq!(
        stale_files(&laptop, "trial-nyc1").await,
        [
            "environments/trial.applied/nyc1.yaml",
            "flux/clusters/trial-nyc1/cluster-settings.yaml",
            variables
        ]
    );
    laptop.run("flux inferadb init trial").await.succeeds();

    let instance = "flux/clusters/trial-nyc1/flux-system/flux-instance.yaml";
    let backend = "terraform/accounts/trial/backend.tf";
    laptop.replace(instance, "deploy.git", "other.git");
    laptop.run(&format!("rm {backend}")).await.succeeds();
    assert_eq!(
        stale_files(&laptop, "trial-nyc1").await,
        [file, instance],
        "a missing file is reported at its source"
    );
    laptop.replace(file, "email:", "emial:");
    assert_eq!(stale_files(&laptop, "trial-nyc1").await, [file]);
    laptop.run(&format!("rm {file}")).await.succeeds();
    assert!(
        stale_files(&laptop, "trial-nyc1")
            .await
            .contains(&variables.to_owned())
    );
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs terraform, helm, aws, kustomize, gpg, unzip"]
async fn writes_nothing_unless_all_values_are_valid() {
    let laptop = Laptop::without_terraform().await;
    let values = "--image-repository ghcr.io/example --allowed-client-cidrs 203.0.113.7/32 \
                  --email ops@example.com";
    let mut errors = String::new();
    for arguments in [
        "trial".to_owned(),
        format!("trial {values} --admin-cidrs 203.0.113.7/32 --components costs"),
        format!("trial {values} --git-url https://me:planted@example.com/deploy.git"),
        format!("trial {values} --image-tag ledger=v1"),
        format!("staging {values} --domain example.com --no-tailscale"),
    ] {
        let ended = laptop.run(&format!("flux inferadb init {arguments}")).await;
        assert_eq!(ended.code, Some(2), "{}", ended.output);
        errors += &ended.output;
    }
    assert_snapshot!(errors, @r"
    error: 4 values are missing:
    - `image_repository` is not set. Registry and path of your images. Only InferaDB, signatures and a private registry need it. Pass `--image-repository`.
    - `allowed_client_cidrs` is not set. CIDR blocks allowed to reach the apps. Pass `--allowed-client-cidrs`.
    - `email` is not set. Email address for budget alerts. Pass `--email`.
    - `admin_cidrs` is not set. CIDR blocks allowed to reach the Kubernetes and Talos APIs from the internet. Pass `--admin-cidrs`.

    Nothing was changed.
    error: the component `costs` is not supported in the profile `trial`. Remove it, or use `staging` or `production`.
    error: `git_url` is invalid: it has a user name or a password. URL of this Git repository: HTTPS without credentials, or `ssh://USER@HOST/PATH` on port 22 or 443. Use a value such as `https://github.com/example/deploy.git`.
    error: unknown key `image_tags.ledger`. Use one of: engine, control, dashboard.
    error: without Tailscale's subnet routers, nobody can reach the clusters. Set `admin_cidrs` to your own addresses.
    ");
    assert_eq!(laptop.run("git status --porcelain").await.succeeds(), "");
    let linked = laptop
        .run(&format!(
            "mkdir ~/outside; ln -s ~/outside environments; flux inferadb init trial {values}"
        ))
        .await;
    assert_eq!(
        (
            linked.code,
            laptop.run("ls ~/outside").await.output.as_str()
        ),
        (Some(2), "")
    );
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs terraform, helm, aws, kustomize, gpg, unzip"]
async fn a_region_on_another_cloud_needs_its_values_and_credentials() {
    let laptop = Laptop::without_terraform().await;
    let refuses = async |command: &str, message: &str| {
        let output = laptop.run(command).await.output;
        assert!(output.contains(message), "{command}: {output}");
    };
    let bootstrap = "flux inferadb bootstrap production --yes";
    laptop
        .init(
            "production",
            "--domain example.org --require-signatures=false",
        )
        .await;
    let add = "flux inferadb init production --cloud";
    refuses(
        &format!("{add} gcp --region us-west1"),
        "Pass `--gcp-project`",
    )
    .await;
    refuses(
        &format!("{add} digitalocean --region sfo3"),
        "Pass `--admin-cidrs`",
    )
    .await;
    laptop
        .init(
            "production",
            "--force --cloud digitalocean --region sfo3 --admin-cidrs 127.0.0.0/8 \
             --digitalocean-team 00000000-0000-4000-8000-000000000000",
        )
        .await;
    refuses(bootstrap, "`TF_VAR_digitalocean_controller_token`: another").await;
    refuses(
        &format!("TF_VAR_digitalocean_controller_token=a INFERADB_ENCRYPTION_KEY= {bootstrap}"),
        "openssl rand",
    )
    .await;
    refuses(
        &format!("TF_VAR_digitalocean_controller_token=a {bootstrap}"),
        "but production is in 00000000-",
    )
    .await;

    // The cluster on AWS can stay private.
    let is_public = || {
        laptop
            .read("terraform/environments/production/nyc1/main.tf")
            .replace(' ', "")
            .contains("public_endpoint=true")
    };
    assert!(is_public());
    laptop
        .run("flux inferadb init production --force --no-public-endpoint")
        .await
        .succeeds();
    assert!(!is_public());
    refuses(
        "flux inferadb init production --no-tailscale",
        "nobody can reach private APIs",
    )
    .await;
    assert_eq!(laptop.sandbox.inventory().await.unwrap().len(), 0);
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs terraform, helm, aws, kustomize, gpg, unzip"]
async fn enter_keeps_each_tag_and_opens_nothing() {
    let laptop = Laptop::without_terraform().await;
    let init = "flux inferadb init trial --account 123456789012 --git-url https://example.com/a.git \
                --image-repository ghcr.io/example --email ops@example.com \
                --admin-cidrs 203.0.113.7/32 --allowed-client-cidrs 0.0.0.0/0";
    for (approval, code) in [("", 2), ("y", 0)] {
        assert_eq!(laptop.run("git status --porcelain").await.succeeds(), "");
        let mut session = laptop.spawn_on_terminal(init).await;
        for question in ["/engine [", "/control [", "/dashboard ["] {
            session.answer(question, "").await;
        }
        session.answer("[y/N]", approval).await;
        assert_eq!(session.finish().await.code, Some(code));
    }
    let file: Json = serde_saphyr::from_str(&laptop.read("environments/trial.yaml")).unwrap();
    assert_eq!(
        file["image_tags"],
        read_yaml("environments/trial.yaml")["image_tags"]
    );
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs terraform, aws, kustomize, helm, gpg, unzip, age, sops"]
async fn an_environment_for_apps_takes_four_answers_and_gets_its_keys() {
    let mut laptop = Laptop::on_digitalocean(terraform_driver::Kind::Terraform).await;
    laptop.variables.remove("INFERADB_ENCRYPTION_KEY");
    laptop.variables.remove("SPACES_ACCESS_KEY_ID");
    laptop.variables.remove("SPACES_SECRET_ACCESS_KEY");
    std::fs::remove_file(laptop.home().join("bin/age-keygen")).unwrap();
    let init = "flux inferadb init production --cloud digitalocean --components \
                --set 'accepted_risks=[pages-nobody]'";
    let mut session = laptop.spawn_on_terminal(init).await;
    for (question, answer) in [
        ("deploy.git]:", ""),
        ("allowed to reach the apps", "0.0.0.0/0"),
        ("team", ""),
        ("Kubernetes and Talos APIs", "me"),
        ("Kubernetes and Talos APIs from the internet", "203.0.113.7"),
        ("sops/age/keys.txt", "n"),
        ("[y/N] n", "y"),
        ("inferadb/encryption-key", "y"),
        ("to the internet? [y/N]", "n"),
        ("allowed to reach the apps", "198.51.100.0/24"),
    ] {
        session.answer(question, answer).await;
    }
    let output = session.finish().await.succeeds();
    assert!(!output.contains("InferaDB"), "{output}");
    let file: Json = serde_saphyr::from_str(&laptop.read("environments/production.yaml")).unwrap();
    assert_eq!(file["admin_cidrs"][0], "203.0.113.7/32");
    assert_eq!(file["allowed_client_cidrs"][0], "198.51.100.0/24");
    let age = test_support::program("age-keygen").display().to_string();
    let public = laptop
        .run(&format!("{age} -y ~/.config/sops/age/keys.txt"))
        .await;
    assert_eq!(file["secret_recipients"][0], public.succeeds().trim());

    // Only a person gets a Spaces key.
    let dry_run = "flux inferadb bootstrap production --push --dry-run";
    let output = laptop.run(dry_run).await.output;
    assert!(
        output.contains("`bootstrap` offers to create one"),
        "{output}"
    );
    let mut session = laptop.spawn_on_terminal(dry_run).await;
    session.answer("Create it? [y/N]", "y").await;
    session.finish().await.succeeds();
    let mode = laptop
        .run("stat -c %a ~/.config/inferadb/spaces-keys/*")
        .await;
    assert_eq!(mode.succeeds(), "600\n");
    // It finds all keys without a variable, and the real `sops` accepts the generated ones.
    let bootstrap = "flux inferadb bootstrap production --push --yes --until secrets && \
                     flux inferadb plan production";
    laptop.run(bootstrap).await.succeeds();
    let rotate = "flux inferadb secrets rotate production bucket-nyc1-etcd --yes";
    let rotated = laptop.run(rotate).await.succeeds();
    assert_eq!(rotated.matches("Revoked the key").count(), 1, "{rotated}");
    let plan = laptop.run("flux inferadb plan production").await.succeeds();
    assert!(!plan.contains("Spaces key"), "{plan}");
    assert_eq!(
        Vec::from_iter(laptop.names_of("key")),
        ["flux-inferadb", "idb-5df3e3004a17-production-nyc1-etcd"]
    );

    let revoke = "sed -i \"s/KEY_ID='/&OLD/\" ~/.config/inferadb/spaces-keys/*";
    laptop.run(revoke).await.succeeds();
    let refused = laptop.run("flux inferadb plan production").await.output;
    assert!(refused.contains("spaces-keys` was revoked"), "{refused}");
    let check = "flux inferadb bootstrap production --dry-run";
    let mut session = laptop.spawn_on_terminal(check).await;
    session.answer("Create it? [y/N]", "y").await;
    let output = session.finish().await.succeeds();
    assert!(output.contains("was revoked") && output.contains("Revoke that key, unless"));
}
