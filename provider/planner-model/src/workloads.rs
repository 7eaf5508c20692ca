//! What pods and their users can rely on. Like `properties`, these checks look only at the world
//! and at what a plan says.

use planner::{Plan, Warning};

use crate::config::{Config, Pool};
use crate::machine::{Machine, Operation};
use crate::properties::{Property, Violation};
use crate::world::World;

/// Checks an operation on a machine of a running cluster. `old` is the machine before it.
pub(crate) fn check_disruption(
    after: &World,
    config: &Config,
    operation: Operation,
    old: &Machine,
) -> Result<(), Violation> {
    let is_deleted = operation == Operation::Terminate;
    Property::Traffic.forbids(
        (is_deleted || operation == Operation::Reboot) && old.is_target,
        "a node stops while the load balancer sends it connections",
    )?;
    let is_tainted = after
        .machine(old.id)
        .is_some_and(|new| old.config.evicts_pods_with(&new.config));
    Property::Evictions.forbids(
        is_tainted && old.takes_pods(),
        "a taint deletes pods regardless of their budgets",
    )?;
    let loses_data =
        old.has_local_volume() && !after.machine(old.id).is_some_and(Machine::has_local_volume);
    Property::Volumes.forbids(
        loses_data && !config.accepts_volume_loss,
        "a local volume is deleted",
    )?;
    Property::Revert.forbids(
        loses_data && !after.is_committed,
        "an unmarked step deletes data",
    )
}

/// Checks the drain of a worker that was taking pods.
pub(crate) fn check_drain(
    after: &World,
    config: &Config,
    drained: &Machine,
) -> Result<(), Violation> {
    let id = drained.id;
    let never_returns =
        id.is_named() && id.pool.is_main() && id.index >= config.nodes(id.pool).count;
    // The autoscaler makes up for lost nodes, if it needs them.
    let is_size_open = config.autoscales && after.had_fault;
    let remaining = after.count(|it| it.id.pool.is_main() && it.takes_pods());
    Property::Capacity.forbids(
        never_returns && !is_size_open && remaining < after.promised[0],
        "a worker goes for good while too few others take pods",
    )
}

/// Checks the world in which a workload has stopped an apply.
pub(crate) fn check_blocked(world: &World, config: &Config) -> Result<(), Violation> {
    Property::Progress.forbids(
        config.pools().any(|pool| lacks_node(world, config, pool)),
        "a missing node waits behind an eviction",
    )
}

/// Returns whether a configured node of a pool has no machine.
pub(crate) fn lacks_node(world: &World, config: &Config, pool: Pool) -> bool {
    (0..config.nodes(pool).count).any(|index| !world.any(|it| it.id.place() == (pool, index)))
}

/// Checks an apply that has stopped at a budget which blocked from the start.
pub(crate) fn check_foreseen([before, after]: [&World; 2], shown: &Plan) -> Result<(), Violation> {
    let is_named = shown
        .warnings
        .iter()
        .any(|it| matches!(it, Warning::BlockingBudget(_)));
    Property::Foresight.forbids(!is_named, "the plan does not name a budget that blocks")?;
    // A missing member joins anyway, with the new version of Talos.
    let adds_members = after.count(Machine::is_control_plane)
        > before.count(Machine::is_control_plane)
        && !after.any(|it| it.stored_ca > before.ca.0);
    Property::Foresight.forbids(
        after.is_committed && !before.is_committed && !adds_members,
        "an apply that is known to fail passes its point of no return",
    )?;
    Property::Foresight.forbids(
        before.any(|it| it.serves() && after.machine(it.id).is_none()),
        "an apply that is known to fail deletes a machine",
    )
}

/// Checks the volumes after a complete apply.
pub(crate) fn check_volumes(
    [before, after]: [&World; 2],
    config: &Config,
) -> Result<(), Violation> {
    let is_stranded = |zone| before.has_workers_in(zone) && !after.has_workers_in(zone);
    Property::Volumes.forbids(
        after.volume_zone.is_some_and(is_stranded) && !config.accepts_volume_loss,
        "no node is left for the pod of a volume",
    )
}

/// Checks that a plan names the nodes on which revoked credentials work.
pub(crate) fn check_revocation(world: &World, shown: &Plan) -> Result<(), Violation> {
    let is_hidden = |it: &Machine| {
        it.is_up()
            && it.config.cas.accepted < world.ca.0
            && !shown.warnings.contains(&Warning::RevokedCas(it.id.node()))
    };
    Property::Credentials.forbids(
        world.named().any(is_hidden),
        "a node accepts a revoked CA without a warning",
    )
}
