//! The intended differences between the frozen formats and today's provider.

use std::collections::BTreeSet;
use std::fs;

use clouds::ProviderType;
use serde::Deserialize;
use test_support::stored::{self, Format};

const FILE: &str = "provider-differences.yaml";

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Reviewed {
    plans: Vec<PlanDifference>,
    names: Vec<FormerName>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct PlanDifference {
    formats: Vec<String>,
    clouds: Vec<ProviderType>,
    lines: Vec<String>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct FormerName {
    formats: Vec<String>,
    name: String,
    /// `None` if nothing needs the name any more.
    successor: Option<String>,
}

fn read() -> Reviewed {
    serde_saphyr::from_str(&fs::read_to_string(stored::folder().join(FILE)).unwrap()).unwrap()
}

/// Asserts that the plan of a frozen state has exactly the reviewed differences.
#[track_caller]
pub(super) fn assert_plan(format: &Format, cloud: ProviderType, differences: &BTreeSet<String>) {
    let reviewed: BTreeSet<String> = (read().plans.into_iter())
        .filter(|entry| entry.formats.contains(&format.name) && entry.clouds.contains(&cloud))
        .flat_map(|entry| entry.lines)
        .collect();
    assert!(
        *differences == reviewed,
        "The plan of {} on {} has changed.\nNew: {:#?}\nReviewed, but gone: {:#?}\n\
         Undo the change. If it harms no cluster, update acceptance-tests/stored/{FILE}.",
        format.name,
        cloud.as_str(),
        differences - &reviewed,
        &reviewed - differences,
    );
}

/// Asserts that today's provider has each frozen name, or its reviewed successor.
#[track_caller]
pub(super) fn assert_names(format: &Format, frozen: BTreeSet<String>, today: &BTreeSet<String>) {
    assert_ne!(frozen.len(), 0, "{} has no names", format.name);
    let mut missing = frozen;
    for former in read().names {
        if former.formats.contains(&format.name) {
            let migrate = |line: String| match &former.successor {
                Some(successor) => Some(line.replace(&former.name, successor)),
                None => (!line.contains(&former.name)).then_some(line),
            };
            missing = missing.into_iter().filter_map(migrate).collect();
        }
    }
    missing.retain(|line| !today.contains(line));
    assert!(
        missing.is_empty(),
        "Today's provider lacks these names of {}: {missing:#?}\n\
         Keep the stored names. If a migration reads them, list them in \
         acceptance-tests/stored/{FILE}.",
        format.name,
    );
}
