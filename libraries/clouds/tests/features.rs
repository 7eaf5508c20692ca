//! Checks that Cargo compiles the AWS SDK only where it is needed, and only once. These tests
//! compile nothing.

#![allow(clippy::unwrap_used, reason = "tests")]

use std::collections::{BTreeMap, BTreeSet};
use std::process::Command;

use test_support::folders::files_below;

/// A package as Cargo compiles it.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
struct Unit {
    /// Whether a build script or a macro uses it. Cargo selects the features of those separately.
    is_for_build: bool,
    name: String,
    version: String,
}

type Features = BTreeMap<Unit, BTreeSet<String>>;

/// What Cargo compiles for a selection of packages.
#[derive(Default)]
struct Graph {
    features: Features,
    dependencies: BTreeMap<Unit, Vec<Unit>>,
}

impl Graph {
    /// Includes tests, unless the arguments have `--edges no-dev`.
    fn of(arguments: &str) -> Self {
        let output = Command::new(env!("CARGO"))
            .current_dir(test_support::repository())
            // Without `--target`, Cargo merges units that are for the build with others.
            .args([
                "tree",
                "--locked",
                "--target",
                "host-tuple",
                "--color",
                "never",
                "--charset",
                "ascii",
                "--format",
                "{p}|{f}",
            ])
            .args(arguments.split(' '))
            .output()
            .unwrap();
        assert!(
            output.status.success(),
            "`cargo tree {arguments}` failed: {}",
            String::from_utf8_lossy(&output.stderr)
        );
        let mut graph = Self::default();
        // The units above the current line, and whether their dependencies from here on are for the
        // build.
        let mut parents: Vec<(Unit, bool)> = Vec::new();
        for line in String::from_utf8(output.stdout)
            .unwrap()
            .lines()
            .filter(|line| !line.is_empty())
        {
            let entry = line.trim_start_matches(['|', '`', '-', ' ']);
            let depth = (line.len() - entry.len()) / 4;
            let Some((package, features)) = entry.trim_end_matches(" (*)").rsplit_once('|') else {
                parents[depth].1 = parents[depth].0.is_for_build || entry == "[build-dependencies]";
                continue;
            };
            parents.truncate(depth);
            let words: Vec<&str> = package.split(' ').collect();
            let is_for_build =
                words.contains(&"(proc-macro)") || parents.last().is_some_and(|parent| parent.1);
            let unit = Unit {
                is_for_build,
                name: words[0].to_owned(),
                version: words[1].trim_start_matches('v').to_owned(),
            };
            if let Some((parent, _)) = parents.last() {
                graph
                    .dependencies
                    .entry(parent.clone())
                    .or_default()
                    .push(unit.clone());
            }
            graph.features.insert(
                unit.clone(),
                features.split_terminator(',').map(str::to_owned).collect(),
            );
            parents.push((unit, is_for_build));
        }
        graph
    }

    fn contains(&self, name: &str) -> bool {
        self.features.keys().any(|unit| unit.name == name)
    }

    /// Returns the features of the SDK and of everything that it depends on.
    fn sdk(&self) -> Features {
        let is_sdk = |unit: &&Unit| unit.name.starts_with("aws-sdk-") || unit.name == "aws-config";
        let mut pending: Vec<&Unit> = self.features.keys().filter(is_sdk).collect();
        let mut features = Features::new();
        while let Some(unit) = pending.pop() {
            if features
                .insert(unit.clone(), self.features[unit].clone())
                .is_none()
            {
                pending.extend(self.dependencies.get(unit).into_iter().flatten());
            }
        }
        features
    }
}

/// Returns the entries of a manifest that add the features of `all` to `selected`.
fn missing_entries(all: &Features, selected: &Features) -> Vec<String> {
    let entries = selected.iter().filter_map(|(unit, features)| {
        let missing: Vec<&String> = all[unit].difference(features).collect();
        let Unit {
            is_for_build,
            name,
            version,
        } = unit;
        let section = if *is_for_build {
            "build-dependencies"
        } else {
            "dependencies"
        };
        let entry = format!(
            "[{section}] {name} = {{ version = \"{version}\", default-features = false, \
             features = {missing:?} }}"
        );
        (!missing.is_empty()).then_some(entry)
    });
    entries.collect()
}

#[test]
fn the_sdk_has_the_same_features_in_every_selection() {
    let all = Graph::of("--workspace").sdk();
    assert!(
        all.keys().any(|unit| unit.name == "tokio"),
        "the dependencies of the SDK were not found"
    );
    for selection in [
        "-p clouds-aws --edges no-dev",
        "-p clouds-aws",
        "-p terraform-provider-inferadb --edges no-dev",
        "-p terraform-provider-inferadb",
        "--workspace --edges no-dev",
    ] {
        let selected = Graph::of(selection).sdk();
        assert!(
            selected == all,
            "Cargo would compile the AWS SDK again for `{selection}`. Add these lines to \
             provider/clouds-aws/Cargo.toml, or their features to the existing lines:\n{}",
            missing_entries(&all, &selected).join("\n")
        );
    }
}

#[test]
fn all_builds_share_their_dependencies() {
    let all = Graph::of("--workspace").features;
    let selected = Graph::of("-p unified-features --edges no-dev").features;
    let missing = missing_entries(&all, &selected);
    assert!(
        missing.is_empty(),
        "`make test` would compile dependencies of the quickstart again. Add these lines to \
         build-tools/unified-features/Cargo.toml:\n{}",
        missing.join("\n")
    );
}

#[test]
fn only_the_program_depends_on_a_cloud() {
    let others = Graph::of(
        "--workspace --exclude terraform-provider-inferadb --exclude clouds-aws --exclude \
         clouds-digitalocean --exclude clouds-docker --exclude clouds-gcp \
         --exclude clouds-metal --exclude unified-features",
    );
    for name in ["resources", "acceptance-tests", "sandbox", "flux-inferadb"] {
        assert!(others.contains(name), "`{name}` was not checked");
    }
    for name in [
        "clouds-aws",
        "clouds-digitalocean",
        "clouds-docker",
        "aws-config",
        "aws-sdk-ec2",
        "bollard",
        "google-cloud-gax",
    ] {
        assert!(
            !others.contains(name),
            "another crate depends on `{name}`. Find it with `cargo tree --workspace -i {name}`."
        );
    }
}

#[test]
fn existing_machines_need_no_cloud() {
    let graph = Graph::of("-p clouds-metal");
    assert!(graph.contains("s3-client") && !graph.contains("clouds-digitalocean"));
}

#[test]
fn the_agent_needs_no_cloud() {
    assert!(!Graph::of("-p inferadb-agent --edges no-dev").contains("clouds"));
}

#[test]
fn features_select_the_clouds_of_the_program() {
    let clouds = |arguments: &str| {
        let graph = Graph::of(&format!("-p terraform-provider-inferadb{arguments}"));
        (
            !graph.sdk().is_empty(),
            graph.contains("clouds-digitalocean"),
            graph.contains("bollard"),
            graph.contains("google-cloud-gax"),
        )
    };
    assert_eq!(clouds(""), (true, true, true, true));
    assert_eq!(
        clouds(" --no-default-features --features aws"),
        (true, false, false, false)
    );
    assert_eq!(
        clouds(" --no-default-features --features digitalocean"),
        (false, true, false, false)
    );
    assert_eq!(
        clouds(" --no-default-features --features docker"),
        (false, false, true, false)
    );
    assert_eq!(
        clouds(" --no-default-features --features gcp"),
        (false, false, false, true)
    );
}

/// Returns the Rust files and manifests below a folder of the repository, with their content in
/// lower case.
fn sources(folder: &str) -> Vec<(std::path::PathBuf, String)> {
    let mut files = Vec::new();
    for path in files_below(&test_support::repository().join(folder)) {
        if path
            .extension()
            .is_some_and(|extension| extension == "rs" || extension == "toml")
        {
            files.push((
                path.clone(),
                std::fs::read_to_string(path).unwrap().to_lowercase(),
            ));
        }
    }
    assert!(!files.is_empty(), "{folder}");
    files
}

#[test]
fn the_planner_names_no_cloud() {
    for (path, text) in [
        sources("provider/planner"),
        sources("provider/planner-model"),
    ]
    .concat()
    {
        for name in clouds::ProviderType::ALL
            .iter()
            .map(|cloud| cloud.as_str())
            .chain(["amazon", "ec2", "google", "droplet"])
        {
            let has_name = text
                .split(|c: char| !c.is_alphanumeric())
                .any(|word| word.starts_with(name));
            assert!(
                !has_name,
                "{} has `{name}`. Give the planner a fact instead.",
                path.display()
            );
        }
    }
}

#[test]
fn only_the_blocks_of_a_cloud_use_its_module() {
    let is_block = |path: &std::path::Path| {
        path.iter()
            .any(|part| part == "cloud_blocks" || part == "cloud_settings")
    };
    for (path, text) in sources("provider/resources/src")
        .into_iter()
        .filter(|(path, _)| !is_block(path))
    {
        for cloud in clouds::ProviderType::ALL {
            assert!(
                !text.contains(&format!("clouds::{cloud}")),
                "{} uses `clouds::{cloud}`. Use the descriptor.",
                path.display()
            );
        }
    }
}
