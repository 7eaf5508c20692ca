//! The rules of `validate` that are about InferaDB's environments.

mod active_regions;
mod generated_files;

use inferadb_fleet::checks::Rule;

/// The rules that `validate` checks besides those for any Flux repository.
pub static RULES: &[Rule] = &[
    Rule {
        id: "active-region",
        requirement: "At most one cluster of an environment has `DATABASE_ROLE: active` in its \
             `cluster-settings`",
        is_strict: false,
        check: active_regions::find_conflicts,
    },
    Rule {
        id: "generated",
        requirement: "Files that `flux inferadb init` generates match `environments/ENVIRONMENT.yaml`",
        is_strict: false,
        check: generated_files::find_stale,
    },
];
