//! What a reviewer must know about changed keys, beyond their values.

use std::collections::BTreeSet;

use inferadb_environment::settings::{Change, Order};
use inferadb_environment::{Environment, KeyChange, Step};
use inferadb_terminal::PAGES;
use inferadb_terminal::output::count;

use super::report::Preview;

/// What `plan` and `status` say about production without a receiver.
pub(crate) const PAGES_NOBODY: &str =
    "an outage would page nobody. Set a receiver in `alerts`, such as `email` or `webhook`.";

pub(super) fn of(environment: &Environment, preview: &Preview) -> Vec<String> {
    let keys = preview.keys();
    let mut notes = Vec::new();
    for key in environment.settings().open_to_the_internet() {
        if keys
            .iter()
            .copied()
            .chain(&preview.at_merge)
            .any(|change| change.key() == key)
        {
            notes.push(format!("Access: {}.", exposure(environment, key)));
        }
    }
    let is_tag = |change: &KeyChange| change.declaration() == Some(Change::AtMerge);
    if !preview.at_merge.iter().all(is_tag) {
        notes.push(
            "These clusters follow the branch, so Flux applies the change at the merge. Merge it \
             only if `apply` has pushed this branch, or if these regions have no cluster."
                .to_owned(),
        );
    }
    notes.extend(smaller_databases(environment, preview));
    notes.extend(lost_access(environment.name(), &keys));
    notes.extend(removals(environment));
    if environment.settings().pages_nobody() {
        notes.push(format!("Alerts: {PAGES_NOBODY}"));
    }
    notes
}

/// Says what to do about a branch of `apply` that the environment's file has overtaken.
pub(crate) fn outdated_branch(preview: &Preview) -> Option<String> {
    (!preview.outdated.is_empty()).then(|| {
        format!(
            "This change deploys a value of `{}` that the environment's file no longer has, so the \
             check fails. Do not merge the branch. Run `flux inferadb apply {}` again.",
            preview.outdated.join("`, `"),
            preview.environment
        )
    })
}

/// Says what the data survives while a pool `database` shrinks.
fn smaller_databases(environment: &Environment, preview: &Preview) -> impl Iterator<Item = String> {
    environment.regions().iter().filter_map(|region| {
        let cluster = environment.cluster_name(region);
        let changes = preview.regions.iter().find(|it| it.cluster == cluster)?;
        changes.keys.iter().find(|it| it.shrinks_database())?;
        Some(format!(
            "The data of {} leaves the nodes before they go, and keeps its fault tolerance of {} \
             throughout. The database refuses unless the remaining volumes have room for the data.",
            environment.cluster_name(region),
            count(environment.redundancy(region).tolerated_nodes(), "node")
        ))
    })
}

/// Says what one of `Settings::open_to_the_internet` opens.
pub(crate) fn exposure(environment: &Environment, key: &str) -> String {
    let risk = match (key, environment.settings().has_inferadb()) {
        ("admin_cidrs", _) => "the Kubernetes and Talos APIs",
        (_, true) => &format!("images with authentication bugs ({PAGES}/docs/deploy/images.md)"),
        (_, false) => "your apps",
    };
    format!("with `{key}`, much of the internet can reach {risk}")
}

/// Names the people who leave `secret_recipients`, if there are any.
pub(crate) fn lost_access(environment: &str, keys: &[&KeyChange]) -> Option<String> {
    let mut people = BTreeSet::new();
    for change in keys.iter().filter(|it| it.has_order(Order::Recipients)) {
        let stays = |person| {
            change
                .after
                .as_array()
                .is_some_and(|it| it.contains(person))
        };
        let earlier = change.before.as_array().into_iter().flatten();
        people.extend(earlier.filter(|it| !stays(it)).filter_map(|it| it.as_str()));
    }
    (!people.is_empty()).then(|| {
        format!(
            "{} can still decrypt today's secrets from Git's history. After the apply, rotate each \
             secret that `flux inferadb secrets list {environment}` shows. The further steps are in \
             {PAGES}/docs/operate/removing-a-person.md",
            Vec::from_iter(people).join(" and ")
        )
    })
}

/// Says what remains to be done for each region that has left the file.
pub(crate) fn removals(environment: &Environment) -> Vec<String> {
    let name = environment.name();
    let is_lost = |region: &str| {
        let place = environment
            .region(region)
            .ok()
            .and_then(|it| environment.home_region(it));
        place.is_some_and(|place| environment.settings().is_lost(place))
    };
    let note = |step| match step {
        Step::Forget(region) if is_lost(&region) => Some(format!(
            "`{region}` is lost. `apply` deletes its files, and nothing in its cloud region."
        )),
        Step::Forget(region) => Some(format!(
            "`{region}` is no longer in `regions`. Delete its nodes and its database with `flux \
             inferadb destroy {name} {region}`. After that, `apply` deletes its files."
        )),
        _ => None,
    };
    environment
        .steps(None)
        .into_iter()
        .filter_map(note)
        .collect()
}
