//! Replays traces of the planner's model through Terraform. The sandbox must see the same
//! operations in the same order, so that the results of the model checker also hold for the real
//! observer and executor.

use std::collections::BTreeMap;
use std::time::{Duration, Instant};

use acceptance_macros::acceptance;
use clouds::tags::{INDEX, POOL};
use planner_model::{Apply, Config, Fault, Id, Nodes, Operation, Plans};
use sandbox::ledger::Matcher;
use terraform_driver::{Kind, Workspace};
use test_support::versions::{KUBERNETES, PREVIOUS_KUBERNETES, PREVIOUS_TALOS, TALOS};

use super::repair::hang;
use super::replacement::{each, is_complete};
use crate::harness::assertions::cluster;
use crate::harness::configuration::Configuration;
use crate::harness::world::{World, was_applied};

/// The operations to compare, and their requests on Google Cloud, the cheapest cloud with zones.
const REQUESTS: [(Operation, &str); 6] = [
    (Operation::Create, "instances.insert"),
    (Operation::Start, "instances.start"),
    (Operation::Reboot, "Reboot"),
    (Operation::LeaveEtcd, "EtcdLeaveCluster"),
    (Operation::LeaveEtcd, "EtcdRemoveMemberByID"),
    (Operation::Terminate, "instances.delete"),
];

/// Stands for a member that another one removes. The request has only its ID in etcd.
const ABSENT: &str = "an absent member";

/// The same cluster in the sandbox and in the model.
struct Replay {
    world: World,
    workspace: Workspace,
    model: planner_model::World,
    base: Config,
    /// The model's names by instance ID. The second machine of `general-0` is `general-0'`.
    names: BTreeMap<String, String>,
    dead: Option<Id>,
}

fn configuration(world: &World, config: Config) -> Configuration {
    let zones = |letters: &str| world.cloud().zones(letters);
    let machine_type = |nodes: Nodes| ["medium", "large"][usize::from(nodes.machine_type)];
    let pool = config.main_pool.as_str();
    let disk = format!("disk_size = {}", 50 + config.disk);
    world
        .cluster()
        .with(|it| it.region_extra = zones("abc"))
        .with_cluster(|it| {
            [PREVIOUS_TALOS, TALOS][usize::from(config.talos - 13)]
                .clone_into(&mut it.talos_version);
            [PREVIOUS_KUBERNETES, KUBERNETES][usize::from(config.kubernetes - 35)]
                .clone_into(&mut it.kubernetes_version);
            it.control_plane = config.control_plane.count.into();
            it.workers = 0;
            machine_type(config.control_plane).clone_into(&mut it.control_plane_type);
            it.control_plane_extra = format!("{disk}\n{}", zones(config.control_plane.zones));
            it.extra = [
                format!(
                    "ingress = {}\nca_generation = {}",
                    config.ingress, config.ca_generation
                ),
                format!(
                    "node_generations = {{ control-plane-0 = {} }}",
                    config.control_plane.generation
                ),
                format!(
                    "config_patches = [yamlencode({{ machine = {{ env = {{ A = \"a{}\" }} }} }})]",
                    config.reboot_patch
                ),
                format!(
                    "worker_pool {{\nname = \"{pool}\"\ncount = {}\n{disk}",
                    config.workers.count
                ),
                format!(
                    "machine_type = \"{}\"\n{}\n}}",
                    machine_type(config.workers),
                    zones(config.workers.zones)
                ),
            ]
            .join("\n");
        })
}

fn node_name(pool: &str, index: &str) -> String {
    format!(
        "{}-{index}",
        if pool.is_empty() {
            "control-plane"
        } else {
            pool
        }
    )
}

/// The machines of one step are created at the same time.
fn with_sorted_creations(mut operations: Vec<(Operation, String)>) -> Vec<(Operation, String)> {
    for creations in
        operations.chunk_by_mut(|a, b| a.0 == Operation::Create && b.0 == Operation::Create)
    {
        creations.sort_by(|a, b| a.1.cmp(&b.1));
    }
    operations
}

impl Replay {
    async fn start(kind: Kind, control_plane: u8, workers: u8) -> Self {
        let base = Config {
            talos: 13,
            kubernetes: 35,
            ..Config::new(control_plane, workers)
        };
        let world = World::start().await;
        let workspace = world.workspace(kind, &world.region());
        Self {
            world,
            workspace,
            model: planner_model::World::default(),
            base,
            names: BTreeMap::new(),
            dead: None,
        }
    }

    async fn create(kind: Kind, control_plane: u8, workers: u8) -> Self {
        let mut replay = Self::start(kind, control_plane, workers).await;
        replay.apply(&[], None).await;
        replay
    }

    /// Applies the base configuration with these changes. Kills the provider after the first
    /// operation of the kind `kill`.
    async fn apply(&mut self, changes: &[&str], kill: Option<Operation>) {
        let config = self.base.with(changes).unwrap();
        let mut run = Apply::of(config).run(&self.model, &mut Plans::default());
        assert_eq!(run.stop, None);
        // The harness' own pool stays empty.
        let hcl = configuration(&self.world, config)
            .hcl()
            .replacen("\"general\"", "\"unused\"", 1);
        self.workspace.write("main.tf", &hcl).unwrap();
        let newest = self.world.ledger().newest();
        if let Some((operation, request)) = REQUESTS
            .into_iter()
            .find(|(operation, _)| Some(*operation) == kill)
        {
            let index = run
                .history
                .iter()
                .position(|moment| moment.operation == operation)
                .unwrap();
            self.model = run.history[index].world.killed().later();
            run.history.truncate(index + 1);
            self.world
                .kill_provider_at(&self.workspace, Matcher::action(request))
                .await;
            let deadline = Instant::now() + Duration::from_mins(3);
            while operation == Operation::Reboot
                && self
                    .workspace
                    .plan()
                    .await
                    .unwrap()
                    .report()
                    .contains("not respond")
            {
                assert!(Instant::now() < deadline, "the node does not come back");
            }
        } else {
            self.model = run.world;
            self.workspace.apply().await.unwrap().succeeds();
        }

        run.history.retain(|moment| {
            REQUESTS
                .iter()
                .any(|(operation, _)| *operation == moment.operation)
        });
        let expected = run
            .history
            .iter()
            .map(|moment| match (moment.operation, moment.id) {
                (Operation::Create, Some(id)) => (Operation::Create, id.node().to_string()),
                (operation, Some(id))
                    if operation != Operation::LeaveEtcd || Some(id) != self.dead =>
                {
                    (operation, id.to_string())
                }
                (operation, _) => (operation, ABSENT.to_owned()),
            });
        let expected = with_sorted_creations(expected.collect());
        assert_ne!(
            expected,
            [] as [(planner_model::Operation, std::string::String); 0]
        );
        assert_eq!(
            self.operations_after(newest).await,
            expected,
            "the sandbox (left) and the model differ for {changes:?}"
        );
    }

    async fn operations_after(&mut self, number: u64) -> Vec<(Operation, String)> {
        for instance in self.world.inventory().await.of("instance") {
            let node = node_name(
                instance.tags.get(POOL).map_or("", String::as_str),
                &instance.tags[INDEX],
            );
            let earlier = self
                .names
                .values()
                .filter(|name| name.starts_with(&node))
                .count();
            self.names
                .entry(instance.id.clone())
                .or_insert_with(|| node + &"'".repeat(earlier));
        }
        let calls = self.world.ledger().calls_after(number);
        let operations = calls
            .iter()
            .filter(|call| was_applied(call))
            .filter_map(|call| {
                let (operation, request) = REQUESTS
                    .into_iter()
                    .find(|(_, request)| *request == call.action)?;
                let instance =
                    || &self.names[call.detail["Name"].as_str().unwrap_or(&call.service)];
                let name = match request {
                    "instances.insert" => instance().trim_end_matches('\'').to_owned(),
                    "EtcdRemoveMemberByID" => ABSENT.to_owned(),
                    _ => instance().clone(),
                };
                Some((operation, name))
            });
        with_sorted_creations(operations.collect())
    }

    /// Lets a fault strike a node, ten minutes ago.
    async fn strike(&mut self, fault: fn(Id) -> Fault, node: &str) {
        let id = self
            .model
            .machines
            .iter()
            .map(|machine| machine.id)
            .find(|id| id.to_string() == node)
            .unwrap();
        self.model = fault(id).strike(&self.model).later();
        let (instance, _) = self.names.iter().find(|(_, name)| *name == node).unwrap();
        match fault(id) {
            Fault::Stops(_) => self.world.stop_instance(instance).await,
            Fault::Vanishes(_) => self.world.terminate_instance(instance).await,
            _ => {
                hang(&self.world, &self.workspace, &[node], 11).await;
                self.dead = Some(id);
            }
        }
    }

    /// Applies these changes, compares the zones, and destroys everything.
    async fn finish(&mut self, changes: &[&str]) {
        self.apply(changes, None).await;
        let zones = self
            .model
            .machines
            .iter()
            .map(|it| (it.id.node().to_string(), self.world.cloud().zone(it.zone)));
        assert_eq!(
            each(&cluster(&self.workspace).await, "zone"),
            zones.collect::<BTreeMap<_, _>>()
        );
        is_complete(&self.world, &self.workspace).await;
        self.destroy().await;
    }

    async fn destroy(&self) {
        self.workspace.destroy().await.unwrap().succeeds();
        self.world.assert_empty().await;
    }
}

#[acceptance(root_disks, zones, slow)]
async fn reverts_two_changes_after_the_only_member_has_left(kind: Kind) {
    let mut replay = Replay::create(kind, 1, 1).await;
    replay
        .apply(
            &["control-plane zones", "reboot patch"],
            Some(Operation::LeaveEtcd),
        )
        .await;
    replay.finish(&[]).await;
}

#[acceptance(root_disks, zones, slow)]
async fn reverts_a_replacement_while_the_second_member_joins(kind: Kind) {
    let mut replay = Replay::create(kind, 1, 0).await;
    replay
        .apply(&["control-plane type"], Some(Operation::Create))
        .await;
    replay.finish(&[]).await;
}

#[acceptance(root_disks, zones, slow)]
async fn reverts_a_smaller_control_plane(kind: Kind) {
    let mut replay = Replay::create(kind, 3, 0).await;
    replay
        .apply(&["control-plane count"], Some(Operation::LeaveEtcd))
        .await;
    replay.finish(&[]).await;
}

#[acceptance(root_disks, zones, slow)]
async fn resumes_both_upgrades_with_other_workers(kind: Kind) {
    let mut replay = Replay::create(kind, 3, 1).await;
    replay
        .apply(&["Talos", "Kubernetes"], Some(Operation::Reboot))
        .await;
    replay.finish(&["Talos", "Kubernetes", "worker type"]).await;
}

#[acceptance(root_disks, zones, slow)]
async fn gives_up_a_rename_for_other_zones(kind: Kind) {
    let mut replay = Replay::create(kind, 1, 2).await;
    replay.apply(&["rename"], Some(Operation::Terminate)).await;
    replay.finish(&["worker zones"]).await;
}

#[acceptance(root_disks, zones, slow)]
async fn resumes_a_rotation_with_more_workers(kind: Kind) {
    let mut replay = Replay::create(kind, 1, 1).await;
    replay.apply(&["CAs"], Some(Operation::Terminate)).await;
    replay.finish(&["CAs", "more workers"]).await;
}

#[acceptance(root_disks, zones, slow)]
async fn repairs_a_dead_member_before_the_others_reboot(kind: Kind) {
    let mut replay = Replay::create(kind, 3, 0).await;
    replay.strike(Fault::Dies, "control-plane-1").await;
    replay.finish(&["reboot patch"]).await;
}

#[acceptance(root_disks, zones, slow)]
async fn replaces_a_member_after_another_has_vanished(kind: Kind) {
    let mut replay = Replay::create(kind, 3, 0).await;
    replay.strike(Fault::Vanishes, "control-plane-2").await;
    replay.finish(&["control-plane generation"]).await;
}

#[acceptance(root_disks, zones, slow)]
async fn grows_the_disks_with_a_stopped_worker(kind: Kind) {
    let mut replay = Replay::create(kind, 1, 2).await;
    replay.strike(Fault::Stops, "general-1").await;
    replay.finish(&["disk"]).await;
}

#[acceptance(root_disks, zones, slow)]
async fn resumes_a_creation_with_another_kubernetes(kind: Kind) {
    let mut replay = Replay::start(kind, 1, 1).await;
    replay.apply(&[], Some(Operation::Create)).await;
    replay.finish(&["Kubernetes"]).await;
}

#[acceptance(root_disks, zones, slow)]
async fn destroys_a_cluster_in_the_middle_of_a_replacement(kind: Kind) {
    let mut replay = Replay::create(kind, 1, 1).await;
    replay
        .apply(&["worker type"], Some(Operation::Create))
        .await;
    replay.destroy().await;
}
