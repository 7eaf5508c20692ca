//! `terraform/environments/dev` on a Docker engine with simulated Talos nodes.

use std::fs;
use std::net::TcpListener;
use std::path::Path;
use std::process::Command;
use std::time::{Duration, Instant};

use inferadb_environment::Draft;
use sandbox::cli_config::full_addresses;
use sandbox::docker_engine::DockerEngine;
use sandbox::ledger::Ledger;
use serde_json::{Value as Json, json};
use terraform_driver::workspace::Install;
use terraform_driver::{Kind, Tool, Workspace};
use test_support::repository;

use crate::roles::of_type;
use crate::roots::set_all;
use crate::settings;
use crate::tree::{TreeCopy, copy};

const DEV: &str = "environments/dev/local";

fn variable(name: &str) -> String {
    std::env::var(name).unwrap_or_else(|_| {
        panic!("{name} is not set. Run `cargo xtask test --suite=docker`, which starts the engine.")
    })
}

/// Returns the containers, volumes and networks of `dev`. Other tests use the engine at the same
/// time.
fn existing_objects() -> Vec<String> {
    let lists: [&[&str]; 3] = [
        &[
            "ps",
            "--all",
            "--filter",
            "name=inferadb.dev.",
            "--format",
            "{{.Names}}",
        ],
        &[
            "volume",
            "ls",
            "--filter",
            "name=inferadb.dev.",
            "--format",
            "{{.Name}}",
        ],
        &[
            "network",
            "ls",
            "--filter",
            "name=inferadb.dev.",
            "--format",
            "{{.Name}}",
        ],
    ];
    let list = |arguments: &&[&str]| {
        let result = Command::new("docker")
            .env("DOCKER_HOST", variable("INFERADB_TEST_DOCKER_HOST"))
            .args(*arguments)
            .output()
            .unwrap();
        assert!(
            result.status.success(),
            "docker {arguments:?}: {}",
            String::from_utf8_lossy(&result.stderr)
        );
        String::from_utf8(result.stdout)
            .unwrap()
            .lines()
            .map(str::to_owned)
            .collect::<Vec<_>>()
    };
    lists.iter().flat_map(list).collect()
}

/// Returns two free ports.
fn free_ports() -> [u16; 2] {
    let listeners = [(); 2].map(|()| TcpListener::bind("127.0.0.1:0").unwrap());
    listeners.map(|listener| listener.local_addr().unwrap().port())
}

/// Returns the keys for simulated nodes behind free ports. The engine reaches no registry, and its
/// kernel need not have WireGuard.
fn simulated_region() -> Json {
    let [http, https] = free_ports();
    json!({
        "regions.local.image": variable("INFERADB_TEST_TALOS_IMAGE"),
        "regions.local.load_balancer_image": variable("INFERADB_TEST_PROXY_IMAGE"),
        "regions.local.image_cache": false,
        "regions.local.pod_encryption": false,
        "regions.local.ports": { "80": http, "443": https },
    })
}

/// Opens the engine for nodes that are simulated, and so need no control groups.
fn open_engine() -> DockerEngine {
    let socket = variable("INFERADB_TEST_DOCKER_HOST");
    let engine = DockerEngine::open(
        Path::new(socket.trim_start_matches("unix://")),
        Ledger::new(),
    )
    .unwrap();
    engine.report_cgroups(2);
    engine
}

/// The worker has 4 GiB, of which Talos keeps 384 MiB.
fn assert_offers_its_own_memory(resources: &[Json]) {
    let cluster = &of_type(resources, "inferadb_cluster").next().unwrap()["values"];
    let reserved = cluster["host_memory_mib"].as_u64().unwrap() - 4096 + 384;
    let script = "docker inspect --format '{{range .Config.Env}}{{println .}}{{end}}' \
                  inferadb.dev.local.dev-local.general-0 | sed -n 's/^USERDATA=//p' | base64 -d";
    let output = Command::new("sh")
        .args(["-c", script])
        .env("DOCKER_HOST", variable("INFERADB_TEST_DOCKER_HOST"))
        .output();
    let config = String::from_utf8(output.unwrap().stdout).unwrap();
    assert!(config.contains(&format!("memory: {reserved}Mi")));
    // A share of the host's disk would evict pods while many GB are free.
    assert!(config.contains("imagefs.available: 2Gi"));
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs docker, terraform, machinery"]
async fn creates_and_destroys_the_environment() {
    let _turn = take_turn();
    let engine = open_engine();
    let environment = vec![("DOCKER_HOST".to_owned(), engine.host())];
    let tree = TreeCopy::new(
        Workspace::new(
            Tool::find(Kind::Terraform).unwrap(),
            Install::Override,
            environment,
        )
        .unwrap(),
    );
    tree.configure("dev", &simulated_region());
    tree.get(DEV).await;
    assert_eq!(existing_objects(), Vec::<String>::new());

    tree.apply(DEV, &[]).await.succeeds();
    let local = tree.output(DEV, "region").await;
    assert_eq!(local["cluster_id"], "dev/docker/local/local/dev-local");
    assert!(
        local["endpoint"]
            .as_str()
            .unwrap()
            .starts_with("https://127.0.0.1:"),
        "{local}"
    );
    assert_eq!(
        local["nodes"].as_object().unwrap().len(),
        2,
        "a control-plane node and a worker"
    );
    assert_offers_its_own_memory(&tree.resources(DEV).await);
    settings::assert_describe(&tree.path(), &tree.resources(DEV).await);
    tree.plan(DEV, &[]).await.is_empty_plan();

    let again = tree.apply(DEV, &[]).await.succeeds();
    assert!(again.planned().is_empty(), "{}", again.report());
    assert_ne!(existing_objects(), [] as [String; 0]);
    tree.destroy(DEV, &[]).await.succeeds();
    assert_eq!(existing_objects(), Vec::<String>::new());
}

/// Runs the commands in the documentation: creates the environment, applies it again, uses it and
/// destroys it.
fn runs_the_documented_commands() {
    let commands = crate::page::commands(
        &fs::read_to_string(repository().join("docs/deploy/getting-started.md")).unwrap(),
    );
    let [up, kubectl, .., down] = commands.as_slice() else {
        panic!("the page has other commands: {commands:?}")
    };
    let home = tempfile::tempdir().unwrap();
    let here = home.path().join("deploy");
    let plugins = home.path().join(".fluxcd/plugins");
    for folder in [
        "environments",
        "terraform",
        "scripts",
        "flux/clusters",
        "flux/common",
        "flux/templates",
    ] {
        copy(&repository().join(folder), &here.join(folder));
    }
    fs::create_dir_all(&plugins).unwrap();
    std::os::unix::fs::symlink(
        test_support::built("flux-inferadb"),
        plugins.join("flux-inferadb"),
    )
    .unwrap();
    let engine = open_engine();
    let mut draft = Draft::open(&here, "dev").unwrap().unwrap();
    set_all(&mut draft, &simulated_region());
    draft.save(&here).unwrap();
    // The lock file names an earlier version.
    let address = &full_addresses()[0];
    let lock = format!(
        "provider \"{address}\" {{\n  version = \"0.0.9\"\n  hashes = [\"h1:other\"]\n}}\n"
    );
    fs::write(
        here.join(format!("terraform/{DEV}/.terraform.lock.hcl")),
        lock,
    )
    .unwrap();
    let run = |script: &str| {
        let result = Command::new("bash")
            .args(["-c", &format!("exec 2>&1; {script}")])
            .current_dir(&here)
            .env_clear()
            .envs([
                ("HOME", home.path()),
                ("TF_BIN", &Tool::find(Kind::Terraform).unwrap().program),
            ])
            .env(
                "PATH",
                format!(
                    "{}:{}",
                    test_support::program("kubectl").parent().unwrap().display(),
                    variable("PATH")
                ),
            )
            .env("DOCKER_HOST", engine.host())
            .output()
            .unwrap();
        let output = String::from_utf8_lossy(&result.stdout).into_owned();
        assert!(result.status.success(), "{script}: {output}");
        output
    };
    assert!(run(down).contains("Nothing of dev remains."));
    run(up);
    assert!(run(up).contains("The resources of dev-local are up to date"));
    assert_eq!(run(kubectl), "ok");
    assert!(run(down).contains("Nothing of dev remains."));
    assert_eq!(existing_objects(), Vec::<String>::new());

    // Covers a run that was killed before Terraform wrote a state.
    for kind in ["volume", "network"] {
        run(&format!(
            "docker {kind} create --label inferadb.com/environment=dev --label \
             inferadb.com/region=local inferadb.dev.left"
        ));
    }
    assert_ne!(existing_objects(), [] as [String; 0]);
    run(down);
    assert_eq!(existing_objects(), Vec::<String>::new());
}

/// Waits until no other test of this module runs: all use the same names on the engine. Dropping
/// the file lets the next one start.
fn take_turn() -> fs::File {
    let file = fs::File::create(format!(
        "{}.dev-environment.lock",
        variable("INFERADB_TEST_DOCKER_HOST").trim_start_matches("unix://")
    ))
    .unwrap();
    let started = Instant::now();
    while file.try_lock().is_err() {
        assert!(
            started.elapsed() < Duration::from_mins(20),
            "another test of the dev environment does not end"
        );
        std::thread::sleep(Duration::from_millis(100));
    }
    file
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs docker, terraform, kubectl, machinery"]
async fn documented_commands_work() {
    let _turn = take_turn();
    // The engine's proxy runs meanwhile.
    tokio::task::block_in_place(runs_the_documented_commands);
}
