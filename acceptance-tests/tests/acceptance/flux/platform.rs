//! `examples/platform` on each cloud, as `docs/deploy/with-terraform.md` has it.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::time::Duration;

use acceptance_macros::acceptance;
use ipnet::Ipv4Net;
use sandbox::ledger::Matcher;
use terraform_driver::workspace::Install;
use terraform_driver::{Kind, Workspace};
use test_support::folders::{copy, copy_except, files_below};
use test_support::repository;

use super::hashicorp::{HashicorpProvider, reattach};
use super::live::{Checkout, GIT_PASSWORD, Live, config_map, manifests};
use crate::harness::leaks::{PRIVATE_KEY, assert_free_of};
use crate::harness::world::{World, is_change, tool};

const WEBHOOK: &str = "https://pager.example.com/the-secret-of-the-pager";

#[acceptance(digitalocean, needs = "flux-live, flux-installer, schemas, charts")]
async fn one_apply_deploys_the_platform_and_an_app(kind: Kind) {
    let world = World::start().await;
    deploy(&world, world.workspace(kind, &world.region()), "trial").await;
}

#[acceptance(gcp, slow, needs = "flux-live, flux-installer, schemas, charts")]
async fn one_apply_deploys_on_google_cloud(kind: Kind) {
    let world = World::start().await;
    deploy(
        &world,
        world.workspace(kind, &world.region()),
        "trial-on-gcp",
    )
    .await;
}

#[acceptance(
    aws,
    slow,
    needs = "flux-live, flux-installer, schemas, charts, terraform-provider-aws"
)]
async fn one_apply_deploys_on_aws(kind: Kind) {
    let world = World::start().await;
    let aws = HashicorpProvider::start("aws", world.aws()).await;
    let mut workspace = world.workspace(kind, &world.region());
    workspace.set("TF_REATTACH_PROVIDERS", reattach([&aws], kind));
    deploy(&world, workspace, "trial-on-aws").await;
}

/// Applies the root module with this name, checks the cluster, and destroys it.
async fn deploy(world: &World, mut workspace: Workspace, name: &str) {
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

    workspace.allow(Duration::from_mins(30));
    let own = Checkout::new(workspace.path(), true);
    fs::remove_file(own.path.join("main.tf")).unwrap();
    let example = repository().join("examples/platform");
    for part in ["apps", "flux"] {
        copy(&example.join(part), &own.path.join(part));
    }
    let root = fs::read_to_string(example.join(format!("terraform/{name}/main.tf"))).unwrap();
    assert!(root.lines().count() <= 60);
    let cluster = format!("flux/clusters/{name}");
    let flux = format!(
        "{{\npath = \"{cluster}\"\ntimeout = \"15m\"\n{}\n}}",
        manifests()
    );
    let root = (root.replace("10.60.0.0/16", &world.cidr()))
        .replace("203.0.113.7/32", "127.0.0.0/8")
        .replace(&format!("{{ path = \"{cluster}\" }}"), &flux);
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
    if name == "trial-on-aws" {
        let role = "-n ebs-csi-driver get helmreleases -o jsonpath={..env[?(@.name=='AWS_ROLE_ARN')].value}";
        let role = live.kubectl(role).await;
        let state = workspace.show_state().await.unwrap().to_string();
        assert!(
            role.starts_with("arn:") && state.contains(&format!("\"{role}\"")),
            "{role}"
        );
    }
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
    own.write("main.tf", &root.replace(&cluster, "flux/clusters/dev"));
    (workspace.plan().await.unwrap().fails()).says(&["disagrees about `PROVIDER_TYPE`"]);
    own.write("main.tf", &root);
    workspace.destroy().await.unwrap().succeeds();
    world.assert_empty().await;
}

fn copy_modules(workspace: &Workspace) {
    let is_hidden = |name: &str| name.starts_with('.');
    for part in ["modules", "talos"] {
        let source = repository().join("terraform").join(part);
        copy_except(&source, &workspace.path().join(part), is_hidden);
    }
}

#[acceptance(digitalocean)]
async fn the_tests_of_the_module_pass(kind: Kind) {
    let workspace = Workspace::new(tool(kind), Install::Override, Vec::new()).unwrap();
    copy_modules(&workspace);
    for command in ["get", "test"] {
        let arguments = ["-chdir=modules/platform", command, "-no-color"];
        let outcome = workspace.run(&arguments).await.unwrap();
        assert_eq!(
            outcome.code,
            Some(0),
            "{}{}",
            outcome.stdout,
            outcome.stderr
        );
    }
}

/// The module's own example, without its records, and with the smallest folder.
#[acceptance(digitalocean, slow, needs = "flux-live, flux-installer, schemas")]
async fn a_bad_patch_stops_in_the_first_of_three_regions(kind: Kind) {
    let world = World::start().await;
    let mut workspace = world.workspace(kind, &world.region());
    workspace.allow(Duration::from_mins(20));
    copy_modules(&workspace);
    let checkout = Checkout::new(workspace.path(), false);
    checkout.write(
        "flux/clusters/trial/own.yaml",
        &config_map("default", "own", "first"),
    );
    checkout.commit("flux");
    checkout.push();

    let read = |file: &str| {
        fs::read_to_string(workspace.path().join("modules/platform").join(file)).unwrap()
    };
    let example = read("examples/complete/main.tf");
    let (example, _records) = example.split_once("# Records of your own").unwrap();
    let flux = format!(
        "{{\npath = \"flux/clusters/trial\"\n{}\n}}\ntalos_patches = \"patches\"",
        manifests()
    );
    let root = (example.replace("../..", "./modules/platform"))
        .replace("203.0.113.7/32", "127.0.0.0/8")
        .replace("https://github.com/example/deploy.git", &checkout.url)
        .replace("{ path = \"flux/clusters/trial\" }", &flux);
    checkout.write("main.tf", &(read("versions.tf") + &root));
    let network: Ipv4Net = world.cidr().parse().unwrap();
    let blocks = network.subnets(network.prefix_len() + 2).unwrap();
    let blocks: BTreeMap<&str, String> = ["fra1", "nyc1", "sfo1"]
        .into_iter()
        .zip(blocks.map(|block| block.to_string()))
        .collect();
    workspace.set(
        "TF_VAR_cidr_blocks",
        serde_json::to_string(&blocks).unwrap(),
    );
    for (name, value) in [
        ("zone_id", "unused"),
        ("controller_token", "dop_token"),
        ("webhook_url", WEBHOOK),
    ] {
        workspace.set(&format!("TF_VAR_{name}"), value);
    }
    let mut clusters = Vec::new();
    for block in blocks.values() {
        clusters.push(Live::start(block, "dev-local").await);
    }
    assert_eq!(workspace.run(&["get"]).await.unwrap().code, Some(0));
    workspace.apply().await.unwrap().succeeds();
    for cluster in &clusters {
        cluster.kubectl("-n default get configmap own").await;
    }

    let patch = "{apiVersion: v1alpha1, kind: KubeletConfig, extraArgs: {no-such-flag: a}}";
    checkout.write("patches/bad.yaml", patch);
    let start = world.ledger().newest();
    let failed = workspace.apply().await.unwrap().fails();
    failed.says(&["no-such-flag"]).says(&["did not start"]);
    let mut calls = world.ledger().calls_after(start);
    calls.retain(|call| is_change(call) && Matcher::talos("ApplyConfiguration").matches(call));
    let machines: BTreeSet<String> = calls.into_iter().map(|call| call.service).collect();
    assert_eq!(machines.len(), 1, "{machines:?}");
}
