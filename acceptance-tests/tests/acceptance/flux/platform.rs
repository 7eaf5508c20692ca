//! `examples/platform` on each cloud, as `docs/deploy/with-terraform.md` has it.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::time::Duration;

use acceptance_macros::acceptance;
use ipnet::Ipv4Net;
use regex::Regex;
use sandbox::SandboxConfig;
use sandbox::ledger::Matcher;
use serde_json::json;
use tempfile::TempDir;
use terraform_driver::workspace::Install;
use terraform_driver::{Kind, Workspace};
use test_support::folders::{copy, copy_except, files_below};
use test_support::{built, repository};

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

/// Returns a world with the zone of the examples, and a workspace with a provider of HashiCorp.
async fn with_provider(name: &'static str, kind: Kind) -> (World, Workspace, HashicorpProvider) {
    let mut config = SandboxConfig::default();
    config.aws.dns_zones = vec!["example.com".to_owned()];
    let world = World::start_with(config).await;
    let provider = HashicorpProvider::start(name, world.aws()).await;
    let mut workspace = world.workspace(kind, &world.region());
    for (variable, value) in world.aws().env_of_all_clouds() {
        workspace.set(&variable, value);
    }
    workspace.set("TF_REATTACH_PROVIDERS", reattach([&provider], kind));
    (world, workspace, provider)
}

#[acceptance(
    aws,
    slow,
    needs = "flux-live, flux-installer, schemas, charts, terraform-provider-aws"
)]
async fn one_apply_deploys_production_on_aws(kind: Kind) {
    let (world, workspace, _provider) = with_provider("aws", kind).await;
    deploy(&world, workspace, "production-on-aws").await;
}

#[acceptance(
    aws,
    slow,
    needs = "gcp, flux-live, flux-installer, schemas, charts, terraform-provider-google"
)]
async fn one_apply_deploys_production_on_google_cloud(kind: Kind) {
    let (world, workspace, _provider) = with_provider("google", kind).await;
    deploy(&world, workspace, "production-on-gcp").await;
}

const CONTROLLER_TOKEN: &str = "dop_the_token_of_the_controllers";
const RECIPIENT: &str = "age1ql3z7hjy54pw3hyww5ayyfg7zqgvc7w3j2elw8zmrj2kg5sfn9aqmcac8p";
const BUGS: &str = r#"["denies-granted-access", "allows-revoked-access"] #"#;

/// A user's repository with a copy of the example, and the release that it names.
struct Example {
    workspace: Workspace,
    own: Checkout,
    _release: (Checkout, TempDir),
}

impl Example {
    /// Makes the root module with this name that of the workspace.
    async fn copy(world: &World, mut workspace: Workspace, name: &str) -> Self {
        let folder = tempfile::tempdir().unwrap();
        let release = Checkout::new(folder.path().to_owned(), false);
        let is_excluded = |name: &str| ["plugins", "clusters", ".terraform"].contains(&name);
        for part in ["flux", "terraform/modules", "terraform/talos"] {
            let target = release.path.join(part);
            copy_except(&repository().join(part), &target, is_excluded);
        }
        let commit = release.commit(".");
        release.push();

        workspace.allow(Duration::from_mins(30));
        let own = Checkout::new(workspace.path(), true);
        let example = repository().join("examples/platform");
        for part in ["apps", "flux"] {
            copy(&example.join(part), &own.path.join(part));
        }
        let root = fs::read_to_string(example.join(format!("terraform/{name}/main.tf"))).unwrap();
        assert!(root.lines().count() <= 60);
        let path = format!("path = \"flux/clusters/{name}\"");
        let flux = format!("{{\n{path}\ntimeout = \"20m\"\n{}\n}}", manifests());
        let first = if root.contains("for_each") {
            half(world, 0)
        } else {
            world.cidr()
        };
        let root = (root.replace("10.60.0.0/16", &first))
            .replace("203.0.113.7/32", "127.0.0.0/8")
            .replace("AGE_RECIPIENT", RECIPIENT)
            .replace(&format!("{{ {path} }}"), &flux);
        own.write("main.tf", &root);
        for file in (["main.tf", "flux"].iter()).flat_map(|part| files_below(&own.path.join(part)))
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
        let secrets = json!({
            "git_token": GIT_PASSWORD,
            "controller_token": CONTROLLER_TOKEN,
            "dns_token": CONTROLLER_TOKEN,
            "webhook_url": WEBHOOK,
            "in_cluster": {
                "flux-system": {"username": "git", "password": GIT_PASSWORD},
                "secret-store/control": {"smtp_host": "a", "smtp_username": "b", "smtp_password": WEBHOOK},
                "secret-store/dns": {"token": CONTROLLER_TOKEN},
                "secret-store/fdb-dr": {"tailscale_client_secret": WEBHOOK},
                "secret-store/tailscale": {"client_id": "a", "client_secret": WEBHOOK},
                "secret-store/webhook": {"url": WEBHOOK},
            },
        });
        workspace.set("TF_VAR_secrets", secrets.to_string());
        assert_eq!(workspace.run(&["get"]).await.unwrap().code, Some(0));
        Self {
            workspace,
            own,
            _release: (release, folder),
        }
    }

    fn edit(&self, old: &str, new: &str) {
        let root = fs::read_to_string(self.own.path.join("main.tf")).unwrap();
        assert!(root.contains(old), "{old}");
        self.own.write("main.tf", &root.replace(old, new));
    }

    async fn accept_bugs(&self) {
        let refused = self.workspace.plan().await.unwrap().fails();
        refused.says(&["act as any user"]);
        self.edit("[] #", BUGS);
    }

    /// Applies, and checks that this was complete, and has left no secret behind.
    async fn apply(&self) {
        let applied = self.workspace.apply().await.unwrap().succeeds();
        let state = fs::read_to_string(self.own.path.join("terraform.tfstate")).unwrap();
        let secrets = [GIT_PASSWORD, WEBHOOK, CONTROLLER_TOKEN, PRIVATE_KEY];
        let both = state + &applied.stdout;
        assert_free_of("the state or the log", both.as_bytes(), &secrets);
        self.workspace.plan().await.unwrap().is_empty_plan();
    }
}

/// Returns one half of the simulated cloud's network.
fn half(world: &World, index: usize) -> String {
    let network: Ipv4Net = world.cidr().parse().unwrap();
    let mut halves = network.subnets(network.prefix_len() + 1).unwrap();
    halves.nth(index).unwrap().to_string()
}

/// Returns the real API server of the cluster in a network, with the nodes of `like`.
async fn start_cluster(network: &str, like: &str) -> Live {
    let live = Live::start(network, like).await;
    // The provider writes this Secret to the simulated API server.
    live.kubectl("-n kube-system create secret generic digitalocean --from-literal=access-token=a")
        .await;
    live
}

async fn is_available(live: &Live, namespace: &str, name: &str) -> bool {
    let status = "jsonpath={.status.conditions[?(@.type=='Available')].status}";
    let command = format!("-n {namespace} get deployment {name} -o {status}");
    live.try_kubectl(&command).await == Ok("True".to_owned())
}

async fn secret(live: &Live, namespace: &str, name: &str) -> String {
    let command = format!("-n {namespace} get secret {name} -o jsonpath={{.data}}");
    live.kubectl(&command).await
}

/// Asserts that Terraform has created each IAM role and identity provider that the cluster names.
async fn assert_identities_exist(live: &Live, state: &str) {
    let kinds = "helmreleases,serviceaccounts,cronjobs,deployments,configmaps";
    let objects = live.kubectl(&format!("get {kinds} -A -o json")).await;
    let identity = r"arn:aws:iam::\d+:role/[\w-]+|projects/\d+/locations/global/[\w/-]+";
    let named = Regex::new(identity).unwrap();
    let named: BTreeSet<&str> = named.find_iter(&objects).map(|it| it.as_str()).collect();
    println!("{named:#?}");
    assert_eq!(
        named.is_empty(),
        state.contains("\"provider_type\":\"digitalocean\"")
    );
    for name in named {
        assert!(state.contains(&format!("\"{name}\"")), "{name}");
    }
}

/// Applies the root module with this name, checks the cluster, and destroys it.
async fn deploy(world: &World, workspace: Workspace, name: &str) {
    let is_production = name.starts_with("production");
    let like = if is_production {
        "staging-nyc1"
    } else {
        "trial-nyc1"
    };
    let live = start_cluster(&world.cidr(), like).await;
    let example = Example::copy(world, workspace, name).await;
    let workspace = &example.workspace;
    example.apply().await;
    assert!(is_available(&live, "hello", "hello").await);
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
    if is_production {
        let bucket = "-n hello get schedules -o jsonpath={..backend.*.bucket}";
        let bucket = live.kubectl(bucket).await;
        let state = workspace.show_state().await.unwrap().to_string();
        assert!(
            state.contains(&format!("\"bucket\":\"{bucket}\"")),
            "{bucket}"
        );
        if name == "production" {
            secret(&live, "hello", "volume-backups-key").await;
        }
        assert_identities_exist(&live, &state).await;
        example.edit("{ hello = {} }", "{}");
        (workspace.plan().await.unwrap().fails()).says(&["disagrees about `APP_NAMES`"]);
        example.edit("= {}", "= { hello = {} }");
        example.edit("  git_url", "  deletion_protection = false\n  git_url");
        example.apply().await;
    }

    // Flux, and not Terraform, owns the layers.
    live.kubectl("-n flux-system delete kustomization app-hello")
        .await;
    live.reconcile("kustomization/flux-system").await;
    live.kubectl("-n flux-system wait kustomization/app-hello --for=condition=Ready --timeout=5m")
        .await;

    let folder = format!("flux/clusters/{name}");
    example.edit(&folder, "flux/clusters/dev");
    (workspace.plan().await.unwrap().fails()).says(&["disagrees about `PROVIDER_TYPE`"]);
    example.edit("flux/clusters/dev", &folder);
    workspace.destroy().await.unwrap().succeeds();
    world.assert_empty().await;
}

/// Applies a trial of InferaDB. Its keys must survive the cluster's copy, and the destroy.
async fn deploy_inferadb(world: &World, workspace: Workspace, name: &str) {
    let live = start_cluster(&world.cidr(), "trial-nyc1").await;
    let example = Example::copy(world, workspace, name).await;
    example.accept_bugs().await;
    example.apply().await;
    assert!(is_available(&live, "inferadb", "inferadb-control").await);
    let keys = secret(&live, "secret-store", "control").await;
    live.kubectl("-n secret-store delete secret control").await;
    example.apply().await;
    assert_eq!(secret(&live, "secret-store", "control").await, keys);
    let destroyed = example.workspace.destroy().await.unwrap().succeeds();
    destroyed.warns(&["The generated keys stay", "foundationdb-ca`"]);
    assert_eq!(world.inventory().await.machines(), BTreeSet::new());
}

#[acceptance(
    digitalocean,
    slow,
    needs = "flux-live, flux-installer, schemas, charts"
)]
async fn one_apply_deploys_production_with_backups(kind: Kind) {
    let world = World::start().await;
    deploy(&world, world.workspace(kind, &world.region()), "production").await;
}

#[acceptance(
    digitalocean,
    slow,
    needs = "flux-live, flux-installer, schemas, charts"
)]
async fn one_apply_deploys_inferadb_on_digitalocean(kind: Kind) {
    let world = World::start().await;
    let workspace = world.workspace(kind, &world.region());
    deploy_inferadb(&world, workspace, "inferadb-trial").await;
}

#[acceptance(gcp, slow, needs = "flux-live, flux-installer, schemas, charts")]
async fn one_apply_deploys_inferadb_on_google_cloud(kind: Kind) {
    let world = World::start().await;
    let workspace = world.workspace(kind, &world.region());
    deploy_inferadb(&world, workspace, "inferadb-trial-on-gcp").await;
}

#[acceptance(
    aws,
    slow,
    needs = "flux-live, flux-installer, schemas, charts, terraform-provider-aws"
)]
async fn one_apply_deploys_inferadb_on_aws(kind: Kind) {
    let world = World::start().await;
    let aws = HashicorpProvider::start("aws", world.aws()).await;
    let mut workspace = world.workspace(kind, &world.region());
    workspace.set("TF_REATTACH_PROVIDERS", reattach([&aws], kind));
    deploy_inferadb(&world, workspace, "inferadb-trial-on-aws").await;
}

#[acceptance(
    digitalocean,
    slow,
    needs = "flux-live, flux-installer, schemas, charts"
)]
async fn one_apply_deploys_inferadb_with_a_standby(kind: Kind) {
    let world = World::start().await;
    let workspace = world.workspace(kind, &world.region());
    let id = "production/digitalocean/nyc1/nyc1/production-nyc1";
    deploy_with_standby(&world, workspace, "inferadb-production", (id, "sfo3")).await;
}

#[acceptance(
    aws,
    slow,
    needs = "flux-live, flux-installer, schemas, charts, terraform-provider-aws"
)]
async fn one_apply_deploys_inferadb_with_a_standby_on_aws(kind: Kind) {
    let (world, workspace, _provider) = with_provider("aws", kind).await;
    let id = "production/aws/us-east-1/nyc1/production-nyc1";
    let name = "inferadb-production-on-aws";
    deploy_with_standby(&world, workspace, name, (id, "sfo1")).await;
}

/// `id` is that of the active cluster, and `second` the name of the standby's region.
async fn deploy_with_standby(
    world: &World,
    workspace: Workspace,
    name: &str,
    (id, second): (&str, &str),
) {
    let active = start_cluster(&half(world, 0), "staging-nyc1").await;
    let standby = start_cluster(&half(world, 1), "staging-sfo1").await;
    let example = Example::copy(world, workspace, name).await;
    example.edit("10.61.0.0/16", &half(world, 1));
    example.accept_bugs().await;
    example.apply().await;
    for (live, is_active) in [(&active, true), (&standby, false)] {
        assert_eq!(
            is_available(live, "inferadb", "inferadb-control").await,
            is_active
        );
        assert_eq!(is_available(live, "fdb-dr", "dr-agent").await, !is_active);
        let state = example.workspace.show_state().await.unwrap().to_string();
        assert_identities_exist(live, &state).await;
        if id.contains("digitalocean") {
            secret(live, "inferadb", "backup-keys").await;
        }
    }
    for name in ["control", "engine", "foundationdb-ca"] {
        let first = secret(&active, "secret-store", name).await;
        assert!(
            first == secret(&standby, "secret-store", name).await,
            "{name}"
        );
    }

    // Only a failover changes a role, whatever the configuration says.
    let configured = |region: &str| format!("= \"{region}\"\n  secrets_region");
    example.edit(&configured("nyc1"), &configured(second));
    example.apply().await;
    assert!(is_available(&active, "inferadb", "inferadb-control").await);
    assert!(!is_available(&standby, "inferadb", "inferadb-control").await);

    // The plugin needs no checkout.
    let home = tempfile::tempdir().unwrap();
    let plugin = async |line: &str| {
        let mut command = tokio::process::Command::new(built("flux-inferadb"));
        command.args(line.split(' ')).current_dir(home.path());
        command.envs(world.env()).env("HOME", home.path());
        let output = command.env_remove("KUBECONFIG").output().await.unwrap();
        String::from_utf8([output.stdout, output.stderr].concat()).unwrap()
    };
    let added = plugin(&format!("kubeconfig {id}")).await;
    assert!(added.contains("production-nyc1` is the current"), "{added}");
    let access = format!(
        "--kubeconfig production-nyc1={} --kubeconfig production-{second}={}",
        active.kubeconfig, standby.kubeconfig
    );
    let status = plugin(&format!("status production {access}")).await;
    println!("{status}");
    for text in [
        "production-nyc1",
        &format!("production-{second}"),
        "standby",
    ] {
        assert!(status.contains(text), "{text}");
    }

    // As a failover does. Flux then starts the services without a commit, and no apply stops them.
    let role = r#"{"data":{"DATABASE_ROLE":"active","ACTIVE_REGION_DNS":"10.221.0.10"}}"#;
    let patch = "-n flux-system patch configmap cluster-state --type=merge -p";
    standby.kubectl(&format!("{patch} {role}")).await;
    let wait = "-n inferadb wait deployment/inferadb-control --timeout=5m --for";
    standby.kubectl(&format!("{wait}=create")).await;
    standby
        .kubectl(&format!("{wait}=condition=Available"))
        .await;
    example.edit(&configured(second), &configured("nyc1"));
    example.apply().await;
    assert!(is_available(&standby, "inferadb", "inferadb-control").await);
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
