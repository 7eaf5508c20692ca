//! A temporary repository in which files can be changed, and the programs that build it.

use std::ffi::OsStr;
use std::path::Path;
use std::process::{Command, Stdio};
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use serde_json::Value;
use tempfile::TempDir;
use test_support::folders::names;

const BUILD: &[&str] = &["build"];

pub(crate) struct Repository {
    folder: TempDir,
    cache: TempDir,
}

impl Repository {
    /// Creates a repository with the given paths and contents.
    pub(crate) fn new(files: impl IntoIterator<Item = (String, Vec<u8>)>) -> Self {
        let repository = Repository {
            folder: tempfile::tempdir().unwrap(),
            cache: tempfile::tempdir().unwrap(),
        };
        for (path, content) in files {
            let path = repository.folder.path().join(path);
            std::fs::create_dir_all(path.parent().unwrap()).unwrap();
            std::fs::write(path, content).unwrap();
        }
        for arguments in ["init -q", "add -A", "commit -q --no-gpg-sign -m files"] {
            let mut git = Command::new("git");
            git.args([
                "-c",
                "user.name=bench",
                "-c",
                "user.email=bench@example.com",
            ]);
            output(
                git.args(arguments.split(' '))
                    .current_dir(repository.folder.path()),
            );
        }
        repository
    }

    /// Copies the files of this project that Flux uses.
    pub(crate) fn of_this_project() -> Self {
        let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../..");
        let listed = output(Command::new("git").arg("-C").arg(&root).args([
            "ls-files",
            ".flux-inferadb.yaml",
            "flux",
            ":!flux/plugins",
        ]));
        // Fails for deleted files that are not committed yet.
        Repository::new(
            listed
                .lines()
                .filter_map(|path| Some((path.to_owned(), std::fs::read(root.join(path)).ok()?))),
        )
    }

    /// Returns a copy that flate can build. It does not render the cluster folders themselves, so
    /// they are rendered here. With another API version, it does not download charts.
    pub(crate) fn for_flate(&self) -> Self {
        let is_in_cluster = |path: &str| path.starts_with("flux/clusters/");
        let mut files: Vec<(String, String)> = Vec::new();
        for cluster in self.clusters() {
            let folder = format!("flux/clusters/{cluster}");
            let rendered = Command::new(test_support::program("kustomize"))
                .arg("build")
                .arg(self.folder.path().join(&folder))
                .output();
            files.push((
                format!("{folder}/all.yaml"),
                String::from_utf8(rendered.unwrap().stdout).unwrap(),
            ));
            files.push((
                format!("{folder}/kustomization.yaml"),
                "resources:\n  - all.yaml\n".to_owned(),
            ));
        }
        let others = self.files().into_iter().filter(|path| !is_in_cluster(path));
        files.extend(others.map(|path| {
            (
                path.clone(),
                std::fs::read_to_string(self.folder.path().join(path)).unwrap(),
            )
        }));
        Repository::new(files.into_iter().map(|(path, text)| {
            let text = text
                .replace(
                    "apiVersion: helm.toolkit.fluxcd.io/v2\n",
                    "apiVersion: example.com/v1\n",
                )
                .replace(
                    "apiVersion: source.toolkit.fluxcd.io/v1\n",
                    "apiVersion: example.com/v1\n",
                );
            (path, text.into_bytes())
        }))
    }

    fn files(&self) -> Vec<String> {
        let mut git = Command::new("git");
        git.current_dir(self.folder.path())
            .args(["ls-files", "--others", "--cached"]);
        output(&mut git).lines().map(str::to_owned).collect()
    }

    pub(crate) fn clusters(&self) -> Vec<String> {
        names(&self.folder.path().join("flux/clusters"))
    }

    /// Returns the folders that Flux builds, for all clusters.
    pub(crate) fn roots(&self) -> Vec<String> {
        let mut roots = Vec::new();
        let built: Value = serde_json::from_str(&output(
            self.plugin(BUILD, self.cache.path())
                .args(["--output", "json"]),
        ))
        .unwrap();
        for cluster in built["clusters"].as_array().unwrap() {
            roots.push(format!(
                "flux/clusters/{}",
                cluster["name"].as_str().unwrap()
            ));
            let objects = cluster["kustomizations"]
                .as_array()
                .unwrap()
                .iter()
                .flat_map(|one| one["objects"].as_array().unwrap());
            let kustomizations = objects.filter(|one| {
                one["kind"] == "Kustomization"
                    && one["apiVersion"]
                        .as_str()
                        .unwrap()
                        .starts_with("kustomize.toolkit.fluxcd.io/")
            });
            roots
                .extend(kustomizations.map(|one| one["spec"]["path"].as_str().unwrap().to_owned()));
        }
        roots
    }

    /// Returns `count` files from all over the repository that are part of a Kustomization. A
    /// change to any other file would cost nothing.
    pub(crate) fn files_to_change(&self, count: usize) -> Vec<String> {
        let mut files = self.files();
        files.retain(|path| {
            let is_yaml = Path::new(path)
                .extension()
                .is_some_and(|extension| extension == "yaml");
            is_yaml && !["flux/bootstrap.yaml", ".flux-inferadb.yaml"].contains(&path.as_str())
        });
        let build = || self.plugin(BUILD, self.cache.path()).output().unwrap();
        let intact = build().stdout;
        let is_built = |file: &&String| self.with_content(file, "[", build).stdout != intact;
        let next_built = |start: usize| files[start..].iter().find(is_built).unwrap().clone();
        (0..count)
            .map(|index| next_built(index * files.len() / count))
            .collect()
    }

    /// Calls `measure` while a file has another content.
    pub(crate) fn with_change(&self, file: &str, measure: impl FnOnce() -> Duration) -> Duration {
        let before = std::fs::read_to_string(self.folder.path().join(file)).unwrap();
        // A different change each time, as the results are cached.
        let mark = SystemTime::now()
            .duration_since(UNIX_EPOCH)
            .unwrap()
            .as_nanos();
        self.with_content(file, &format!("{before}# changed {mark}\n"), measure)
    }

    fn with_content<T>(&self, file: &str, content: &str, work: impl FnOnce() -> T) -> T {
        let path = self.folder.path().join(file);
        let before = std::fs::read(&path).unwrap();
        std::fs::write(&path, content).unwrap();
        let result = work();
        std::fs::write(&path, before).unwrap();
        result
    }

    /// Returns the CPU time of a build that finds the results of earlier ones in its cache.
    pub(crate) fn build(&self) -> Duration {
        cpu_time(&mut self.plugin(BUILD, self.cache.path()))
    }

    /// Like `build`, for a comparison with the last commit.
    pub(crate) fn diff(&self) -> Duration {
        cpu_time(&mut self.plugin(&["diff", "HEAD"], self.cache.path()))
    }

    pub(crate) fn build_without_cache(&self) -> Duration {
        cpu_time(&mut self.plugin(BUILD, tempfile::tempdir().unwrap().path()))
    }

    fn plugin(&self, arguments: &[&str], cache: &Path) -> Command {
        let mut command = timed(env!("CARGO_BIN_EXE_flux-inferadb"));
        command
            .args(arguments)
            .args(["--releases", "never"])
            .current_dir(self.folder.path())
            .env("KUSTOMIZE", test_support::program("kustomize"))
            .env("FLUX_INFERADB_CACHE", cache);
        command
    }

    /// Returns the CPU time of `kubectl kustomize` for a folder.
    pub(crate) fn kubectl(&self, root: &str) -> Duration {
        let arguments = [
            "kustomize",
            "--load-restrictor",
            "LoadRestrictionsNone",
            root,
        ];
        cpu_time(
            timed(test_support::program("kubectl"))
                .args(arguments)
                .current_dir(self.folder.path()),
        )
    }

    /// Returns the CPU time of a build with flate.
    pub(crate) fn flate_build(&self, cache: &Path) -> Duration {
        self.flate(&["build", "ks"], cache)
    }

    /// Returns the CPU time of flate's comparison with the last commit.
    pub(crate) fn flate_diff(&self, cache: &Path) -> Duration {
        self.flate(&["diff", "ks", "--base", "HEAD"], cache)
    }

    /// Runs flate for each cluster.
    fn flate(&self, arguments: &[&str], cache: &Path) -> Duration {
        let run = |cluster: String| {
            let mut command = timed(test_support::program("flate"));
            command
                .args(arguments)
                .args(["--no-progress", "--log-level", "error", "--cache-dir"])
                .arg(cache);
            cpu_time(
                command
                    .arg("--path")
                    .arg(format!("flux/clusters/{cluster}"))
                    .current_dir(self.folder.path()),
            )
        };
        self.clusters().into_iter().map(run).sum()
    }
}

/// Returns a command whose last line on standard error is the CPU time of a program and its
/// children.
pub(crate) fn timed(program: impl AsRef<OsStr>) -> Command {
    let mut command = Command::new("bash");
    command
        .env("LC_ALL", "C")
        .env("TIMEFORMAT", "%U %S")
        .args(["-c", "time \"$@\"", "bash"])
        .arg(program);
    command
}

pub(crate) fn cpu_time(timed: &mut Command) -> Duration {
    let output = timed
        .stdout(Stdio::null())
        .stderr(Stdio::piped())
        .output()
        .unwrap();
    let errors = String::from_utf8_lossy(&output.stderr);
    assert!(output.status.success(), "{timed:?}: {errors}");
    let times = errors.lines().last().unwrap_or_default().split(' ');
    Duration::from_secs_f64(times.map(|seconds| seconds.parse::<f64>().unwrap()).sum())
}

pub(crate) fn output(command: &mut Command) -> String {
    let output = command.output().unwrap();
    assert!(
        output.status.success(),
        "{command:?}: {}",
        String::from_utf8_lossy(&output.stderr)
    );
    String::from_utf8(output.stdout).unwrap()
}
