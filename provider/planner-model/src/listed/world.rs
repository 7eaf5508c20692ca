//! The machines, the inventory, and what the user has configured.

use std::collections::BTreeSet;

use planner::listed::{
    Answer, DiskRequest, DiskSelector, HardDisk, InstallRequest, InventoryEntry, Signature, Stage,
    WaitingMachine,
};
use planner::{MachineId, NodeName, PoolName};

const SIZE: u64 = 100;
pub(super) const VOLUME: &str = "u-data";

/// The hosts. Each has its number as its UUID, and as its first address.
const HOSTS: usize = 7;
/// It has an empty disk, and one with data.
const SPARE: usize = 4;
/// Its disks have data, and the same serial number.
const WITH_TWINS: usize = 5;
/// Its disks have data, and no serial numbers.
const VIRTUAL: usize = 6;

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(super) enum Content {
    Empty,
    /// In an MBR table, so Talos takes the disk for empty.
    Data,
    Volume,
    Talos,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) struct Host {
    pub(super) address: usize,
    pub(super) is_dead: bool,
    pub(super) disks: [Content; 2],
    /// Whether its second disk has come up as the first device.
    pub(super) has_swapped_disks: bool,
    pub(super) has_config: bool,
    pub(super) is_member: bool,
    pub(super) has_left_etcd: bool,
    pub(super) is_drained: bool,
}

/// An entry of the inventory, with what only the provider's other parts know.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) struct Entry {
    pub(super) node: NodeName,
    pub(super) host: usize,
    pub(super) address: usize,
    pub(super) stage: Stage,
    pub(super) is_verified: bool,
    pub(super) repels_pods: bool,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) struct World {
    pub(super) hosts: Vec<Host>,
    pub(super) entries: Vec<Entry>,
    pub(super) is_finished: bool,
}

/// A `machine` block, with the host and the disk that the user has in mind.
#[derive(Clone, Debug)]
pub(super) struct Block {
    pub(super) node: NodeName,
    pub(super) address: usize,
    pub(super) request: InstallRequest,
    pub(super) host: usize,
    pub(super) disk: usize,
    /// A volume on any disk but the system disk, with the disks that the user gives up for it.
    pub(super) volume: Option<BTreeSet<String>>,
}

#[derive(Clone, Debug)]
pub(super) struct Config {
    pub(super) name: &'static str,
    /// None for a destroy with `wipe_on_destroy`.
    pub(super) blocks: Vec<Block>,
    pub(super) given_up: BTreeSet<String>,
    /// Whether no rule has a reason to refuse it while nothing goes wrong.
    pub(super) is_sound: bool,
}

#[derive(Clone, Copy, Debug)]
pub(super) enum Fault {
    SwapsAddresses(usize, usize),
    Dies(usize),
    /// Somebody wipes its config at the console.
    LosesConfig(usize),
    SwapsDisks(usize),
}

pub(super) fn serial(host: usize, disk: usize) -> Option<String> {
    match host {
        VIRTUAL => None,
        WITH_TWINS => Some("twin".to_owned()),
        _ => Some(format!("{host}-{disk}")),
    }
}

impl Entry {
    pub(super) fn in_inventory(&self) -> InventoryEntry {
        InventoryEntry {
            id: MachineId(format!("{} on {}", self.node, self.host)),
            node: self.node.to_string(),
            uuid: self.host.to_string(),
            stage: self.stage,
        }
    }
}

impl World {
    /// Returns machines in maintenance mode.
    pub(super) fn new() -> Self {
        let host = |number| Host {
            address: number,
            is_dead: false,
            disks: [
                Content::Data,
                if number > SPARE {
                    Content::Data
                } else {
                    Content::Empty
                },
            ],
            has_swapped_disks: false,
            has_config: false,
            is_member: false,
            has_left_etcd: false,
            is_drained: false,
        };
        Self {
            hosts: (0..HOSTS).map(host).collect(),
            entries: Vec::new(),
            is_finished: false,
        }
    }

    pub(super) fn host_at(&self, address: usize) -> Option<usize> {
        self.hosts
            .iter()
            .position(|host| host.address == address && !host.is_dead)
    }

    pub(super) fn answer(&self, address: usize) -> Answer {
        match self.host_at(address) {
            Some(host) if self.hosts[host].has_config => Answer::Member(host.to_string()),
            Some(host) => Answer::Waiting(host.to_string()),
            None => Answer::Silence,
        }
    }

    /// Returns the disks of a host in the order of their devices.
    pub(super) fn disk_order(&self, host: usize) -> [usize; 2] {
        if self.hosts[host].has_swapped_disks {
            [1, 0]
        } else {
            [0, 1]
        }
    }

    pub(super) fn waiting_machine(&self, host: usize) -> WaitingMachine {
        let disk = |(disk, path): (usize, &str)| HardDisk {
            path: path.to_owned(),
            size: SIZE,
            serial: serial(host, disk),
            wwid: None,
            has_data: self.hosts[host].disks[disk] != Content::Empty,
            signature: match self.hosts[host].disks[disk] {
                Content::Empty | Content::Data => Signature::None,
                Content::Volume | Content::Talos => Signature::Gpt,
            },
            labels: Vec::from_iter(
                (self.hosts[host].disks[disk] == Content::Volume).then(|| VOLUME.to_owned()),
            ),
            has_system_volumes: self.hosts[host].disks[disk] == Content::Talos,
            is_system_disk: self.hosts[host].disks[disk] == Content::Talos,
        };
        WaitingMachine {
            uuid: host.to_string(),
            disks: self
                .disk_order(host)
                .into_iter()
                .zip(["a", "b"])
                .map(disk)
                .collect(),
            needs_disk_in_config: true,
            may_have_etcd_data: false,
        }
    }

    pub(super) fn inventory(&self) -> Vec<InventoryEntry> {
        self.entries.iter().map(Entry::in_inventory).collect()
    }

    pub(super) fn has_quorum(&self) -> bool {
        let members = || self.hosts.iter().filter(|host| host.is_member);
        members()
            .filter(|host| host.has_config && !host.is_dead)
            .count()
            > members().count() / 2
    }

    pub(super) fn strike(&mut self, fault: Fault) {
        match fault {
            Fault::SwapsAddresses(one, other) => {
                let address = self.hosts[one].address;
                self.hosts[one].address =
                    std::mem::replace(&mut self.hosts[other].address, address);
            }
            Fault::Dies(host) => self.hosts[host].is_dead = true,
            Fault::LosesConfig(host) => self.hosts[host].has_config = false,
            Fault::SwapsDisks(host) => self.hosts[host].has_swapped_disks ^= true,
        }
    }
}

impl Fault {
    pub(super) fn all() -> Vec<Self> {
        let pairs = [(0, 1), (0, 3), (0, SPARE), (3, SPARE), (SPARE, VIRTUAL)];
        let swaps = pairs.map(|(one, other)| Self::SwapsAddresses(one, other));
        let of_hosts = [0, 1, 3, SPARE]
            .into_iter()
            .flat_map(|it| [Self::Dies(it), Self::LosesConfig(it)]);
        swaps
            .into_iter()
            .chain(of_hosts)
            .chain([SPARE, VIRTUAL].map(Self::SwapsDisks))
            .collect()
    }
}

fn block(pool: PoolName, index: u32, host: usize) -> Block {
    let node = NodeName { pool, index };
    let selector = serial(host, 1).map_or(
        DiskSelector::Path("b".to_owned(), SIZE),
        DiskSelector::Serial,
    );
    let disk = Some(DiskRequest {
        selector,
        erases_data: host > SPARE,
    });
    let request = InstallRequest {
        node: node.to_string(),
        is_control_plane: node.is_control_plane(),
        uuid: Some(host.to_string()),
        disk,
    };
    Block {
        node,
        address: host,
        request,
        host,
        disk: 1,
        volume: None,
    }
}

fn worker(index: u32, host: usize) -> Block {
    block(PoolName::Workers("general".to_owned()), index, host)
}

impl Config {
    /// Returns three control-plane machines and a worker, and then each edit of that.
    pub(super) fn all() -> Vec<Self> {
        let edit = |name, is_sound, change: &dyn Fn(&mut Self)| {
            let control_plane =
                (0..3).map(|index| block(PoolName::ControlPlane, index, index as usize));
            let blocks = control_plane.chain([worker(0, 3)]).collect();
            let mut config = Self {
                name,
                blocks,
                given_up: BTreeSet::new(),
                is_sound,
            };
            change(&mut config);
            config
        };
        let on_disk = |selector, erases_data| {
            let mut block = worker(1, SPARE);
            block.request.disk = Some(DiskRequest {
                selector,
                erases_data,
            });
            block
        };
        let with_volume = |given_up: usize| Block {
            volume: Some(serial(SPARE, given_up).into_iter().collect()),
            ..worker(1, SPARE)
        };
        vec![
            edit("as created", true, &|_| ()),
            edit("without the worker", true, &|it| drop(it.blocks.pop())),
            edit("without the first machine", true, &|it| {
                drop(it.blocks.remove(0));
            }),
            edit("another for the first machine", true, &|it| {
                it.blocks[0] = block(PoolName::ControlPlane, 3, SPARE);
            }),
            edit("another worker", true, &|it| {
                it.blocks.push(worker(1, SPARE));
            }),
            edit("destroy", true, &|it| it.blocks.clear()),
            edit("the first machine given up", true, &|it| {
                let first = it.blocks.remove(0);
                it.given_up.insert(first.node.to_string());
            }),
            // An address that was unknown in the plan can turn out to be any.
            edit("two addresses exchanged", false, &|it| {
                (it.blocks[0].address, it.blocks[1].address) = (1, 0);
            }),
            edit("the worker at another address", false, &|it| {
                it.blocks[3].address = SPARE;
            }),
            edit("a disk with data", false, &|it| {
                let selector = DiskSelector::Serial(serial(SPARE, 0).unwrap_or_default());
                it.blocks.push(Block {
                    disk: 0,
                    ..on_disk(selector, false)
                });
            }),
            edit("a volume on a disk that is given up", false, &|it| {
                it.blocks.push(with_volume(0));
            }),
            edit("a volume on a disk with data", false, &|it| {
                it.blocks.push(with_volume(1));
            }),
            edit("a real disk by its path", false, &|it| {
                it.blocks
                    .push(on_disk(DiskSelector::Path("b".to_owned(), SIZE), true));
            }),
            edit("an ambiguous serial", false, &|it| {
                it.blocks.push(worker(1, WITH_TWINS));
            }),
            edit("a virtual disk with data", false, &|it| {
                it.blocks.push(worker(1, VIRTUAL));
            }),
        ]
    }
}
