//! A repository with clusters, and the plugin running in it.

use std::fs;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use provider_requests::account::{Account, Zone};
use provider_requests::cluster::{Condition, Health};
use provider_requests::{ARGUMENTS, Message};
use serde_json::{Value, json};
use tempfile::TempDir;

/// The public name of every cluster.
pub(crate) const PUBLIC_NAME: &str = "api.example.com";

pub(crate) const ADMIN_TOKEN: &str = "planted-admin-credential";

/// The option of `init` that InferaDB needs in a cloud.
pub(crate) const ACCEPT_BUGS: &str =
    "--set accepted_bugs=[denies-granted-access,allows-revoked-access]";

/// A Terraform that follows files in `home`. `REGION.plan` has the pending changes, and
/// `REGION.effect` runs during their apply. Once `REGION.revision` has a commit of production, an
/// apply moves that to the checkout's, and `moves` lists each move.
pub(crate) const TERRAFORM: &str = r#"#!/bin/sh -e
root=${PWD##*/}
values=environments/production.applied/$root.yaml
text() { awk '/^[^ ]/ { skips = /^image_tags:/ } !skips' | sed 's/[\\"]/\\&/g; s/$/\\n/' | tr -d '\n'; }
flux() {
  [ -e ~/$root.revision ] || return 0
  revision=$(cat ~/$root.revision) action=no-op
  cd ../../../..
  before=$(git show $revision:$values | text) after=$(text <$values)
  git diff --quiet $revision -- flux/clusters/prod-$root ':!*/state/*' ':!*/cluster.yaml' && [ "$before" = "$after" ] || action=update
  printf '{"address": "inferadb_flux.this", "type": "inferadb_flux", "change": {"actions": ["%s"],
    "before": {"revision": "%s", "values": {"ENVIRONMENT_VALUES": "%s"}},
    "after": {"values": {"ENVIRONMENT_VALUES": "%s"}}}}' $action $revision "$before" "$after"
}
case $1 in
  version) echo Terraform v1.11.0 ;;
  init) touch .terraform.lock.hcl ;;
  plan) echo "$INFERADB_PROVIDER" >~/$root.provider; echo "$*" >~/$root.options ;;
  show)
    changes=
    grep -q target=inferadb_flux ~/$root.options || changes=$(sed -n 's/^{"resource_changes": *\[\(.*\)\]}$/\1/p' ~/$root.plan 2>/dev/null || true)
    flux=
    grep -q target=module ~/$root.options || flux=$(flux)
    printf '{"resource_changes": [%s%s]}' "$changes" "${flux:+${changes:+,}$flux}" ;;
  apply)
    move=
    grep -q target=module ~/$root.options || case $(flux) in *'["update"]'*) move=$(git rev-parse HEAD) ;; esac
    cd
    if ! grep -q target=inferadb_flux $root.options; then
      [ ! -e $root.effect ] || sh -e $root.effect
      [ ! -e $root.plan ] || { rm $root.plan && echo $root >>applied; }
    fi
    [ -z "$move" ] || { echo $move >$root.revision && echo $root >>moves; } ;;
esac
"#;

pub(crate) struct Workspace {
    folder: TempDir,
}

/// A finished command.
pub(crate) struct Run {
    pub(crate) code: i32,
    pub(crate) stdout: String,
    pub(crate) stderr: String,
}

impl Workspace {
    pub(crate) fn new() -> Self {
        let workspace = Self {
            folder: tempfile::tempdir().unwrap(),
        };
        fs::create_dir_all(workspace.path("provider/store")).unwrap();
        let provider = test_support::built("fake-provider");
        std::os::unix::fs::symlink(provider, workspace.path("provider/run")).unwrap();
        workspace
    }

    /// Returns an empty clone, with credentials for an account. `https://git.example/NAME` is the
    /// folder `home/NAME`. Its Terraform does nothing.
    pub(crate) fn with_remote() -> Self {
        let workspace = Self::new();
        workspace.edit_account(|account| {
            "111111111111".clone_into(&mut account.id);
            account.has_bucket = true;
            account.zone = Some(Zone {
                id: "Z1".to_owned(),
                name_servers: Vec::new(),
            });
        });
        let home = workspace.path("home").display().to_string();
        workspace.write(
            "home/.gitconfig",
            &format!(
                "[user]\nname = a\nemail = a@example.com\n[init]\ndefaultBranch = main\n\
                 [url \"{home}/\"]\ninsteadOf = https://git.example/\n"
            ),
        );
        workspace.install("terraform", "#!/bin/sh\necho Terraform v1.11.0\n");
        workspace.shell("git init -q && git init -q --bare home/fork.git && git remote add origin https://git.example/fork.git");
        workspace.write(".git/info/exclude", "/home\n/provider\n");
        workspace
    }

    /// Adds the files that the plugin reads from the release `local`.
    pub(crate) fn add_local_release(&self) {
        let source = test_support::repository().display();
        self.shell(&format!(
            "tar -C '{source}' -c flux/common flux/templates flux/optional flux/homes \
             flux/clouds terraform/prices.yaml | tar -x"
        ));
    }

    /// Puts a script on the plugin's `PATH`.
    pub(crate) fn install(&self, name: &str, script: &str) {
        // A shell writes it: a script that this process has open for writing could not be run by
        // its other threads.
        self.write("home/bin/draft", script);
        self.shell(&format!("install home/bin/draft home/bin/{name}"));
    }

    pub(crate) fn path(&self, path: &str) -> PathBuf {
        self.folder.path().join(path)
    }

    pub(crate) fn write(&self, path: &str, text: &str) -> PathBuf {
        let path = self.path(path);
        fs::create_dir_all(path.parent().unwrap()).unwrap();
        fs::write(&path, text).unwrap();
        path
    }

    pub(crate) fn read(&self, path: &str) -> String {
        fs::read_to_string(self.path(path)).unwrap_or_default()
    }

    /// Runs a script that must succeed, and returns its output.
    pub(crate) fn shell(&self, script: &str) -> String {
        let output = Command::new("sh")
            .args(["-ec", script])
            .env("HOME", self.path("home"))
            .current_dir(self.folder.path())
            .output()
            .unwrap();
        assert!(
            output.status.success(),
            "{script}: {}",
            String::from_utf8_lossy(&output.stderr)
        );
        String::from_utf8(output.stdout).unwrap().trim().to_owned()
    }

    /// Lets the provider issue a kubeconfig for a cluster, and report that it is healthy.
    pub(crate) fn add_credentials(&self, name: &str, server: &str, ca: &str) -> String {
        let kubeconfig = json!({
            "clusters": [{ "name": "a", "cluster": { "server": server, "certificate-authority-data": STANDARD.encode(ca) } }],
            "users": [{ "name": "a", "user": { "token": ADMIN_TOKEN } }],
            "contexts": [{ "name": "a", "context": { "cluster": "a", "user": "a" } }],
            "current-context": "a",
        });
        self.write(
            &format!("provider/{name}.kubeconfig"),
            &kubeconfig.to_string(),
        );
        self.set_healthy_members(name, 3);
        kubeconfig.to_string()
    }

    /// Sets how many of etcd's three members are healthy.
    pub(crate) fn set_healthy_members(&self, cluster: &str, healthy: usize) {
        let fine = || Condition {
            is_true: true,
            message: String::new(),
        };
        let health = Health {
            nodes_ready: fine(),
            etcd_healthy: Condition {
                is_true: healthy == 3,
                message: format!("{healthy} of 3 members are healthy."),
            },
            certificates_valid: fine(),
            etcd_members: Some((healthy, 3)),
            missing_nodes: Vec::new(),
        };
        self.write(
            &format!("provider/{cluster}.health"),
            &json!(health).to_string(),
        );
    }

    /// Changes what the provider says about the account.
    pub(crate) fn edit_account(&self, edit: impl FnOnce(&mut Account)) {
        let mut account = serde_json::from_str(&self.read("provider/account")).unwrap_or_default();
        edit(&mut account);
        self.write("provider/account", &json!(account).to_string());
    }

    #[track_caller]
    pub(crate) fn assert_last_request(&self, expected: &Message) {
        let calls = self.read("provider/calls");
        let expected = format!("{ARGUMENTS:?} {expected:?}");
        assert_eq!(calls.lines().last(), Some(expected.as_str()));
    }

    /// Returns the transcripts of all commands so far.
    pub(crate) fn transcripts(&self) -> String {
        self.shell("cat home/.local/state/flux-inferadb/*.log")
    }

    /// Adds a cluster with a name such as `staging-nyc1`, and with other values in its
    /// `cluster.yaml`. The first cluster of an environment is its active one.
    pub(crate) fn add_cluster(&self, name: &str, values: &[(&str, Value)]) {
        let (environment, region) = name.split_once('-').unwrap();
        let bucket =
            json!({ "name": "a", "region": "us-east-1", "host": "s3.us-east-1.amazonaws.com" });
        let mut file = json!({
            "name": name, "environment": environment, "region": region, "profile": "production",
            "provider_type": "aws", "provider_region": "us-east-1",
            "home": "aws", "home_region": "us-east-1", "secrets_region": "us-east-1",
            "permanent_clusters": [name], "dns_address": "10.210.0.10", "domain": "example.com",
            "pages_nobody": false, "apps": {},
            "database": { "backup_bucket": bucket },
            "inferadb": { "dns_record": "api", "has_public_issuer": true, "verified_images": [] },
        });
        for (path, value) in values {
            *path.split('.').fold(&mut file, |it, key| &mut it[key]) = value.clone();
        }
        self.write(
            &format!("flux/clusters/{name}/cluster.yaml"),
            &file.to_string(),
        );
        let roles = format!("environments/{environment}.roles.yaml");
        if !self.path(&roles).exists() {
            self.write(&roles, &format!("active_region: {region}"));
        }
    }

    /// Adds the cluster `dev-local`.
    pub(crate) fn add_docker_cluster(&self) {
        let values = [
            ("profile", json!("dev")),
            ("provider_type", json!("docker")),
            ("provider_region", json!("local")),
            ("home", Value::Null),
            ("home_region", Value::Null),
            ("domain", Value::Null),
        ];
        self.add_cluster("dev-local", &values);
    }

    /// Prepares the plugin, with nothing of the user's environment but `PATH`.
    pub(crate) fn command(&self, arguments: &str) -> Command {
        self.command_of(Path::new(env!("CARGO_BIN_EXE_flux-inferadb")), arguments)
    }

    pub(crate) fn command_of(&self, plugin: &Path, arguments: &str) -> Command {
        let path = format!(
            "{}:{}",
            self.path("home/bin").display(),
            std::env::var("PATH").unwrap()
        );
        let mut command = Command::new(plugin);
        command
            .args(arguments.split_whitespace())
            .current_dir(self.folder.path())
            .stdin(Stdio::null());
        command
            .env_clear()
            .env("PATH", path)
            .env("HOME", self.path("home"));
        command.env("INFERADB_PROVIDER", self.path("provider/run"));
        command
    }

    pub(crate) fn run(&self, arguments: &str) -> Run {
        Run::of(&mut self.command(arguments))
    }
}

impl Run {
    pub(crate) fn of(command: &mut Command) -> Self {
        let output = command.output().unwrap();
        let [stdout, stderr] =
            [output.stdout, output.stderr].map(|bytes| String::from_utf8(bytes).unwrap());
        println!(
            "$ {:?}\n{stderr}{stdout}",
            command.get_args().collect::<Vec<_>>()
        );
        Self {
            code: output.status.code().unwrap(),
            stdout,
            stderr,
        }
        .hides(&[ADMIN_TOKEN])
    }

    #[track_caller]
    pub(crate) fn exits(self, code: i32) -> Self {
        assert_eq!(self.code, code, "{}{}", self.stderr, self.stdout);
        self
    }

    /// Checks for text on standard output or standard error.
    #[track_caller]
    pub(crate) fn says(self, text: &str) -> Self {
        assert!(
            self.stdout.contains(text) || self.stderr.contains(text),
            "missing: {text}\n{}{}",
            self.stderr,
            self.stdout
        );
        self
    }

    #[track_caller]
    pub(crate) fn hides(self, texts: &[impl AsRef<str>]) -> Self {
        for text in texts.iter().map(AsRef::as_ref) {
            assert!(
                !self.stdout.contains(text) && !self.stderr.contains(text),
                "shown: {text}\n{}{}",
                self.stderr,
                self.stdout
            );
        }
        self
    }

    pub(crate) fn json(&self) -> Value {
        serde_json::from_str(&self.stdout).unwrap()
    }
}

/// Returns the option of `init` for a registry that has each tag of the database's agent.
pub(crate) fn agent_repository() -> String {
    let registry = test_server::serve(|request| match request.path.split('/').nth(2) {
        Some("agent") => test_server::Response::new(200, "{}"),
        _ => test_server::Response::empty(404),
    });
    format!("--set agent_repository={registry}/agent")
}
