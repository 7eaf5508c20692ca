//! No change or revert of the pool deletes data, or leaves a database that never reconciles.

use inferadb_recovery::pods::Removal;
use inferadb_recovery_model::{Blindness, Resizing};

/// `abd` has a node in another zone than `abc`.
const FOUR_NODES: Resizing = Resizing {
    nodes: "abcd",
    pools: &["ab", "abc", "abd", "abcd", "abcde"],
    evicts: true,
    needs: 2,
    holders: 1,
    disturbances: 2,
    blindness: |_| {},
};

const TWO_HOLDERS: Resizing = Resizing {
    pools: &["abc", "abcd"],
    evicts: false,
    holders: 2,
    disturbances: 3,
    ..FOUR_NODES
};

fn holds(bounds: Resizing) {
    for (nodes, needs) in [("abc", 2), ("abcd", 2), ("abcd", 4)] {
        let case = format!("{nodes}, with data for {needs} nodes");
        let states = Resizing {
            nodes,
            needs,
            ..bounds
        }
        .check();
        let states = states.unwrap_or_else(|rule| panic!("{case}: {rule}"));
        println!("{case}: {states} states");
    }
}

#[test]
fn one_holder_with_two_changes_or_evictions() {
    holds(FOUR_NODES);
}

#[test]
fn two_holders_with_three_changes() {
    holds(TWO_HOLDERS);
}

#[test]
fn a_late_holder_needs_the_acknowledgement() {
    let resizing = Resizing {
        blindness: |pool| pool.is_acknowledged = true,
        ..TWO_HOLDERS
    };
    assert_eq!(resizing.check(), Err("a node is deleted with its data"));
}

#[test]
fn a_holder_that_overlooks_something_breaks_a_rule() {
    let bugs: [(Blindness, usize, &str); 3] = [
        (|pool| pool.mode = "single".to_owned(), 2, "does not fit"),
        (
            |pool| {
                let volumes = pool.groups.iter_mut().flat_map(|group| &mut group.volume);
                volumes.for_each(|volume| volume.available = volume.total);
            },
            4,
            "does not fit",
        ),
        (
            |pool| {
                pool.groups
                    .retain(|group| group.removal == Removal::Unmarked);
            },
            2,
            "with its data",
        ),
    ];
    for (blindness, needs, rule) in bugs {
        let resizing = Resizing {
            needs,
            blindness,
            disturbances: 1,
            ..FOUR_NODES
        };
        let broken = resizing.check().unwrap_err();
        assert!(broken.contains(rule), "{broken}");
    }
}
