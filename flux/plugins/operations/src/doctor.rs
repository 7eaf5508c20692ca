//! What `flux inferadb doctor` also checks in a repository with environments.

use std::path::Path;
use std::time::Duration;

use clap::ValueEnum as _;
use clouds::{ProviderType, encryption};
use inferadb_environment::Environment;
use inferadb_fleet::ExtraCheck;
use inferadb_terminal::error::{Error, ErrorKind, Result};
use inferadb_terminal::process::find_on_path;
use tokio::time::Instant;

use crate::clients::inventory::Fleet;
use crate::clients::provider::Provider;
use crate::clients::releases;
use crate::clients::variables::{self, KEY_ADVICE};
use crate::output::duration::before;
use crate::phases::Phase;
use crate::phases::prerequisites::{missing_programs, provider, terraform};
use crate::secrets::secret_store::GitStore;

/// The programs that `doctor` checks in every repository.
const OF_OFFLINE_COMMANDS: [&str; 3] = ["flux", "git", "helm"];
const KEY_TIMEOUT: Duration = Duration::from_secs(30);

/// Describes Terraform and the provider, and says what keeps an environment from being deployed.
pub fn check_programs(repository: &Path) -> Vec<ExtraCheck> {
    let names = Environment::names(repository);
    if names.as_ref().is_ok_and(Vec::is_empty) {
        return Vec::new();
    }
    let mut builder = tokio::runtime::Builder::new_current_thread();
    let runtime = match builder.enable_all().build() {
        Ok(runtime) => runtime,
        Err(error) => {
            return vec![ExtraCheck::Warning(format!(
                "cannot check Terraform: {error}"
            ))];
        }
    };
    // Only warnings: the offline commands work without these programs.
    let warning = |error: Error| ExtraCheck::Warning(error.to_string());
    let mut checks: Vec<ExtraCheck> = [runtime.block_on(terraform()), runtime.block_on(provider())]
        .into_iter()
        .map(|result| result.map_or_else(warning, ExtraCheck::Found))
        .collect();
    for name in names.unwrap_or_default() {
        let problem = |error: Error| ExtraCheck::Problem(error.context(&name).to_string());
        checks.extend(
            releases::check_installed(repository, &name)
                .err()
                .map(problem),
        );
        // `validate` reports a file that cannot be read.
        let Ok(environment) = Environment::open(repository, &name) else {
            continue;
        };
        let mut programs = missing_programs(&environment, Phase::value_variants());
        programs.retain(|(program, _)| !OF_OFFLINE_COMMANDS.contains(program));
        checks.extend(
            programs
                .into_iter()
                .map(|(_, error)| warning(error.context(&name))),
        );

        let settings = environment.settings();
        if !settings.secret_recipients.is_empty() && find_on_path("sops").is_some() {
            let access = runtime.block_on(GitStore::check_access(&settings.secret_recipients));
            checks.extend(access.err().map(problem));
        }
        let clouds: Vec<_> = settings.regions.iter().map(|region| region.cloud).collect();
        match variables::check(&clouds, settings.digitalocean_team.as_deref()) {
            Err(error) => checks.push(problem(error)),
            Ok(()) if clouds.contains(&ProviderType::DigitalOcean) => {
                let fleet = Fleet::read(repository.to_owned());
                let check = fleet.and_then(|fleet| runtime.block_on(try_key(&fleet, &name)));
                checks.extend(check.unwrap_or_else(|error| {
                    let context = format!("{name}: cannot test the encryption key");
                    Some(warning(error.context(context)))
                }));
            }
            Ok(()) => {}
        }
    }
    checks
}

/// Tests the encryption key with each cluster that needs it. Returns `None` if none exists yet.
async fn try_key(fleet: &Fleet, name: &str) -> Result<Option<ExtraCheck>> {
    let provider = Provider::locate()?;
    let mut clusters = fleet.environment(name)?;
    clusters.retain(|cluster| cluster.provider_type == ProviderType::DigitalOcean);
    let mut check = None;
    for cluster in clusters {
        match before(Instant::now() + KEY_TIMEOUT, provider.kubeconfig(cluster)).await {
            Ok(_) => check = Some(ExtraCheck::Found(format!("the encryption key of {name}"))),
            Err(error) if error.kind() == ErrorKind::MissingCluster => {}
            Err(error) if error.problem().contains(encryption::VARIABLE) => {
                return Ok(Some(ExtraCheck::Problem(format!(
                    "{name}: your encryption key does not decrypt the secrets of {}. {KEY_ADVICE} \
                     Then set `{}`.",
                    cluster.name,
                    encryption::VARIABLE
                ))));
            }
            Err(error) => return Err(error),
        }
    }
    Ok(check)
}
