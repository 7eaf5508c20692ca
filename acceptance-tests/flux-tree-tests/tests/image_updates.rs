//! Which tags reach which environment.

use regex::Regex;
use serde_json::{Value as Json, json};
use test_support::oracle;

use crate::apps::{SERVICES, find, of_kind};
use crate::tree::{built_objects, files};

/// Returns the tag that a provider exports (`Filters.Tags` in Flux Operator's internal/filtering).
fn newest<'a>(provider: &Json, tags: &[&'a str]) -> Option<&'a str> {
    let filter = &provider["spec"]["filter"];
    assert!(
        filter["limit"] == 1 && filter["semver"].is_null(),
        "{filter}"
    );
    let pattern = Regex::new(filter["includeTag"].as_str().unwrap()).unwrap();
    tags.iter()
        .copied()
        .filter(|tag| pattern.is_match(tag))
        .max()
}

#[test]
#[ignore = "needs flux-oracle"]
fn staging_selects_the_newest_build() {
    let objects = built_objects();
    let tags = [
        "main-1798761600-0000000",
        "main-1798761599-fffffff",
        "main-9999999",
        "main-999-abcdef0",
        "pr-1898761600-abcdef0",
        "v2.0.0",
    ];
    for service in SERVICES {
        let provider = find(objects, "staging-nyc1", "ResourceSetInputProvider", service);
        assert_eq!(newest(provider, &tags), Some(tags[0]), "{service}");
        let pod = &find(
            objects,
            "staging-nyc1",
            "Deployment",
            &format!("inferadb-{service}"),
        )["spec"]["template"]["spec"];
        let (repository, default) = pod["containers"][0]["image"]
            .as_str()
            .unwrap()
            .rsplit_once(':')
            .unwrap();
        assert_eq!(provider["spec"]["url"], format!("oci://{repository}"));
        assert_eq!(newest(provider, &[default]), Some(default));
    }
}

#[test]
#[ignore = "needs flux-oracle"]
fn the_selected_tags_become_the_variables_of_staging() {
    let objects = built_objects();
    let template =
        &find(objects, "staging-nyc1", "ResourceSet", "image-tags")["spec"]["resourcesTemplate"];
    let sources = &find(objects, "staging-nyc1", "Kustomization", "apps")["spec"]["postBuild"]["substituteFrom"];
    let requests =
        SERVICES.map(|service| json!({ "id": service, "template": template, "inputs": { service: { "tag": "new" } } }));
    for (service, response) in SERVICES.iter().zip(oracle::ask("flux-oracle", &requests)) {
        let config_map: Json = serde_saphyr::from_str(
            response["text"]
                .as_str()
                .unwrap_or_else(|| panic!("{response}")),
        )
        .unwrap();
        let variable = format!("{}_TAG", service.to_uppercase());
        assert_eq!(
            config_map["data"],
            json!({ &variable: "new" }),
            "a service without a build must keep its default"
        );
        // The last source overrides the tag in `cluster-settings`.
        let last = sources.as_array().unwrap().last().unwrap();
        assert_eq!(last["name"], config_map["metadata"]["name"]);
        let users: Vec<String> = files("flux/inferadb")
            .into_iter()
            .filter(|(_, text)| text.contains(&format!("${{{variable}")))
            .map(|(file, _)| file)
            .collect();
        assert_eq!(users, ["images/transformers.yaml"]);
    }
    assert_eq!(
        of_kind(objects, "prod-nyc1", "ResourceSetInputProvider").len(),
        0
    );
}
