//! Each frozen repository is operated as it is, upgraded, operated again, and compared with what it
//! deployed before.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;

use serde_json::Value;
use test_support::{repository, stored};

use super::checkout::{Checkout, DEV, INFERADB, PRODUCTION, TRIAL, VALIDATE, folder_of};
use super::description::Description;
use super::{archive, terraform};
use crate::repo::Ran;

/// The reviewed differences, by format and repository.
const DIFFERENCES: &str = "repository-differences.yaml";

/// What the scripts in place of the provider and of Terraform say.
const WITHOUT_CREDENTIALS: &str = "the test has no credentials";

/// The commands for every repository. `smoke` is missing, because it first asks the public DNS.
const COMMANDS: [&str; 5] = [
    "status ENV",
    "plan ENV",
    "destroy ENV",
    "kubeconfig ENV",
    "talosconfig ENV",
];
/// The further commands for a repository on a cloud.
const ON_CLOUD: [&str; 2] = ["bootstrap ENV --yes", "apply ENV --yes"];

/// Every frozen format costs as much as the first, so CI leaves out those in between.
#[test]
#[ignore = "exhaustive, needs kustomize, charts, schemas"]
fn the_formats_in_between() {
    let formats = stored::formats();
    for name in [DEV, INFERADB, PRODUCTION, TRIAL] {
        assert_upgrades(name, &formats[2..formats.len() - 1]);
    }
}

/// The formats 1 and 2, and the newest one.
mod first_and_last {
    use super::{DEV, INFERADB, PRODUCTION, TRIAL, stored};

    fn assert_upgrades(name: &str) {
        let mut formats = stored::formats();
        formats.drain(2..formats.len() - 1);
        super::assert_upgrades(name, &formats);
    }

    #[test]
    #[ignore = "needs kustomize, charts, schemas"]
    fn production_on_digitalocean() {
        assert_upgrades(PRODUCTION);
    }

    #[test]
    #[ignore = "needs kustomize, charts, schemas"]
    fn inferadb_on_aws() {
        assert_upgrades(INFERADB);
    }

    #[test]
    #[ignore = "needs kustomize, charts, schemas"]
    fn trial_on_gcp() {
        assert_upgrades(TRIAL);
    }

    #[test]
    #[ignore = "needs kustomize, charts, schemas"]
    fn dev_on_docker() {
        assert_upgrades(DEV);
    }
}

/// Returns the further commands for a repository. Like `status`, the first must also work without
/// an upgrade, and without the pinned release.
fn commands_of(name: &str) -> (Vec<&str>, Vec<&str>) {
    let on_cloud = |more: &[&'static str]| [&ON_CLOUD, more].concat();
    match name {
        PRODUCTION => (vec![], on_cloud(&["apply ENV nyc1 --repair --yes"])),
        INFERADB => (
            vec![
                "failover ENV --to sfo1 --dry-run",
                "restore ENV nyc1 --backup production-nyc1 --to latest --dry-run",
            ],
            on_cloud(&[
                "backup list ENV",
                "replicate ENV --dry-run",
                "secrets list ENV",
            ]),
        ),
        TRIAL => (vec![], on_cloud(&[])),
        _ => (vec![], vec![]),
    }
}

fn assert_upgrades(name: &str, formats: &[stored::Format]) {
    let (of_recovery, others) = commands_of(name);
    let text = fs::read_to_string(stored::folder().join(DIFFERENCES)).unwrap();
    let reviewed: BTreeMap<String, BTreeSet<String>> = serde_saphyr::from_str(&text).unwrap();
    for format in formats {
        let (id, folder) = (format!("{}/{name}", format.name), folder_of(format, name));
        println!("{id}");
        let frozen = archive::read(&folder.join("files.txt"));
        let checkout = Checkout::new(&frozen);
        assert_reach_credentials(&checkout, &[&["status ENV"], &*of_recovery].concat());

        assert_needs_credentials("upgrade", &checkout.upgrade());
        let plan = checkout.run("plan ENV --offline --output json");
        assert_eq!(plan.code, 0, "{}{}", plan.out, plan.err);
        checkout.push();
        assert_reach_credentials(&checkout, &[&COMMANDS, &*of_recovery, &others].concat());

        for region in checkout.deployed_regions() {
            checkout.deploy(&region);
        }
        let files = checkout.user.files();
        let build = checkout
            .user
            .succeeds("build --output json --releases never");
        let addresses = archive::read(&folder.join("addresses.txt"));
        let differences = [
            findings(&checkout),
            Description::read(&folder).differences(&Description::of_build(&build)),
            terraform::lost_addresses(&addresses, &files, repository()),
            terraform::changed_arguments(&frozen, &files),
        ];
        assert_eq!(
            BTreeSet::from_iter(differences.concat()),
            reviewed.get(&id).cloned().unwrap_or_default(),
            "an upgrade must keep what {id} does. Add a migration or a `moved` block. If the \
             difference is intended, list it in acceptance-tests/stored/{DIFFERENCES}."
        );
    }
}

fn assert_reach_credentials(checkout: &Checkout, lines: &[&str]) {
    for line in lines {
        assert_needs_credentials(line, &checkout.run(line));
    }
}

#[track_caller]
fn assert_needs_credentials(line: &str, ran: &Ran) {
    let output = format!("{}{}", ran.out, ran.err);
    assert!(output.contains(WITHOUT_CREDENTIALS), "{line}: {output}");
}

/// Returns a line for each finding of `validate`.
fn findings(checkout: &Checkout) -> Vec<String> {
    let ran = checkout.user.validate_with(VALIDATE);
    let report: Value = serde_json::from_str(&ran.out).unwrap_or_else(|_| panic!("{ran:?}"));
    let findings = report["findings"].as_array().unwrap().iter();
    let line = |finding: &Value| {
        let text = |key: &str| finding[key].as_str().unwrap().to_owned();
        format!("{} breaks the rule {}", text("file"), text("rule"))
    };
    let findings: Vec<String> = findings.map(line).collect();
    assert_eq!(ran.code, i32::from(!findings.is_empty()), "{ran:?}");
    findings
}
