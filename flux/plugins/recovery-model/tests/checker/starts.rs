//! The situations from which the search begins.

use inferadb_recovery::{Action, Method, Request};
use inferadb_recovery_model::{Bug, End, Event, World, kill_before, name, run};

fn after_command(world: &World, request: &Request) -> World {
    let mut world = world.clone();
    assert_eq!(
        run(&mut world, request, Bug::None).unwrap(),
        End::Done,
        "{request:?}"
    );
    world
}

fn after(world: &World, event: Event) -> World {
    let mut world = world.clone();
    world.happen(event, Bug::None);
    world
}

fn healthy(sites: usize) -> World {
    replicated(World::new(sites))
}

fn replicated(new: World) -> World {
    (1..new.sites.len()).fold(new, |world, site| {
        after_command(&world, &Request::replicate(name(site)))
    })
}

pub(crate) fn starts(new: World) -> Vec<(&'static str, World)> {
    let healthy = replicated(new.clone());
    let mut deleted = healthy.clone();
    deleted.delete(0);
    let cut = after(&healthy, Event::CutLink);
    let lost = after(&cut, Event::Outage(0));
    let promoted = after_command(&lost, &Request::failover(name(1), Method::Best));
    let returned = after(&after(&promoted, Event::RepairLink), Event::Return(0));
    vec![
        ("new regions", new),
        ("a deleted active region", deleted),
        (
            "a rebuilt active region",
            after(&healthy, Event::Rebuild(0)),
        ),
        (
            "a restored active region",
            after_command(&healthy, &Request::Restore(name(0))),
        ),
        ("a reverted failover", after(&returned, Event::Commit(0))),
        ("healthy regions", healthy),
        ("a cut link", cut),
        ("a lost region", lost),
        ("a returned region", returned),
    ]
}

/// lon1 was promoted. The others have returned, and have learned of that from Git, from their
/// gates, or not at all.
pub(crate) fn promoted_third_region() -> [World; 3] {
    let mut lost = healthy(3);
    lost.happen(Event::Outage(0), Bug::None);
    lost.happen(Event::Outage(1), Bug::None);
    let promoted = after_command(&lost, &Request::failover(name(2), Method::Best));
    let returned = after(&after(&promoted, Event::Return(0)), Event::Return(1));
    [
        after(&returned, Event::Commit(2)),
        after(&returned, Event::ExchangeEpochs),
        returned,
    ]
}

/// sfo1 was lost while its pods had a restore to finish, nyc1 was promoted, and sfo1 has returned.
/// With equal counters, sfo1 would win. `bug` is in the promotion.
pub(crate) fn overtaken_restore(bug: Bug) -> World {
    let mut world = after_command(&healthy(2), &Request::failover(name(1), Method::Best));
    kill_before(&mut world, &Request::Restore(name(1)), Action::AwaitRestore);
    world.happen(Event::Outage(1), Bug::None);
    let promotion = Request::failover(name(0), Method::Best);
    assert_eq!(run(&mut world, &promotion, bug).unwrap(), End::Done);
    after(&world, Event::Return(1))
}

/// Only sfo1, which does not answer, knows the epoch that nyc1 had before it was rebuilt.
pub(crate) fn rebuilt_beside_a_lost_standby() -> World {
    after(&after(&healthy(2), Event::Outage(1)), Event::Rebuild(0))
}
