//! Creates small repositories and runs the plugin in them.

use std::path::Path;
use std::process::{Command, Output, Stdio};

use serde_json::Value;
use tempfile::TempDir;
use test_support::folders::entries;
use test_support::{cached, charts, clouds, program, repository};

/// Returns the JSON output of `build` for this repository, with the charts of Go modules.
pub(crate) fn build_this_repository(arguments: &[&str]) -> Value {
    build_in(repository(), arguments)
}

/// Returns the built clusters of this repository, then those on other clouds, with names such as
/// `prod-sfo1 on gcp`.
pub(crate) fn build_on_every_cloud(arguments: &[&str]) -> Vec<Value> {
    let list = |built: Value| built["clusters"].as_array().unwrap().clone();
    let mut clusters = list(build_this_repository(arguments));
    for mut cluster in list(build_in(
        clouds::copy().path(),
        &[arguments, &clouds::clusters()].concat(),
    )) {
        let moved = clouds::MOVED
            .iter()
            .find(|moved| cluster["name"] == moved.cluster)
            .unwrap();
        cluster["name"] = format!("{} on {}", moved.cluster, moved.cloud).into();
        clusters.push(cluster);
    }
    assert_eq!(
        clusters.len(),
        entries(&repository().join("flux/clusters")).len() + clouds::MOVED.len()
    );
    clusters
}

fn build_in(root: &Path, arguments: &[&str]) -> Value {
    let mut command = Command::new(env!("CARGO_BIN_EXE_flux-inferadb"));
    command
        .args(["build", "--output", "json"])
        .args(arguments)
        .current_dir(root);
    if !arguments.contains(&"never") {
        command
            .arg("--chart-location")
            .arg(charts().join("{{.Chart}}-{{.Version}}"))
            .env("HELM", program("helm"));
    }
    // Tests run in processes of their own, and take turns to share the work through the plugin's
    // cache.
    let cache = Path::new(env!("CARGO_TARGET_TMPDIR")).join("flux-inferadb");
    cached(
        &cache,
        &[env!("CARGO_BIN_EXE_flux-inferadb").into()],
        |_| {},
    );
    let turn = std::fs::File::create(cache.with_extension("turn")).unwrap();
    turn.lock().unwrap();
    command
        .env("KUSTOMIZE", program("kustomize"))
        .env("FLUX_INFERADB_CACHE", cache)
        .env_remove("INFERADB_SCHEMA_DIR");
    let output = command.output().unwrap();
    assert!(
        output.status.success(),
        "{}",
        String::from_utf8_lossy(&output.stderr)
    );
    serde_json::from_slice(&output.stdout).unwrap()
}

/// A temporary repository, with its own cache.
pub(crate) struct Repo {
    folder: TempDir,
    cache: TempDir,
}

impl Repo {
    /// Creates a repository with the given paths and contents.
    pub(crate) fn new(files: &[(&str, &str)]) -> Self {
        let repo = Repo {
            folder: tempfile::tempdir().unwrap(),
            cache: tempfile::tempdir().unwrap(),
        };
        for (path, content) in files {
            repo.write(path, content);
        }
        repo
    }

    pub(crate) fn path(&self) -> &Path {
        self.folder.path()
    }

    pub(crate) fn cache(&self) -> &Path {
        self.cache.path()
    }

    pub(crate) fn write(&self, path: &str, content: &str) {
        let file = self.folder.path().join(path);
        std::fs::create_dir_all(file.parent().unwrap()).unwrap();
        std::fs::write(file, content).unwrap();
    }

    pub(crate) fn remove(&self, path: &str) {
        std::fs::remove_file(self.folder.path().join(path)).unwrap();
    }

    pub(crate) fn git(&self, arguments: &[&str]) {
        let output = Command::new("git")
            .args([
                "-c",
                "user.name=t",
                "-c",
                "user.email=t@example.com",
                "-c",
                "commit.gpgsign=false",
                "-c",
                "init.defaultBranch=main",
            ])
            .args(arguments)
            .current_dir(self.path())
            .output()
            .unwrap();
        assert!(
            output.status.success(),
            "git {arguments:?}: {}",
            String::from_utf8_lossy(&output.stderr)
        );
    }

    /// Commits all files. Creates the git repository if there is none.
    pub(crate) fn commit(&self) {
        if !self.path().join(".git").exists() {
            self.git(&["init", "-q"]);
        }
        self.git(&["add", "-A"]);
        self.git(&["commit", "-q", "--allow-empty", "-m", "t"]);
    }

    /// Runs the plugin.
    pub(crate) fn run(&self, arguments: &[&str]) -> Ran {
        self.run_in(self.path(), arguments, Stdio::null())
    }

    /// Runs the plugin in another folder, or with standard input.
    pub(crate) fn run_in(&self, folder: &Path, arguments: &[&str], input: impl Into<Stdio>) -> Ran {
        Ran::new(
            &self
                .command(arguments)
                .current_dir(folder)
                .stdin(input)
                .output()
                .unwrap(),
        )
    }

    /// Returns a command for the plugin that does not depend on the settings of this machine.
    pub(crate) fn command(&self, arguments: &[&str]) -> Command {
        let mut command = Command::new(env!("CARGO_BIN_EXE_flux-inferadb"));
        command.args(arguments).current_dir(self.path());
        command
            .env("KUSTOMIZE", program("kustomize"))
            .env("FLUX_INFERADB_CACHE", self.cache())
            .env("XDG_STATE_HOME", self.cache())
            .env("NO_COLOR", "1");
        command
            .env_remove("INFERADB_SCHEMA_DIR")
            .env_remove("FLUX_INFERADB_ALLOWED_HOSTS")
            .env_remove("FLUX_INFERADB_CREDENTIALS")
            .env_remove("FLUX_INFERADB_MIRRORS");
        command
    }

    /// Returns the JSON output of `build`.
    pub(crate) fn build(&self, arguments: &[&str]) -> Value {
        let ran = self.run(&[&["build", "--output", "json"], arguments].concat());
        serde_json::from_str(&ran.out)
            .unwrap_or_else(|error| panic!("{error}: {}{}", ran.out, ran.err))
    }
}

/// The exit code and output of a program.
#[derive(Debug)]
pub(crate) struct Ran {
    pub(crate) code: i32,
    pub(crate) out: String,
    pub(crate) err: String,
}

impl Ran {
    pub(crate) fn new(output: &Output) -> Self {
        let text = |bytes: &[u8]| String::from_utf8(bytes.to_vec()).unwrap();
        Ran {
            code: output.status.code().unwrap(),
            out: text(&output.stdout),
            err: text(&output.stderr),
        }
    }
}

/// Finds a Kustomization in the output of `build`.
pub(crate) fn kustomization<'v>(built: &'v Value, cluster: &str, name: &str) -> &'v Value {
    let clusters = built["clusters"].as_array().unwrap();
    let cluster = clusters
        .iter()
        .find(|one| one["name"] == cluster)
        .unwrap_or_else(|| panic!("no cluster {cluster}"));
    let all = cluster["kustomizations"].as_array().unwrap();
    all.iter()
        .find(|one| one["name"] == name)
        .unwrap_or_else(|| panic!("no Kustomization {name} in {all:#?}"))
}

/// Finds an object of a Kustomization.
pub(crate) fn object<'v>(kustomization: &'v Value, kind: &str, name: &str) -> &'v Value {
    let objects = kustomization["objects"]
        .as_array()
        .unwrap_or_else(|| panic!("{kustomization:#}"));
    let object = objects
        .iter()
        .find(|one| one["kind"] == kind && one["metadata"]["name"] == name);
    object.unwrap_or_else(|| panic!("no {kind} {name} in {kustomization:#}"))
}

pub(crate) fn helm() -> String {
    program("helm").display().to_string()
}

/// A Kustomization with the path `./apps`.
pub(crate) const APPS: &str = "apiVersion: kustomize.toolkit.fluxcd.io/v1
kind: Kustomization
metadata: {name: apps, namespace: flux-system}
spec:
  path: ./apps
  prune: true
  sourceRef: {kind: GitRepository, name: flux-system}
  interval: 1h
";

/// Returns a HelmRelease of a chart in the repository, with more fields.
pub(crate) fn release(more: &str) -> String {
    format!(
        "apiVersion: helm.toolkit.fluxcd.io/v2
kind: HelmRelease
metadata: {{name: web, namespace: team}}
spec:
  interval: 1h
  chart:
    spec:
      chart: ./charts/web
      sourceRef: {{kind: GitRepository, name: flux-system, namespace: flux-system}}
{more}"
    )
}
