//! `flux inferadb validate`, on a small repository: `rules` breaks each rule and expects one
//! finding, `reports` tests the output.

mod active_regions;
mod advice;
mod api_server;
mod artifacts;
mod created_objects;
#[cfg(unix)]
mod dropped_files;
mod fixture;
mod flux_kinds;
mod guesses;
mod kinds;
mod manifests;
mod not_checked;
pub(crate) mod order;
mod patches;
mod reports;
mod rules;
mod runtime_failures;
mod settings;
mod signatures;
mod syntax;
mod unknown_variables;
mod working_fleets;

use crate::repo::{Ran, Repo};

/// Runs `validate` with all rules, and with the charts and schemas of the repository.
fn validate(repo: &Repo, options: &[&str]) -> Ran {
    repo.run(
        &[
            &["validate", "--strict"],
            &fixture::OPTIONS[..],
            &[fixture::OTHER_KINDS],
            options,
        ]
        .concat(),
    )
}
