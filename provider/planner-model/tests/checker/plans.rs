//! Single plans: their words, zones, repairs and size.

use std::time::Instant;

use planner::{Machine, MachineId, NoRepair, NodeName, Step, Warning, plan};
use planner_model::{Config, Fault, World};

use crate::scenarios::{autoscaling, servers};

fn describe(world: &World, config: Config) -> Vec<String> {
    let spec = config.spec();
    let observed = world.observe(config);
    plan(&spec, &observed)
        .unwrap()
        .describe(&spec, &observed, "none", |_| Vec::new())
        .lines()
        .map(String::from)
        .collect()
}

fn describe_change(base: Config, changes: &[&str]) -> Vec<String> {
    describe(&World::with(base), base.with(changes).unwrap())
}

/// Returns a cluster ten minutes after these nodes have died.
fn with_dead(config: Config, nodes: &[&str]) -> World {
    let world = World::with(config);
    let dead = world
        .machines
        .iter()
        .filter(|machine| nodes.contains(&machine.id.to_string().as_str()));
    dead.fold(world.clone(), |world, machine| {
        Fault::Dies(machine.id).strike(&world)
    })
    .later()
}

#[test]
fn describes_an_upgrade_with_its_outage() {
    let expected = [
        "1. Take a snapshot of etcd",
        "2. Upgrade 1 node to Talos v1.13.0 with a reboot, one at a time: control-plane-0",
        "   The Kubernetes API is down during the reboot, for about 3 minutes.",
        "   This step cannot be undone.",
        "3. Replace 2 nodes (create replacement and then destroy): general-0 (a), general-1 (b)",
    ];
    assert_eq!(
        describe_change(servers(1, 2), &["Talos", "worker type"]),
        expected
    );
}

#[test]
fn a_renamed_autoscaling_pool_keeps_its_size() {
    let expected = [
        "1. Create pool apps with 3 nodes: 1 in a, 1 in b, 1 in c",
        "2. Drain and delete 3 nodes of pool general, and its groups in a, b, c",
    ];
    assert_eq!(describe_change(autoscaling(), &["rename"]), expected);
}

#[test]
fn moves_only_the_nodes_of_a_removed_zone() {
    let expected =
        ["1. Replace 2 nodes (create replacement and then destroy): general-0 (b), general-3 (c)"];
    assert_eq!(describe_change(servers(1, 4), &["worker zones"]), expected);
}

#[test]
fn a_new_node_goes_to_the_zone_with_the_fewest() {
    let world = World::with(servers(1, 2).with(&["worker zones"]).unwrap());
    assert_eq!(
        describe(&world, servers(1, 3)),
        ["1. Create 1 node: general-2 (a)"]
    );
}

#[test]
fn repairs_a_node_in_its_zone() {
    let expected = [
        "1. Replace 1 node (unhealthy, destroy and then create replacement): general-1",
        "2. Create 1 node: general-1 (b)",
    ];
    assert_eq!(
        describe(&with_dead(servers(3, 3), &["general-1"]), servers(3, 3)),
        expected
    );
}

#[test]
fn says_why_it_does_not_repair() {
    use NoRepair::{Cluster, ControlPlane, OnlyMember, Pool};
    let cases: [(u8, &[&str], &[NoRepair]); 3] = [
        (1, &["control-plane-0"], &[OnlyMember]),
        (
            3,
            &["control-plane-0", "control-plane-2"],
            &[ControlPlane, ControlPlane],
        ),
        (
            3,
            &["general-0", "general-1", "control-plane-0"],
            &[Pool, Pool, Cluster],
        ),
    ];
    for (control_plane, dead, reasons) in cases {
        let config = servers(control_plane, 3);
        let observed = with_dead(config, dead).observe(config);
        let node = |name: &str| {
            observed
                .machines
                .iter()
                .find(|it| it.node.to_string() == name)
                .unwrap()
                .node
                .clone()
        };
        let warnings = reasons
            .iter()
            .zip(dead)
            .map(|(reason, name)| Warning::NotRepaired(*reason, node(name)));
        let mut plan = plan(&config.spec(), &observed).unwrap();
        plan.warnings
            .retain(|warning| matches!(warning, Warning::NotRepaired(..)));
        assert_eq!(
            (plan.steps, plan.warnings),
            (Vec::new(), warnings.collect())
        );
    }
}

/// The apply observes and plans once for each step.
#[test]
fn only_replacements_need_more_steps_for_1000_workers() {
    for (change, most_steps) in [
        ("both versions", 20),
        ("reboot patch", 10),
        ("rename", 10),
        ("worker type", 502),
    ] {
        let config = servers(3, 1).with(&[change]).unwrap();
        let mut spec = config.spec();
        let mut observed = World::with(servers(3, 1)).observe(config);
        let worker = observed.machines.pop().unwrap();
        observed.machines.extend((0..1000).map(|index| Machine {
            id: MachineId(format!("i-{index:017}")),
            node: NodeName {
                index,
                ..worker.node.clone()
            },
            ..worker.clone()
        }));
        let pool = spec.pools.values_mut().next_back().unwrap();
        pool.indexes = (0..1000).collect();
        pool.max_surge = 10;
        let start = Instant::now();
        let steps = plan(&spec, &observed).unwrap().steps.len();
        println!("{change}: {steps} steps in {:?}", start.elapsed());
        assert!((1..=most_steps).contains(&steps));
    }
}

#[test]
fn progress_has_the_numbers_of_the_plan() {
    for changes in crate::scenarios::singles().split_off(1) {
        let config = servers(3, 2).with(&changes).unwrap();
        let spec = config.spec();
        let observed = World::with(servers(3, 2)).observe(config);
        let plan = plan(&spec, &observed).unwrap();
        let outline = plan.outline(&spec, &observed, "none");
        let mut numbers = vec![1];
        for planned in &plan.steps {
            numbers.push(outline.number(&planned.step, numbers[numbers.len() - 1]));
        }
        numbers.dedup();
        let text = plan.describe(&spec, &observed, "none", |_| Vec::new());
        let printed: Vec<usize> = text
            .lines()
            .filter_map(|line| line.split_once(". ")?.0.parse().ok())
            .collect();
        assert_eq!(numbers, printed, "{text}");
        assert_eq!(outline.total(), printed.len());
    }
}

#[test]
fn a_rotation_does_not_wait_for_a_worker_that_has_just_died() {
    let world = World::with(servers(1, 2));
    let world = Fault::Dies(world.machines[2].id).strike(&world);
    let apply = planner_model::Apply::of(servers(1, 2).with(&["CAs"]).unwrap());
    assert_eq!(
        apply.run(&world, &mut planner_model::Plans::default()).stop,
        None
    );
}

/// The model has no node that is not ready while its member of etcd is healthy.
#[test]
fn a_member_that_is_not_ready_gets_its_replacement_only_if_the_volumes_can_be_read() {
    for changes in [
        &["control-plane type"][..],
        &["control-plane type", "Talos"],
    ] {
        let config = servers(3, 0).with(changes).unwrap();
        let mut observed = World::with(servers(3, 0)).observe(config);
        observed.machines[0].is_ready = false;
        let steps = plan(&config.spec(), &observed).unwrap().steps;
        let creations = steps
            .iter()
            .filter(|planned| matches!(planned.step, Step::Create { .. }));
        let waits: Vec<bool> = creations.map(|planned| planned.needs_workloads).collect();
        assert_eq!(waits, [true; 3], "{changes:?}");
    }
}
