//! A copy of `terraform/` in which tests run Terraform or OpenTofu, with or without a sandbox.

use std::fs;
use std::ops::{Deref, DerefMut};
use std::path::{Path, PathBuf};
use std::time::Duration;

use inferadb_environment::terraform::{FLUX_FILE, PROVIDERS_FILE};
use ipnet::Ipv4Net;
use sandbox::Object;
use sandbox::{Sandbox, SandboxConfig};
use serde_json::Value as Json;
use terraform_driver::workspace::Install;
use terraform_driver::{Kind, Outcome, Tool, Workspace};
use test_support::folders::{copy_except, files_below, names};
use test_support::repository;

use crate::hashicorp::{HashicorpProvider, reattach};

/// Time limit of a command. `hashicorp/aws` waits for minutes until AWS is consistent, and the
/// machine may be busy.
const LIMIT: Duration = Duration::from_mins(20);

/// A copy of the repository's `terraform/` with local states, and of what it is generated from.
pub(crate) struct TreeCopy {
    workspace: Workspace,
}

impl TreeCopy {
    pub(crate) fn new(workspace: Workspace) -> Self {
        for folder in [
            "environments",
            "flux/clusters",
            "flux/common",
            "flux/templates",
            "terraform",
        ] {
            copy(&repository().join(folder), &workspace.path().join(folder));
        }
        let copy = Self { workspace };
        copy.follow_branch();
        copy
    }

    /// Lets the roots do without a Git repository, which the copy is not.
    pub(crate) fn follow_branch(&self) {
        let roots = files_below(&self.path().join("terraform/environments"));
        for file in roots.iter().filter(|file| file.ends_with(FLUX_FILE)) {
            let text = "resource \"inferadb_flux\" \"this\" {\n  follow_branch = true\n}\n";
            fs::write(file.with_file_name("flux_override.tf"), text).unwrap();
        }
    }

    /// Returns a copy for commands that need no provider.
    pub(crate) fn offline() -> Self {
        let tool = Tool::find(Kind::Terraform).unwrap();
        Self::new(Workspace::new(tool, Install::Nothing, Vec::new()).unwrap())
    }

    pub(crate) fn path(&self) -> PathBuf {
        self.workspace.path()
    }

    /// Sets an environment variable for all further commands.
    pub(crate) fn set(&mut self, name: &str, value: impl Into<String>) {
        self.workspace.set(name, value);
    }

    pub(crate) fn write(&self, file: &str, text: &str) {
        let path = self.path().join(file);
        fs::create_dir_all(path.parent().unwrap()).unwrap();
        fs::write(path, text).unwrap();
    }

    /// Runs a command in a directory under `terraform/`.
    pub(crate) async fn run(&self, directory: &str, arguments: &[&str]) -> Outcome {
        let chdir = format!("-chdir=terraform/{directory}");
        let arguments: Vec<&str> = [chdir.as_str()]
            .into_iter()
            .chain(arguments.iter().copied())
            .collect();
        self.workspace
            .start(&arguments)
            .unwrap()
            .finish(LIMIT)
            .await
            .unwrap()
    }

    /// Removes `prevent_destroy` from the modules that have it. Terraform before 1.14 could not
    /// delete the resources of their tests otherwise.
    pub(crate) fn allow_destroy(&self) {
        for (module, resources) in [
            (
                "state-backend",
                ["aws_kms_key.this", "aws_s3_bucket.this"].as_slice(),
            ),
            ("dns", &["aws_route53_zone.this"]),
            (
                "gcp-account",
                &[
                    "google_dns_managed_zone.this",
                    "google_storage_bucket.states",
                ],
            ),
        ] {
            let allow = |resource: &&str| {
                let (kind, name) = resource.split_once('.').unwrap();
                format!(
                    "resource \"{kind}\" \"{name}\" {{\n  lifecycle {{\n    prevent_destroy = false\n  }}\n}}\n"
                )
            };
            let text: String = resources.iter().map(allow).collect();
            fs::write(
                self.path().join(format!(
                    "terraform/modules/{module}/allow_destroy_override.tf"
                )),
                text,
            )
            .unwrap();
        }
    }

    /// Installs the modules that a configuration and its tests use.
    pub(crate) async fn get(&self, directory: &str) {
        let outcome = self
            .run(directory, &["get", "-no-color", "-test-directory=tests"])
            .await;
        assert_eq!(
            outcome.code,
            Some(0),
            "{}{}",
            outcome.stdout,
            outcome.stderr
        );
    }

    pub(crate) async fn apply(&self, directory: &str, options: &[&str]) -> Outcome {
        self.run(
            directory,
            &[&["apply", "-json", "-auto-approve"], options].concat(),
        )
        .await
    }

    pub(crate) async fn plan(&self, directory: &str, options: &[&str]) -> Outcome {
        self.run(
            directory,
            &[&["plan", "-json", "-detailed-exitcode"], options].concat(),
        )
        .await
    }

    /// Returns the resources of a first plan, in the form of [`Self::resources`].
    pub(crate) async fn planned_resources(&self, directory: &str) -> Vec<Json> {
        self.plan(directory, &["-out=plan"]).await.has_changes();
        let shown = self
            .run(directory, &["show", "-json", "plan"])
            .await
            .succeeds();
        resources_in(&serde_json::from_str::<Json>(&shown.stdout).unwrap()["planned_values"])
    }

    pub(crate) async fn destroy(&self, directory: &str, options: &[&str]) -> Outcome {
        self.run(
            directory,
            &[&["destroy", "-json", "-auto-approve"], options].concat(),
        )
        .await
    }

    pub(crate) async fn output(&self, directory: &str, name: &str) -> Json {
        let outcome = self.run(directory, &["output", "-json", name]).await;
        serde_json::from_str(&outcome.stdout).unwrap_or_else(|_| panic!("{}", outcome.report()))
    }

    /// Returns the resources in the state as `terraform show -json` prints them.
    pub(crate) async fn resources(&self, directory: &str) -> Vec<Json> {
        let state: Json =
            serde_json::from_str(&self.run(directory, &["show", "-json"]).await.stdout).unwrap();
        resources_in(&state["values"])
    }
}

fn resources_in(values: &Json) -> Vec<Json> {
    let mut modules = vec![&values["root_module"]];
    let mut resources = Vec::new();
    while let Some(module) = modules.pop() {
        modules.extend(module["child_modules"].as_array().into_iter().flatten());
        resources.extend(
            module["resources"]
                .as_array()
                .into_iter()
                .flatten()
                .cloned(),
        );
    }
    resources
}

/// A copy of the tree, and a sandbox for its resources.
pub(crate) struct Tree {
    pub(crate) sandbox: Sandbox,
    copy: TreeCopy,
    providers: Vec<HashicorpProvider>,
}

impl Tree {
    pub(crate) async fn start(kind: Kind, install: Install) -> Self {
        let mut config = SandboxConfig::default();
        config.aws.regions = [
            "us-east-1",
            "us-west-2",
            "eu-central-1",
            "eu-west-1",
            "eu-west-2",
        ]
        .map(str::to_owned)
        .into();
        config.aws.dns_zones = ["inferadb.com", "staging.inferadb.com"]
            .map(str::to_owned)
            .into();
        let sandbox = Sandbox::start(config).await.unwrap();
        let github = "https://token.actions.githubusercontent.com/.well-known/openid-configuration";
        sandbox.publish_page(github, "{}");
        let workspace = Workspace::new(
            Tool::find(kind).unwrap(),
            install,
            sandbox.env_of_all_clouds(),
        )
        .unwrap();
        Self {
            sandbox,
            copy: TreeCopy::new(workspace),
            providers: Vec::new(),
        }
    }

    /// Also starts the provider `hashicorp/aws`.
    pub(crate) async fn with_aws(kind: Kind, install: Install) -> Self {
        let mut tree = Self::start(kind, install).await;
        tree.add_provider("aws", kind).await;
        tree
    }

    /// Starts the provider `hashicorp/NAME`.
    pub(crate) async fn add_provider(&mut self, name: &'static str, kind: Kind) {
        self.providers
            .push(HashicorpProvider::start(name, &self.sandbox).await);
        self.copy
            .set("TF_REATTACH_PROVIDERS", reattach(&self.providers, kind));
    }

    /// Runs a Python script with `boto3` in the sandbox, and returns its output.
    pub(crate) async fn boto3(&self, script: &str) -> String {
        let mut python =
            tokio::process::Command::new(sandbox::python::interpreter().await.unwrap());
        python
            .args(["-c", &format!("import boto3\n{script}")])
            .env_clear()
            .envs(self.sandbox.env())
            .kill_on_drop(true);
        let output = tokio::time::timeout(LIMIT, python.output())
            .await
            .unwrap()
            .unwrap();
        assert!(
            output.status.success(),
            "{}",
            String::from_utf8_lossy(&output.stderr)
        );
        String::from_utf8(output.stdout).unwrap().trim().to_owned()
    }

    /// Makes the cost allocation tag known to Cost Explorer, as an environment does.
    pub(crate) async fn use_cost_tag(&self) {
        let script = "
s3 = boto3.client('s3')
s3.create_bucket(Bucket='tagged')
s3.put_bucket_tagging(Bucket='tagged', Tagging=dict(TagSet=[dict(Key='inferadb.com/environment', Value='production')]))
boto3.client('ce').list_cost_allocation_tags()
s3.delete_bucket(Bucket='tagged')";
        self.boto3(script).await;
    }

    /// Returns `Active` or `Inactive`.
    pub(crate) async fn cost_tag_status(&self) -> String {
        let tags = "boto3.client('ce').list_cost_allocation_tags(TagKeys=['inferadb.com/environment'])['CostAllocationTags']";
        self.boto3(&format!("print({tags}[0]['Status'])")).await
    }

    /// Returns CIDR blocks for two regions. This machine answers their addresses.
    pub(crate) fn cidr_blocks(&self) -> [String; 2] {
        let halves: Vec<Ipv4Net> = self.sandbox.vpc_cidr().subnets(17).unwrap().collect();
        [halves[0].to_string(), halves[1].to_string()]
    }

    /// Counts the cloud objects of a kind.
    pub(crate) async fn count(&self, kind: &str) -> usize {
        self.sandbox
            .inventory()
            .await
            .unwrap()
            .iter()
            .filter(|object| object.kind == kind)
            .count()
    }

    /// Returns a cluster's cloud objects of a kind.
    pub(crate) async fn cluster_objects(&self, cluster: &str, kind: &str) -> Vec<Object> {
        let mut objects = self.sandbox.inventory().await.unwrap();
        objects.retain(|object| {
            object.kind == kind
                && object
                    .tags
                    .get("inferadb.com/cluster")
                    .is_some_and(|name| name == cluster)
        });
        objects
    }

    /// Asserts that no cloud objects are left, and that the simulated nodes recorded no invalid
    /// operation.
    pub(crate) async fn assert_empty(&self) {
        let nodes = self.sandbox.nodes().unwrap();
        assert_eq!(nodes.violations(), Vec::<String>::new());
        assert!(
            nodes.boot_failures().is_empty(),
            "{:?}",
            nodes.boot_failures()
        );
        let objects = self.sandbox.inventory().await.unwrap();
        assert!(
            objects.is_empty(),
            "objects left in the cloud: {objects:#?}"
        );
    }
}

impl Deref for Tree {
    type Target = TreeCopy;

    fn deref(&self) -> &TreeCopy {
        &self.copy
    }
}

impl DerefMut for Tree {
    fn deref_mut(&mut self) -> &mut TreeCopy {
        &mut self.copy
    }
}

/// Reads a file of the repository.
pub(crate) fn read(path: &str) -> String {
    fs::read_to_string(repository().join(path)).unwrap_or_else(|error| panic!("{path}: {error}"))
}

/// Reads a YAML file of the repository.
pub(crate) fn read_yaml(path: &str) -> Json {
    serde_saphyr::from_str(&read(path)).unwrap()
}

/// Returns the names of the directories in a directory of the repository, sorted, without hidden
/// ones.
pub(crate) fn directories(path: &str) -> Vec<String> {
    let folder = repository().join(path);
    let mut names = names(&folder);
    names.retain(|name| folder.join(name).is_dir() && !name.starts_with('.'));
    names
}

/// Returns the names of the files in a directory of the repository, sorted, without those of the
/// user.
pub(crate) fn files(path: &str) -> Vec<String> {
    let folder = repository().join(path);
    let mut names = names(&folder);
    names.retain(|name| folder.join(name).is_file() && !is_users(name));
    names
}

/// Whether a file belongs to a user's account: states, lock files and other hidden ones, backends,
/// overrides, values and credentials.
fn is_users(name: &str) -> bool {
    let parts = [".tfstate", ".tfplan", ".auto.tfvars", "override.tf"];
    [
        ".",
        "backend.tf",
        "terraform.d",
        "kubeconfig",
        "talosconfig",
    ]
    .iter()
    .any(|start| name.starts_with(start))
        || (parts.iter().any(|part| name.contains(part)) && name != PROVIDERS_FILE)
}

/// Copies a directory without the files of the user.
pub(crate) fn copy(from: &Path, to: &Path) {
    copy_except(from, to, is_users);
}

#[test]
fn copies_have_no_files_of_the_user() {
    let from = tempfile::tempdir().unwrap();
    let to = tempfile::tempdir().unwrap();
    for file in [
        "main.tf",
        "backend.tf",
        "backend_override.tf",
        "generated.auto.tfvars",
        ".terraform.lock.hcl",
        "terraform.tfstate",
    ] {
        fs::write(from.path().join(file), "").unwrap();
    }
    copy(from.path(), to.path());
    assert_eq!(names(to.path()), ["main.tf"]);
}
