//! What goes wrong without an apply's doing.

use std::fmt;

use crate::config::Zone;
use crate::machine::{Id, Member, Status};
use crate::world::World;

/// A fault. It lasts until an apply or the user ends it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Fault {
    /// The machine runs, but never responds.
    Dies(Id),
    /// The machine is stopped.
    Stops(Id),
    /// The machine is terminated.
    Vanishes(Id),
    /// All machines of the zone die, and it has no capacity.
    LostZone(Zone),
    /// No machine can be created or started.
    NoCapacity,
    /// No drain of a worker ends, and no plan can see why.
    BlockedDrains,
    /// A user cordons the worker.
    Cordoned(Id),
    /// The machine returns to the CAs of its user data.
    Reset(Id),
    /// etcd raises the alarm NOSPACE.
    EtcdFull,
    /// The member of etcd has joined again, and Talos has not promoted it.
    Stranded(Id),
}

impl Fault {
    pub(crate) fn all(world: &World) -> Vec<Self> {
        let running = world
            .named()
            .filter(|machine| matches!(machine.status, Status::Up | Status::Booting));
        let of_machines = running.flat_map(|machine| {
            [Self::Dies, Self::Stops, Self::Vanishes].map(|fault| fault(machine.id))
        });
        // The changes of zones give up the first one, and keep the second.
        let zones = ['a', 'b']
            .into_iter()
            .filter(|_| world.lost_zone.is_none())
            .map(Self::LostZone);
        let serving = || {
            world
                .named()
                .filter(|it| it.serves() && world.applied.is_some())
        };
        let workers = serving().filter(|it| !it.is_control_plane());
        let rotated = serving().filter(|it| it.stored_accepted_ca < world.ca.0);
        // Other faults strand only new machines, and those have no pod.
        let with_pod = serving().filter(|it| it.votes() && it.pod.is_some() && world.voters() > 1);
        of_machines
            .chain(zones)
            .chain(workers.map(|it| Self::Cordoned(it.id)))
            .chain(rotated.map(|it| Self::Reset(it.id)))
            .chain(with_pod.map(|it| Self::Stranded(it.id)))
            .chain(world.applied.map(|_| Self::EtcdFull))
            .chain([Self::NoCapacity, Self::BlockedDrains])
            .collect()
    }

    /// Returns the world with this fault.
    pub fn strike(self, world: &World) -> World {
        let mut world = World {
            had_fault: true,
            ..world.clone()
        };
        match self {
            Self::Dies(id) => world.update(id, |machine| machine.go_down(Status::Dead)),
            Self::Stops(id) => world.update(id, |machine| machine.go_down(Status::Stopped)),
            Self::Vanishes(id) => world.terminate(id),
            Self::LostZone(zone) => {
                world.lost_zone = Some(zone);
                // Groups terminate their dead machines.
                world.machines.retain(|machine| {
                    machine.zone != zone || machine.id.is_named() || machine.is_detached
                });
                world
                    .machines
                    .iter_mut()
                    .filter(|machine| machine.zone == zone)
                    .for_each(|it| it.go_down(Status::Dead));
            }
            Self::NoCapacity => world.lacks_capacity = true,
            Self::BlockedDrains => world.blocks_drains = true,
            Self::Cordoned(id) => world.update(id, |it| it.is_cordoned_by_user = true),
            Self::Reset(id) => {
                world.update(id, |it| it.config.cas.accepted = it.stored_accepted_ca);
            }
            Self::EtcdFull => world.is_etcd_full = true,
            Self::Stranded(id) => world.update(id, |it| it.member = Member::Stranded),
        }
        world
    }
}

impl fmt::Display for Fault {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Dies(id) => write!(formatter, "{id} dies"),
            Self::Stops(id) => write!(formatter, "{id} stops"),
            Self::Vanishes(id) => write!(formatter, "{id} vanishes"),
            Self::LostZone(zone) => write!(formatter, "zone {zone} is lost"),
            Self::NoCapacity => formatter.write_str("the cloud runs out of capacity"),
            Self::BlockedDrains => formatter.write_str("drains are blocked"),
            Self::Cordoned(id) => write!(formatter, "a user cordons {id}"),
            Self::Reset(id) => write!(formatter, "a user resets {id}"),
            Self::EtcdFull => formatter.write_str("etcd runs out of space"),
            Self::Stranded(id) => write!(formatter, "{id} becomes a stranded learner"),
        }
    }
}
