//! A user's clone of a frozen repository, on a machine where only today's release is installed. The
//! provider and Terraform are scripts, so no command gets past its first credential.

use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

use inferadb_environment::Environment;
use serde_json::Value;
use test_support::stored::{self, Format};

use super::archive::{self, Texts};
use crate::environments::user::User;
use crate::repo::{Ran, Repo};

/// The repositories that `scripts/write.sh` writes.
pub(super) const PRODUCTION: &str = "production-on-digitalocean";
pub(super) const INFERADB: &str = "inferadb-on-aws";
pub(super) const TRIAL: &str = "trial-on-gcp";
pub(super) const DEV: &str = "dev-on-docker";

/// The options of `validate`. The tests have neither all charts nor the schemas in them.
pub(super) const VALIDATE: &str = "--releases never --skip-rule=schema-missing --output json";

const GIT_URL: &str = "https://git.example.com/deploy.git";

pub(super) fn script(name: &str) -> PathBuf {
    let scripts = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/plugin/stored/scripts");
    scripts.join(name)
}

pub(super) fn folder_of(format: &Format, repository: &str) -> PathBuf {
    format.folder.join("repositories").join(repository)
}

pub(super) struct Checkout {
    pub(super) user: User,
    /// It has the installed releases, and the remote `origin`.
    home: Repo,
    /// The name of the only environment.
    pub(super) environment: String,
}

impl Checkout {
    /// Clones a repository of the format with this number.
    pub(super) fn of(format: usize, repository: &str) -> Self {
        let folder = folder_of(&stored::formats()[format - 1], repository);
        Self::new(&archive::read(&folder.join("files.txt")))
    }

    pub(super) fn new(files: &Texts) -> Self {
        let (user, home) = (User::new(), Repo::new(&[]));
        for (path, text) in files {
            user.repo.write(path, text);
        }
        let any_commit = ["config", "uploadpack.allowAnySHA1InWant", "true"];
        user.product.git(&any_commit);
        let origin = home.path().join("origin.git").display().to_string();
        home.git(&["init", "--quiet", "--bare", &origin]);
        let rewrite = format!("url.{origin}.insteadOf");
        user.repo.git(&["config", &rewrite, GIT_URL]);
        user.repo.git(&["remote", "add", "origin", GIT_URL]);
        let environment = Environment::names(user.repo.path()).unwrap().remove(0);
        let checkout = Self {
            user,
            home,
            environment,
        };
        checkout.push();
        checkout.install();
        checkout
    }

    /// Installs the newest commit of the product, and returns that commit. Each release has the
    /// version of today's plugin, which therefore hands over to no other.
    pub(super) fn install(&self) -> String {
        let commit = self.commit();
        let description = format!("releases/{commit}/release.json");
        self.home
            .write(&description, &self.user.release().to_string());
        commit
    }

    fn commit(&self) -> String {
        self.user.release()["commit"].as_str().unwrap().to_owned()
    }

    pub(super) fn push(&self) {
        self.user.repo.commit();
        self.user.repo.git(&["push", "--quiet", "origin", "main"]);
    }

    /// Runs the plugin. `ENV` in the line stands for the environment.
    pub(super) fn run(&self, line: &str) -> Ran {
        let mut command: Command = self.user.command(&line.replace("ENV", &self.environment));
        let others = std::env::vars_os().map(|(name, _)| name);
        let own: Vec<_> = command
            .get_envs()
            .map(|(name, _)| name.to_owned())
            .collect();
        for name in others.filter(|name| name != "PATH" && !own.contains(name)) {
            command.env_remove(name);
        }
        command
            .env("HOME", self.home.path())
            .env("INFERADB_HOME", self.home.path())
            .env("INFERADB_PROVIDER", script("provider.sh"))
            .env(
                "REAL_PROVIDER",
                test_support::built("terraform-provider-inferadb"),
            )
            .env("TF_BIN", script("terraform.sh"));
        Ran::new(&command.output().unwrap())
    }

    pub(super) fn file(&self) -> String {
        format!("environments/{}.yaml", self.environment)
    }

    pub(super) fn values(&self) -> Value {
        self.user.yaml(&self.file())
    }

    /// Runs `upgrade` to the newest commit of the product. The frozen release has done the first
    /// half of the command, which only sets `release`.
    pub(super) fn upgrade(&self) -> Ran {
        let (file, commit) = (self.file(), self.commit());
        let frozen = self.values()["release"]["commit"].take();
        self.user.edit(&file, frozen.as_str().unwrap(), &commit);
        let version = self.values()["release"]["version"].take();
        self.user.edit(
            &file,
            &format!("version: {}", version.as_str().unwrap()),
            concat!("version: ", env!("CARGO_PKG_VERSION")),
        );
        self.run(&format!("upgrade ENV --to {commit}"))
    }

    /// Returns the regions that have deployed values.
    pub(super) fn deployed_regions(&self) -> Vec<String> {
        let environment = Environment::open(self.user.repo.path(), &self.environment).unwrap();
        let regions = environment.deployed_regions();
        regions.map(|(region, _)| region.to_owned()).collect()
    }

    /// Lets a region follow the file, as `apply` does in the end.
    pub(super) fn deploy(&self, region: &str) {
        self.user.deploy_region(&self.environment, region);
        self.user.init(&self.environment);
    }

    pub(super) fn exists(&self, path: &str) -> bool {
        fs::exists(self.user.repo.path().join(path)).unwrap()
    }
}
