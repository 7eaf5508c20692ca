//! Secrets in write-only attributes reach the cluster, and nothing that Terraform stores or prints.

use std::fs;

use acceptance_macros::acceptance;
use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use regex::Regex;
use sandbox::ledger::Matcher;
use serde_json::json;
use talos::secrets::{ClusterDetails, SecretsBundle};
use terraform_driver::{Kind, Outcome, Workspace};
use test_support::versions::TALOS;

use crate::harness::assertions;
use crate::harness::configuration::{Cluster, Configuration};
use crate::harness::imports::{assert_state_is_a_configuration, import};
use crate::harness::kubernetes;
use crate::harness::leaks;
use crate::harness::world::World;

/// The start of every secret. In base64, it has no padding.
const PLANTED: &str = "pl4nted-x";

/// The start of the tokens in `secrets_wo`.
const TOKEN: &str = "pl4nte.d";
const SECRETS: [&str; 3] = [PLANTED, TOKEN, leaks::PRIVATE_KEY];

pub(crate) const REGISTRY: &str = r#"yamlencode({ apiVersion = "v1alpha1", kind = "RegistryAuthConfig", name = "registry.example.com", username = "u", password = "${var.secret}-registry" })"#;
const SYSCTL: &str = r#"yamlencode({ machine = { sysctls = { "vm.max_map_count" = "262144" } } })"#;

/// Returns a file like that of `talosctl gen secrets`, whose tokens and symmetric keys are planted.
pub(super) fn secrets_file() -> String {
    let file = SecretsBundle::generate()
        .unwrap()
        .to_file(&ClusterDetails::default());
    let file = file.split("inferadb:").next().unwrap();
    let key = STANDARD.encode(format!("{PLANTED:-<32}"));
    let keys = Regex::new(r#"secret: ".*""#).unwrap();
    let tokens = Regex::new(r#"token: ".*""#).unwrap();
    let file = keys.replace_all(file, format!(r#"secret: "{key}""#));
    tokens
        .replace_all(&file, format!(r#"token: "{TOKEN:0<23}""#))
        .into_owned()
}

/// Returns a cluster with a secret in each write-only attribute.
fn planted(world: &World, token_version: u32) -> Configuration {
    let node = |place: &str| {
        format!(
            r#"config_patches_wo = [yamlencode({{ apiVersion = "v1alpha1", kind = "KubeNodeConfig", annotations = {{ note = "${{var.secret}}-{place}" }} }})]"#
        )
    };
    let extra = format!(
        "secrets_in_state = false\nsecrets_wo = var.talos_secrets\n\
         config_patches = [{SYSCTL}]\nconfig_patches_wo = [{REGISTRY}]\n\
         digitalocean {{\ncontroller_token_wo = \"${{var.secret}}-token\"\n\
         controller_token_wo_version = {token_version}\n}}\n\
         worker_pool {{\nname = \"own\"\ncount = 1\nmachine_type = \"small\"\n{}\n}}",
        node("pool")
    );
    world.two_nodes(&extra).with_cluster(|it| {
        "v1.14.0".clone_into(&mut it.talos_version);
        it.control_plane_extra = node("control-plane");
    })
}

pub(crate) fn workspace(
    world: &World,
    kind: Kind,
    configuration: &Configuration,
    marking: &str,
) -> Workspace {
    let mut workspace = world.workspace(kind, configuration);
    let variable = format!(
        "variable \"secret\" {{ {marking} = true }}\n\
         variable \"talos_secrets\" {{\nephemeral = true\ndefault = null\ntype = string\n}}"
    );
    workspace.write("variables.tf", &variable).unwrap();
    workspace.set("TF_VAR_secret", format!("{PLANTED}1"));
    workspace.set(
        "INFERADB_IMAGE_FACTORY",
        world.digitalocean().image_factory(),
    );
    workspace
}

/// Checks the output and the log of a command, and all files of the workspace.
fn clean(workspace: &Workspace, outcome: Outcome) -> Outcome {
    let output = format!("{}{}", outcome.stdout, outcome.stderr);
    leaks::assert_free_of(&outcome.command, output.as_bytes(), &SECRETS);
    assert_files_are_clean(workspace);
    outcome
}

fn assert_files_are_clean(workspace: &Workspace) {
    leaks::assert_files_are_free_of(workspace, &SECRETS);
}

/// Applies a saved plan, and checks that the next one is empty. Returns the first plan.
async fn converge(workspace: &Workspace, configuration: &Configuration) -> Outcome {
    workspace.write("main.tf", &configuration.hcl()).unwrap();
    let plan = clean(workspace, workspace.plan().await.unwrap()).has_changes();
    clean(
        workspace,
        workspace.run(&["show", "-json", "plan"]).await.unwrap(),
    )
    .succeeds();
    clean(workspace, workspace.apply_plan().await.unwrap()).succeeds();
    clean(workspace, workspace.plan().await.unwrap()).is_empty_plan();
    plan
}

/// Returns how many nodes have a text in their machine config.
async fn nodes_with(world: &World, text: &str) -> usize {
    let has_text = |id: &String| world.nodes().unwrap().config(id).unwrap().contains(text);
    world.node_ids().await.into_iter().filter(has_text).count()
}

/// Asserts which nodes have the secrets with this number.
async fn assert_patches_delivered(world: &World, number: u32) {
    for (place, nodes) in [
        ("registry", 3),
        ("control-plane", 1),
        ("pool", 1),
        ("token", 0),
    ] {
        let secret = format!("{PLANTED}{number}-{place}");
        assert_eq!(nodes_with(world, &secret).await, nodes, "{place}");
    }
}

async fn assert_delivered(world: &World, workspace: &Workspace, number: u32) {
    assert_patches_delivered(world, number).await;
    assert_eq!(nodes_with(world, TOKEN).await, 3);
    let path = "/api/v1/namespaces/kube-system/secrets/digitalocean";
    assert_eq!(
        kubernetes::get(workspace, path).await["data"]["access-token"],
        STANDARD.encode(format!("{PLANTED}{number}-token"))
    );
}

async fn imported(world: &World, original: &Workspace) -> Workspace {
    let workspace = original.copy().unwrap();
    import(&workspace, "inferadb_region.nyc1", &world.region_id()).await;
    let cluster = ["import", "inferadb_cluster.demo", &world.cluster_id()];
    clean(&workspace, workspace.run(&cluster).await.unwrap()).succeeds();
    workspace
}

#[acceptance(digitalocean, opentofu, needs = "unzip")]
async fn stay_secret_through_create_change_and_import(kind: Kind) {
    let world = World::start().await;
    let mut workspace = workspace(&world, kind, &planted(&world, 1), "ephemeral");
    workspace.set("TF_LOG", "TRACE");
    workspace.set("TF_VAR_talos_secrets", secrets_file());
    converge(&workspace, &planted(&world, 1)).await;
    assert_delivered(&world, &workspace, 1).await;

    workspace.set("TF_VAR_secret", format!("{PLANTED}2"));
    converge(&workspace, &planted(&world, 2))
        .await
        .warns(&["Update 3 nodes in place"]);
    assert_delivered(&world, &workspace, 2).await;

    // The first apply after an import stores the version of the token.
    let second = imported(&world, &workspace).await;
    assert_files_are_clean(&second);
    let changes = || world.ledger().count(&Matcher::talos("ApplyConfiguration"));
    let before = changes();
    converge(&second, &planted(&world, 2)).await;
    assert_eq!(changes(), before);

    let generated = assert_state_is_a_configuration(&workspace).await;
    assert_files_are_clean(&generated);
}

#[acceptance(digitalocean, opentofu, needs = "unzip")]
async fn stay_secret_through_upgrades_and_a_rotation_of_the_cas(kind: Kind) {
    let world = World::start().await;
    let mut configuration = planted(&world, 1);
    let mut workspace = workspace(&world, kind, &configuration, "ephemeral");
    workspace.set("TF_LOG", "TRACE");
    workspace.set("TF_VAR_talos_secrets", secrets_file());
    let changes: [fn(&mut Cluster); 3] = [
        |_| (),
        |it| {
            TALOS.clone_into(&mut it.talos_version);
            "1.37.0".clone_into(&mut it.kubernetes_version);
        },
        |it| it.extra.push_str("\nca_generation = 1"),
    ];
    for change in changes {
        configuration = configuration.with_cluster(change);
        converge(&workspace, &configuration).await;
        assert_delivered(&world, &workspace, 1).await;
    }
}

#[acceptance(digitalocean, needs = "unzip")]
async fn survive_a_kill_and_are_removed_only_on_request(kind: Kind) {
    let world = World::start().await;
    let with = |patches: &str| {
        world.two_nodes(&format!(
            "secrets_in_state = false\nconfig_patches_wo = {patches}"
        ))
    };
    let workspace = workspace(&world, kind, &with("null"), "ephemeral");
    workspace.apply().await.unwrap().succeeds();

    // The state does not know that a node has got the secret.
    let with_secret = with(&format!("[{REGISTRY}]"));
    workspace.write("main.tf", &with_secret.hcl()).unwrap();
    let second_node = Matcher::talos("ApplyConfiguration").after(1);
    world.kill_provider_at(&workspace, second_node).await;
    assert!(nodes_with(&world, PLANTED).await > 0);
    converge(&workspace, &with_secret).await;

    let advice = "`config_patches_wo = []`";
    workspace.write("main.tf", &with("null").hcl()).unwrap();
    workspace
        .plan()
        .await
        .unwrap()
        .is_empty_plan()
        .warns(&["not checked", advice]);
    let scaled = with("null").with_cluster(|it| it.workers = 2);
    let renamed = with("null\ncert_sans = [\"k8s.example.com\"]");
    for changed in [scaled, renamed] {
        workspace.write("main.tf", &changed.hcl()).unwrap();
        let plan = workspace.plan().await.unwrap();
        plan.fails().says(&["without all its patches", advice]);
    }

    converge(&workspace, &with("[]")).await;
    assert_eq!(nodes_with(&world, PLANTED).await, 0);
    assert_eq!(
        assertions::cluster(&workspace).await["unstored_patches"],
        json!([])
    );
}

#[acceptance(digitalocean, needs = "unzip")]
async fn an_import_leaves_out_the_secrets_of_other_patches(kind: Kind) {
    let world = World::start().await;
    let configuration = world.two_nodes(&format!(
        "secrets_in_state = false\nconfig_patches = [{REGISTRY}, {SYSCTL}]"
    ));
    let first = workspace(&world, kind, &configuration, "sensitive");
    first.apply().await.unwrap().succeeds();

    let second = imported(&world, &first).await;
    let shown = second.show_state().await.unwrap().to_string();
    assert!(shown.contains("vm.max_map_count"));
    leaks::assert_free_of("the imported state", shown.as_bytes(), &SECRETS);
    let before = assertions::cluster(&second).await;
    second.apply().await.unwrap().succeeds();
    assert_eq!(assertions::cluster(&second).await, before);

    let generated = assert_state_is_a_configuration(&first).await;
    let file = fs::read_to_string(generated.path().join("generated.tf")).unwrap();
    leaks::assert_free_of("generated.tf", file.as_bytes(), &SECRETS);
    let cluster = assertions::cluster(&generated).await;
    assert_eq!(cluster["unstored_patches"], json!(["config_patches"]));
}

#[acceptance(digitalocean, opentofu, needs = "unzip")]
async fn pass_through_the_module(kind: Kind) {
    let world = World::start().await;
    let mut workspace = workspace(&world, kind, &world.region(), "ephemeral");
    workspace.set("TF_VAR_talos_secrets", secrets_file());
    let source = test_support::repository().join("terraform/modules/talos-cluster");
    let environment = |place: &str| {
        format!(r#"[yamlencode({{ machine = {{ env = {{ A = "${{var.secret}}-{place}" }} }} }})]"#)
    };
    let module = format!(
        r#"module "cluster" {{
          source        = "{}"
          name          = "demo"
          region_id     = inferadb_region.nyc1.id
          control_plane = {{ count = 1 }}
          worker_pools  = {{ general = {{ count = 1 }}, own = {{ count = 1 }} }}

          kubernetes_api_allowed_cidrs             = ["0.0.0.0/0"]
          talos_api_allowed_cidrs                  = ["0.0.0.0/0"]
          secrets_wo                               = var.talos_secrets
          config_patches_wo                        = [{REGISTRY}]
          control_plane_config_patches_wo          = {}
          worker_pool_config_patches_wo            = {{ own = {} }}
          digitalocean_controller_token_wo         = "${{var.secret}}-token"
          digitalocean_controller_token_wo_version = 1
        }}"#,
        source.display(),
        environment("control-plane"),
        environment("pool"),
    );
    workspace.write("cluster.tf", &module).unwrap();
    workspace.run(&["get"]).await.unwrap().succeeds();
    converge(&workspace, &world.region()).await;
    assert_patches_delivered(&world, 1).await;
    assert_eq!(nodes_with(&world, TOKEN).await, 3);
}
