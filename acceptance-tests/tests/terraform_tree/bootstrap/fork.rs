//! A user's clone of this repository, with an empty AWS account and only the documented tools.

use std::collections::BTreeMap;
use std::fs;
use std::os::unix::fs::{PermissionsExt as _, symlink};
use std::path::{Path, PathBuf};

use acceptance_tests::terraform::{Kind, Tool};
use sandbox::ledger::Plane;
use sandbox::{Sandbox, SandboxConfig};
use tempfile::TempDir;
use test_support::{built, program, repository};
use tokio::process::Command;

use super::hosting::{self, READ_TOKEN, TAG};
use super::session::{Ended, Session};
use crate::hashicorp::{HashicorpProvider, reattach};
use crate::tree::copy;

/// Runs its arguments on a terminal.
const ON_TERMINAL: &str = include_str!("terminal.py");

pub(super) struct Fork {
    pub(super) sandbox: Sandbox,
    /// The address of the Git server and the registry.
    pub(super) host: String,
    pub(super) variables: BTreeMap<String, String>,
    kind: Kind,
    providers: Vec<HashicorpProvider>,
    home: TempDir,
}

impl Fork {
    /// Without nodes and `hashicorp/aws`: enough for the checks.
    pub(super) async fn without_terraform() -> Self {
        let fork = Self::new(
            Sandbox::start_cloud(config()).await.unwrap(),
            Kind::Terraform,
        )
        .await;
        // So that `init` does not download providers.
        for environment in ["trial", "staging", "production"] {
            for folder in ["accounts", "environments"] {
                fork.write(
                    &format!("terraform/{folder}/{environment}/.terraform.lock.hcl"),
                    "",
                );
            }
        }
        fork.push().await;
        fork
    }

    pub(super) async fn start(kind: Kind) -> Self {
        let mut fork = Self::new(Sandbox::start(config()).await.unwrap(), kind).await;
        fork.add_provider("aws").await;
        // This machine answers the addresses of the sandbox's network.
        let network = fork.sandbox.vpc_cidr().to_string();
        fork.replace(
            "terraform/environments/trial/terraform.tfvars",
            "10.6.0.0/16",
            &network,
        );
        fork.replace(
            "terraform/environments/staging/terraform.tfvars",
            "10.30.0.0/16",
            &network,
        );
        fork.push().await;
        fork
    }

    pub(super) async fn add_provider(&mut self, name: &'static str) {
        self.providers
            .push(HashicorpProvider::start(name, &self.sandbox).await);
        self.variables.insert(
            "TF_REATTACH_PROVIDERS".to_owned(),
            reattach(&self.providers, self.kind),
        );
    }

    async fn new(sandbox: Sandbox, kind: Kind) -> Self {
        let home = tempfile::tempdir().unwrap();
        let origin = home.path().join("origin.git");
        let bin = home.path().join("bin");
        let host = hosting::start(origin.clone());
        let mut variables: BTreeMap<String, String> =
            sandbox.env_of_all_clouds().into_iter().collect();
        // The plugin must select it.
        variables.remove("GOOGLE_PROJECT");
        let path = format!("{}:/usr/bin:/bin", bin.display());
        variables.extend(
            [
                ("HOME", home.path().to_str().unwrap()),
                ("PATH", &path),
                ("GIT_PASSWORD", READ_TOKEN),
            ]
            .map(owned),
        );
        let fork = Self {
            sandbox,
            host,
            variables,
            kind,
            providers: Vec::new(),
            home,
        };

        fs::create_dir(&bin).unwrap();
        symlink(Tool::find(kind).unwrap().program, bin.join(kind.program())).unwrap();
        symlink(program("helm"), bin.join("helm")).unwrap();
        fork.install(
            "flux",
            &format!("shift; exec {} \"$@\"", built("flux-inferadb").display()),
        );
        fork.install_provider("");
        for folder in ["terraform", "docs"] {
            copy(&repository().join(folder), &fork.path(folder));
        }
        for entry in fs::read_dir(repository().join("flux"))
            .unwrap()
            .map(Result::unwrap)
        {
            let target = fork.path("flux").join(entry.file_name());
            if entry.path().is_file() {
                fs::create_dir_all(fork.path("flux"))
                    .and_then(|()| fs::copy(entry.path(), target))
                    .unwrap();
            } else if entry.file_name() != "plugins" {
                copy(&entry.path(), &target);
            }
        }
        for file in [".gitignore", ".sourceignore", ".flux-inferadb.yaml"] {
            fs::copy(repository().join(file), fork.path(file)).unwrap();
        }
        let url = fork.git_url();
        let git_config = format!(
            "[user]\nname = user\nemail = user@example.com\n[init]\ndefaultBranch = main\n\
             [push]\nautoSetupRemote = true\n[url \"{}\"]\ninsteadOf = {url}\n",
            origin.display()
        );
        fs::write(fork.home.path().join(".gitconfig"), git_config).unwrap();
        fork.run(&format!(
            "git init -q --bare {} && git init -q && git remote add origin {url}",
            origin.display()
        ))
        .await
        .succeeds();
        fork
    }

    pub(super) fn git_url(&self) -> String {
        format!("http://{}/deploy.git", self.host)
    }

    pub(super) fn kind(&self) -> Kind {
        self.kind
    }

    pub(super) fn home(&self) -> &Path {
        self.home.path()
    }

    /// Returns a path in the clone.
    pub(super) fn path(&self, file: &str) -> PathBuf {
        self.home.path().join("deploy").join(file)
    }

    pub(super) fn read(&self, file: &str) -> String {
        fs::read_to_string(self.path(file)).unwrap_or_else(|error| panic!("{file}: {error}"))
    }

    pub(super) fn write(&self, file: &str, text: &str) {
        fs::write(self.path(file), text).unwrap();
    }

    pub(super) fn replace(&self, file: &str, old: &str, new: &str) {
        assert!(self.read(file).contains(old), "`{file}` has no `{old}`");
        self.write(file, &self.read(file).replace(old, new));
    }

    /// Puts a shell script on `PATH`. It logs its arguments in the file `arguments` of the home
    /// folder.
    pub(super) fn install(&self, name: &str, script: &str) {
        let path = self.home.path().join("bin").join(name);
        let log = self.home.path().join("arguments");
        let _ = fs::remove_file(&path);
        fs::write(
            &path,
            format!(
                "#!/bin/sh\necho {name} \"$@\" >> {}\n{script}\n",
                log.display()
            ),
        )
        .unwrap();
        fs::set_permissions(path, fs::Permissions::from_mode(0o755)).unwrap();
    }

    /// Installs the provider behind a script, of which Terraform computes checksums faster.
    pub(super) fn install_provider(&self, first: &str) {
        let name = "terraform-provider-inferadb";
        self.install(
            name,
            &format!("{first}\nexec {} \"$@\"", built(name).display()),
        );
    }

    fn command(&self, program: impl AsRef<std::ffi::OsStr>) -> Command {
        let mut command = Command::new(program);
        command
            .current_dir(self.path(""))
            .env_clear()
            .envs(&self.variables);
        command.env(
            "INFERADB_PROVIDER",
            self.home.path().join("bin/terraform-provider-inferadb"),
        );
        command
    }

    /// Starts a shell command in the clone, without a terminal.
    pub(super) fn spawn(&self, script: &str) -> Session {
        let mut command = self.command("bash");
        command.args(["-c", &format!("exec 2>&1 </dev/null; {script}")]);
        Session::start(command)
    }

    /// Starts a shell command on a terminal.
    pub(super) async fn spawn_on_terminal(&self, script: &str) -> Session {
        let mut command = self.command(sandbox::python::interpreter().await.unwrap());
        command
            .args([
                "-c",
                ON_TERMINAL,
                "bash",
                "-c",
                &format!("stty cols 120 rows 50; {script}"),
            ])
            .env("TERM", "xterm");
        Session::start(command)
    }

    pub(super) async fn run(&self, script: &str) -> Ended {
        self.spawn(script).finish().await
    }

    pub(super) async fn push(&self) {
        self.run("git add --all && git commit -q --allow-empty -m Change && git push -q")
            .await
            .succeeds();
    }

    /// Runs `init` with all values that every environment on AWS needs, and pushes the result.
    pub(super) async fn init(&self, environment: &str, options: &str) -> String {
        let values = format!(
            "--image-repository {}/example --image-tag {TAG} --allowed-client-cidrs 127.0.0.0/8 \
             --email ops@example.com",
            self.host
        );
        let output = self
            .run(&format!(
                "flux inferadb init {environment} {values} {options}"
            ))
            .await
            .succeeds();
        self.push().await;
        output
    }

    /// Returns the calls since a sequence number that could have changed something in AWS.
    pub(super) fn writes_after(&self, number: u64) -> Vec<String> {
        let calls = self
            .sandbox
            .ledger()
            .calls_after(number)
            .into_iter()
            .filter(|call| call.plane == Plane::Cloud);
        let writes = calls.filter(|call| {
            !["Describe", "Get", "List", "Head"]
                .iter()
                .any(|verb| call.action.starts_with(verb))
        });
        writes
            .map(|call| format!("{}:{}", call.service, call.action))
            .collect()
    }

    /// Returns the value of a key in the secret store.
    pub(super) async fn secret(&self, region: &str, name: &str) -> String {
        let script = format!(
            "{} secrets aws/{region} get inferadb/{name}",
            built("terraform-provider-inferadb").display()
        );
        String::from_utf8(
            self.command("sh")
                .args(["-c", &script])
                .output()
                .await
                .unwrap()
                .stdout,
        )
        .unwrap()
    }
}

fn config() -> SandboxConfig {
    let mut config = SandboxConfig::default();
    config.aws.regions = ["us-east-1", "us-west-2"].map(str::to_owned).into();
    config.aws.dns_zones.clear();
    config
}

fn owned((name, value): (&str, &str)) -> (String, String) {
    (name.to_owned(), value.to_owned())
}
