//! The commands of `examples/pipeline`, with OpenTofu and a packaged provider. Each job gets a new
//! clone and a new home, as on a runner.

use std::collections::BTreeMap;
use std::fs;
use std::path::Path;

use acceptance_macros::acceptance;
use sandbox::cli_config::{self, VERSION};
use serde_json::Value as Json;
use sha2::{Digest as _, Sha256};
use tempfile::TempDir;
use terraform_driver::{Kind, Workspace};
use test_support::folders::copy;
use test_support::{program, repository};
use tokio::process::Command;

use super::live::{Checkout, Live, config_map, git, layer, manifests};
use crate::harness::configuration::Configuration;
use crate::harness::leaks::{PRIVATE_KEY, assert_free_of};
use crate::harness::world::World;

const KEY: &str = "INFERADB_ENCRYPTION_KEY";
const ROOTS: [&str; 2] = ["standby", "active"];

/// What GitHub has for one repository.
struct Host {
    workflow: Json,
    /// Has the variables of the sandbox.
    workspace: Workspace,
    checkout: Checkout,
    /// The values of `secrets.*` and `vars.*`.
    settings: BTreeMap<String, String>,
    /// Has the provider's package, the states and the artifact.
    storage: TempDir,
}

impl Host {
    async fn new(world: &World) -> Self {
        let workspace = world.workspace(Kind::OpenTofu, &world.region());
        let checkout = Checkout::new(workspace.path(), false);
        let read = |file: &str| fs::read_to_string(repository().join(file)).unwrap();
        let policy = read("examples/policy/deny-disruption.jq");
        checkout.write(".github/deny-disruption.jq", &policy);
        let workflow = read("examples/pipeline/terraform.yaml");
        let workflow = workflow.replace("terraform/trial", &ROOTS.join(" "));

        let storage = tempfile::tempdir().unwrap();
        let package = package(storage.path()).await;
        let sha256 = hex::encode(Sha256::digest(fs::read(&package).unwrap()));
        let exports = workspace.exports().into_iter();
        let mut settings: BTreeMap<String, String> = exports
            .map(|(name, value)| (format!("secrets.{name}"), value))
            .collect();
        let token = settings["secrets.DIGITALOCEAN_TOKEN"].clone();
        settings.extend([
            ("secrets.DIGITALOCEAN_READ_TOKEN".to_owned(), token),
            (
                "secrets.TF_VAR_SECRETS".to_owned(),
                r#"{ git_token = "in-no-plan" }"#.to_owned(),
            ),
            ("vars.PROVIDER_URL".to_owned(), format!("file://{package}")),
            ("vars.PROVIDER_SHA256".to_owned(), sha256),
        ]);
        Self {
            workflow: serde_saphyr::from_str(&workflow).unwrap(),
            workspace,
            checkout,
            settings,
            storage,
        }
    }

    /// Returns the workflow's and the job's variables. A missing secret is empty, as on GitHub.
    fn variables(&self, job: &Json) -> Vec<(String, String)> {
        let variables = [&self.workflow["env"], &job["env"]].map(|all| all.as_object().unwrap());
        let variables = variables.into_iter().flatten().map(|(name, value)| {
            let value = value.as_str().unwrap();
            let setting = value
                .strip_prefix("${{ ")
                .and_then(|rest| rest.strip_suffix(" }}"));
            let value = setting.map_or(value, |key| {
                self.settings.get(key).map_or("", |value| value)
            });
            (name.clone(), value.to_owned())
        });
        variables.collect()
    }

    /// Runs a job. An error has the name and the output of the step that failed.
    async fn run(&self, job: &str) -> Result<(), String> {
        let job = &self.workflow["jobs"][job];
        let home = tempfile::tempdir().unwrap();
        let (clone, artifact) = (
            home.path().join("clone"),
            self.storage.path().join("artifact"),
        );
        let tools = home.path().join("bin");
        fs::create_dir(&tools).unwrap();
        std::os::unix::fs::symlink(program("jq"), tools.join("jq")).unwrap();
        for step in job["steps"].as_array().unwrap() {
            let files = || clone.join(step["with"]["path"].as_str().unwrap());
            match step["uses"]
                .as_str()
                .and_then(|action| action.split('@').next())
            {
                Some("actions/checkout") => {
                    git(home.path(), &format!("clone {} clone", self.checkout.url));
                }
                Some("opentofu/setup-opentofu") => {
                    let tofu = &self.workspace.tool().program;
                    std::os::unix::fs::symlink(tofu, tools.join("tofu")).unwrap();
                }
                Some("actions/upload-artifact") => copy(&files(), &artifact),
                Some("actions/download-artifact") => copy(&artifact, &files()),
                Some(other) => panic!("unknown action {other}"),
                None => {
                    let mut bash = self.workspace.command(Path::new("/bin/bash"));
                    for name in ["TF_CLI_CONFIG_FILE", "DIGITALOCEAN_TOKEN", KEY] {
                        bash.env_remove(name);
                    }
                    bash.env("PATH", format!("{}:/usr/bin:/bin", tools.display()));
                    bash.env("HOME", home.path()).envs(self.variables(job));
                    bash.args(["-eo", "pipefail", "-c", step["run"].as_str().unwrap()]);
                    let output = bash.current_dir(&clone).kill_on_drop(true).output();
                    let output = tokio::time::timeout(self.workspace.limit(), output).await;
                    let output = output.unwrap().unwrap();
                    let log = String::from_utf8([output.stdout, output.stderr].concat()).unwrap();
                    assert_free_of("the log", log.as_bytes(), &[PRIVATE_KEY, "in-no-plan"]);
                    if !output.status.success() {
                        return Err(format!("{}: {log}", step["name"]));
                    }
                }
            }
        }
        Ok(())
    }

    /// Pushes the changes, and runs both jobs.
    async fn merge(&self) -> Result<(), String> {
        self.checkout.commit(".github standby active clusters apps");
        self.checkout.push();
        self.run("plan").await?;
        self.run("apply").await
    }

    fn state(&self, root: &str) -> String {
        fs::read_to_string(self.storage.path().join(root)).unwrap()
    }
}

/// Writes the provider's archive as a release names it, and returns its path.
async fn package(folder: &Path) -> String {
    let architecture = std::env::consts::ARCH
        .replace("x86_64", "amd64")
        .replace("aarch64", "arm64");
    let name = format!("terraform-provider-inferadb_{VERSION}_linux_{architecture}.zip");
    let archive = folder.join(name).display().to_string();
    let script = "import sys, zipfile\n\
                  with zipfile.ZipFile(sys.argv[1], 'w') as file: file.write(*sys.argv[2:])";
    let mut python = Command::new(program("python3"));
    python
        .args(["-c", script, &archive])
        .arg(cli_config::provider().unwrap());
    let status = python
        .arg(format!("terraform-provider-inferadb_v{VERSION}"))
        .status();
    assert!(status.await.unwrap().success());
    archive
}

fn cluster(world: &World, half: u8, extra: &str, workers: u32) -> String {
    let configuration = world.two_nodes(&format!("secrets_in_state = false\n{extra}"));
    let configuration = Configuration {
        region_name: ["sfo1", "nyc1"][usize::from(half)].to_owned(),
        cidr_block: world.half_cidr(half),
        ..configuration.with_cluster(|cluster| cluster.workers = workers)
    };
    configuration.hcl()
}

#[acceptance(
    digitalocean,
    slow,
    needs = "tofu, jq, python3, flux-live, flux-installer, schemas"
)]
async fn plans_without_secrets_and_applies_the_standby_first(_terraform: Kind) {
    let world = World::start().await;
    let live = Live::start(&world.cidr(), "dev-local").await;
    let host = Host::new(&world).await;
    let checkout = &host.checkout;
    for (half, root) in (0..).zip(ROOTS) {
        checkout.write(&format!("{root}/main.tf"), &cluster(&world, half, "", 1));
    }
    let flux = format!(
        "variable \"secrets\" {{
           type      = object({{ git_token = string }})
           ephemeral = true
         }}
         resource \"inferadb_flux\" \"demo\" {{
           cluster_id = inferadb_cluster.demo.id
           url        = \"{}\"
           path       = \"clusters/a\"
           secrets_wo = {{ token = {{ value = var.secrets.git_token }} }}
           {}
         }}",
        checkout.url,
        manifests()
    );
    checkout.write("standby/flux.tf", &flux);
    checkout.write("clusters/a/shop.yaml", &layer("shop"));
    checkout.write(
        "apps/shop/page.yaml",
        &config_map("default", "shop", "first"),
    );
    let failure = host.merge().await.unwrap_err();
    assert!(failure.contains("standby has no backend"), "{failure}");

    for root in ROOTS {
        let path = host.storage.path().join(root).display().to_string();
        let backend = format!("terraform {{\n  backend \"local\" {{ path = {path:?} }}\n}}");
        checkout.write(&format!("{root}/backend.tf"), &backend);
    }
    host.merge().await.unwrap();
    let token = "-n flux-system get secret token -o go-template={{.data.value|base64decode}}";
    assert_eq!(live.kubectl(token).await, "in-no-plan");

    // The standby fails, so the active region keeps its state.
    let before = host.state("active");
    let patch = "config_patches = [\"machine: {sysctls: {vm.swappiness: '1'}}\"]";
    checkout.write("active/main.tf", &cluster(&world, 1, patch, 1));
    checkout.write("clusters/a/wiki.yaml", &layer("wiki"));
    let failure = host.merge().await.unwrap_err();
    assert!(
        failure.starts_with("\"Apply\"") && failure.contains("flux-system/wiki"),
        "{failure}"
    );
    assert_eq!(host.state("active"), before);

    checkout.write(
        "apps/wiki/page.yaml",
        &config_map("default", "wiki", "mended"),
    );
    host.merge().await.unwrap();
    live.kubectl("-n default get configmap wiki").await;
    assert!(host.state("active").contains("vm.swappiness"));
    for root in ROOTS {
        assert_free_of(
            root,
            host.state(root).as_bytes(),
            &[PRIVATE_KEY, "in-no-plan"],
        );
    }

    checkout.write("active/main.tf", &cluster(&world, 1, patch, 0));
    let failure = host.merge().await.unwrap_err();
    assert!(
        failure.contains("Check the policy") && failure.contains("is deleted"),
        "{failure}"
    );
}
