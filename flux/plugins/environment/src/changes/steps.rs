//! The order in which `apply` works. It is a function of the deployed values and the file.
//!
//! What is needed exists before it is used, and is removed after its last use. Each step leaves
//! deployed values from which the same function returns the rest, so `apply` stores no progress.

use super::deployed_values::Stage;
use super::region_change::{Presence, RegionChange};
use crate::settings::Order;

/// A step of `apply`. Each name is that of a region.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Step {
    /// Encrypts the secrets for the people in the file, and gives the clusters their key.
    ChangeRecipients,
    /// Applies what the regions share, such as the state buckets.
    ApplyAccount,
    /// Creates the missing secrets, and copies all to each region.
    StoreSecrets,
    /// Creates a region that the active one does not know yet, and installs Flux.
    Create(String),
    /// Changes a running region, and checks the environment afterwards.
    Change(String, Stage),
    /// Deletes the files of a region that the file no longer has.
    Forget(String),
}

/// Returns the steps for all regions and the account, or only for one region. The regions change in
/// the order of `regions`.
pub(crate) fn plan(regions: &[RegionChange], only: Option<&str>) -> Vec<Step> {
    let (removed, regions): (Vec<_>, Vec<_>) = regions
        .iter()
        .partition(|region| region.presence == Presence::Removed);
    let (regions, others): (Vec<&RegionChange>, Vec<_>) = regions
        .into_iter()
        .partition(|region| only.is_none_or(|only| only == region.name));
    let has = |order| regions.iter().any(|it| it.orders.contains(&order));
    // Clients use the old name as long as any region does.
    let keeps_name = others
        .iter()
        .any(|it| it.orders.contains(&Order::PublicName));
    let (added, running): (Vec<&RegionChange>, Vec<_>) = regions
        .iter()
        .partition(|region| region.presence == Presence::Added);

    let mut steps = Vec::new();
    // The account's step can write secrets, which no removed person may read.
    steps.extend(has(Order::Recipients).then_some(Step::ChangeRecipients));
    steps.extend(only.is_none().then_some(Step::ApplyAccount));
    // The region in which secrets are written can be among the lost ones.
    let loses_region = regions.iter().any(|region| region.loses_home_region);
    let has_new_secrets = [Order::Secrets, Order::Components, Order::Zone]
        .into_iter()
        .any(has);
    let stores = has_new_secrets || loses_region || !added.is_empty();
    steps.extend(stores.then_some(Step::StoreSecrets));
    steps.extend(added.iter().map(|it| Step::Create(it.name.clone())));

    let mut stages = Vec::new();
    for region in &running {
        stages.extend(region.needs_preparation.then_some((region, Stage::Prepare)));
        // Terraform also finds what no key shows, such as drift and Talos' patches.
        stages.push((region, Stage::Apply));
    }
    // A name leads to all regions, so all serve it before any DNS record has it. Otherwise, each
    // standby has the whole change before the next region starts.
    if has(Order::PublicName) || has(Order::Hosts) {
        stages.sort_by_key(|(_, stage)| *stage);
    }
    let overlapping = added.iter().chain(&running);
    let overlapping = overlapping.filter(|region| region.leaves_overlap && !keeps_name);
    stages.extend(overlapping.map(|region| (region, Stage::CleanUp)));
    for (region, stage) in stages {
        steps.push(Step::Change(region.name.clone(), stage));
    }
    if only.is_none() {
        steps.extend(removed.iter().map(|it| Step::Forget(it.name.clone())));
    }
    steps
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use serde_json::{Value as Json, json};

    use super::*;
    use crate::changes::{DeployedValues, summarize};
    use crate::yaml_edit::set_in;

    type Regions = BTreeMap<String, DeployedValues>;

    /// `a` is active, and `b` is a standby.
    fn original() -> Json {
        let region =
            json!({ "worker_pools": { "database": { "count": 6 }, "general": { "count": 3 } } });
        json!({
            "release": "local",
            "components": ["monitoring", "dashboards", "logs"],
            "git_url": "https://git.example/old.git",
            "image_repository": "example.com/old",
            "etcd_snapshots": { "bucket": "snapshots" },
            "regions": { "a": region, "b": region },
        })
    }

    fn edits() -> Vec<(&'static str, Json)> {
        vec![
            ("components", json!(["monitoring", "canaries"])),
            ("deletion_protection", json!(true)),
            ("dns_record", json!("authz")),
            ("etcd_snapshots", Json::Null),
            ("git_url", json!("https://git.example/new.git")),
            ("image_repository", json!("example.com/new")),
            ("private_registry", json!(true)),
            ("regions.a.worker_pools.database.count", json!(3)),
            ("regions.b", Json::Null),
            ("regions.c", json!({ "cloud": "aws" })),
            ("secret_recipients", json!(["age1"])),
        ]
    }

    /// Returns the deployed values after `init`, and the file.
    fn edited<'a>(edits: impl IntoIterator<Item = &'a (&'a str, Json)>) -> (Regions, Json) {
        let mut desired = original();
        for (key, value) in edits {
            set_in(&mut desired, &key.split('.').collect::<Vec<_>>(), value);
        }
        let mut deployed =
            Regions::from(["a", "b"].map(|it| (it.to_owned(), DeployedValues::new(&original()))));
        if desired["regions"]["c"].is_object() {
            deployed.insert("c".to_owned(), DeployedValues::new(&desired));
        }
        (deployed, desired)
    }

    fn take(step: &Step, deployed: &mut Regions, desired: &Json) {
        match step {
            Step::Change(name, stage) => {
                let next = deployed[name].after(*stage, desired, name);
                deployed.insert(name.clone(), next);
            }
            Step::Create(name) => {
                take(&Step::Change(name.clone(), Stage::Apply), deployed, desired);
            }
            Step::Forget(name) => drop(deployed.remove(name)),
            _ => {}
        }
    }

    fn order(key: &str, value: Json) -> String {
        let (deployed, desired) = edited(&[(key, value)]);
        let names = plan(&summarize(&deployed, &desired, "a"), None)
            .into_iter()
            .map(|step| match step {
                Step::Change(name, stage) => format!("{stage:?}({name})"),
                step => format!("{step:?}").replace('"', ""),
            });
        names.collect::<Vec<_>>().join(" ")
    }

    #[test]
    fn what_is_needed_exists_before_its_use_and_goes_after_it() {
        let count = "regions.a.worker_pools.database.count";
        for (key, value, expected) in [
            (
                "components",
                json!(["monitoring", "dashboards", "logs", "canaries"]),
                "ApplyAccount StoreSecrets Apply(b) Apply(a)",
            ),
            (
                "components",
                json!(["monitoring"]),
                "ApplyAccount StoreSecrets Prepare(b) Apply(b) Prepare(a) Apply(a)",
            ),
            (
                "domain",
                json!("example.com"),
                "ApplyAccount StoreSecrets Apply(b) Apply(a)",
            ),
            (count, json!(9), "ApplyAccount Apply(b) Apply(a)"),
            (count, json!(3), "ApplyAccount Apply(b) Apply(a)"),
            (
                "regions.a.worker_pools.general.count",
                json!(1),
                "ApplyAccount Apply(b) Apply(a)",
            ),
            (
                "etcd_snapshots",
                Json::Null,
                "ApplyAccount Prepare(b) Apply(b) Prepare(a) Apply(a)",
            ),
            (
                "dns_record",
                json!("authz"),
                "ApplyAccount Prepare(b) Prepare(a) Apply(b) Apply(a) CleanUp(b) CleanUp(a)",
            ),
            ("dns_record", json!("api"), "ApplyAccount Apply(b) Apply(a)"),
            (
                "image_repository",
                json!("example.com/new"),
                "ApplyAccount Apply(b) Apply(a) CleanUp(b) CleanUp(a)",
            ),
            (
                "secret_recipients",
                json!(["age1"]),
                "ChangeRecipients ApplyAccount Apply(b) Apply(a)",
            ),
            (
                "regions.c",
                json!({ "cloud": "aws" }),
                "ApplyAccount StoreSecrets Create(c) Apply(b) Apply(a)",
            ),
            ("regions.b", Json::Null, "ApplyAccount Apply(a) Forget(b)"),
            (
                "lost_regions",
                json!(["us-east-1"]),
                "ApplyAccount StoreSecrets Apply(b) Apply(a)",
            ),
        ] {
            assert_eq!(order(key, value), expected, "{key}");
        }
    }

    #[test]
    fn one_region_alone_keeps_the_name_that_another_still_has() {
        let (mut deployed, desired) = edited(&[("dns_record", json!("authz"))]);
        for (region, cleans_up) in [("b", false), ("a", true), ("b", true)] {
            for step in plan(&summarize(&deployed, &desired, "a"), Some(region)) {
                take(&step, &mut deployed, &desired);
            }
            assert_eq!(deployed[region].overlap.is_empty(), cleans_up, "{region}");
        }
    }

    /// Tries each set of edits, a kill after each step, and then both a resume and a revert.
    #[test]
    fn every_interrupted_apply_ends_at_the_file() {
        let edits = edits();
        for set in 0..1_u32 << edits.len() {
            if set.count_ones() > 3 {
                continue;
            }
            let chosen = edits
                .iter()
                .enumerate()
                .filter(|(index, _)| set >> index & 1 == 1);
            let (mut deployed, desired) = edited(chosen.map(|(_, edit)| edit));
            for step in plan(&summarize(&deployed, &desired, "a"), None) {
                take(&step, &mut deployed, &desired);
                assert_converges(deployed.clone(), &desired);
                assert_converges(deployed.clone(), &original());
            }
        }
    }

    fn assert_converges(mut deployed: Regions, desired: &Json) {
        let name_of = |values: &Json| values["dns_record"].as_str().unwrap_or("api").to_owned();
        let serves = |current: &DeployedValues, name: &String| {
            name_of(&current.values) == *name || current.overlap.dns_record.contains(name)
        };
        for step in plan(&summarize(&deployed, desired, "a"), None) {
            // Terraform moves the DNS record, from the deployed name to the desired one.
            if let Step::Change(region, Stage::Apply) = &step {
                assert!(serves(&deployed["a"], &name_of(desired)), "{deployed:?}");
                let (old, current) = (name_of(&deployed[region].values), &deployed[region]);
                assert!(serves(&current.applied(desired, region), &old));
            }
            take(&step, &mut deployed, desired);
        }
        for (name, current) in &deployed {
            assert_eq!(current.changes(desired, name), [], "{name}");
            assert!(current.overlap.is_empty(), "{current:?}");
        }
    }
}
