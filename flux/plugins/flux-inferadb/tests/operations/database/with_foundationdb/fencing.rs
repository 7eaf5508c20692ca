//! Identities, epochs and approvals.

use super::world::{ONE_SERVER, World, keys, wait_until};

const PROMOTE: &str = "failover production --to sfo1 --yes --max-loss 1h";

#[test]
#[ignore = "needs foundationdb, kustomize, jq"]
fn neither_a_rebuilt_region_nor_a_late_answer_deletes_the_data() {
    let Some(world) = World::start("production", &[ONE_SERVER; 2]) else {
        return;
    };
    let nyc1 = &world.regions[0];
    let sfo1 = &world.regions[1];
    world.run("replicate production --yes").exits(0);
    wait_until("the standby can measure its age", || {
        sfo1.fdbcli("option on READ_LOCK_AWARE; get inferadb-deploy/echo-sfo1")
            .contains("' is `")
    });
    let copied = keys(sfo1);
    nyc1.rebuild();
    nyc1.fdbcli("option on LOCK_AWARE; writemode on; set smoke-test 1");
    wait_until("the standby has locked the new database", || {
        nyc1.is_locked() && nyc1.gate() == "closed"
    });
    world
        .run("replicate production --yes")
        .exits(2)
        .says("failover production --to sfo1");
    world.run(PROMOTE).exits(0);
    assert!(keys(sfo1).is_superset(&copied));

    world.fork.pull();
    let question = world.fork.ask("replicate production");
    world
        .run("replicate production --yes")
        .exits(0)
        .says("-saved");
    let written = keys(sfo1);
    world.run("failover production --to nyc1 --yes").exits(0);
    question
        .answer()
        .exits(2)
        .says("the approved plan is out of date");
    world.await_commits();
    assert!(keys(nyc1).is_superset(&written));
}

#[test]
#[ignore = "needs foundationdb, kustomize, jq"]
fn a_third_region_stays_intact_until_it_is_copied_again() {
    let Some(world) = World::start("production", &[ONE_SERVER; 3]) else {
        return;
    };
    let [nyc1, sfo1, lon1] = [0, 1, 2].map(|index| &world.regions[index]);
    for region in ["sfo1", "lon1"] {
        world
            .run(&format!("replicate production {region} --yes"))
            .exits(0);
    }
    let copied = keys(lon1);
    world
        .run("failover production --to sfo1 --yes")
        .exits(0)
        .says("Lost data  none");
    assert!(world.lost_in(sfo1).is_empty());
    let written = keys(sfo1);
    wait_until("nyc1 follows sfo1", || keys(nyc1).is_superset(&written));
    let intact = keys(lon1);
    assert!(lon1.is_locked() && intact.is_superset(&copied));
    assert!(intact.iter().all(|key| key.contains("nyc1")));
    world
        .run("failover production --to lon1 --yes")
        .exits(2)
        .says("has old data");

    world.fork.pull();
    // The data of lon1 cannot be deleted until the copy in nyc1 is complete. This waits for that.
    world.run("replicate production nyc1 --yes").exits(0);
    world
        .run("replicate production lon1 --yes")
        .exits(0)
        .says("-saved");
    world
        .run("failover production --to lon1 --yes --promote --max-loss 1h")
        .exits(0);
    assert!(keys(lon1).is_superset(&written));
    assert!(nyc1.is_locked() && sfo1.is_locked());
}
