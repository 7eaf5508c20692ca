//! `flux inferadb new-region`, on a copy of this repository. The new region must build and
//! validate.

mod clouds;
mod refusals;

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use proptest::prelude::*;
use proptest::test_runner::{Config, TestRunner};
use serde_json::Value;
use test_support::{regions, repository};

use crate::repo::{Ran, Repo};

const LONDON: [&str; 5] = [
    "new-region",
    "lon1",
    "--provider=aws",
    "--env=staging",
    "--cidr=10.50.0.0/16",
];

/// Copies this repository with its first two regions.
fn tree() -> Repo {
    let root = repository();
    let repo = Repo::new(&[]);
    for folder in ["flux", "terraform", "versions.yaml", ".flux-inferadb.yaml"] {
        copy(&root.join(folder), &repo, folder);
    }
    regions::remove_added(repo.path());
    repo.commit();
    repo
}

/// Copies files that git tracks, without the plugin.
fn copy(from: &Path, repo: &Repo, to: &str) {
    if from.is_file() {
        repo.write(to, &std::fs::read_to_string(from).unwrap());
        return;
    }
    for entry in std::fs::read_dir(from).unwrap() {
        let name = entry.as_ref().unwrap().file_name().into_string().unwrap();
        if !matches!(
            name.as_str(),
            ".terraform"
                | ".terraform.lock.hcl"
                | "plugins"
                | "generated.auto.tfvars"
                | "terraform.d"
        ) {
            copy(&entry.unwrap().path(), repo, &format!("{to}/{name}"));
        }
    }
}

/// Returns the content of all files by path.
fn files(repo: &Repo) -> BTreeMap<String, String> {
    let mut files = BTreeMap::new();
    let mut folders = vec![repo.path().to_owned()];
    while let Some(folder) = folders.pop() {
        for entry in std::fs::read_dir(folder).unwrap() {
            let path = entry.unwrap().path();
            if path.is_dir() {
                if !path.ends_with(".git") {
                    folders.push(path);
                }
            } else {
                let name = path
                    .strip_prefix(repo.path())
                    .unwrap()
                    .to_str()
                    .unwrap()
                    .to_owned();
                files.insert(name, std::fs::read_to_string(path).unwrap());
            }
        }
    }
    files
}

fn read(repo: &Repo, path: &str) -> String {
    std::fs::read_to_string(repo.path().join(path))
        .unwrap_or_else(|error| panic!("{path}: {error}"))
}

fn edit(repo: &Repo, path: &str, from: &str, to: &str) {
    let text = read(repo, path);
    assert!(text.contains(from), "{path}: {from}");
    repo.write(path, &text.replace(from, to));
}

fn assert_success(ran: &Ran) {
    assert_eq!(ran.code, 0, "{}{}", ran.out, ran.err);
}

/// Expects an error with all of `messages`, and no changes.
fn refuses(repo: &Repo, arguments: &[&str], messages: &[&str]) {
    let before = files(repo);
    let ran = repo.run(&[&["new-region"], arguments].concat());
    assert_eq!(ran.code, 2, "{arguments:?}: {}", ran.out);
    for message in messages {
        assert!(
            ran.err.contains(message),
            "{arguments:?}: `{message}` is not in {}",
            ran.err
        );
    }
    assert_eq!(ran.out, "");
    assert!(files(repo) == before, "{arguments:?} changed a file");
}

fn validates(repo: &Repo) {
    let ran = repo.run(&["validate", "--skip-rule=schema-missing"]);
    assert_eq!(ran.code, 0, "{}{}", ran.out, ran.err);
}

/// Builds a cluster and returns its settings.
fn settings(repo: &Repo, cluster: &str) -> Value {
    let built = repo.build(&[cluster]);
    let kustomizations = built["clusters"][0]["kustomizations"].as_array().unwrap();
    let names: BTreeSet<_> = kustomizations
        .iter()
        .map(|one| one["name"].as_str().unwrap())
        .collect();
    assert_eq!(
        names,
        BTreeSet::from([
            "apps",
            "configs",
            "controllers",
            "database",
            "flux-system",
            "operations",
            "sources"
        ])
    );
    for one in kustomizations {
        assert!(one["error"].is_null(), "{one:#}");
    }
    crate::repo::object(
        crate::repo::kustomization(&built, cluster, "flux-system"),
        "ConfigMap",
        "cluster-settings",
    )["data"]
        .clone()
}

/// Returns the name of a region's backup bucket, with the prefix that a cluster in nyc1 has.
fn bucket_like(repo: &Repo, cluster: &str, region: &str) -> String {
    let settings: Value = serde_saphyr::from_str(&read(
        repo,
        &format!("flux/clusters/{cluster}/cluster-settings.yaml"),
    ))
    .unwrap();
    let prefix = settings["data"]["FDB_BACKUP_BUCKET"]
        .as_str()
        .unwrap()
        .strip_suffix("-nyc1-fdb-backup")
        .unwrap();
    format!("{prefix}-{region}-fdb-backup")
}

#[test]
#[ignore = "needs kustomize"]
fn recreates_a_removed_region_exactly() {
    let repo = tree();
    let before = files(&repo);
    for folder in ["flux/clusters/staging-sfo1", "terraform/regions/sfo1/aws"] {
        std::fs::remove_dir_all(repo.path().join(folder)).unwrap();
    }
    repo.remove("terraform/environments/staging/drill.tfvars");
    let regions = "terraform/environments/staging/regions.tf";
    edit(
        &repo,
        regions,
        "module \"sfo1\" {\n  source = \"../../regions/sfo1/aws\"\n}\n\n",
        "",
    );
    edit(&repo, regions, ", module.sfo1.region", "");
    assert_success(&repo.run(&[
        "new-region",
        "sfo1",
        "--provider=aws",
        "--env=staging",
        "--provider-region=us-west-2",
        "--backup-replica-region=us-east-1",
    ]));
    let after = files(&repo);
    for (path, text) in &before {
        if path.starts_with("flux/")
            || path.starts_with("terraform/") && !path.contains("/staging/")
            || *path == regions
        {
            assert_eq!(after.get(path), Some(text), "{path}");
        }
    }
    let entry = "sfo1 = { cidr_block = \"10.40.0.0/16\", pod_cidr = \"10.140.0.0/16\", \
                 service_cidr = \"10.240.0.0/16\", failover = \"SECONDARY\" }";
    assert!(read(&repo, "terraform/environments/staging/terraform.tfvars").contains(entry));
}

#[test]
#[ignore = "needs kustomize"]
fn adds_a_region_that_builds_and_validates() {
    let repo = tree();
    let ran = repo.run(&LONDON);
    assert_success(&ran);
    let bucket = bucket_like(&repo, "staging-nyc1", "lon1");
    let settings = settings(&repo, "staging-lon1");
    for (key, value) in [
        ("CLUSTER_NAME", "staging-lon1"),
        ("DATABASE_ROLE", "standby"),
        ("ACTIVE_REGION_DNS", "10.230.0.10"),
        ("PROVIDER_REGION", "eu-west-2"),
        ("POD_CIDR", "10.150.0.0/16"),
        (
            "FDB_BACKUP_URL",
            &format!(
                "blobstore://@s3.eu-west-2.amazonaws.com/staging-lon1?bucket={bucket}&region=eu-west-2&secure_connection=1"
            ),
        ),
        ("FDB_BACKUP_RETENTION_DAYS", "30"),
    ] {
        assert_eq!(settings[key], value, "{key}");
    }
    validates(&repo);
    let steps = ran.out.split("\nNext steps:\n").nth(1).unwrap();
    for step in [
        "1. Check that your AWS account",
        "docs/tailnet-policy.md",
        "   $ flux inferadb bootstrap staging lon1\n",
    ] {
        assert!(steps.contains(step), "{step}: {steps}");
    }
    // A second run changes nothing.
    refuses(
        &repo,
        &LONDON[1..],
        &[
            "already exists: module `lon1`",
            "`flux/clusters/staging-lon1`",
        ],
    );
}

/// Terraform only loads some files by itself, and the last one that sets `regions` wins.
#[test]
#[ignore = "needs kustomize"]
fn writes_values_that_every_apply_reads() {
    let repo = tree();
    for (file, text) in [
        ("mine.auto.tfvars", "regions = {}\n"),
        ("mine.auto.tfvars.json", r#"{"regions": {}}"#),
        ("terraform.tfvars.json", r#"{"regions": {}}"#),
    ] {
        let path = format!("terraform/environments/staging/{file}");
        repo.write(&path, text);
        refuses(
            &repo,
            &LONDON[1..],
            &[&path, "Move `regions` to `terraform.tfvars`"],
        );
        repo.remove(&path);
    }
    let values = "terraform/environments/staging/terraform.tfvars";
    edit(
        &repo,
        values,
        "\"PRIMARY\" }\n",
        "\"PRIMARY\" } # the first\n  # more to come\n",
    );
    let before = files(&repo);
    assert_success(&repo.run(&LONDON));
    let entry = "  lon1 = { cidr_block = \"10.50.0.0/16\", pod_cidr = \"10.150.0.0/16\", \
                 service_cidr = \"10.250.0.0/16\", failover = \"SECONDARY\" }\n";
    assert_eq!(
        read(&repo, values),
        before[values].replace("# more to come\n", &format!("# more to come\n{entry}"))
    );
    assert!(
        files(&repo)
            .keys()
            .all(|path| before.contains_key(path) || !path.starts_with("terraform/environments/"))
    );
}

#[test]
#[ignore = "needs kustomize"]
fn prints_a_patch_in_a_dry_run() {
    let repo = tree();
    let before = files(&repo);
    let dry = repo.run(&[&LONDON[..], &["--dry-run"]].concat());
    assert_success(&dry);
    assert!(files(&repo) == before);
    let other = tree();
    other.write("new.patch", &dry.out);
    other.git(&["apply", "new.patch"]);
    other.remove("new.patch");
    assert_success(&repo.run(&LONDON));
    assert_eq!(files(&other), files(&repo));
}

#[test]
#[ignore = "needs kustomize"]
fn adds_a_third_region_as_another_standby() {
    let repo = tree();
    let production = || inferadb_environment::Environment::open(repo.path(), "production").unwrap();
    let cost = || {
        production()
            .estimate(&inferadb_environment::Values::default())
            .unwrap()
            .total()
    };
    let cost_of_two = cost();
    let ran = repo.run(&["new-region", "lon1", "--provider=aws", "--env=production"]);
    assert_success(&ran);
    assert!(ran.out.contains("failback production --region lon1"));
    assert_eq!(production().regions()["lon1"]["failover"], "SECONDARY");
    assert!((1.4..=1.5).contains(&(cost() / cost_of_two)));
    let london = settings(&repo, "prod-lon1");
    assert_eq!(london["DATABASE_ROLE"], "standby");
    assert_eq!(london["ACTIVE_REGION_DNS"], "10.210.0.10");

    for file in production().with_active_region("lon1").unwrap() {
        file.write(repo.path()).unwrap();
    }
    for (region, role) in [("nyc1", "standby"), ("sfo1", "standby"), ("lon1", "active")] {
        let text = read(
            &repo,
            &format!("flux/clusters/prod-{region}/cluster-settings.yaml"),
        );
        assert!(
            text.contains(&format!("DATABASE_ROLE: \"{role}\"")),
            "{text}"
        );
        assert!(text.contains("10.250.0.10"), "{text}");
    }
}

/// The existing region becomes the primary, and the new one uses the same module as in another
/// environment.
#[test]
#[ignore = "needs kustomize"]
fn adds_a_second_region_that_another_environment_has() {
    let repo = tree();
    let values = "terraform/environments/production/terraform.tfvars";
    let sfo1 = "  sfo1 = { cidr_block = \"10.20.0.0/16\", pod_cidr = \"10.120.0.0/16\", \
                service_cidr = \"10.220.0.0/16\", failover = \"SECONDARY\" }\n";
    edit(&repo, values, sfo1, "");
    edit(&repo, values, ", failover = \"PRIMARY\" }", " }");
    assert_success(&repo.run(&[
        "new-region",
        "london",
        "--provider=aws",
        "--env=staging",
        "--provider-region=eu-west-2",
    ]));
    let other = ["new-region", "london", "--provider=aws", "--env=production"];
    refuses(
        &repo,
        &[&other[1..], &["--provider-region=eu-west-1"]].concat(),
        &["terraform/regions/london/aws/variables.tf", "eu-west-2"],
    );
    assert_success(&repo.run(&other));
    let written = read(&repo, "terraform/environments/production/terraform.tfvars");
    assert!(written.contains("  nyc1   = { cidr_block = \"10.10.0.0/16\", pod_cidr = \"10.110.0.0/16\", service_cidr \
         = \"10.210.0.0/16\", failover = \"PRIMARY\" }\n"), "{written}");
    // Staging's new region has taken the blocks of sfo1.
    assert!(
        written.contains("  london = { cidr_block = \"10.50.0.0/16\""),
        "{written}"
    );
    let staging = settings(&repo, "staging-london");
    let production = settings(&repo, "prod-london");
    assert_eq!(staging["PROVIDER_REGION"], production["PROVIDER_REGION"]);
    assert_eq!(production["FDB_NODES"], "9");
    assert_eq!(
        production["FDB_BACKUP_BUCKET"],
        bucket_like(&repo, "prod-nyc1", "london")
    );
    validates(&repo);
}

/// All clusters build, and no CIDR blocks overlap.
#[test]
#[ignore = "needs kustomize"]
fn adds_regions_with_any_names() {
    let name = "[a-z]([a-z0-9-]{0,22}[a-z0-9])?";
    let taken = ["stack", "tailscale", "observability", "nyc1", "sfo1", "for"];
    let strategy = proptest::collection::btree_set(
        name.prop_filter("free", move |name| !taken.contains(&name.as_str())),
        1..5,
    );
    let mut runner = TestRunner::new(Config {
        cases: 6,
        failure_persistence: None,
        ..Config::default()
    });
    let ran = runner.run(
        &(
            strategy,
            proptest::sample::select(&["us-east-2", "eu-central-1", "ap-southeast-2"][..]),
        ),
        |(names, region)| {
            let repo = tree();
            let region = format!("--provider-region={region}");
            for name in &names {
                let ran = repo.run(&[
                    "new-region",
                    "--provider=aws",
                    "--env=staging",
                    &region,
                    "--backup-replica-region=us-west-2",
                    name,
                ]);
                prop_assert_eq!(ran.code, 0, "{}", ran.err);
                // Blocks in other files of variables are in use too.
                let values = "terraform/environments/staging/terraform.tfvars";
                repo.write(
                    &format!("terraform/environments/staging/earlier-{name}.tfvars"),
                    &read(&repo, values),
                );
                repo.git(&["checkout", "--", values]);
            }
            let clusters: Vec<Value> = names
                .iter()
                .map(|name| settings(&repo, &format!("staging-{name}")))
                .collect();
            let pod_blocks: BTreeSet<&str> = clusters
                .iter()
                .map(|settings| settings["POD_CIDR"].as_str().unwrap())
                .collect();
            prop_assert_eq!(pod_blocks.len(), names.len());
            validates(&repo);
            Ok(())
        },
    );
    ran.unwrap();
}

#[test]
fn follows_no_link() {
    let repo = tree();
    let outside = tempfile::tempdir().unwrap();
    let moved = outside.path().join("moved");
    let folder = "terraform/environments/staging";
    repo.write(&format!("{folder}/more.auto.tfvars.json"), "{}");
    let links = ["terraform.tfvars", "regions.tf", "more.auto.tfvars.json"]
        .map(|file| format!("{folder}/{file}"));
    for link in links
        .iter()
        .map(String::as_str)
        .chain([folder, "terraform", "flux/clusters"])
    {
        let path = repo.path().join(link);
        let before = files(&repo);
        std::fs::rename(&path, &moved).unwrap();
        std::os::unix::fs::symlink(&moved, &path).unwrap();
        let ran = repo.run(&LONDON);
        assert!(ran.code == 2 && files(&repo) == before, "{link}: {ran:?}");
        std::fs::remove_file(&path).unwrap();
        std::fs::rename(&moved, &path).unwrap();
    }
    assert_success(&repo.run(&LONDON));
}
