//! `terraform/environments/dev` on a Docker engine with simulated Talos nodes, with Terraform and OpenTofu.

use std::collections::BTreeSet;
use std::fs;
use std::net::TcpListener;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::{Duration, Instant};

use acceptance_tests::terraform::workspace::Install;
use acceptance_tests::terraform::{Kind, Tool, Workspace};
use sandbox::cli_config::VERSION;
use sandbox::docker_engine::DockerEngine;
use sandbox::ledger::Ledger;
use test_support::repository;

use crate::settings;
use crate::tree::{TreeCopy, copy};

const DEV: &str = "environments/dev";

fn variable(name: &str) -> String {
    std::env::var(name).unwrap_or_else(|_| panic!("{name} is not set. Run `cargo xtask test docker`, which starts the engine."))
}

/// Returns the containers, volumes and networks of `dev`. Other tests use the engine at the same time.
fn existing_objects() -> Vec<String> {
    let lists: [&[&str]; 3] = [
        &["ps", "--all", "--filter", "name=inferadb.dev.", "--format", "{{.Names}}"],
        &["volume", "ls", "--filter", "name=inferadb.dev.", "--format", "{{.Name}}"],
        &["network", "ls", "--filter", "name=inferadb.dev.", "--format", "{{.Name}}"],
    ];
    let list = |arguments: &&[&str]| {
        let result =
            Command::new("docker").env("DOCKER_HOST", variable("INFERADB_TEST_DOCKER_HOST")).args(*arguments).output().unwrap();
        assert!(result.status.success(), "docker {arguments:?}: {}", String::from_utf8_lossy(&result.stderr));
        String::from_utf8(result.stdout).unwrap().lines().map(str::to_owned).collect::<Vec<_>>()
    };
    lists.iter().flat_map(list).collect()
}

/// Returns two free ports.
fn free_ports() -> [u16; 2] {
    let listeners = [(); 2].map(|()| TcpListener::bind("127.0.0.1:0").unwrap());
    listeners.map(|listener| listener.local_addr().unwrap().port())
}

/// Opens the engine for nodes that are simulated, and so need no control groups.
fn open_engine() -> DockerEngine {
    let socket = variable("INFERADB_TEST_DOCKER_HOST");
    let engine = DockerEngine::open(Path::new(socket.trim_start_matches("unix://")), Ledger::new()).unwrap();
    engine.report_cgroups(2);
    engine
}

async fn creates_and_destroys_the_environment(kind: Kind) {
    let engine = open_engine();
    let environment = vec![
        ("DOCKER_HOST".to_owned(), engine.host()),
        ("TF_VAR_talos_image".to_owned(), variable("INFERADB_TEST_TALOS_IMAGE")),
        ("TF_VAR_load_balancer_image".to_owned(), variable("INFERADB_TEST_PROXY_IMAGE")),
    ];
    let tree = TreeCopy::new(Workspace::new(Tool::find(kind).unwrap(), Install::Override, environment).unwrap());
    let [http, https] = free_ports();
    let default_region = "cidr_block = \"10.5.0.0/16\"";
    let with_free_ports = format!("{default_region}, ports = {{ \"80\" = {http}, \"443\" = {https} }}");
    tree.replace(&format!("terraform/{DEV}/terraform.tfvars"), &[(default_region, &with_free_ports)]);
    tree.get(DEV).await;
    assert_eq!(existing_objects(), Vec::<String>::new());

    tree.apply(DEV, &[]).await.succeeds();
    let regions = tree.output(DEV, "regions").await;
    let local = &regions["local"];
    assert_eq!(local["cluster_id"], "dev/docker/local/local/dev-local");
    assert!(local["endpoint"].as_str().unwrap().starts_with("https://127.0.0.1:"), "{local}");
    assert_eq!(local["nodes"].as_object().unwrap().len(), 2, "a control-plane node and a worker");
    assert_eq!(tree.output(DEV, "cluster_settings").await["local"], serde_json::json!(settings::committed("dev-local")));
    tree.plan(DEV, &[]).await.is_empty_plan();

    let again = tree.apply(DEV, &[]).await.succeeds();
    assert!(again.planned().is_empty(), "{}", again.report());
    assert!(!existing_objects().is_empty());
    tree.destroy(DEV, &[]).await.succeeds();
    assert_eq!(existing_objects(), Vec::<String>::new());
}

/// Runs the commands in the documentation: creates the environment, applies it again, uses it and destroys it.
fn runs_the_documented_commands() {
    let page = fs::read_to_string(repository().join("docs/getting-started.md")).unwrap();
    for command in ["$ scripts/dev-up.sh\n", "$ kubectl get --raw /readyz\n", "$ scripts/dev-down.sh\n"] {
        assert!(page.contains(command), "the page does not contain {command:?}");
    }
    let workspace = Workspace::new(Tool::find(Kind::Terraform).unwrap(), Install::Override, Vec::new()).unwrap();
    let here = workspace.path();
    for folder in ["terraform", "talos", "scripts"] {
        copy(&repository().join(folder), &here.join(folder));
    }
    let engine = open_engine();
    let [http, https] = free_ports();
    // A fork has committed a lock file, with the checksum of another build.
    let lock = format!(
        "provider \"registry.terraform.io/inferadb/inferadb\" {{\n  version = \"{VERSION}\"\n  hashes = [\"h1:other\"]\n}}\n"
    );
    fs::write(here.join(format!("terraform/{DEV}/.terraform.lock.hcl")), lock).unwrap();
    let before = files_in(&here);
    let regions = format!(r#"{{local={{cidr_block="10.5.0.0/16",ports={{"80"={http},"443"={https}}}}}}}"#);
    let run = |program: &str, arguments: &[&str]| {
        let result = Command::new(program)
            .args(arguments)
            .current_dir(&here)
            .envs(workspace.exports())
            .env("TF_BIN", &Tool::find(Kind::Terraform).unwrap().program)
            .env("DOCKER_HOST", engine.host())
            .env("TF_VAR_talos_image", variable("INFERADB_TEST_TALOS_IMAGE"))
            .env("TF_VAR_load_balancer_image", variable("INFERADB_TEST_PROXY_IMAGE"))
            .output()
            .unwrap_or_else(|error| panic!("{program}: {error}"));
        let output = format!("{}{}", String::from_utf8_lossy(&result.stdout), String::from_utf8_lossy(&result.stderr));
        assert!(result.status.success(), "{program}: {output}");
        output
    };
    let arguments = ["-no-color".to_owned(), format!("-var=regions={regions}")];
    let arguments: Vec<&str> = arguments.iter().map(String::as_str).collect();
    assert!(run("scripts/dev-down.sh", &arguments).contains("Nothing to delete"));
    run("scripts/dev-up.sh", &arguments);
    assert!(run("scripts/dev-up.sh", &arguments).contains("0 added, 0 changed, 0 destroyed"));
    let kubeconfig = here.join(".build/dev/kubeconfig");
    let response = run("kubectl", &["--kubeconfig", kubeconfig.to_str().unwrap(), "get", "--raw", "/readyz"]);
    assert!(response.starts_with("ok"), "{response}");
    run("scripts/dev-down.sh", &arguments);
    assert_eq!(existing_objects(), Vec::<String>::new());
    assert_eq!(files_in(&here), before, "the scripts leave nothing behind");

    // Covers a `dev-up.sh` that was killed before Terraform wrote a state.
    for kind in ["volume", "network"] {
        let labels = ["--label", "inferadb.com/environment=dev", "--label", "inferadb.com/region=local"];
        run("docker", &[&[kind, "create"][..], &labels, &["inferadb.dev.left"]].concat());
    }
    assert!(!existing_objects().is_empty());
    fs::create_dir_all(here.join(".build/dev")).unwrap();
    fs::write(here.join(".build/dev/kubeconfig"), "").unwrap();
    run("scripts/dev-down.sh", &arguments);
    assert_eq!(existing_objects(), Vec::<String>::new());
    assert_eq!(files_in(&here), before, "the scripts leave nothing behind");
}

/// Returns all files in a folder.
fn files_in(folder: &Path) -> BTreeSet<PathBuf> {
    let entries = fs::read_dir(folder).unwrap().map(|entry| entry.unwrap().path());
    entries.flat_map(|path| if path.is_dir() { files_in(&path) } else { [path].into() }).collect()
}

/// Waits until no other test of this module runs: all use the same names on the engine. Dropping the file lets the next one
/// start.
fn take_turn() -> fs::File {
    let file =
        fs::File::create(format!("{}.dev-environment.lock", variable("INFERADB_TEST_DOCKER_HOST").trim_start_matches("unix://")))
            .unwrap();
    let started = Instant::now();
    while file.try_lock().is_err() {
        assert!(started.elapsed() < Duration::from_mins(20), "another test of the dev environment does not end");
        std::thread::sleep(Duration::from_millis(100));
    }
    file
}

mod docker {
    use super::*;

    #[tokio::test(flavor = "multi_thread")]
    #[ignore = "needs Docker and Terraform"]
    async fn terraform() {
        let _turn = take_turn();
        creates_and_destroys_the_environment(Kind::Terraform).await;
    }

    #[tokio::test(flavor = "multi_thread")]
    #[ignore = "needs Docker and OpenTofu"]
    async fn opentofu() {
        let _turn = take_turn();
        creates_and_destroys_the_environment(Kind::OpenTofu).await;
    }

    #[tokio::test(flavor = "multi_thread")]
    #[ignore = "needs Docker, Terraform and kubectl"]
    async fn documented_commands_work() {
        let _turn = take_turn();
        // The engine's proxy runs meanwhile.
        tokio::task::block_in_place(runs_the_documented_commands);
    }
}
