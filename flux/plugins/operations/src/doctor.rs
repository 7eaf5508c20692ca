//! What `flux inferadb doctor` also checks in a repository with environments.

use std::path::Path;

use clap::ValueEnum as _;
use inferadb_environment::Environment;
use inferadb_fleet::ExtraCheck;
use inferadb_terminal::error::Error;

use crate::clients::releases;
use crate::clients::variables;
use crate::phases::Phase;
use crate::phases::prerequisites::{missing_programs, provider, terraform};

/// The programs that `doctor` checks in every repository.
const OF_OFFLINE_COMMANDS: [&str; 3] = ["flux", "git", "helm"];

/// Describes Terraform and the provider, and says what keeps an environment from being deployed.
pub fn check_programs(repository: &Path) -> Vec<ExtraCheck> {
    let names = Environment::names(repository);
    if names.as_ref().is_ok_and(Vec::is_empty) {
        return Vec::new();
    }
    let programs = match tokio::runtime::Builder::new_current_thread()
        .enable_all()
        .build()
    {
        Ok(runtime) => vec![runtime.block_on(terraform()), runtime.block_on(provider())],
        Err(error) => vec![Err(Error::new(format!("cannot check Terraform: {error}")))],
    };
    // Only warnings: the offline commands work without these programs.
    let warning = |error: Error| ExtraCheck::Warning(error.to_string());
    let mut checks: Vec<ExtraCheck> = programs
        .into_iter()
        .map(|result| result.map_or_else(warning, ExtraCheck::Found))
        .collect();
    for name in names.unwrap_or_default() {
        // `validate` reports a file that cannot be read.
        let environment = Environment::open(repository, &name).ok();
        let programs = environment
            .iter()
            .flat_map(|it| missing_programs(it, Phase::value_variants()))
            .filter(|(program, _)| !OF_OFFLINE_COMMANDS.contains(program));
        checks.extend(programs.map(|(_, error)| warning(error.context(&name))));
        let regions = environment.iter().flat_map(Environment::regions);
        let clouds: Vec<_> = regions.map(|region| region.cloud).collect();
        let mut teams = environment.iter();
        let team = teams.find_map(|it| it.settings().digitalocean_team.as_deref());
        let results = [
            releases::check_installed(repository, &name),
            variables::check(&clouds, team),
        ];
        let errors = results.into_iter().filter_map(Result::err);
        checks.extend(errors.map(|error| ExtraCheck::Problem(error.context(&name).to_string())));
    }
    checks
}
