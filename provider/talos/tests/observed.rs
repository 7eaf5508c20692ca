//! Compares validation with recorded responses of real Talos v1.8.0 nodes.

#![allow(clippy::unwrap_used, reason = "tests")]

use std::collections::BTreeMap;
use std::path::Path;

use serde_json::Value;
use talos::config::MachineConfig;
use talos::validate::validate;
use talos::version::TalosVersion;
use test_support::folders::entries;

const RECORDINGS: &str = concat!(
    env!("CARGO_MANIFEST_DIR"),
    "/../../acceptance-tests/simulators/sandbox/recordings/v1.8.0"
);

/// Returns the gRPC codes of the responses to each config, by the first digits of its hash.
fn responses() -> BTreeMap<String, Vec<String>> {
    let mut responses: BTreeMap<String, Vec<String>> = BTreeMap::new();
    for file in entries(Path::new(RECORDINGS))
        .iter()
        .filter(|topic| topic.is_dir())
        .flat_map(|topic| entries(topic))
    {
        if file.extension().is_none_or(|extension| extension != "json") {
            continue;
        }
        let scenario: Value =
            serde_json::from_str(&std::fs::read_to_string(&file).unwrap()).unwrap();
        let single_step = vec![scenario.clone()];
        for step in scenario["steps"].as_array().unwrap_or(&single_step) {
            let hash = step["call"]["request"]["data"]["sha256"]
                .as_str()
                .unwrap_or_default();
            if step["call"]["method"] == "ApplyConfiguration" && hash.len() > 16 {
                let code = step["answer"]["code"]
                    .as_str()
                    .unwrap_or_default()
                    .to_owned();
                responses
                    .entry(hash[..16].to_owned())
                    .or_default()
                    .push(code);
            }
        }
    }
    responses
}

#[test]
fn accepts_and_rejects_configs_like_real_nodes() {
    let version = TalosVersion::parse("v1.8.0").unwrap();
    let responses = responses();
    let configs = entries(&Path::new(RECORDINGS).join("configs"));
    assert_ne!(configs, [] as [std::path::PathBuf; 0]);
    for file in configs {
        let name = file.file_stem().unwrap().to_str().unwrap().to_owned();
        let codes = &responses[&name];
        // Other codes can have other reasons, such as the apply mode.
        let accepted = codes.iter().any(|code| code == "OK");
        let config = MachineConfig::parse(&std::fs::read_to_string(&file).unwrap(), &version);
        let ours = config.is_ok_and(|config| validate(&config, &version).is_empty());
        assert_eq!(ours, accepted, "{name}: {codes:?}");
    }
}
