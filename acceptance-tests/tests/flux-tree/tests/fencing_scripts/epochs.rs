//! The heartbeat, the gate, and the exchange of epochs.

use inferadb_recovery::Stamp;

use super::regions::{Regions, expand};

#[test]
fn the_scripts_order_stamps_as_the_checked_rules_do() {
    let stamps = expand(
        "A.0.nyc1 A.1.nyc1 A.2.nyc1 A.2.nyc-2 A.2.nyc10 A.2.sfo1 A.10.lon1 B.0.nyc1 B.3.sfo1",
    );
    let table = Regions::new("", "").run(&format!(
        r#"source "$scripts/fencing.sh"
           for own in {stamps}; do for other in {stamps}; do
             if yields_to $own $other; then echo $own $other true; else echo $own $other false; fi
           done; done"#
    ));
    assert_eq!(table.lines().count(), 81);
    for line in table.lines() {
        let words: Vec<&str> = line.split(' ').collect();
        let [own, other] = [words[0], words[1]].map(|it| it.parse::<Stamp>().unwrap());
        assert_eq!(own.yields_to(other).to_string(), words[2], "{line}");
    }
}

#[test]
fn a_new_database_gets_one_random_identity() {
    let regions = Regions::new("", "");
    regions.run("rm */keys; heartbeat nyc1; heartbeat sfo1");
    let stamp = |region| {
        regions
            .get(region, "stamp")
            .unwrap()
            .parse::<Stamp>()
            .unwrap()
    };
    let first = stamp("nyc1");
    assert_eq!(first.epoch.to_string(), "0.nyc1");
    assert_ne!(first.identity, stamp("sfo1").identity);
    assert_ne!(regions.get("nyc1", "secret"), regions.get("sfo1", "secret"));
    regions.run("heartbeat nyc1");
    assert_eq!(stamp("nyc1"), first);
    assert_eq!(regions.get("nyc1", "version").unwrap(), "1000000000");

    // A test restore.
    regions.run(
        r#"source "$scripts/database.sh"; as_admin "$(new_identity test)" nyc1/local.cluster"#,
    );
    assert_ne!(stamp("nyc1").identity, first.identity);
    assert_eq!(regions.get("nyc1", "secret"), None);
}

#[test]
fn only_the_unlocked_original_of_an_epoch_serves() {
    for (keys, state, beats) in [
        ("stamp=A.1.nyc1", "available", true),
        ("stamp=A.2.nyc1 fence=A.1.sfo1", "available", true),
        ("stamp=A.1.nyc1 standby=1", "unconfirmed", true),
        ("stamp=A.1.nyc1 operation=manual", "available", false),
        ("stamp=A.1.nyc1 operation=eyJ9", "locked", false),
        ("stamp=A.1.nyc1 restored=1", "locked", false),
        ("stamp=A.1.nyc1 lock=1", "locked", false),
        ("stamp=A.1.nyc1 fence=B.1.sfo1", "locked", false),
        ("stamp=A.1.sfo1", "locked", false),
        ("operation=eyJ9", "locked", false),
    ] {
        let regions = Regions::new(keys, "");
        regions.run("heartbeat nyc1");
        assert_eq!(regions.read("nyc1/database"), state, "{keys}");
        assert_eq!(regions.get("nyc1", "heartbeat").is_some(), beats, "{keys}");
    }
}

#[test]
fn an_old_region_stays_locked_while_the_new_one_is_down() {
    let regions = Regions::new("stamp=A.1.nyc1 standby=1", "stamp=A.2.sfo1");
    let log = regions.run(
        "round sfo1 nyc1 nyc1
         touch sfo1/down
         # Neither new pods nor an unlock by hand make it forget.
         rm nyc1/epochs/* nyc1/.other-region && guarded nyc1 --commit lock=
         for ((second = 120; second < 520; second += 55)); do round sfo1 >/dev/null; round nyc1; done
         rm sfo1/down; round sfo1 nyc1 >/dev/null",
    );
    assert_eq!(log.matches("is open").count(), 1, "{log}");
    assert!(regions.is_locked("nyc1"));
    assert_eq!(regions.read("sfo1/state"), "open");
}

#[test]
fn the_lower_epoch_yields_whichever_region_dns_prefers() {
    for (nyc1, sfo1, winner, loser) in [
        ("A.1.nyc1", "A.2.sfo1", "sfo1", "nyc1"),
        ("A.2.nyc1", "A.2.sfo1", "sfo1", "nyc1"),
        ("A.10.nyc1", "A.9.sfo1", "nyc1", "sfo1"),
    ] {
        for public in ["nyc1", "sfo1"] {
            let regions = Regions::new(&format!("stamp={nyc1}"), &format!("stamp={sfo1}"));
            regions.run(&format!(
                "public={public}; heartbeat sfo1; round nyc1 sfo1 {loser}"
            ));
            assert_eq!(regions.read(&format!("{winner}/state")), "open");
            assert_eq!(regions.read(&format!("{loser}/state")), "closed");
            assert!(regions.is_locked(loser) && !regions.is_locked(winner));
        }
    }
}

/// Runs rounds of both regions at these seconds, and returns the open gates after the last one.
fn open_after(regions: &Regions, seconds: &str) -> Vec<&'static str> {
    regions.run(&format!(
        "for second in {seconds}; do round sfo1 nyc1; done"
    ));
    let is_open = |region: &&str| regions.read(&format!("{region}/state")) == "open";
    ["nyc1", "sfo1"].into_iter().filter(is_open).collect()
}

#[test]
fn a_new_database_that_has_seen_the_data_never_takes_the_traffic() {
    // The gate can start before its database does.
    for start in ["round nyc1", "echo unavailable >nyc1/database; gate nyc1"] {
        let regions = Regions::new("stamp=B.0.nyc1 secret=other", "stamp=A.102.sfo1");
        regions.run(&format!("round sfo1; {start}; touch sfo1/down"));
        assert_eq!(open_after(&regions, "20 60 1000"), [""; 0]);
        regions.run("rm sfo1/down");
        assert_eq!(open_after(&regions, "1020"), ["sfo1"]);

        // A restore raises its counter.
        regions.add("nyc1/keys", "stamp=A.103.nyc1");
        regions.run("touch sfo1/down");
        assert_eq!(open_after(&regions, "1040 1080 1200"), ["nyc1"]);
    }
}

#[test]
fn the_data_does_not_yield_to_a_new_database_that_was_first() {
    let regions = Regions::new("stamp=B.0.nyc1 secret=other", "stamp=A.102.sfo1");
    regions.run("round nyc1");
    assert_eq!(open_after(&regions, "0"), ["nyc1", "sfo1"]);
    regions.run("public=sfo1; round nyc1");
    assert_eq!(open_after(&regions, "1000"), ["sfo1"]);
}

#[test]
fn of_two_new_databases_the_one_that_serves_wins() {
    let regions = Regions::new("stamp=B.0.nyc1 secret=other", "stamp=A.0.sfo1");
    assert_eq!(open_after(&regions, "0"), ["sfo1"]);
    regions.run("touch sfo1/down");
    assert_eq!(open_after(&regions, "20 60 100"), ["nyc1"]);
}

#[test]
fn only_a_copy_of_the_data_can_lock_a_region() {
    let regions = Regions::new("stamp=A.2.nyc1", "");
    let answers = regions.run(
        r#"source "$scripts/fencing.sh"; heartbeat nyc1
           own=$(sign A.2.nyc1 hidden)
           for claim in A.3.sfo1 "A.3.sfo1.${own##*.}" "$(sign A.3.sfo1 guess)" "$(sign A.3.sfo1 '')" \
             "$(sign B.3.sfo1 hidden)" "$(sign A.3.../x hidden)" 'A.x[$(touch run)].sfo1' "$own"; do
             tell nyc1 "$claim"; echo
           done
           heartbeat nyc1; [ ! -e run ]"#,
    );
    assert_eq!(answers.matches(" unknown").count(), 8, "{answers}");
    assert!(!regions.is_locked("nyc1"));
}

#[test]
fn the_pods_only_activate_a_complete_restore() {
    for (stamp, state, expected) in [
        ("A.1.sfo1", "completed", Some("A.4.nyc1")),
        ("A.7.sfo1", "completed", Some("A.8.nyc1")),
        ("A.1.nyc1", "aborted", None),
    ] {
        let regions = Regions::new(
            &format!("stamp={stamp} operation=eyJ9 finish=restore-1.4"),
            "",
        );
        regions.run(&format!("restore={state}; heartbeat nyc1; heartbeat nyc1"));
        assert_eq!(
            regions.get("nyc1", "stamp").unwrap(),
            expand(expected.unwrap_or(stamp))
        );
        assert_eq!(
            regions.read("nyc1/database") == "available",
            expected.is_some()
        );
    }
}
