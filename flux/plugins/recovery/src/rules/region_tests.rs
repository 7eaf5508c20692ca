//! The rules that create or delete a region, case by case. The model checker shows that they lose
//! nothing. These cases also show that they take no needless step, and refuse nothing needlessly.

use super::{decide, way_home};
use crate::database::{Database, Lease, Operation, Replication, RestoreState, Stage, Version};
use crate::loss::Loss;
use crate::observation::{Link, Observation, Observed, Region, Role};
use crate::plan::{Action, Step};
use crate::request::{Method, Request};
use crate::stamp::{Name, Stamp};

const SERVES: &str = "active stamp=A.1.nyc1";
const FEEDS: &str = "active stamp=A.1.nyc1 feeds=sfo1";
const COPY: &str = "stamp=A.1.nyc1 source=A.1.nyc1 lock copies";

fn name(text: &str) -> Name {
    text.parse().unwrap()
}

fn stamp(text: &str) -> Stamp {
    let text = text.replace('A', "00000000000000aa");
    text.replace('B', "00000000000000bb").parse().unwrap()
}

/// Reads a region such as `active stamp=A.1.nyc1`. Without a role, it is a standby of nyc1.
fn region(region: Name, text: &str) -> Region {
    let mut database = Database {
        name: region,
        stamp: None,
        is_empty: false,
        is_locked: false,
        fence: None,
        source: None,
        ceiling: 0,
        is_restored: false,
        operation: None,
        last_attempt: None,
        lease: Lease::Ours,
        replication: Replication::None,
        feeds: Vec::new(),
        has_silent_standby: false,
        version: Version(0),
        heartbeat: None,
        seal: None,
        age: None,
        restore: RestoreState::NotStarted,
        has_same_restore: false,
        is_delegated: false,
        is_unreported: false,
    };
    let (mut role, mut link) = (Role::StandbyOf(name("nyc1")), Observed::Unknown);
    for word in text.split_whitespace() {
        match word.split_once('=').unwrap_or((word, "")) {
            ("active", _) => role = Role::Active,
            ("standby-of", other) => role = Role::StandbyOf(name(other)),
            ("link", other) => {
                link = Observed::Known(Link {
                    to: name(other),
                    can_reverse: true,
                });
            }
            ("stamp", text) => database.stamp = Some(stamp(text)),
            ("source", text) => database.source = Some(stamp(text)),
            ("fence", text) => database.fence = Some(stamp(text)),
            ("feeds", other) => database.feeds.push(name(other)),
            ("feeds-silent", _) => database.has_silent_standby = true,
            ("lock", _) => database.is_locked = true,
            ("empty", _) => database.is_empty = true,
            ("copies", _) => database.replication = Replication::Complete,
            ("removing", _) => database.operation = Some(Operation::RemovingStandbys),
            ("replicate", _) => database.operation = Some(Operation::Replicate(Stage::Intact)),
            ("cleared", _) => database.operation = Some(Operation::Replicate(Stage::Incomplete)),
            ("promised", counter) => {
                database.operation = Some(Operation::Failover {
                    counter: counter.parse().unwrap(),
                    is_switch: false,
                    loss: Loss::None,
                    is_source_open: false,
                });
            }
            ("silent", _) => {}
            _ => panic!("{word}"),
        }
    }
    let answers = text != "silent";
    Region {
        name: region,
        role: if answers {
            Observed::Known(role)
        } else {
            Observed::Unknown
        },
        is_disconnected: Observed::Known(false),
        database: if answers {
            Observed::Known(database)
        } else {
            Observed::Unknown
        },
        link,
    }
}

/// Reads nyc1, sfo1 and lon1.
fn observation(texts: &[&str]) -> Observation {
    let all = ["nyc1", "sfo1", "lon1"].map(name).into_iter().zip(texts);
    let (absent, existing): (Vec<_>, Vec<_>) = all.partition(|(_, text)| **text == "absent");
    Observation {
        regions: existing
            .iter()
            .map(|(it, text)| region(*it, text))
            .collect(),
        absent: absent.iter().map(|(it, _)| *it).collect(),
    }
}

fn variant(value: &impl std::fmt::Debug) -> String {
    let text = format!("{value:?}");
    text.split(['(', ' ']).next().unwrap().to_owned()
}

/// Returns the steps and, after `!`, the stakes, or else the reason for the refusal.
fn outcome(request: &Request, regions: &[&str], taken: &[Step]) -> String {
    match decide(request, &observation(regions), taken) {
        Err(refusal) => format!("{:?}", refusal.reason),
        Ok(plan) => {
            let steps = plan.steps.iter().map(|step| variant(&step.action));
            let stakes = plan.stakes.iter().map(|it| format!("!{}", variant(it)));
            steps.chain(stakes).collect::<Vec<_>>().join(" ")
        }
    }
}

fn retire(is_lost: bool) -> Request {
    Request::Retire {
        region: name("sfo1"),
        is_lost,
    }
}

#[test]
fn an_active_region_is_only_created_where_no_other_can_have_data() {
    for (is_active, regions, expected) in [
        (true, ["absent", "absent"], ""),
        (true, ["absent", COPY], "WouldServeNothing(nyc1)"),
        (true, ["absent", "silent"], "Unreadable(sfo1)"),
        (true, ["absent", "active stamp=B.0.sfo1 empty"], ""),
        (true, ["absent", "stamp=B.1.sfo1 fence=A.1.nyc1 lock"], ""),
        (false, ["absent", "silent"], ""),
        (true, [SERVES, "silent"], ""),
    ] {
        let region = name("nyc1");
        let request = Request::Create { region, is_active };
        assert_eq!(outcome(&request, &regions, &[]), expected, "{regions:?}");
    }
}

#[test]
fn a_region_is_saved_unless_the_serving_one_has_all_its_data() {
    const SAVES: &str = "Begin EndReplication Save Delete !Replaces !Deletes";
    let linked = format!("{COPY} link=nyc1");
    for (regions, expected) in [
        (&[FEEDS, &linked][..], "Begin Detach Delete !Replaces"),
        (&[FEEDS, COPY], "Begin RemoveStandbys Delete !Replaces"),
        (&[SERVES, &linked], SAVES),
        (
            &[FEEDS, "stamp=A.1.nyc1 source=A.1.nyc1 lock link=nyc1"],
            "Begin Save RemoveStandbys Delete !Replaces !Deletes",
        ),
        (
            &[FEEDS, &linked.replace("stamp=A.1", "stamp=A.0")],
            "Fence Begin Detach Save Delete !Replaces !Deletes",
        ),
        (&[SERVES, "empty"], "Begin Delete !Replaces"),
        (&[SERVES, "cleared copies"], "Delete"),
        (
            &[&format!("{FEEDS} feeds=lon1"), COPY, COPY],
            "Begin RemoveStandbys Delete !Replaces !CutsOff",
        ),
        (
            &[&format!("{SERVES} source=A.2.sfo1"), "absent"],
            "TakeBack Delete",
        ),
        (
            &[&format!("{SERVES} source=A.2.lon1"), "absent", "absent"],
            "Delete",
        ),
        (
            &[&format!("{SERVES} removing"), "absent"],
            "RemoveStandbys Delete",
        ),
        (
            &["absent", "stamp=B.0.sfo1 empty"],
            "Begin Delete !Replaces",
        ),
        (&["silent", "absent"], "Delete !MayKeepMutations"),
    ] {
        assert_eq!(
            outcome(&retire(false), regions, &[]),
            expected,
            "{regions:?}"
        );
    }

    // After this step, nothing else shows that it has followed until now.
    let taken = [Step {
        region: name("sfo1"),
        action: Action::Detach(name("nyc1")),
    }];
    for (region, expected) in [
        ("stamp=A.1.nyc1 source=A.1.nyc1 lock replicate", "Delete"),
        ("stamp=A.1.nyc1 lock replicate", "Save Delete !Deletes"),
    ] {
        assert_eq!(outcome(&retire(false), &[SERVES, region], &taken), expected);
    }
}

#[test]
fn a_region_stays_while_it_can_have_the_newest_data() {
    for (regions, expected) in [
        ([SERVES, "silent"], "MayHaveNewestData(sfo1)"),
        (["silent", COPY], "Unreadable(nyc1)"),
        (["silent", "stamp=B.0.sfo1 empty"], "Unreadable(nyc1)"),
        ([&format!("{FEEDS} lock"), COPY], "NotServing(nyc1)"),
        (
            ["stamp=A.1.nyc1 lock", "active stamp=A.2.sfo1"],
            "HasNewestData(sfo1)",
        ),
    ] {
        assert_eq!(
            outcome(&retire(false), &regions, &[]),
            expected,
            "{regions:?}"
        );
    }
    let fed = format!("{SERVES} feeds-silent");
    let lost = outcome(&retire(true), &[&fed, "silent"], &[]);
    assert_eq!(lost, "RemoveStandbys Delete !GivesUp");
}

#[test]
fn a_drill_only_ends_while_its_home_serves_and_its_region_answers() {
    let request = Request::EndDrill(name("nyc1"));
    for (regions, expected) in [
        ([FEEDS, COPY], "RemoveStandbys"),
        ([SERVES, "absent"], "RemoveStandbys"),
        ([SERVES, "silent"], "MayHaveNewestData(sfo1)"),
        ([&format!("{FEEDS} lock"), COPY], "NotServing(nyc1)"),
        (["stamp=A.1.nyc1", COPY], "NotServing(nyc1)"),
        ([SERVES, "stamp=A.2.sfo1"], "NotServing(sfo1)"),
        ([FEEDS, &format!("{COPY} promised=2")], "NotServing(sfo1)"),
    ] {
        assert_eq!(outcome(&request, &regions, &[]), expected, "{regions:?}");
    }
}

#[test]
fn the_data_of_a_drill_only_returns_through_a_complete_copy() {
    const AWAY: &str = "active stamp=A.2.sfo1 feeds=nyc1";
    const READY: &str = "standby-of=sfo1 stamp=A.2.sfo1 source=A.2.sfo1 lock copies";
    let (home, away) = (name("nyc1"), name("sfo1"));
    let failover = |to, method| Some(Request::failover(to, method));
    let replicate = || Some(Request::replicate(home));
    for (regions, expected) in [
        ([FEEDS, COPY], None),
        (
            [&format!("{SERVES} removing"), COPY],
            Some(Request::EndDrill(home)),
        ),
        (
            [&format!("{FEEDS} lock"), COPY],
            failover(home, Method::Best),
        ),
        (
            [READY, &AWAY.replace("active", "")],
            failover(away, Method::WithoutLoss),
        ),
        ([READY, AWAY], failover(home, Method::Best)),
        ([READY, &AWAY.replace("feeds=nyc1", "")], replicate()),
        ([&READY.replace("standby-of=sfo1", ""), AWAY], replicate()),
        ([&format!("{READY} replicate"), AWAY], replicate()),
    ] {
        let actual = way_home(&observation(&regions), home, away);
        assert_eq!(actual, Ok(expected), "{regions:?}");
    }
}
