//! The steps for the whole cluster.

use planner::{MachineId, Task};

use super::executor::{EVICTION, Executor, Outcome, Stop, require};
use crate::machine::{Machine, Member, Operation};
use crate::properties::Property;

impl Executor {
    pub(super) fn remove_lost_members(&mut self) -> Outcome {
        self.wait_for_quorum()?;
        self.operate(Operation::LeaveEtcd, None, |world| {
            world.lost_voters = 0;
            world.lost_learners = 0;
        })
    }

    pub(super) fn set_targets(&mut self, targets: &[MachineId]) -> Outcome {
        self.operate(Operation::SetTargets, None, |world| {
            for machine in world
                .machines
                .iter_mut()
                .filter(|machine| machine.id.is_named())
            {
                machine.is_target = targets
                    .iter()
                    .any(|id| machine.id.in_cloud() == id.0.as_bytes());
            }
        })
    }

    pub(super) fn run_task(&mut self, task: Task) -> Outcome {
        let kubernetes = self.provider.config.kubernetes;
        let new_ca = self.provider.new_ca;
        match task {
            Task::Bootstrap => self.bootstrap()?,
            Task::AwaitReverts => self.wait("the revert", None, |world| {
                !world.any(|it| it.network_before_trial.is_some())
            })?,
            Task::Snapshot | Task::SnapshotWithNewCas => {
                Property::Snapshots.forbids(
                    self.world.applied.is_none(),
                    "a cluster that was never in service takes a snapshot",
                )?;
                self.wait_for_quorum()?;
            }
            Task::RestartPods => {
                self.wait_for_api()?;
                require(
                    !self.world.blocks_drains && !self.world.any(Machine::is_protected),
                    EVICTION,
                )?;
            }
            _ => self.wait_for_api()?,
        }
        self.provider.completed.insert(task);
        self.operate(Operation::Task, None, |world| match task {
            Task::AdaptRestoredObjects => {
                world.has_restored_objects = false;
                world.manifests = kubernetes;
            }
            Task::InitializeNodes => world
                .machines
                .iter_mut()
                .for_each(|it| it.has_provider_id |= it.is_registered),
            Task::UpdateManifests => world.manifests = kubernetes,
            Task::MarkAddons => world.has_addon_mark = true,
            Task::UpdateAddons => {
                let generator = world.named().find(|machine| machine.votes());
                world.addon_patch = generator.and_then(|machine| machine.config.addon_patch);
                world.has_addon_mark = false;
                world.has_missed_addon_mark = false;
            }
            Task::RestartPods => {
                world.ca_of_pods = world
                    .named()
                    .filter(|it| it.votes())
                    .map(|it| it.config.cas.issuing)
                    .min()
                    .unwrap_or(0);
            }
            Task::CleanUp => world.lost_nodes = 0,
            Task::SnapshotWithNewCas => world.ca_of_snapshot = new_ca,
            Task::Bootstrap
            | Task::AwaitReverts
            | Task::Snapshot
            | Task::RestartSystemPods
            | Task::PrepareKubernetes => {}
        })
    }

    fn bootstrap(&mut self) -> Outcome {
        if self.world.voters() == 0 {
            let id = self
                .world
                .named()
                .find(|it| it.is_control_plane())
                .ok_or(Stop::Lacks("the machine"))?
                .id;
            self.wait_for("a healthy node", id, Machine::runs_etcd)?;
            let restores = self.provider.config.restores;
            let config = self.machine(id)?.config;
            let version = config.api_server();
            self.operate(Operation::Bootstrap, Some(id), |world| {
                world.update(id, |machine| machine.member = Member::Voter);
                world.has_restored_objects = restores;
                world.addon_patch = config.addon_patch;
                world.manifests = version.filter(|_| !restores).unwrap_or(0);
            })?;
        }
        self.wait_for_quorum()
    }
}
