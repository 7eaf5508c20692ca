//! A machine as it really is.

use std::fmt;

use planner::{Issuer, NodeName};

use crate::config::{Config, Defect, Pod, Pool, Zone};

/// The index of all machines that groups launch.
pub(crate) const UNNAMED: u8 = u8::MAX;

/// The ID of a machine.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Id {
    pub(crate) pool: Pool,
    pub(crate) index: u8,
    /// How many machines its node had before.
    pub(crate) serial: u8,
}

/// The smallest change of the world. An apply can end between any two.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[expect(missing_docs, reason = "the names say it")]
pub enum Operation {
    Plan,
    Create,
    Start,
    Boot,
    Register,
    JoinAsLearner,
    Promote,
    Bootstrap,
    Cordon,
    Uncordon,
    Configure,
    Try,
    Revert,
    Install,
    Reboot,
    GrowDisk,
    Label,
    Taint,
    Record,
    SetTargets,
    LeaveEtcd,
    Terminate,
    DeleteNode,
    ChangeGroup,
    Detach,
    Attach,
    Announce,
    Release,
    Task,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(crate) enum Status {
    Stopped,
    Booting,
    Up,
    Dead,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(crate) enum Member {
    No,
    Learner,
    /// Talos promotes a learner only in the boot in which it has joined.
    Stranded,
    Voter,
    Left,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(crate) struct Image {
    pub(crate) talos: u8,
    pub(crate) extensions: u8,
}

/// The CAs of a machine config.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(crate) struct Cas {
    pub(crate) issuing: u8,
    /// The same, if it accepts no other.
    pub(crate) accepted: u8,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(crate) struct MachineConfig {
    /// By component.
    pub(crate) versions: [Option<u8>; 5],
    pub(crate) patch: u8,
    pub(crate) reboot_patch: u8,
    pub(crate) network_patch: u8,
    /// `None` on workers.
    pub(crate) addon_patch: Option<u8>,
    pub(crate) is_unconfirmed: bool,
    pub(crate) taint: u8,
    pub(crate) needs_talos: u8,
    pub(crate) defect: Option<Defect>,
    pub(crate) cas: Cas,
    pub(crate) issuer: Issuer,
    pub(crate) has_cloud_provider: bool,
}

/// What a machine is created from.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(crate) struct Template {
    pub(crate) machine_type: u8,
    pub(crate) disk: u8,
    pub(crate) image: Image,
    pub(crate) config: MachineConfig,
}

/// What the provider knows about a machine.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub(crate) struct Checkpoint {
    pub(crate) image: Option<Image>,
    /// The config with which it was healthy.
    pub(crate) config: Option<MachineConfig>,
}

/// A machine.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct Machine {
    /// ID.
    pub id: Id,
    /// Zone.
    pub zone: Zone,
    pub(crate) machine_type: u8,
    pub(crate) generation: u8,
    /// The CA whose key is in its user data.
    pub(crate) stored_ca: u8,
    /// The other CA that its user data accepts.
    pub(crate) stored_accepted_ca: u8,
    pub(crate) status: Status,
    pub(crate) member: Member,
    pub(crate) image: Image,
    pub(crate) next_boot: Option<Image>,
    pub(crate) config: MachineConfig,
    /// The network settings that Talos returns to, while it tries others.
    pub(crate) network_before_trial: Option<u8>,
    pub(crate) disk: u8,
    pub(crate) partition: u8,
    pub(crate) labels: u8,
    pub(crate) is_registered: bool,
    pub(crate) has_provider_id: bool,
    pub(crate) is_cordoned: bool,
    pub(crate) is_cordoned_by_user: bool,
    pub(crate) repels_pods: bool,
    pub(crate) pod: Option<Pod>,
    pub(crate) is_target: bool,
    pub(crate) is_detached: bool,
    /// Whether it has been down for ten minutes.
    pub(crate) is_overdue: bool,
    pub(crate) checkpoint: Checkpoint,
    /// The checkpoint in Terraform's state, which survives a kill.
    pub(crate) saved: Checkpoint,
}

impl Id {
    /// Returns the name of its node.
    pub fn node(self) -> NodeName {
        NodeName {
            pool: self.pool.name(),
            index: self.index.into(),
        }
    }

    pub(crate) fn is_named(self) -> bool {
        self.index != UNNAMED
    }

    pub(crate) fn place(self) -> (Pool, u8) {
        (self.pool, self.index)
    }

    /// Returns the cloud's ID. Its order says nothing about the age of a machine.
    pub(crate) fn in_cloud(self) -> [u8; 3] {
        [
            b'a' + self.pool as u8,
            b'0' + self.index % 10,
            b'0' + (self.serial ^ (self.index % 2)),
        ]
    }
}

impl fmt::Display for Id {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        if self.is_named() {
            write!(
                formatter,
                "{}{}",
                self.node(),
                "'".repeat(self.serial.into())
            )
        } else {
            write!(formatter, "{}#{}", self.pool.as_str(), self.serial)
        }
    }
}

impl Cas {
    pub(crate) fn accepts(self, ca: u8) -> bool {
        self.issuing == ca || self.accepted == ca
    }
}

impl MachineConfig {
    pub(crate) fn needs_reboot_for(&self, next: &Self) -> bool {
        self.reboot_patch != next.reboot_patch
            || (self.defect == Some(Defect::Boot)) != (next.defect == Some(Defect::Boot))
    }

    pub(crate) fn evicts_pods_with(&self, next: &Self) -> bool {
        next.taint != 0 && next.taint != self.taint
    }

    pub(crate) fn api_server(&self) -> Option<u8> {
        self.versions[0]
    }
}

impl Template {
    pub(crate) fn new(config: &Config, pool: Pool, cas: Cas) -> Self {
        let nodes = config.nodes(pool);
        let kubelet = Some(config.kubernetes);
        let others = kubelet.filter(|_| pool == Pool::ControlPlane);
        Self {
            machine_type: nodes.machine_type,
            disk: config.disk,
            image: Image {
                talos: config.talos_of(pool),
                extensions: config.extensions,
            },
            config: MachineConfig {
                versions: [others, others, others, others, kubelet],
                patch: config.patch,
                reboot_patch: config.reboot_patch,
                network_patch: config.network_patch,
                addon_patch: (pool == Pool::ControlPlane).then_some(config.addon_patch),
                is_unconfirmed: false,
                taint: nodes.taint,
                needs_talos: config.patches_need,
                defect: nodes.defect,
                cas,
                issuer: if config.integration && pool == Pool::ControlPlane {
                    Issuer::Current
                } else {
                    Issuer::Previous
                },
                has_cloud_provider: config.integration,
            },
        }
    }
}

impl Machine {
    pub(crate) fn new(id: Id, zone: Zone, template: Template) -> Self {
        let Template {
            machine_type,
            disk,
            image,
            config,
        } = template;
        Self {
            id,
            zone,
            machine_type,
            generation: 0,
            stored_ca: config.cas.issuing,
            stored_accepted_ca: config.cas.accepted,
            status: Status::Booting,
            member: Member::No,
            image,
            next_boot: None,
            config,
            network_before_trial: None,
            disk,
            partition: disk,
            labels: 0,
            is_registered: false,
            has_provider_id: config.has_cloud_provider,
            is_cordoned: false,
            is_cordoned_by_user: false,
            repels_pods: false,
            pod: None,
            is_target: false,
            is_detached: false,
            is_overdue: false,
            checkpoint: Checkpoint {
                image: Some(image),
                config: None,
            },
            saved: Checkpoint::default(),
        }
    }

    pub(crate) fn template(&self) -> Template {
        Template {
            machine_type: self.machine_type,
            disk: self.disk,
            image: self.image,
            config: self.config,
        }
    }

    pub(crate) fn is_control_plane(&self) -> bool {
        self.id.pool == Pool::ControlPlane
    }

    pub(crate) fn is_up(&self) -> bool {
        self.status == Status::Up
    }

    pub(crate) fn runs_kubelet(&self) -> bool {
        self.is_up() && self.config.defect.is_none()
    }

    pub(crate) fn runs_etcd(&self) -> bool {
        self.is_control_plane() && self.is_up() && self.config.defect != Some(Defect::Boot)
    }

    pub(crate) fn votes(&self) -> bool {
        self.member == Member::Voter && self.runs_etcd()
    }

    pub(crate) fn is_learner(&self) -> bool {
        matches!(self.member, Member::Learner | Member::Stranded)
    }

    pub(crate) fn is_ready(&self) -> bool {
        self.runs_kubelet() && self.is_registered
    }

    pub(crate) fn serves(&self) -> bool {
        self.is_ready() && !self.is_cordoned
    }

    pub(crate) fn takes_pods(&self) -> bool {
        self.serves() && !self.is_cordoned_by_user
    }

    pub(crate) fn has_local_volume(&self) -> bool {
        matches!(self.pod, Some(Pod::LocalVolume | Pod::UnlistedVolume))
    }

    /// Returns whether its budget refuses the eviction of a pod.
    pub(crate) fn is_protected(&self) -> bool {
        self.pod == Some(Pod::Protected) && self.is_ready()
    }

    /// Returns whether no change in place makes it a node of this configuration.
    pub(crate) fn is_obsolete(&self, config: &Config) -> bool {
        let nodes = config.nodes(self.id.pool);
        self.id.index >= nodes.count
            || self.machine_type != nodes.machine_type
            || !nodes.zones.contains(self.zone)
            || (self.id.index == 0 && self.generation < nodes.generation)
            || self.member == Member::Left
    }

    pub(crate) fn revert_trial(&mut self) {
        if let Some(previous) = self.network_before_trial.take() {
            self.config.network_patch = previous;
            self.config.is_unconfirmed = false;
        }
    }

    pub(crate) fn go_down(&mut self, status: Status) {
        self.revert_trial();
        self.status = status;
        self.partition = self.disk;
        self.image = self.next_boot.take().unwrap_or(self.image);
        if self.member == Member::Learner {
            self.member = Member::Stranded;
        }
    }
}
