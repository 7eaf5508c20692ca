//! A user's machine, with an empty AWS account, an empty repository and only the documented tools.

use std::collections::BTreeMap;
use std::fs;
use std::io::Write as _;
use std::os::unix::fs::{PermissionsExt as _, symlink};
use std::path::{Path, PathBuf};
use std::time::Duration;

use clouds::{CloudRegion, ProviderType};
use provider_requests::secrets::GetSecret;
use sandbox::ledger::Plane;
use sandbox::{Sandbox, SandboxConfig};
use tempfile::TempDir;
use terraform_driver::{Kind, Tool, ask_provider};
use test_support::{built, program};
use tokio::process::Command;

use super::hosting::{self, READ_TOKEN, TAG};
use super::session::{Ended, Session};
use crate::hashicorp::{HashicorpProvider, reattach};

/// The option of `init` that InferaDB needs in a cloud.
pub(super) const ACCEPT_BUGS: &str =
    "--set 'accepted_bugs=[denies-granted-access,allows-revoked-access]'";

/// Runs its arguments on a terminal.
const ON_TERMINAL: &str = include_str!("terminal.py");

pub(super) struct Laptop {
    pub(super) sandbox: Sandbox,
    /// The address of the Git server and the registry.
    pub(super) host: String,
    pub(super) variables: BTreeMap<String, String>,
    kind: Kind,
    providers: Vec<HashicorpProvider>,
    home: TempDir,
}

impl Laptop {
    /// Sets the secrets that staging and production ask for.
    pub(super) fn provide_secrets(&mut self) {
        for name in [
            "CONTROL_SMTP_HOST",
            "CONTROL_SMTP_USERNAME",
            "CONTROL_SMTP_PASSWORD",
            "FDB_DR_TAILSCALE_CLIENT_SECRET",
            "TAILNET_DNS_NAME",
            "TAILSCALE_CLIENT_ID",
            "TAILSCALE_CLIENT_SECRET",
            "TAILSCALE_ROUTER_CLIENT_SECRET",
        ] {
            self.variables
                .insert(format!("INFERADB_SECRET_{name}"), format!("planted-{name}"));
        }
    }

    /// Returns the option of `init` that gives a region a quarter of the sandbox's network, whose
    /// addresses this machine answers.
    pub(super) fn network(&self, region: &str, quarter: usize) -> String {
        let block = self
            .sandbox
            .vpc_cidr()
            .subnets(18)
            .unwrap()
            .nth(quarter)
            .unwrap();
        format!("--set regions.{region}.cidr_block={block}")
    }

    /// Returns the option of `init` that keeps `bootstrap` from asking the product's registry.
    pub(super) fn agent(&self) -> String {
        format!("--set agent_repository={}/example/fdb-agent", self.host)
    }

    /// Changes only an environment's file, as an editor does.
    pub(super) async fn edit(&self, environment: &str, setting: &str) {
        let file = format!("environments/{environment}.yaml");
        let script = format!(
            "flux inferadb init {environment} --set '{setting}' && git checkout -q . ':!{file}'"
        );
        self.run(&script).await.succeeds();
    }

    pub(super) async fn add_provider(&mut self, name: &'static str) {
        self.providers
            .push(HashicorpProvider::start(name, &self.sandbox).await);
        self.variables.insert(
            "TF_REATTACH_PROVIDERS".to_owned(),
            reattach(&self.providers, self.kind),
        );
    }

    pub(super) async fn new(sandbox: Sandbox, kind: Kind) -> Self {
        let home = tempfile::tempdir().unwrap();
        let origin = home.path().join("origin.git");
        let bin = home.path().join("bin");
        let host = hosting::start(home.path().to_owned());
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
                ("GOGC", "400"), // less CPU time for more memory
            ]
            .map(owned),
        );
        let laptop = Self {
            sandbox,
            host,
            variables,
            kind,
            providers: Vec::new(),
            home,
        };

        fs::create_dir(&bin).unwrap();
        symlink(Tool::find(kind).unwrap().program, bin.join(kind.program())).unwrap();
        for tool in ["gpg", "gpgconf", "helm", "kustomize", "unzip"] {
            symlink(program(tool), bin.join(tool)).unwrap();
        }
        laptop.install("flux", "shift; exec ~/.fluxcd/plugins/flux-inferadb \"$@\"");
        laptop.install_provider("");
        fs::create_dir(laptop.path("")).unwrap();
        let url = laptop.git_url();
        let git_config = format!(
            "[user]\nname = user\nemail = user@example.com\n[init]\ndefaultBranch = main\n\
             [push]\nautoSetupRemote = true\n[url \"{}\"]\ninsteadOf = {url}\n",
            origin.display()
        );
        fs::write(laptop.home.path().join(".gitconfig"), git_config).unwrap();
        laptop
            .run("git init -q --bare ~/origin.git")
            .await
            .succeeds();
        laptop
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

    /// Returns the home folder of whoever runs the commands.
    pub(super) fn user(&self) -> &Path {
        Path::new(&self.variables["HOME"])
    }

    /// Returns a path in the clone.
    pub(super) fn path(&self, file: &str) -> PathBuf {
        self.user().join("deploy").join(file)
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

    /// Installs the provider behind a script.
    pub(super) fn install_provider(&self, first: &str) {
        let name = "terraform-provider-inferadb";
        self.install(
            "provider",
            &format!("{first}\nexec {} \"$@\"", built(name).display()),
        );
    }

    fn command(&self, program: impl AsRef<std::ffi::OsStr>) -> Command {
        let mut command = Command::new(program);
        command
            .current_dir(self.path(""))
            .env_clear()
            .env("TMPDIR", std::env::temp_dir())
            .envs(&self.variables);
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

    /// Like [`Self::init_locally`], and pushes the result.
    pub(super) async fn init(&self, environment: &str, options: &str) -> String {
        let output = self.init_locally(environment, options).await;
        self.push().await;
        output
    }

    /// Runs `init` with all values that every environment on AWS needs.
    pub(super) async fn init_locally(&self, environment: &str, options: &str) -> String {
        let values = format!(
            "--image-repository {}/example --image-tag {TAG} --allowed-client-cidrs 127.0.0.0/8 \
             --email ops@example.com {ACCEPT_BUGS} --set 'accepted_risks=[pages-nobody]' {}",
            self.host,
            self.agent()
        );
        let is_trial = environment == "trial" || options.contains("--profile trial");
        let admins = if is_trial {
            "--admin-cidrs 127.0.0.0/8"
        } else {
            ""
        };
        self.run(&format!(
            "flux inferadb init {environment} {values} {admins} {options}"
        ))
        .await
        .succeeds()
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
        let location = CloudRegion::named(ProviderType::Aws, region).unwrap();
        let name = format!("inferadb/{name}");
        let value = ask_provider(self.provider(), location, GetSecret { name }).await;
        value.unwrap().map_or_default(|it| it.expose().to_owned())
    }

    /// Prepares the provider for a request.
    pub(super) fn provider(&self) -> Command {
        self.command(built("terraform-provider-inferadb"))
    }
}

impl Drop for Laptop {
    fn drop(&mut self) {
        if !std::thread::panicking() || std::env::var_os("KEEP").is_none() {
            return;
        }
        let variables: String = self
            .variables
            .iter()
            .map(|(name, value)| format!(" '{name}={value}'"))
            .collect();
        let folder = self.path("").display().to_string();
        self.install(
            "enter",
            &format!("cd {folder} && exec env -i{variables} bash \"$@\""),
        );
        let script = self.home().join("bin/enter");
        let _ = writeln!(
            std::io::stderr(),
            "Run {} for a shell. Delete it to end the test.",
            script.display()
        );
        while script.exists() {
            std::thread::sleep(Duration::from_secs(1));
        }
    }
}

pub(super) fn config() -> SandboxConfig {
    let mut config = SandboxConfig::default();
    config.aws.regions = [
        "us-east-1",
        "us-east-2",
        "us-west-2",
        "eu-central-1",
        "eu-west-1",
    ]
    .map(str::to_owned)
    .into();
    config.aws.dns_zones.clear();
    config
}

fn owned((name, value): (&str, &str)) -> (String, String) {
    (name.to_owned(), value.to_owned())
}
