//! Generated files are up to date, and versions match `versions.yaml`.

use std::fs;

use test_support::generated::assert_up_to_date;
use test_support::tool;

use crate::tree::{read, read_yaml};

pub(crate) fn preferred_version(component: &str) -> String {
    let versions = read_yaml("versions.yaml");
    let version = versions[component]["preferred"].as_str();
    version
        .unwrap_or_else(|| panic!("versions.yaml has no preferred version of {component}"))
        .to_owned()
}

#[test]
#[ignore = "needs cilium"]
fn cilium_patch_is_up_to_date() {
    for (folder, file) in [
        ("common", "cilium.yaml"),
        ("dev", "cilium-unencrypted.yaml"),
    ] {
        assert_up_to_date(
            &format!("terraform/talos/patches/{folder}/{file}"),
            &fs::read_to_string(tool("cilium", "cilium").join(file)).unwrap(),
        );
    }
}

#[test]
fn cilium_patch_contains_no_secrets() {
    let patch = read("terraform/talos/patches/common/cilium.yaml");
    assert!(!patch.contains("kind: Secret\n") && !patch.contains("PRIVATE KEY"));
}

#[test]
fn configuration_uses_the_preferred_versions() {
    let [talos, kubernetes, cilium] = ["talos", "kubernetes", "cilium"].map(preferred_version);
    for environment in ["dev", "trial", "staging", "production"] {
        let file = read_yaml(&format!("environments/{environment}.yaml"));
        assert_eq!(file["talos_version"], talos, "{environment}");
        assert_eq!(file["kubernetes_version"], kubernetes, "{environment}");
    }
    let variables = read("terraform/modules/talos-cluster/variables.tf");
    for version in [&talos, &kubernetes] {
        assert!(variables.contains(&format!("default     = \"{version}\"")));
    }
    let talconfig = read("terraform/talos/talconfig.yaml");
    assert!(talconfig.contains(&format!("talosVersion: {talos}\n")));
    assert!(talconfig.contains(&format!("kubernetesVersion: v{kubernetes}\n")));
    assert!(
        read("acceptance-tests/tools/go-modules/charts/go.mod")
            .contains(&format!("\tgithub.com/cilium/cilium {cilium}\n"))
    );
    assert!(
        read("terraform/talos/patches/common/cilium.yaml")
            .starts_with(&format!("# Cilium {} ", cilium.trim_start_matches('v')))
    );
}
