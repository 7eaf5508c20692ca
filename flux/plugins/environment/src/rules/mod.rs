//! The rules of `validate` and `diff` that are about InferaDB's environments.

mod active_regions;
mod apps;
mod generated_files;
mod monitors;
mod secret_files;

use inferadb_fleet::GuardedSetting;
use inferadb_fleet::checks::Rule;

/// The settings whose change `diff` warns about.
pub static GUARDED_SETTINGS: &[GuardedSetting] = &[GuardedSetting {
    config_maps: &["cluster-state", "cluster-settings"],
    key: "DATABASE_ROLE",
    warning: "A commit moves no data, so this can stop the only region that has the newest. Merge \
              it only if `flux inferadb failover` wrote it. To undo a failover, do not revert it: \
              follow https://github.com/inferadb/deploy/blob/main/docs/runbooks/region-failover.md",
}];

/// The rules that `validate` checks besides those for any Flux repository.
pub static RULES: &[Rule] = &[
    Rule {
        id: "active-region",
        requirement: "At most one cluster of an environment has `DATABASE_ROLE: active` in its \
             `cluster-state`, and each cluster has the layers of its role",
        is_strict: false,
        check: active_regions::find_conflicts,
    },
    Rule {
        id: "app",
        requirement: "The pods of your apps are admitted, and get the requests for their `hosts`",
        is_strict: false,
        check: apps::find_obstacles,
    },
    Rule {
        id: "generated",
        requirement: "Files that `flux inferadb init` generates match `environments/ENVIRONMENT.yaml`",
        is_strict: false,
        check: generated_files::find_stale,
    },
    Rule {
        id: "monitor",
        requirement: "The network policies let the Prometheus of `monitoring` reach each port that a \
             PodMonitor or a ServiceMonitor names",
        is_strict: false,
        check: monitors::find_blocked_ports,
    },
    Rule {
        id: "secret-file",
        requirement: "Each file in `secrets` has only Secrets, and is encrypted for the people and \
             the key that decrypts its folder",
        is_strict: false,
        check: secret_files::find_unfit,
    },
];
