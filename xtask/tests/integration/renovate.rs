//! Renovate finds every chart and image of the GitOps tree, and updates it in one pull request with
//! its entry in `versions.yaml`.

use std::collections::BTreeSet;

use regex_lite::Regex;
use serde_json::Value as Json;

use crate::checkout::{files, read};
use crate::pins::pins;

#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
struct Dependency {
    file: String,
    datasource: String,
    name: String,
    version: String,
}

fn config() -> Json {
    serde_json::from_str(&read(".github/renovate.json")).unwrap()
}

fn list(value: &Json) -> impl Iterator<Item = &Json> {
    value.as_array().into_iter().flatten()
}

fn files_of(manager: &Json) -> Vec<String> {
    let regex = |pattern: &Json| Regex::new(pattern.as_str().unwrap().trim_matches('/')).unwrap();
    let patterns: Vec<Regex> = list(&manager["managerFilePatterns"]).map(regex).collect();
    files()
        .into_iter()
        .filter(|file| patterns.iter().any(|pattern| pattern.is_match(file)))
        .collect()
}

fn found_by_regex(manager: &Json) -> Vec<Dependency> {
    let mut found = Vec::new();
    for pattern in list(&manager["matchStrings"]) {
        let regex = Regex::new(pattern.as_str().unwrap()).unwrap();
        let before = found.len();
        for file in files_of(manager) {
            for groups in regex.captures_iter(&read(&file)) {
                let field = |name: &str| {
                    let group = groups.name(name).map(|group| group.as_str());
                    group
                        .or_else(|| manager[format!("{name}Template")].as_str())
                        .unwrap()
                        .to_owned()
                };
                let datasource = field("datasource");
                let name = field("depName");
                let version = field("currentValue");
                found.push(Dependency {
                    file: file.clone(),
                    datasource,
                    name,
                    version,
                });
            }
        }
        assert!(found.len() > before, "{pattern} matches nothing");
    }
    found
}

/// Follows docs.renovatebot.com/modules/manager/flux for the kinds of sources that the tree has.
fn found_by_flux_manager(manager: &Json) -> Vec<Dependency> {
    let mut found = Vec::new();
    for file in files_of(manager) {
        let text = read(&file);
        if !text.contains("apiVersion: source.toolkit.fluxcd.io/")
            && !text.contains("apiVersion: helm.toolkit.fluxcd.io/")
        {
            continue;
        }
        let mut add = |datasource: &str, name: Option<&str>, version: &Json| {
            found.extend(
                name.zip(version.as_str())
                    .map(|(name, version)| Dependency {
                        file: file.clone(),
                        datasource: datasource.to_owned(),
                        name: name.to_owned(),
                        version: version.to_owned(),
                    }),
            );
        };
        for object in serde_saphyr::from_multiple::<Json>(&text).unwrap() {
            let spec = &object["spec"];
            let chart = &object["spec"]["chart"]["spec"];
            let url = |prefix: &str| {
                spec["url"]
                    .as_str()
                    .and_then(|url| url.strip_prefix(prefix))
            };
            add("docker", url("oci://"), &spec["ref"]["tag"]);
            add(
                "github-tags",
                url("https://github.com/").and(object["metadata"]["name"].as_str()),
                &spec["ref"]["tag"],
            );
            add(
                "helm",
                chart["chart"]
                    .as_str()
                    .filter(|_| chart["sourceRef"]["kind"] == "HelmRepository"),
                &chart["version"],
            );
            let mut values = vec![&spec["values"]];
            while let Some(value) = values.pop() {
                add(
                    "docker",
                    value["image"]["repository"].as_str(),
                    &value["image"]["tag"],
                );
                values.extend(
                    value
                        .as_object()
                        .into_iter()
                        .flat_map(|object| object.values()),
                );
            }
        }
    }
    found
}

fn dependencies(config: &Json) -> Vec<Dependency> {
    list(&config["customManagers"])
        .flat_map(found_by_regex)
        .chain(found_by_flux_manager(&config["flux"]))
        .collect()
}

#[test]
fn finds_every_chart_and_image() {
    let mut found = dependencies(&config());
    for pin in pins() {
        let index = found.iter().position(|dependency| {
            dependency.file == pin.file && dependency.version == pin.version
        });
        found.swap_remove(
            index.unwrap_or_else(|| panic!("add a manager to .github/renovate.json for {pin:?}")),
        );
    }
}

/// Updates share a pull request if they have the same group, or else the same name.
#[test]
fn updates_the_tree_and_versions_yaml_together() {
    let config = config();
    let update = |dependency: Dependency| {
        let mut rules = list(&config["packageRules"])
            .filter(|rule| list(&rule["matchDepNames"]).any(|it| *it == dependency.name));
        match rules.find_map(|rule| rule["groupName"].as_str()) {
            Some(group) => format!("{group} {}", dependency.version.trim_start_matches('v')),
            None => format!(
                "{} {} {}",
                dependency.datasource, dependency.name, dependency.version
            ),
        }
    };
    let pins = pins();
    let (listed, used): (Vec<_>, Vec<_>) = dependencies(&config)
        .into_iter()
        .partition(|it| it.file == "versions.yaml");
    let used = used.into_iter().filter(|it| {
        pins.iter()
            .any(|pin| pin.file == it.file && pin.version == it.version)
    });
    let listed: BTreeSet<_> = listed.into_iter().map(update).collect();
    let used: BTreeSet<_> = used.map(update).collect();
    let alone: Vec<_> = listed.symmetric_difference(&used).collect();
    assert!(
        alone.is_empty(),
        "correct the `# renovate:` comments in versions.yaml for {alone:#?}"
    );
}

#[test]
fn leaves_the_files_of_dependabot_alone() {
    let config = config();
    assert_eq!(
        config["enabledManagers"],
        serde_json::json!(["flux", "custom.regex"])
    );
    for file in list(&config["customManagers"])
        .chain([&config["flux"]])
        .flat_map(files_of)
    {
        assert!(
            file == "versions.yaml"
                || file.starts_with("environments/")
                || (file.starts_with("flux/") && !file.starts_with("flux/plugins/")),
            "{file}"
        );
    }
}

#[test]
fn proposes_releases_for_production_and_dev() {
    let found = dependencies(&config());
    for service in ["engine", "control", "dashboard"] {
        let files: BTreeSet<&str> = found
            .iter()
            .filter(|it| it.name == format!("ghcr.io/inferadb/{service}"))
            .map(|it| it.file.as_str())
            .collect();
        let mut expected = BTreeSet::from([
            "environments/dev.yaml",
            "environments/production.applied/nyc1.yaml",
            "environments/production.applied/sfo1.yaml",
            "environments/production.yaml",
            "flux/clusters/dev-local/cluster-settings.yaml",
            "flux/clusters/prod-nyc1/cluster-settings.yaml",
            "flux/clusters/prod-sfo1/cluster-settings.yaml",
        ]);
        // A standby verifies these images in advance.
        if service != "dashboard" {
            expected.extend([
                "flux/clusters/prod-nyc1/cluster.yaml",
                "flux/clusters/prod-sfo1/cluster.yaml",
                "flux/clusters/prod-sfo1/role/settings.yaml",
            ]);
        }
        assert_eq!(files, expected, "{service}");
    }
}
