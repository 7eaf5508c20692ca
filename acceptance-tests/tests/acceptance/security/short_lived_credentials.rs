//! Credentials that no state contains: ephemeral resources, and the commands `kubeconfig` and
//! `talosconfig`.

use std::fs;
use std::os::unix::fs::PermissionsExt as _;
use std::path::Path;
use std::process::{Output, Stdio};

use acceptance_macros::acceptance;
use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use sandbox::cli_config;
use serde_json::{Value as Json, json};
use talos::client::{Client, ErrorKind, Identity};
use talos::credentials::expiry;
use terraform_driver::{Kind, Outcome, Workspace};
use time::{Duration, OffsetDateTime};

use crate::harness::configuration::Configuration;
use crate::harness::kubernetes;
use crate::harness::world::World;

/// Writes the values to files, as a provider would use them: Terraform accepts ephemeral values in
/// provisioners.
pub(super) const CONSUMER: &str = r#"
ephemeral "inferadb_kubeconfig" "admin" {
  cluster_id = inferadb_cluster.demo.id
}

ephemeral "inferadb_talosconfig" "reader" {
  cluster_id = inferadb_cluster.demo.id
  roles      = ["os:reader", "os:etcd:backup"]
  ttl        = "10m"
}

resource "terraform_data" "consumer" {
  provisioner "local-exec" {
    command = <<-EOT
      printf %s "$CONFIG" > kubeconfig
      printf %s "$KEY" > key
      printf %s "$HOST" > host
      printf %s "$TALOSCONFIG" > talosconfig
    EOT
    environment = {
      CONFIG      = ephemeral.inferadb_kubeconfig.admin.kubeconfig
      KEY         = ephemeral.inferadb_kubeconfig.admin.client_key
      HOST        = ephemeral.inferadb_kubeconfig.admin.host
      TALOSCONFIG = ephemeral.inferadb_talosconfig.reader.talosconfig
    }
  }
}
"#;

fn small(world: &World) -> Configuration {
    world.cluster().with_cluster(|it| {
        it.control_plane = 1;
        it.workers = 1;
    })
}

/// Returns how long a kubeconfig or talosconfig is valid.
fn lifetime(config: &str) -> Duration {
    expiry(config).unwrap() - OffsetDateTime::now_utc()
}

/// Returns a client for the endpoint of a talosconfig.
pub(super) fn talos_client(talosconfig: &str) -> Client {
    let config: Json = serde_saphyr::from_str(talosconfig).unwrap();
    let context = &config["contexts"][config["context"].as_str().unwrap()];
    let text = |name: &str| {
        String::from_utf8(STANDARD.decode(context[name].as_str().unwrap()).unwrap()).unwrap()
    };
    let identity = Identity::new(text("ca"), text("crt"), text("key").into());
    Client::new(context["endpoints"][0].as_str().unwrap(), &identity).unwrap()
}

async fn assert_reader(talosconfig: &str) {
    let client = talos_client(talosconfig);
    client.version().await.unwrap();
    let refused = client.machine_config().await.unwrap_err();
    assert!(
        matches!(refused.kind, ErrorKind::PermissionDenied(_)),
        "a reader cannot read secrets: {refused}"
    );
}

#[acceptance(opentofu)]
async fn ephemeral_resources_and_commands_issue_credentials(kind: Kind) {
    let world = World::start().await;
    let configuration = format!("{}{CONSUMER}", small(&world).hcl());
    let mut workspace = world.workspace(kind, &small(&world));
    workspace.write("main.tf", &configuration).unwrap();
    workspace.set("TF_LOG", "TRACE");
    // The plan cannot open them, because the cluster does not exist yet.
    let plan = workspace.plan().await.unwrap().has_changes();
    let applied = workspace.apply_plan().await.unwrap().succeeds();

    ephemeral_credentials_work(&workspace, plan, applied).await;
    commands_issue_credentials_to_people(&world).await;
    workspace.unset("TF_LOG");
    workspace.destroy().await.unwrap().succeeds();
    world.assert_empty().await;
}

async fn ephemeral_credentials_work(workspace: &Workspace, plan: Outcome, applied: Outcome) {
    let cluster = workspace.attributes("inferadb_cluster.demo").await.unwrap();
    assert_eq!(
        (&cluster["credentials_in_state"], &cluster["kubeconfig"]),
        (&json!(false), &Json::Null),
        "the default"
    );

    let read = |name: &str| fs::read_to_string(workspace.path().join(name)).unwrap();
    let kubeconfig = read("kubeconfig");
    let key = read("key");
    let talosconfig = read("talosconfig");
    assert_eq!(kubernetes::node_names_with(&kubeconfig).await.len(), 2);
    assert!(kubeconfig.contains(&read("host")));
    assert!(
        lifetime(&kubeconfig) > Duration::minutes(50) && lifetime(&kubeconfig) <= Duration::HOUR
    );
    assert!(lifetime(&talosconfig) <= Duration::minutes(10));
    assert_reader(&talosconfig).await;

    // The next plan opens them, and changes nothing.
    let unchanged = workspace.plan().await.unwrap().is_empty_plan();
    let mut texts = vec![
        read("terraform.tfstate"),
        workspace
            .run(&["show", "-json", "plan"])
            .await
            .unwrap()
            .stdout,
    ];
    texts.extend(
        [plan, applied, unchanged]
            .into_iter()
            .flat_map(|outcome| [outcome.stdout, outcome.stderr]),
    );
    let key = key.lines().nth(1).unwrap();
    for needle in [
        key,
        &STANDARD.encode(key)[..40],
        kubeconfig.lines().last().unwrap(),
    ] {
        let leaking: Vec<usize> = (0..texts.len())
            .filter(|index| texts[*index].contains(needle))
            .collect();
        assert!(leaking.is_empty(), "texts {leaking:?} contain `{needle}`");
    }
}

#[acceptance(opentofu, slow)]
async fn a_cluster_without_control_plane_can_be_destroyed(kind: Kind) {
    let world = World::start().await;
    let workspace = world.workspace(kind, &small(&world));
    workspace.write("consumer.tf", CONSUMER).unwrap();
    workspace.apply().await.unwrap().succeeds();
    let cluster = workspace.attributes("inferadb_cluster.demo").await.unwrap();
    let instance = cluster["nodes"]["control-plane-0"]["instance_id"]
        .as_str()
        .unwrap();
    world.terminate_instance(instance).await;
    if kind == Kind::Terraform {
        // OpenTofu's plan succeeds, because it does not open the ephemeral resources here.
        workspace
            .plan()
            .await
            .unwrap()
            .fails()
            .says(&["has no control-plane nodes"]);
    }
    workspace.destroy().await.unwrap().succeeds();
    world.assert_empty().await;
}

/// Runs the provider's program with the credentials of the cloud.
async fn run(folder: &Path, env: &[(String, String)], arguments: &[&str]) -> Output {
    let mut command = tokio::process::Command::new(cli_config::provider().unwrap());
    command
        .args(arguments)
        .current_dir(folder)
        .env_clear()
        .stdin(Stdio::null());
    command
        .envs(env.iter().map(|(name, value)| (name, value)))
        .output()
        .await
        .unwrap()
}

fn stderr(output: &Output) -> String {
    String::from_utf8_lossy(&output.stderr).into_owned()
}

fn mode(path: &Path) -> u32 {
    path.metadata().unwrap().permissions().mode() & 0o777
}

async fn commands_issue_credentials_to_people(world: &World) {
    let folder = tempfile::tempdir().unwrap();
    let folder = folder.path();
    let env = world.env();
    let id: &str = &world.cluster_id();
    let other = format!("{}/other", world.region_id());
    let missing = format!("error: Cluster `{other}` does not exist");

    let printed = run(folder, &env, &["kubeconfig", id]).await;
    assert_eq!(
        (printed.status.code(), stderr(&printed)),
        (Some(0), String::new())
    );
    let kubeconfig = String::from_utf8(printed.stdout).unwrap();
    assert_eq!(kubernetes::node_names_with(&kubeconfig).await.len(), 2);
    assert!(lifetime(&kubeconfig) <= Duration::HOUR);

    let path = folder.join("talosconfig");
    let arguments = [
        "talosconfig",
        id,
        "--role",
        "os:reader",
        "--ttl",
        "10m",
        "--output",
        "talosconfig",
    ];
    let written = run(folder, &env, &arguments).await;
    assert_eq!(
        (written.status.code(), written.stdout.len()),
        (Some(0), 0),
        "{}",
        stderr(&written)
    );
    assert!(
        stderr(&written).starts_with("Wrote `talosconfig`. The credentials expire at 20"),
        "{}",
        stderr(&written)
    );
    assert_eq!(mode(&path), 0o600);
    assert_reader(&fs::read_to_string(&path).unwrap()).await;

    for (arguments, code, expected) in [
        (&["kubeconfig", other.as_str()][..], 1, missing.as_str()),
        (
            &["kubeconfig", id, "--ttl", "soon"],
            2,
            "`soon` is not a duration between `1m` and `8760h`",
        ),
        (
            &["talosconfig", id, "--role", "admin"],
            2,
            "Talos has no role `admin`. Use `os:admin`",
        ),
        (
            &["kubeconfig", "demo"],
            2,
            "`demo` is not a valid ID. Use `ENVIRONMENT/",
        ),
        (
            &["kubeconfigs"],
            2,
            "a similar subcommand exists: 'kubeconfig'",
        ),
    ] {
        let failed = run(folder, &env, arguments).await;
        assert_eq!(
            (failed.status.code(), failed.stdout.len()),
            (Some(code), 0),
            "{arguments:?}"
        );
        assert!(
            stderr(&failed).contains(expected),
            "{arguments:?}: {}",
            stderr(&failed)
        );
    }
    let help = run(folder, &[], &["kubeconfig", "--help"]).await;
    assert!(
        help.status.success()
            && String::from_utf8_lossy(&help.stdout).contains("ec2:DescribeInstanceAttribute")
    );
}
