//! Which tags reach which environment, and which cluster pushes them.

use std::collections::BTreeSet;

use regex::Regex;
use serde_json::Value as Json;

use crate::apps::{SERVICES, find, of_kind, selects};
use crate::tree::{built_objects, files};

/// Returns the tag that an `ImagePolicy` prefers. Both of its orders compare numbers from left to right.
fn latest<'a>(policy: &Json, tags: &[&'a str]) -> Option<&'a str> {
    let (filter, order) = (&policy["spec"]["filterTags"], &policy["spec"]["policy"]);
    assert!(order["numerical"]["order"] == "asc" || order["semver"].is_object(), "{order}");
    let pattern = Regex::new(filter["pattern"].as_str().unwrap()).unwrap();
    let numbers = |tag: &&str| -> Vec<u64> {
        pattern.replace(tag, filter["extract"].as_str().unwrap()).split('.').map(|number| number.parse().unwrap()).collect()
    };
    tags.iter().copied().filter(|tag| pattern.is_match(tag)).max_by_key(numbers)
}

#[test]
#[ignore = "needs flux-oracle"]
fn policies_select_the_newest_build_and_the_highest_release() {
    let objects = built_objects();
    let tags = [
        "main-0000000-1798761600",
        "main-fffffff-1798761599",
        "main-9999999",
        "fix-main-abcdef0-1898761600",
        "v1.10.0",
        "v1.9.0",
        "v2.0.0-rc.1",
        "v1.11.0-abc1234",
        "latest",
    ];
    for service in SERVICES {
        for (channel, expected) in [("main", "main-0000000-1798761600"), ("release", "v1.10.0")] {
            let policy = find(objects, "staging-nyc1", "ImagePolicy", &format!("{service}-{channel}"));
            assert_eq!(latest(policy, &tags), Some(expected), "{service}");
            let repository = policy["spec"]["imageRepositoryRef"]["name"].as_str().unwrap();
            let image = &find(objects, "staging-nyc1", "ImageRepository", repository)["spec"]["image"];
            assert_eq!(*image, format!("ghcr.io/inferadb/{service}"));
        }
    }
}

#[test]
#[ignore = "needs flux-oracle"]
fn each_environment_has_its_own_tags() {
    let objects = built_objects();
    let files = files("flux/apps");
    for (environment, channel) in [("dev", "release"), ("staging", "main"), ("production", "release")] {
        for service in SERVICES {
            let policy = format!("{service}-{channel}");
            let entry = format!(
                r#"name: ghcr.io/inferadb/{service}\n +newName: \S+\n +newTag: (\S+) # \{{"\$imagepolicy": "flux-system:{policy}:tag"\}}"#
            );
            let found = Regex::new(&entry).unwrap().captures(&files[&format!("{environment}/kustomization.yaml")]);
            let tag = &found.unwrap_or_else(|| panic!("{environment}: {policy} updates no tag"))[1];
            assert_eq!(latest(find(objects, "staging-nyc1", "ImagePolicy", &policy), &[tag]), Some(tag), "{environment}");
        }
    }
    let markers: usize = files.values().map(|text| text.matches("$imagepolicy").count()).sum();
    assert_eq!(markers, 3 * SERVICES.len(), "a tag outside an environment's overlay would change several environments");
}

#[test]
#[ignore = "needs flux-oracle"]
fn one_cluster_pushes_and_only_staging_skips_the_pull_request() {
    let objects = built_objects();
    let mut pushes = BTreeSet::new();
    for automation in objects.iter().filter(|built| built.kind() == "ImageUpdateAutomation") {
        let spec = &automation.object["spec"];
        for policy in of_kind(objects, &automation.cluster, "ImagePolicy") {
            if selects(&spec["policySelector"], &policy["metadata"]["labels"]) {
                let channel = policy["metadata"]["name"].as_str().unwrap().rsplit('-').next().unwrap();
                let (branch, path) = (spec["git"]["push"]["branch"].as_str().unwrap(), spec["update"]["path"].as_str().unwrap());
                pushes.insert((automation.cluster.as_str(), channel, branch, path));
            }
        }
    }
    let expected =
        [("staging-nyc1", "main", "main", "./flux/apps/staging"), ("staging-nyc1", "release", "image-updates", "./flux/apps")];
    assert_eq!(pushes, BTreeSet::from(expected));
}
