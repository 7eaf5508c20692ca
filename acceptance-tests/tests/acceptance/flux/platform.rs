//! `examples/platform` on DigitalOcean, as `docs/deploy/with-terraform.md` has it.

use std::fs;
use std::time::Duration;

use acceptance_macros::acceptance;
use terraform_driver::workspace::Install;
use terraform_driver::{Kind, Workspace};
use test_support::folders::{copy, copy_except, files_below};
use test_support::repository;

use super::live::{Checkout, GIT_PASSWORD, Live, manifests};
use crate::harness::leaks::{PRIVATE_KEY, assert_free_of};
use crate::harness::world::{World, tool};

const WEBHOOK: &str = "https://pager.example.com/the-secret-of-the-pager";

#[acceptance(digitalocean, needs = "flux-live, flux-installer, schemas, charts")]
async fn one_apply_deploys_the_platform_and_an_app(kind: Kind) {
    let world = World::start().await;
    let live = Live::start(&world.cidr(), "trial-nyc1").await;
    // The provider writes this Secret to the simulated API server.
    live.kubectl("-n kube-system create secret generic digitalocean --from-literal=access-token=a")
        .await;
    let folder = tempfile::tempdir().unwrap();
    let release = Checkout::new(folder.path().to_owned(), false);
    let is_excluded = |name: &str| ["plugins", "clusters", ".terraform"].contains(&name);
    for part in ["flux", "terraform/modules", "terraform/talos"] {
        copy_except(
            &repository().join(part),
            &release.path.join(part),
            is_excluded,
        );
    }
    let commit = release.commit(".");
    release.push();

    let mut workspace = world.workspace(kind, &world.region());
    workspace.allow(Duration::from_mins(30));
    let own = Checkout::new(workspace.path(), true);
    fs::remove_file(own.path.join("main.tf")).unwrap();
    let example = repository().join("examples/platform");
    for part in ["apps", "flux"] {
        copy(&example.join(part), &own.path.join(part));
    }
    let root = fs::read_to_string(example.join("terraform/trial/main.tf")).unwrap();
    assert!(root.lines().count() <= 60);
    let flux = format!(
        "{{\npath = \"flux/clusters/trial\"\ntimeout = \"15m\"\n{}\n}}",
        manifests()
    );
    let root = (root.replace("10.60.0.0/16", &world.cidr()))
        .replace("203.0.113.7/32", "127.0.0.0/8")
        .replace("{ path = \"flux/clusters/trial\" }", &flux);
    own.write("main.tf", &root);
    for file in ["main.tf", "flux"]
        .iter()
        .flat_map(|part| files_below(&own.path.join(part)))
    {
        let text = fs::read_to_string(&file).unwrap();
        let text = (text.replace("REPOSITORY\n", &format!("{}\n", release.url)))
            .replace("git::REPOSITORY", &format!("git::{}", release.url))
            .replace("COMMIT", &commit)
            .replace("GIT_URL", &own.url);
        fs::write(file, text).unwrap();
    }
    own.commit("apps flux");
    own.push();
    let token = "dop_the_token_of_the_controllers";
    let secrets = serde_json::json!({"git_token": GIT_PASSWORD, "controller_token": token, "webhook_url": WEBHOOK});
    workspace.set("TF_VAR_secrets", secrets.to_string());

    assert_eq!(workspace.run(&["get"]).await.unwrap().code, Some(0));
    let applied = workspace.apply().await.unwrap().succeeds();
    let ready = "-n hello get deployment hello -o jsonpath={.status.conditions[?(@.type=='Available')].status}";
    assert_eq!(live.kubectl(ready).await, "True");
    live.kubectl("-n monitoring get secret webhook").await;
    let egress = "-n flux-system get networkpolicies -o jsonpath={..spec.egress}";
    assert_eq!(live.kubectl(egress).await, "");
    let state = fs::read_to_string(own.path.join("terraform.tfstate")).unwrap();
    let secrets = [GIT_PASSWORD, WEBHOOK, token, PRIVATE_KEY];
    assert_free_of(
        "the state or the log",
        (state + &applied.stdout).as_bytes(),
        &secrets,
    );
    workspace.plan().await.unwrap().is_empty_plan();

    // Flux, and not Terraform, owns the layers.
    live.kubectl("-n flux-system delete kustomization app-hello")
        .await;
    live.reconcile("kustomization/flux-system").await;
    live.kubectl("-n flux-system wait kustomization/app-hello --for=condition=Ready --timeout=5m")
        .await;

    let root = fs::read_to_string(own.path.join("main.tf")).unwrap();
    own.write(
        "main.tf",
        &root.replace("flux/clusters/trial", "flux/clusters/dev"),
    );
    (workspace.plan().await.unwrap().fails()).says(&["disagrees about `PROVIDER_TYPE`"]);
    own.write("main.tf", &root);
    workspace.destroy().await.unwrap().succeeds();
    world.assert_empty().await;
}

#[acceptance(digitalocean)]
async fn the_tests_and_the_example_of_the_module_pass(kind: Kind) {
    let workspace = Workspace::new(tool(kind), Install::Override, Vec::new()).unwrap();
    let is_hidden = |name: &str| name.starts_with('.');
    for part in ["modules", "talos"] {
        let source = repository().join("terraform").join(part);
        copy_except(&source, &workspace.path().join(part), is_hidden);
    }
    for (directory, command) in [("", "test"), ("/examples/complete", "validate")] {
        let chdir = format!("-chdir=modules/platform{directory}");
        for command in ["get", command] {
            let outcome = workspace
                .run(&[&chdir, command, "-no-color"])
                .await
                .unwrap();
            assert_eq!(
                outcome.code,
                Some(0),
                "{}{}",
                outcome.stdout,
                outcome.stderr
            );
        }
    }
}
