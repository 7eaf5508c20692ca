//! The clusters and changes that the checker starts from.

use planner_model::{Bound, Change, Config, Faults, Pod, Scenario};

pub(crate) type Changes = Vec<Vec<&'static str>>;

pub(crate) const UNDISTURBED: Bound = Bound {
    interruptions: 0,
    faults: Faults::None,
};
pub(crate) const INTERRUPTED: Bound = Bound {
    interruptions: 1,
    faults: Faults::None,
};
pub(crate) const AFTER_A_FAULT: Bound = Bound {
    interruptions: 0,
    faults: Faults::BetweenApplies(1),
};
pub(crate) const AFTER_TWO_FAULTS: Bound = Bound {
    interruptions: 0,
    faults: Faults::BetweenApplies(2),
};

pub(crate) fn servers(control_plane: u8, workers: u8) -> Config {
    Config::new(control_plane, workers)
}

pub(crate) fn containers(control_plane: u8, workers: u8) -> Config {
    Config {
        rebuilds_machines: true,
        ..Config::new(control_plane, workers)
    }
}

pub(crate) fn autoscaling() -> Config {
    Config {
        autoscales: true,
        ..Config::new(1, 3)
    }
}

pub(crate) fn with_pod(pod: Pod, base: Config) -> Config {
    Config {
        pod: Some(pod),
        ..base
    }
}

/// Returns this cluster with each kind of pod that a plan can see.
pub(crate) fn with_pods(base: Config) -> [Config; 3] {
    [Pod::Protected, Pod::LocalVolume, Pod::ZonalVolume].map(|pod| with_pod(pod, base))
}

/// Returns clusters that have to upgrade Kubernetes first, and Talos first.
pub(crate) fn at_version_limits(base: Config) -> [Config; 2] {
    [30, 35].map(|kubernetes| Config { kubernetes, ..base })
}

/// Returns no change, and each single one.
pub(crate) fn singles() -> Changes {
    [Vec::new()]
        .into_iter()
        .chain(Change::ALL.iter().map(|change| vec![change.0]))
        .collect()
}

pub(crate) fn pairs() -> Changes {
    Change::ALL
        .iter()
        .enumerate()
        .flat_map(|(index, b)| Change::ALL[..index].iter().map(|a| vec![a.0, b.0]))
        .collect()
}

/// Returns the entries in which the name of a change contains this text.
pub(crate) fn about(text: &str, mut changes: Changes) -> Changes {
    changes.retain(|names| names.iter().any(|name| name.contains(text)));
    changes
}

pub(crate) fn updates(
    bases: &[Config],
    changes: &[Vec<&'static str>],
    bound: Bound,
) -> Vec<Scenario> {
    let scenario = |base, first: &Vec<_>| Scenario {
        base,
        exists: true,
        first: first.clone(),
        others: Vec::new(),
        bound,
    };
    bases
        .iter()
        .flat_map(|base| changes.iter().map(|first| scenario(*base, first)))
        .collect()
}

pub(crate) fn creations(bound: Bound) -> Vec<Scenario> {
    let bases = [
        servers(3, 2),
        containers(3, 1),
        autoscaling(),
        Config {
            restores: true,
            ..servers(3, 1)
        },
    ];
    bases
        .map(|base| Scenario {
            base,
            exists: false,
            first: Vec::new(),
            others: Vec::new(),
            bound,
        })
        .into()
}

/// Lets later applies have any other change instead.
pub(crate) fn then_any_change(scenarios: Vec<Scenario>) -> Vec<Scenario> {
    scenarios
        .into_iter()
        .map(|scenario| Scenario {
            others: singles().split_off(1),
            ..scenario
        })
        .collect()
}
