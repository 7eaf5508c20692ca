//! A foothold in staging does not reach production through Git or the tailnet.

use std::collections::BTreeSet;

use regex::Regex;
use serde_json::Value as Json;

use crate::tree::{built_objects, files, read, yaml};

/// A token that can push to one branch can also replace the files of releases
/// (docs/architecture-decisions/releases.md).
#[test]
#[ignore = "needs flux-oracle"]
fn no_cluster_writes_to_git() {
    for built in built_objects() {
        assert_ne!(built.kind(), "ImageUpdateAutomation", "{}", built.cluster);
        let spec = &built.object["spec"];
        if built.kind() == "FluxInstance" {
            assert!(
                !spec["components"].to_string().contains("image-automation"),
                "{}",
                built.cluster
            );
        }
        // These set the status of commits, comment or start workflows.
        if built.kind() == "Provider" {
            assert!(
                !spec["type"].as_str().unwrap().starts_with("git"),
                "{} {}",
                built.cluster,
                built.name()
            );
        }
    }
}

#[test]
fn environments_have_different_accounts() {
    let account = |cluster: &str| {
        yaml(&format!("flux/clusters/{cluster}/cluster-settings.yaml"))["data"]["ACCOUNT_ID"].take()
    };
    let is_shared = yaml("environments/production.yaml")["shared_account"] == true;
    assert!(is_shared || account("staging-nyc1") != account("prod-nyc1"));
}

fn matches(pattern: &str, text: &str) -> BTreeSet<String> {
    Regex::new(pattern)
        .unwrap()
        .captures_iter(text)
        .map(|found| found[1].to_owned())
        .collect()
}

/// Returns the tags that an environment's devices ask for.
fn used_tags(environment: &str) -> BTreeSet<String> {
    let mut text = read(&format!(
        "terraform/environments/{environment}/nyc1/main.tf"
    ));
    assert!(
        text.contains("advertised_tags"),
        "the subnet routers need tags"
    );
    let manifests = ["flux/infrastructure", "flux/optional", "flux/database"]
        .into_iter()
        .flat_map(files);
    text.extend(
        manifests
            .filter(|(file, _)| file.contains(".yaml"))
            .map(|(_, text)| text.replace("${ENVIRONMENT}", environment)),
    );
    if environment == "staging" {
        text.extend(files(".github/workflows").into_values());
    }
    matches(r"\b(tag:[a-z][a-z0-9-]*)", &text)
}

/// Returns the networks, pod CIDR blocks and DNS addresses of an environment's regions.
fn addresses(environment: &str) -> BTreeSet<String> {
    let text = read(&format!("environments/{environment}.yaml"));
    let dns = matches(r"service_cidr: ([\d.]+)\.0/\d+", &text)
        .into_iter()
        .map(|network| format!("{network}.10/32"));
    matches(r"(?:cidr_block|pod_cidr): (\S+)", &text)
        .into_iter()
        .chain(dns)
        .collect()
}

#[test]
fn the_tailnet_policy_of_an_environment_names_only_its_own_tags_and_networks() {
    let page = read("docs/deploy/tailnet-policy.md");
    for (environment, heading) in [("staging", "## Staging"), ("production", "## Production")] {
        let text = page
            .split_once(heading)
            .unwrap()
            .1
            .split("```")
            .nth(1)
            .unwrap()
            .trim_start_matches("json");
        let policy: Json = serde_json::from_str(text).unwrap();
        let keys = |object: &Json| {
            object
                .as_object()
                .unwrap()
                .keys()
                .cloned()
                .collect::<BTreeSet<_>>()
        };
        let tags = used_tags(environment);
        let routes = keys(&policy["autoApprovers"]["routes"]);
        assert!(
            tags.iter()
                .all(|tag| tag.ends_with(&format!("-{environment}"))),
            "{tags:?}"
        );
        assert_eq!(keys(&policy["tagOwners"]), tags);
        assert_eq!(matches(r#""(tag:[^"]+)""#, text), tags);
        assert!(
            routes.len() >= 3 && routes.is_subset(&addresses(environment)),
            "{routes:?}"
        );
        for grant in policy["grants"].as_array().unwrap() {
            let all = |key: &str| {
                grant[key]
                    .as_array()
                    .unwrap()
                    .iter()
                    .map(|entry| entry.as_str().unwrap())
            };
            assert!(
                all("src").all(|source| source.ends_with(environment)),
                "{grant}"
            );
            assert!(
                all("dst")
                    .all(|destination| routes.contains(destination) || tags.contains(destination)),
                "{grant}"
            );
        }
    }
}
