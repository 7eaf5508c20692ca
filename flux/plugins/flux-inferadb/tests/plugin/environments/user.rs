//! An empty repository, and a Git host with this checkout as a release.

use std::collections::BTreeMap;
use std::fs;
use std::process::Command;

use inferadb_environment::Environment;
use inferadb_fleet::repository::tree::Tree;
use serde_json::{Value, json};
use test_support::folders::entries;
use test_support::{charts, repository, settings};

use super::homes::PEOPLE;
use crate::repo::{Ran, Repo};

const K8UP_DEFINITIONS: &str = "flux/plugins/flux-inferadb/tests/plugin/environments/k8up.yaml";

const RELEASE_URL: &str = "https://git.example.com/product.git";
const ON_CLOUD: &str = "--account 123456789012 --git-url https://github.com/acme/deploy.git \
                        --allowed-client-cidrs 203.0.113.7/32 --email ops@example.com --ci github";

pub(crate) struct User {
    pub(crate) repo: Repo,
    pub(crate) product: Repo,
}

impl User {
    pub(crate) fn new() -> Self {
        let product = Repo::new(&[]);
        let script = r#"tar -c --exclude flux/plugins --exclude flux/clusters \
            .sourceignore flux terraform/prices.yaml | tar -x -C "$0""#;
        let mut copy = Command::new("sh");
        copy.args(["-c", script]).arg(product.path());
        assert!(copy.current_dir(repository()).status().unwrap().success());
        product.commit();
        let repo = Repo::new(&[]);
        repo.commit();
        Self { repo, product }
    }

    /// Returns a user with the environment `qa`, whose region on a cloud is `fra1`.
    pub(crate) fn with(profile: &str) -> Self {
        let user = Self::new();
        let region = if profile == "dev" {
            ""
        } else {
            "--region eu-central-1"
        };
        user.init(&format!("qa {} {region}", user.answers(profile)));
        user.repo.commit();
        user
    }

    /// Returns the newest commit of the product, as the value of `release`.
    pub(crate) fn release(&self) -> Value {
        let mut git = Command::new("git");
        git.args(["rev-parse", "HEAD"])
            .current_dir(self.product.path());
        let commit = Ran::new(&git.output().unwrap()).out;
        json!({"version": env!("CARGO_PKG_VERSION"), "git": RELEASE_URL, "commit": commit.trim()})
    }

    /// Returns the options that a new environment needs.
    pub(crate) fn answers(&self, profile: &str) -> String {
        let more = match profile {
            "dev" => String::new(),
            "trial" => format!("{ON_CLOUD} --admin-cidrs 203.0.113.7/32"),
            _ => format!(
                "{ON_CLOUD} --domain example.com --image-signer https://github.com/acme/sign"
            ),
        };
        format!(
            "--profile {profile} --set release={} --image-repository ghcr.io/acme {more}",
            self.release()
        )
    }

    /// Creates `qa` without InferaDB's images. Its region is `fra1`, and its domain `example.com`.
    pub(crate) fn init_for_apps(&self, profile: &str, home: &str, options: &str) -> String {
        let account = match home {
            "aws" => {
                "--region eu-central-1 --account 123456789012 --email a@example.com".to_owned()
            }
            "gcp" => "--region europe-west3 --gcp-project acme-qa --gcp-project-number \
                      111111111111 --email a@example.com"
                .to_owned(),
            _ => format!(
                "--region fra1 --digitalocean-team 00000000-4a17-4e24-8b7c-20ca6c9fc25b \
                 --secret-recipients {}",
                PEOPLE.join(",")
            ),
        };
        self.init(&format!(
            "qa --profile {profile} --cloud {home} {account} --set release={} --domain example.com \
             --git-url https://git.example.com/deploy.git --admin-cidrs 203.0.113.0/24 \
             --allowed-client-cidrs 0.0.0.0/0 --yes {options}",
            self.release()
        ))
    }

    /// Returns a command for the plugin. Git reaches the product through a shell in place of SSH.
    pub(crate) fn command(&self, line: &str) -> Command {
        let words: Vec<&str> = line.split_whitespace().collect();
        let mut command = self.repo.command(&words);
        command
            .env("GIT_CONFIG_COUNT", "1")
            .env(
                "GIT_CONFIG_KEY_0",
                format!("url.ssh://host{}.insteadOf", self.product.path().display()),
            )
            .env("GIT_CONFIG_VALUE_0", RELEASE_URL)
            .env("GIT_SSH_VARIANT", "simple")
            .env("GIT_SSH_COMMAND", r#"sh -c "$2" --"#)
            .env("TF_BIN", "none");
        command
    }

    pub(crate) fn run(&self, line: &str) -> Ran {
        Ran::new(&self.command(line).output().unwrap())
    }

    #[track_caller]
    pub(crate) fn succeeds(&self, line: &str) -> String {
        let ran = self.run(line);
        assert_eq!(ran.code, 0, "{line}\n{}{}", ran.out, ran.err);
        ran.out
    }

    #[track_caller]
    pub(crate) fn init(&self, arguments: &str) -> String {
        self.succeeds(&format!("init --no-lock {arguments}"))
    }

    /// Asserts that `init` fails with a message, and writes nothing.
    #[track_caller]
    pub(crate) fn refuses(&self, arguments: &str, message: &str) {
        let before = self.files();
        let ran = self.run(&format!("init --no-lock {arguments}"));
        assert!(
            ran.code == 2 && ran.err.contains(message),
            "{arguments}: expected {message}: {ran:?}"
        );
        assert!(self.files() == before, "{arguments} changed files");
    }

    /// Asserts that all rules hold, with the schemas of this machine in place of downloads.
    #[track_caller]
    pub(crate) fn validates(&self) {
        let ran = self.validate();
        assert_eq!(ran.code, 0, "{}{}", ran.out, ran.err);
    }

    /// Asserts that `validate` fails with a message.
    #[track_caller]
    pub(crate) fn finds(&self, message: &str) {
        let ran = self.validate();
        assert!(
            ran.code == 1 && ran.out.contains(message),
            "expected {message}: {}{}",
            ran.out,
            ran.err
        );
    }

    pub(crate) fn validate(&self) -> Ran {
        self.validate_with("--releases never")
    }

    pub(crate) fn validate_with(&self, options: &str) -> Ran {
        Ran::new(&self.validation(options).output().unwrap())
    }

    pub(crate) fn validation(&self, options: &str) -> Command {
        let gateway = entries(&charts())
            .into_iter()
            .find(|path| path.to_string_lossy().contains("/gateway-helm-"))
            .unwrap();
        let mut validate = self.command(&format!("validate {options} --crd-location"));
        validate
            .arg(gateway.join("charts/crds/crds/generated"))
            .arg("--crd-location")
            .arg(test_support::repository().join(K8UP_DEFINITIONS))
            .env("INFERADB_SCHEMA_DIR", test_support::schemas());
        validate
    }

    /// Returns the objects of a cluster.
    pub(crate) fn objects(&self, cluster: &str) -> Objects {
        let text = self.succeeds(&format!("build {cluster} --releases never"));
        Objects(serde_saphyr::from_multiple(&text).unwrap())
    }

    /// Changes the files as `failover` does.
    pub(crate) fn fail_over(&self, region: &str) {
        for file in Environment::with_active_region(self.repo.path(), "qa", region).unwrap() {
            file.write(self.repo.path()).unwrap();
        }
    }

    /// Lets each region of `qa` follow the file, as `apply` does in the end.
    pub(crate) fn deploy(&self) {
        for (region, _) in self.environment().deployed_regions() {
            self.deploy_region("qa", region);
        }
        self.init("qa");
    }

    /// Gives a region the values of its environment's file, and generates nothing.
    pub(crate) fn deploy_region(&self, environment: &str, region: &str) {
        let mut file = self.read(&format!("environments/{environment}.yaml"));
        let folder = format!("patches/{environment}/");
        let files = self.files().into_keys();
        let patches = files.filter_map(|path| {
            let layer = path.strip_circumfix(&folder, ".yaml")?;
            (!layer.contains('/')).then(|| (layer.to_owned(), self.yaml(&path)))
        });
        let patches: Value = patches.collect();
        if patches != json!({}) {
            file = format!("{file}patches: {patches}\n");
        }
        let deployed = format!("environments/{environment}.applied/{region}.yaml");
        self.repo.write(&deployed, &file);
    }

    pub(crate) fn environment(&self) -> Environment {
        Environment::open(self.repo.path(), "qa").unwrap()
    }

    pub(crate) fn files(&self) -> BTreeMap<String, String> {
        let tree = Tree::from_folder(self.repo.path()).unwrap();
        let files = tree.files_below("").into_iter();
        files
            .map(|path| (path.to_owned(), self.read(path)))
            .collect()
    }

    pub(crate) fn read(&self, path: &str) -> String {
        fs::read_to_string(self.repo.path().join(path)).unwrap()
    }

    pub(crate) fn yaml(&self, path: &str) -> Value {
        serde_saphyr::from_str(&self.read(path)).unwrap()
    }

    pub(crate) fn settings(&self, cluster: &str) -> Value {
        settings::merged(|file| self.yaml(&format!("flux/clusters/{cluster}/{file}")))["data"]
            .take()
    }

    /// Adds a file to an app of `qa`.
    pub(crate) fn add_manifests(&self, app: &str, file: &str, text: &str) {
        self.repo.write(&format!("apps/qa/{app}/{file}"), text);
        let list = format!("apps/qa/{app}/kustomization.yaml");
        self.edit(&list, "resources:\n", &format!("resources:\n  - {file}\n"));
    }

    #[track_caller]
    pub(crate) fn edit(&self, path: &str, old: &str, new: &str) {
        let text = self.read(path);
        assert!(text.contains(old), "{path} has no `{old}`");
        self.repo.write(path, &text.replacen(old, new, 1));
    }
}

pub(crate) struct Objects(pub(crate) Vec<Value>);

impl Objects {
    pub(crate) fn of_kind(&self, kind: &str) -> Vec<&Value> {
        self.0
            .iter()
            .filter(|object| object["kind"] == kind)
            .collect()
    }

    #[track_caller]
    pub(crate) fn get(&self, kind: &str, name: &str) -> &Value {
        let mut objects = self.of_kind(kind).into_iter();
        objects
            .find(|object| object["metadata"]["name"] == name)
            .unwrap_or_else(|| panic!("no {kind} {name}"))
    }
}
