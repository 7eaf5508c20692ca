//! What a user does after an apply that has not succeeded. The user acts only on what the error
//! names.

use planner::Refusal;

use crate::apply::{DISRUPTIONS, EVICTION, RELEASE, SPACE, Stop, VOLUMES};
use crate::config::{Config, Holder, Pod, minor, supported_kubernetes};
use crate::machine::{Machine, Member, Status};
use crate::properties::{Property, Violation};
use crate::world::World;

/// Changes the world or the configuration for the next apply, and says how. `None` if only a
/// restore helps.
pub(crate) fn follow(
    stop: &Stop,
    before: &World,
    world: &mut World,
    config: &mut Config,
) -> Result<Option<&'static str>, Violation> {
    if let Some(remedy) = unblock(stop, world, config) {
        return Ok(Some(remedy));
    }
    let dead_end = |what| Err(Violation(Property::Convergence, what));
    let has_lost_data =
        world.applied.is_some() && world.voters() - world.lost_voters <= world.voters() / 2;
    let is_unprepared = |it: &Machine| {
        it.image.talos < config.patches_need || it.config.has_cloud_provider != config.integration
    };
    // The refresh could not see that a killed apply has given it a bad patch.
    let hides_defect = |it: &Machine| {
        !it.is_up()
            && it.config.defect.is_some()
            && it.checkpoint.config.is_some()
            && world.machine(it.id).is_some_and(Machine::is_up)
    };
    let is_dead_voter =
        |machine: &Machine| machine.member == Member::Voter && machine.status == Status::Dead;
    Ok(Some(match stop {
        Stop::Violated(violation) => return Err(*violation),
        Stop::Refused(Refusal::Endless) => return dead_end("the plan does not end"),
        Stop::Refused(Refusal::Misplaced(_) | Refusal::NeedsReset(_)) => {
            return dead_end("the cloud has no listed machines");
        }
        _ if has_lost_data => return Ok(None),
        Stop::NeedsNewPlan(_) => "the user plans again",
        Stop::Lacks(_) | Stop::Refused(Refusal::LostQuorum { .. })
            if before.named().any(hides_defect) =>
        {
            wait(world)
        }
        Stop::Refused(Refusal::LostQuorum { .. })
            if world.voters() == 1 && config.control_plane.count > 1 =>
        {
            config.control_plane.count = 1;
            "the user resumes the removal of control-plane nodes"
        }
        Stop::Refused(Refusal::LostQuorum { .. }) => {
            return dead_end("the plan asks for a restore, although etcd can recover");
        }
        Stop::Refused(Refusal::KubernetesSkew(_, running)) => {
            config.kubernetes = config.kubernetes.saturating_sub(1).max(minor(running));
            "the user chooses a closer version of Kubernetes"
        }
        Stop::Refused(Refusal::TalosSkew(_, running)) => {
            config.talos = config.talos.clamp(minor(running), minor(running) + 1);
            let supported = supported_kubernetes(config.talos);
            config.kubernetes = config
                .kubernetes
                .clamp(*supported.start(), *supported.end());
            config.patches_need = config.patches_need.min(config.talos);
            "the user chooses a closer version of Talos"
        }
        Stop::Refused(Refusal::RotationWithUpgrade) => {
            config.ca_generation = world.ca.1;
            "the user postpones the rotation"
        }
        Stop::Refused(Refusal::OnlyMember(_) | Refusal::NeededForQuorum(_))
            if config.control_plane.count == 1 =>
        {
            config.control_plane.count = 3;
            "the user adds control-plane nodes"
        }
        Stop::Lacks("capacity" | "the nodes of a group")
            if world.lacks_capacity || world.lost_zone.is_some() =>
        {
            world.lacks_capacity = false;
            world.lost_zone = None;
            "the cloud has capacity again"
        }
        _ if config.has_defect() => {
            config.control_plane.defect = None;
            config.workers.defect = None;
            "the user removes the bad patch"
        }
        Stop::Lacks("a healthy node")
            if world.any(|it| it.config.defect.is_some() && is_unprepared(it)) =>
        {
            config.patches_need = 0;
            config.integration &= world.any(|machine| machine.config.has_cloud_provider);
            "the user removes the bad patch without other changes"
        }
        Stop::Lacks(_) if world.applied.is_none() && world.had_fault => {
            *world = World::default();
            "Terraform destroys the tainted cluster"
        }
        // Without a quorum, the plan cannot tell which of the responding machines are members.
        Stop::Lacks(_)
            if !world.has_quorum()
                && world.any(|it| it.is_control_plane() && it.member != Member::Voter)
                && world.any(is_dead_voter) =>
        {
            world
                .machines
                .iter_mut()
                .filter(|machine| is_dead_voter(machine))
                .for_each(|it| it.status = Status::Booting);
            wait(world);
            "the user repairs the members that do not respond"
        }
        Stop::Refused(Refusal::Unhealthy(nodes)) => {
            let is_named = |machine: &Machine| {
                machine.status == Status::Dead && nodes.contains(&machine.id.node())
            };
            if !world.any(is_named) && *world == world.later() {
                return dead_end(
                    "the plan refuses because of a node that only an apply can repair",
                );
            }
            world
                .machines
                .iter_mut()
                .filter(|machine| is_named(machine))
                .for_each(|it| it.status = Status::Booting);
            wait(world);
            "the user repairs these nodes"
        }
        Stop::Refused(_) => return dead_end("a refusal has no way out"),
        // The plan could not know it yet.
        Stop::Lacks(_) if world.had_fault && (!before.had_fault || *before != before.later()) => {
            wait(world)
        }
        Stop::Lacks("the Talos API") => {
            return Err(Violation(
                Property::NoWaste,
                "the apply waits for a machine that cannot respond",
            ));
        }
        Stop::Lacks(_) => return dead_end("the apply waits for something that cannot happen"),
    }))
}

/// Follows the errors about workloads, cordons and the size of etcd.
fn unblock(stop: &Stop, world: &mut World, config: &mut Config) -> Option<&'static str> {
    Some(match stop {
        Stop::Lacks(EVICTION | DISRUPTIONS) => {
            world.blocks_drains = false;
            for machine in &mut world.machines {
                machine
                    .pod
                    .take_if(|pod| matches!(pod, Pod::Protected | Pod::Stuck | Pod::Degraded));
            }
            "the user allows the eviction"
        }
        Stop::Lacks(RELEASE) => {
            config.holder = Some(Holder::Releases);
            "the user removes the holder's reason"
        }
        Stop::Lacks(VOLUMES) => {
            for machine in &mut world.machines {
                if machine.pod == Some(Pod::UnlistedVolume) {
                    machine.pod = Some(Pod::LocalVolume);
                }
            }
            "the user repairs the list of volumes"
        }
        Stop::Refused(Refusal::StrandedVolumes(_)) => {
            config.accepts_volume_loss = true;
            "the user accepts the loss of the volume"
        }
        Stop::Refused(Refusal::Cordoned(nodes)) => {
            for machine in &mut world.machines {
                machine.is_cordoned_by_user &= !nodes.contains(&machine.id.node());
            }
            "the user uncordons these nodes"
        }
        Stop::Refused(Refusal::EtcdFull) | Stop::Lacks(SPACE) => {
            world.is_etcd_full = false;
            "the user frees space in etcd"
        }
        _ => return None,
    })
}

fn wait(world: &mut World) -> &'static str {
    *world = world.later();
    "ten minutes pass"
}
