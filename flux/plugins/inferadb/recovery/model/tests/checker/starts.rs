//! The situations from which the search begins.

use inferadb_recovery::{Method, Request};
use inferadb_recovery_model::{Bug, End, Event, World, name, run};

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

pub(crate) fn starts(sites: usize) -> Vec<(&'static str, World)> {
    let new = World::new(sites);
    let healthy = (1..sites).fold(new.clone(), |world, site| {
        after_command(&world, &Request::failback(name(site)))
    });
    let cut = after(&healthy, Event::CutLink);
    let lost = after(&cut, Event::Outage(0));
    let promoted = after_command(&lost, &Request::failover(name(1), Method::Best));
    let returned = after(&after(&promoted, Event::RepairLink), Event::Return(0));
    vec![
        ("new regions", new),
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
