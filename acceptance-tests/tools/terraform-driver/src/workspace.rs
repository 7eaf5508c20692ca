//! Directories with a configuration, and the commands in them.

use std::fs;
use std::path::{Path, PathBuf};
use std::time::Duration;

use sandbox_core::cli_config;
use serde_json::Value as Json;
use tempfile::TempDir;
use tokio::process::Command;

use crate::{Error, Outcome, Result, Run, Tool};

/// Default timeout of commands. It only ends those that hang, so it has room for a busy machine.
pub const LIMIT: Duration = Duration::from_mins(5);

/// How Terraform gets the provider.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Install {
    /// Not at all. Only built-in providers are available.
    Nothing,
    /// From a development override, without `init`.
    Override,
    /// From a filesystem mirror, with `init`.
    Mirror,
}

/// A temporary directory with a configuration.
pub struct Workspace {
    tool: Tool,
    folder: TempDir,
    cli_config: PathBuf,
    environment: Vec<(String, String)>,
    limit: Duration,
}

impl Workspace {
    /// Creates an empty directory. Its commands only inherit `PATH`, and get `environment`.
    pub fn new(tool: Tool, install: Install, environment: Vec<(String, String)>) -> Result<Self> {
        let folder = tempfile::Builder::new()
            .prefix("inferadb-")
            .tempdir()
            .map_err(Error::io("make a work folder"))?;
        let cli_config = match install {
            Install::Nothing => cli_config::without_providers(folder.path())?,
            Install::Override => cli_config::dev_overrides(folder.path())?,
            Install::Mirror => cli_config::filesystem_mirror(folder.path())?,
        };
        let this = Self {
            tool,
            folder,
            cli_config,
            environment,
            limit: LIMIT,
        };
        fs::create_dir_all(this.path()).map_err(Error::io("make a work folder"))?;
        Ok(this)
    }

    /// Returns the path of the configuration.
    pub fn path(&self) -> PathBuf {
        self.folder.path().join("environment")
    }

    /// Returns the program.
    pub fn tool(&self) -> &Tool {
        &self.tool
    }

    /// Returns the environment variables that other shells need to run the same commands.
    pub fn exports(&self) -> Vec<(String, String)> {
        let mut exports = self.environment.clone();
        exports.push((
            "TF_CLI_CONFIG_FILE".to_owned(),
            self.cli_config.display().to_string(),
        ));
        exports
    }

    /// Changes the timeout of commands.
    pub fn allow(&mut self, limit: Duration) {
        self.limit = limit;
    }

    /// Returns the timeout of commands.
    pub fn limit(&self) -> Duration {
        self.limit
    }

    /// Sets an environment variable for later commands.
    pub fn set(&mut self, name: &str, value: impl Into<String>) {
        self.unset(name);
        self.environment.push((name.to_owned(), value.into()));
    }

    /// Removes an environment variable for later commands.
    pub fn unset(&mut self, name: &str) {
        self.environment.retain(|(other, _)| other != name);
    }

    /// Makes later commands run the provider in another folder, such as that of an earlier commit.
    pub fn use_provider_in(&mut self, programs: &Path) -> Result<()> {
        const FILE: &str = "other-provider.tfrc";
        let (address, folder) = (cli_config::ADDRESS, programs.display());
        let overrides = format!("dev_overrides {{\n\"{address}\" = \"{folder}\"\n}}");
        self.write(
            FILE,
            &format!("provider_installation {{\n{overrides}\n}}\n"),
        )?;
        let file = self.path().join(FILE);
        self.set("TF_CLI_CONFIG_FILE", file.display().to_string());
        Ok(())
    }

    /// Undoes [`Self::use_provider_in`].
    pub fn use_todays_provider(&mut self) {
        self.unset("TF_CLI_CONFIG_FILE");
    }

    /// Writes a file of the configuration.
    pub fn write(&self, name: &str, text: &str) -> Result<()> {
        fs::write(self.path().join(name), text).map_err(Error::io(format!("write `{name}`")))
    }

    /// Copies all files in a folder into the configuration.
    pub fn copy_from(&self, folder: &Path) -> Result<()> {
        let tried = || format!("copy `{}`", folder.display());
        for entry in fs::read_dir(folder).map_err(Error::io(tried()))? {
            let entry = entry.map_err(Error::io(tried()))?;
            if entry.path().is_file() {
                fs::copy(entry.path(), self.path().join(entry.file_name()))
                    .map_err(Error::io(tried()))?;
            }
        }
        Ok(())
    }

    /// Creates another directory with the same configuration, but without state.
    pub fn copy(&self) -> Result<Self> {
        let mut other = Self::new(
            self.tool.clone(),
            Install::Override,
            self.environment.clone(),
        )?;
        other.allow(self.limit);
        for entry in fs::read_dir(self.path()).map_err(Error::io("read the work folder"))? {
            let entry = entry.map_err(Error::io("read the work folder"))?;
            if entry
                .path()
                .extension()
                .is_some_and(|extension| extension == "tf" || extension == "tfvars")
            {
                fs::copy(entry.path(), other.path().join(entry.file_name()))
                    .map_err(Error::io("copy the configuration"))?;
            }
        }
        Ok(other)
    }

    /// Starts a command.
    pub fn start(&self, arguments: &[&str]) -> Result<Run> {
        self.start_program(&self.tool.program, arguments)
    }

    /// Starts another program in the directory, with the same environment variables.
    pub fn start_program(&self, program: &Path, arguments: &[&str]) -> Result<Run> {
        let mut command = self.command(program);
        command.args(arguments);
        let name = program.file_name().unwrap_or_default().to_string_lossy();
        Run::start(command, format!("{name} {}", arguments.join(" ")))
    }

    /// Prepares a program with the folder and the environment of this workspace.
    pub fn command(&self, program: &Path) -> Command {
        let mut command = Command::new(program);
        command
            .current_dir(self.path())
            .env_clear()
            .env("PATH", std::env::var_os("PATH").unwrap_or_default())
            .env("TMPDIR", std::env::temp_dir())
            // Excludes credentials, the plugin cache and settings of the user.
            .env("HOME", self.folder.path())
            .env("TF_CLI_CONFIG_FILE", &self.cli_config)
            .env("TF_IN_AUTOMATION", "1")
            .env("TF_INPUT", "0")
            .env("CHECKPOINT_DISABLE", "1")
            // Commands are short: collect garbage only if memory gets scarce.
            .env("GOGC", "off")
            .env("GOMEMLIMIT", "512MiB")
            .env("AWS_EC2_METADATA_DISABLED", "true")
            .envs(self.environment.iter().map(|(name, value)| (name, value)));
        command
    }

    /// Runs a command.
    pub async fn run(&self, arguments: &[&str]) -> Result<Outcome> {
        self.start(arguments)?.finish(self.limit).await
    }

    /// Runs `init`, which workspaces with a mirror need.
    pub async fn init(&self) -> Result<Outcome> {
        self.run(&["init", "-no-color"]).await
    }

    /// Runs `plan` and saves the plan. Exits with 0 (no changes), 2 (changes) or 1 (error).
    pub async fn plan(&self) -> Result<Outcome> {
        self.run(&["plan", "-json", "-detailed-exitcode", "-out=plan"])
            .await
    }

    /// Runs `apply` with the plan that [`Workspace::plan`] saved.
    pub async fn apply_plan(&self) -> Result<Outcome> {
        self.run(&["apply", "-json", "plan"]).await
    }

    /// Runs `apply` without a saved plan.
    pub async fn apply(&self) -> Result<Outcome> {
        self.run(&["apply", "-json", "-auto-approve"]).await
    }

    /// Runs `destroy`.
    pub async fn destroy(&self) -> Result<Outcome> {
        self.run(&["destroy", "-json", "-auto-approve"]).await
    }

    /// Returns the saved plan in the format of `show -json`.
    pub async fn show_plan(&self) -> Result<Json> {
        self.json(&["show", "-json", "plan"]).await
    }

    /// Returns the state in the format of `show -json`.
    pub async fn show_state(&self) -> Result<Json> {
        self.json(&["show", "-json"]).await
    }

    /// Returns the attributes of a resource of the root module in the state, or `Null` if it does
    /// not exist.
    ///
    /// Reads the state file, because `show` would start the provider. Values of dynamic types are
    /// objects with `type` and `value`.
    pub async fn attributes(&self, address: &str) -> Result<Json> {
        let text = match tokio::fs::read_to_string(self.path().join("terraform.tfstate")).await {
            Err(error) if error.kind() == std::io::ErrorKind::NotFound => return Ok(Json::Null),
            text => text.map_err(Error::io("read the state"))?,
        };
        let Ok(state) = serde_json::from_str::<Json>(&text) else {
            return Err(Error::NoJson {
                command: "terraform.tfstate".to_owned(),
                text,
            });
        };
        let (mode, address) = address
            .strip_prefix("data.")
            .map_or(("managed", address), |address| ("data", address));
        let (kind, name) = address.split_once('.').unwrap_or_default();
        let mut resources = state["resources"].as_array().into_iter().flatten();
        let resource = resources.find(|it| {
            it["module"].is_null() && it["mode"] == mode && it["type"] == kind && it["name"] == name
        });
        let mut instances = resource
            .and_then(|resource| resource["instances"].as_array())
            .into_iter()
            .flatten();
        Ok(instances
            .find(|instance| instance["deposed"].is_null())
            .map_or(Json::Null, |instance| instance["attributes"].clone()))
    }

    /// Returns the value of an output as text.
    pub async fn output(&self, name: &str) -> Result<String> {
        Ok(self
            .run(&["output", "-raw", name])
            .await?
            .stdout
            .trim_end()
            .to_owned())
    }

    async fn json(&self, arguments: &[&str]) -> Result<Json> {
        let outcome = self.run(arguments).await?;
        serde_json::from_str(outcome.stdout.trim()).map_err(|_| Error::NoJson {
            command: outcome.command.clone(),
            text: format!("{}{}", outcome.stdout, outcome.stderr),
        })
    }
}
