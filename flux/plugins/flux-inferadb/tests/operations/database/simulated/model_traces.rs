//! The plugin does what the model says, on random paths through the model.

use inferadb_recovery::{Method, Request};
use inferadb_recovery_model::{self as model, Bug, Event, Move, Summary};

use super::world::World;

fn arguments(request: &Request) -> String {
    let command = match request {
        Request::Failover { to, method, .. } => {
            let option = match method {
                Method::Best => "",
                Method::Promotion | Method::WithoutLoss => "--promote",
                Method::WithoutLock => "--no-lock",
            };
            format!("failover production --to {to} {option} --accept-any-loss")
        }
        Request::Replicate { standby, rebuilds } => {
            let option = if *rebuilds { "--rebuild" } else { "" };
            format!("replicate production {} {option}", standby.unwrap())
        }
        Request::Restore(region) => format!("restore production {region} --backup old --to latest"),
        Request::AbortFailover(to) => format!("failover production --to {to} --abort"),
        Request::AbortReplicate(standby) => {
            format!("replicate production {} --abort", standby.unwrap())
        }
        Request::AbortRestore(region) => format!("restore production {region} --abort"),
        Request::EndDrill(_) | Request::Retire { .. } | Request::Create { .. } => {
            panic!("no trace has {request:?}")
        }
    };
    format!("{command} --yes")
}

fn happen(world: &World, event: Event) {
    match event {
        Event::Outage(site) => world.set_running(site, false),
        Event::Return(site) => world.set_running(site, true),
        Event::Rebuild(site) => world.rebuild(site),
        Event::CutLink => world.databases().is_cut = true,
        Event::RepairLink => world.databases().is_cut = false,
        Event::Commit(site) => world.commit_roles(site),
        Event::Skew(site, minutes) => {
            world.databases().sites[site].skew += i64::from(minutes) * 60_000;
        }
        Event::BreakBucket(site) => world.databases().sites[site].is_bucket_broken = true,
        Event::RemoveStandby(site) => world.remove_standby(site),
        Event::ExchangeEpochs => world.databases().exchange_epochs(),
        Event::CatchUp => world.databases().catch_up(),
    }
}

fn summary(world: &World, site: usize) -> Summary {
    let stamp = world.databases().sites[site].stamp();
    Summary {
        epoch: stamp.map(|stamp| stamp.epoch),
        is_locked: world.is_locked(site),
        is_active: world.fork.clusters[site].runs_clients(),
        writes: world.writes(site),
    }
}

fn replay(regions: usize, seed: u64) {
    let mut start = model::World::new(regions);
    for site in 1..regions {
        model::run(
            &mut start,
            &Request::replicate(model::name(site)),
            Bug::None,
        )
        .unwrap();
    }
    start.happen(Event::CatchUp, Bug::None);
    let world = World::replicating(regions);
    for (next, expected) in model::sample(start, seed, 10) {
        println!("seed {seed}: {next:?}");
        world.fork.pull();
        match &next {
            Move::Event(event) => happen(world, *event),
            Move::Run { request, succeeds } => {
                assert_eq!(world.run(&arguments(request)).code == 0, *succeeds);
            }
            Move::Kill { request, before } => world.kill_before(before, &arguments(request)),
        }
        world.databases().catch_up();
        world.pass(1);
        let actual: Vec<Summary> = (0..regions).map(|site| summary(world, site)).collect();
        assert_eq!(actual, expected, "seed {seed}: after {next:?}");
    }
}

#[test]
#[ignore = "slow"]
fn two_regions() {
    (0..6).for_each(|seed| replay(2, seed));
}

#[test]
#[ignore = "slow"]
fn three_regions() {
    (6..10).for_each(|seed| replay(3, seed));
}
