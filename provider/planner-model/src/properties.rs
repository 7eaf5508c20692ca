//! What always holds. These checks look at the world, never at the planner's observation or
//! prediction.

use planner::{Action, Issuer, Trust, Warning};

use crate::config::{Config, Pool, Zone, supported_kubernetes};
use crate::machine::{Id, Machine, Member, Operation, Status};
use crate::observe::Provider;
use crate::world::World;

/// A promise of the planner.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Property {
    /// No step costs etcd its quorum or stops the last API server, except as announced for a sole
    /// control-plane node.
    Quorum,
    /// A machine that has left etcd never stays, and no healthy member is removed in its favor.
    Membership,
    /// A replacement keeps its zone while that is listed. A new node goes to the zone with the
    /// fewest.
    Placement,
    /// A claimed volume keeps a node on which its pod can run, unless the user accepts its loss.
    Volumes,
    /// As many workers take pods and traffic as both the old and the new size promise. Only for a
    /// node that comes back, `max_unavailable` of them may be missing.
    Capacity,
    /// A node leaves its load balancer before it stops.
    Traffic,
    /// Pods leave a node by eviction, never because of a new taint, and avoid workers that go.
    Evictions,
    /// While a health check of the user fails, no named node in service is drained.
    Health,
    /// Nothing leaves a held pool for good before its holder has emptied it, and a pool's announced
    /// size never counts a node that is still to come.
    Holds,
    /// No workload keeps a missing node from being created.
    Progress,
    /// A plan names what will block it, and its apply destroys nothing until then.
    Foresight,
    /// Nothing waits for, starts or upgrades a machine that has to go, unless etcd needs it.
    NoWaste,
    /// The versions of Talos and of Kubernetes' components always support each other.
    Skew,
    /// Until a step begins that is marked as irreversible, the previous configuration can be
    /// restored.
    Revert,
    /// Nodes accept each other's certificates and tokens, and use no key that a kill would lose.
    /// Revoked CAs stay revoked, or the plan says that they are back.
    Credentials,
    /// Network settings become permanent only if a new connection has reached the node with them.
    Access,
    /// A snapshot precedes risks to etcd. A cluster that was never in service takes none.
    Snapshots,
    /// An apply disrupts only what its plan showed, and needs no second plan unless something
    /// unforeseen happens.
    Approval,
    /// Every valid configuration converges, or is refused with a way out.
    Convergence,
    /// After an apply, the cluster equals its configuration with nothing left over, or the plan
    /// warns of each difference.
    Completeness,
}

/// A broken promise, and how it is broken.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Violation(pub Property, pub &'static str);

impl Property {
    pub(crate) fn forbids(self, happens: bool, what: &'static str) -> Result<(), Violation> {
        if happens {
            Err(Violation(self, what))
        } else {
            Ok(())
        }
    }
}

/// Checks an operation in a running cluster. `may_interrupt` allows it to stop etcd and the API for
/// a while.
pub(crate) fn check_operation(
    [before, after]: [&World; 2],
    config: &Config,
    (operation, id): (Operation, Option<Id>),
    may_interrupt: bool,
) -> Result<(), Violation> {
    let breaks = |holds: fn(&World) -> bool| !holds(after) && holds(before);
    let is_announced = may_interrupt && operation != Operation::Terminate;
    Property::Quorum.forbids(
        breaks(World::has_quorum) && !is_announced,
        "etcd loses its quorum",
    )?;
    Property::Quorum.forbids(
        breaks(World::api_responds) && !is_announced,
        "the last API server stops",
    )?;
    Property::Skew.forbids(
        breaks(has_supported_skew),
        "components of Kubernetes are too far apart",
    )?;
    Property::Credentials.forbids(
        breaks(has_mutual_trust),
        "a node refuses another one's certificates",
    )?;
    Property::Credentials.forbids(
        config.integration && breaks(accepts_tokens),
        "an API server refuses another one's tokens",
    )?;

    Property::Revert.forbids(
        operation == Operation::GrowDisk && !after.is_committed,
        "a disk grows in an unmarked step",
    )?;
    let Some(new) = id.and_then(|id| after.machine(id)) else {
        return Ok(());
    };
    let old = before.machine(new.id);
    let is_supported = |it: &Machine| {
        it.config
            .versions
            .iter()
            .flatten()
            .all(|minor| supported_kubernetes(it.image.talos).contains(minor))
    };
    Property::Skew.forbids(
        !is_supported(new) && old.is_none_or(is_supported),
        "Talos does not support the node's Kubernetes",
    )?;
    Property::Skew.forbids(
        new.config.needs_talos > new.image.talos && old.is_none_or(|old| old.config != new.config),
        "Talos does not accept the machine config",
    )?;
    let ca = new.config.cas.issuing;
    let is_stored = ca <= after.ca.0 || after.any(|it| it.is_control_plane() && it.stored_ca == ca);
    Property::Credentials.forbids(!is_stored, "a node uses a CA that no user data stores")?;
    let Some(old) = old else { return Ok(()) };
    Property::Skew.forbids(
        new.image.talos > old.image.talos + 1,
        "Talos skips a minor version",
    )?;
    Property::Revert.forbids(
        new.image.talos > old.image.talos.max(config.talos_of(new.id.pool)),
        "a node boots a reverted installation",
    )?;
    let is_downgrade = new.config.api_server() < old.config.api_server()
        && after.oldest_api_server() < before.oldest_api_server();
    Property::Skew.forbids(
        is_downgrade,
        "Kubernetes is downgraded after all API servers were upgraded",
    )?;
    let has_useless_twin =
        before.any(|it| it.id.place() == old.id.place() && it.member == Member::Left);
    Property::Membership.forbids(
        old.votes() && new.member == Member::Left && has_useless_twin,
        "a member leaves for a machine that has left",
    )
}

pub(crate) fn check_capacity(
    [before, after]: [&World; 2],
    config: &Config,
    operation: Operation,
) -> Result<(), Violation> {
    // No plan can know that a patch is bad before it has broken one node.
    let is_first_victim = operation == Operation::Configure
        && before.had_fault
        && !before.any(|it| it.config.defect.is_some() && it.is_up());
    for (promised, needs_target) in after.promised.into_iter().zip([false, true]) {
        let serving = |world: &World| {
            let is_useful = |it: &Machine| {
                if needs_target {
                    it.serves() && it.is_target
                } else {
                    it.takes_pods()
                }
            };
            world.count(|it| it.id.pool.is_main() && is_useful(it))
        };
        let is_short = serving(after) < serving(before)
            && serving(after) + usize::from(config.batch) < promised;
        let what = if needs_target {
            "too few ingress targets serve"
        } else {
            "too few workers serve"
        };
        Property::Capacity.forbids(is_short && !is_first_victim, what)?;
    }
    Ok(())
}

/// Returns whether something holds for each pair of a running API server's config and a ready
/// node's config.
fn holds_for_pairs(world: &World, holds: impl Fn(&Machine, &Machine) -> bool) -> bool {
    let nodes = || {
        world
            .machines
            .iter()
            .filter(|machine| machine.is_ready() && machine.member != Member::Left)
    };
    nodes()
        .filter(|machine| machine.votes())
        .all(|server| nodes().all(|node| holds(server, node)))
}

/// Kubernetes' version skew policy.
fn has_supported_skew(world: &World) -> bool {
    holds_for_pairs(world, |server, node| {
        let server = server.config.api_server().unwrap_or(0);
        let mut limits =
            node.config
                .versions
                .into_iter()
                .zip([(1, 1), (1, 0), (1, 0), (3, 0), (3, 0)]);
        limits.all(|(minor, (older, newer))| {
            minor.is_none_or(|minor| minor + older >= server && minor <= server + newer)
        })
    })
}

fn has_mutual_trust(world: &World) -> bool {
    holds_for_pairs(world, |a, b| {
        a.config.cas.accepts(b.config.cas.issuing) && b.config.cas.accepts(a.config.cas.issuing)
    })
}

fn accepts_tokens(world: &World) -> bool {
    holds_for_pairs(world, |a, b| {
        !b.votes() || (a.config.issuer, b.config.issuer) != (Issuer::Current, Issuer::Previous)
    })
}

/// Checks that an action is safe and worth its time. `world` is what the planner had to decide on.
pub(crate) fn check_action(
    world: &World,
    config: &Config,
    action: Action,
    machine: &Machine,
) -> Result<(), Violation> {
    let stores_config = matches!(
        action,
        Action::Configure(_) | Action::SetVersion(_) | Action::SetTrust | Action::SetIssuer(_)
    );
    Property::Access.forbids(
        stores_config && machine.network_before_trial.is_some(),
        "a step confirms the network settings of an interrupted trial",
    )?;
    let is_needed = match action {
        Action::Remove(_)
        | Action::Discard
        | Action::RepelPods(true)
        | Action::SetTrust
        | Action::SetIssuer(_) => true,
        Action::SetVersion(_) => machine.is_control_plane(),
        Action::Start | Action::Contact | Action::Verify | Action::Configure(_) => {
            machine.is_control_plane() && !world.api_responds()
        }
        _ => false,
    };
    Property::NoWaste.forbids(
        machine.is_obsolete(config) && !is_needed,
        "a step is spent on a machine that has to go",
    )?;
    let attracts_pods = |it: &Machine| {
        !it.is_control_plane() && it.is_obsolete(config) && it.takes_pods() && !it.repels_pods
    };
    let evicts = (action.drains() || action.deletes())
        && machine.takes_pods()
        && !machine.is_control_plane();
    Property::Evictions.forbids(
        evicts
            && world.applied.is_some()
            && world.api_responds()
            && world.named().any(attracts_pods),
        "evicted pods can land on a worker that goes",
    )
}

/// Checks the zones after an undisturbed apply. `placed` are the zones of the nodes that had none
/// to keep.
pub(crate) fn check_zones(
    after: &World,
    config: &Config,
    placed: &[(Pool, Zone)],
) -> Result<(), Violation> {
    for &(pool, zone) in placed {
        let count = |zone| after.count(|machine| machine.id.pool == pool && machine.zone == zone);
        let is_crowded = config
            .nodes(pool)
            .zones
            .chars()
            .any(|other| count(other) + 1 < count(zone));
        Property::Placement.forbids(is_crowded, "a new node is not in the zone with the fewest")?;
    }
    Ok(())
}

/// Checks the world for which the plan is empty.
pub(crate) fn check_result(
    world: &World,
    provider: &Provider,
    warnings: &[Warning],
) -> Result<(), Violation> {
    let config = &provider.config;
    let forbid = |happens, what| Property::Completeness.forbids(happens, what);
    for machine in world.named() {
        let node = machine.id.node();
        forbid(
            machine.is_obsolete(config) && machine.member != Member::Left,
            "an outdated or surplus machine stays",
        )?;
        if warnings.iter().any(
            |it| matches!(it, Warning::Down(name) | Warning::NotRepaired(_, name) if *name == node),
        ) {
            continue;
        }
        Property::Membership.forbids(
            machine.is_control_plane() && !machine.votes(),
            "a machine stays that does not vote",
        )?;
        let mut specified = provider.template(machine.id.pool, Trust::New);
        if warnings
            .iter()
            .any(|warning| matches!(warning, Warning::NewerTalos(name, _) if *name == node))
        {
            specified.image.talos = machine.image.talos;
        }
        forbid(
            machine.image != specified.image || machine.next_boot.is_some(),
            "a node has another installation",
        )?;
        forbid(
            machine.config != specified.config,
            "a node has another machine config",
        )?;
        forbid(
            machine.stored_ca != provider.new_ca,
            "user data has the old CAs",
        )?;
        forbid(machine.partition < config.disk, "a disk is too small")?;
        forbid(
            machine.is_target != (config.ingress && !machine.is_control_plane()),
            "the ingress targets differ",
        )?;
        if world.api_responds() {
            forbid(!machine.serves(), "a node does not serve")?;
            forbid(
                machine.repels_pods && !world.is_etcd_full,
                "pods avoid a node that stays",
            )?;
            forbid(machine.labels != config.labels, "a node has other labels")?;
            forbid(
                config.integration && !machine.has_provider_id,
                "a node is not initialized",
            )?;
        }
    }
    for pool in Pool::ALL {
        let has_one = |index| world.count(|machine| machine.id.place() == (pool, index)) == 1;
        forbid(
            !(0..config.nodes(pool).count).all(has_one),
            "a node has no machine, or two",
        )?;
        let template = provider.template(pool, Trust::New);
        for zone in "abc".chars() {
            let group = world
                .groups
                .iter()
                .find(|group| (group.pool, group.zone) == (pool, zone));
            let specified = config
                .limits(pool, zone)
                .map(|limits| (limits, template, config.ingress));
            forbid(
                group.map(|group| (group.limits, group.template, group.is_target)) != specified,
                "a group differs",
            )?;
            forbid(
                group.is_some_and(|it| !(it.limits.min..=it.limits.max).contains(&it.size)),
                "a group exceeds its limits",
            )?;
        }
        let is_outdated = |it: &Machine| {
            it.id.pool == pool && !it.id.is_named() && (it.is_detached || it.template() != template)
        };
        forbid(
            world.any(is_outdated),
            "an outdated or detached node of a group stays",
        )?;
    }
    forbid(
        world.any(|machine| machine.status == Status::Stopped),
        "a machine stays stopped",
    )?;
    if !world.api_responds() {
        return forbid(warnings.is_empty(), "the API is down without a warning");
    }
    forbid(
        config.holder.is_some() && !world.is_etcd_full && !world.board.announces_only(config),
        "the announcement differs",
    )?;
    forbid(
        world.lost_voters + world.lost_learners > 0,
        "etcd has members without a machine",
    )?;
    forbid(
        world.lost_nodes > 0 || world.has_restored_objects,
        "Node objects are left over",
    )?;
    forbid(
        world.manifests != config.kubernetes,
        "kube-proxy has another version",
    )?;
    forbid(
        world.addon_patch != Some(config.addon_patch)
            && !world.has_missed_addon_mark
            && !world.is_etcd_full,
        "kube-proxy has other settings",
    )?;
    Property::Credentials.forbids(
        world.ca_of_snapshot != provider.new_ca,
        "the newest snapshot has the revoked CAs",
    )?;
    forbid(
        world.ca_of_pods != provider.new_ca,
        "system pods know only the old CA",
    )
}
