//! Generated files are up to date, and versions match `versions.yaml`.

use std::io::Write as _;
use std::process::Command;

use acceptance_tests::terraform::tool::repository;

use crate::tree::{directories, read, read_yaml};

fn preferred_version(component: &str) -> String {
    let versions = read_yaml("versions.yaml");
    let version = versions[component]["preferred"].as_str();
    version.unwrap_or_else(|| panic!("versions.yaml has no preferred version of {component}")).to_owned()
}

/// Reports a skipped test. Unlike standard output, `stderr()` is not captured, so the summary can count it.
fn skipped(test: &str, reason: &str) {
    let _ = writeln!(std::io::stderr(), "skipped: {test}: {reason}");
}

#[test]
fn module_readmes_are_up_to_date() {
    let program = repository().join(".build/bin/terraform-docs");
    if !program.is_file() {
        skipped("module_readmes_are_up_to_date", "terraform-docs is missing (`make tools` builds it)");
        return;
    }
    for module in directories("terraform/modules") {
        let output = Command::new(&program)
            .args(["-c", ".terraform-docs.yml", "--output-check", &format!("modules/{module}")])
            .current_dir(repository().join("terraform"))
            .output()
            .unwrap();
        let message = String::from_utf8_lossy(&output.stderr);
        assert!(
            output.status.success(),
            "terraform/modules/{module}/README.md is out of date, run `make module-docs`: {message}"
        );
    }
}

#[test]
fn cilium_patch_is_up_to_date() {
    let Ok(rendered) = std::fs::read_to_string(repository().join(".build/cilium.yaml")) else {
        skipped("cilium_patch_is_up_to_date", "the rendered chart is missing (`make tools` creates it)");
        return;
    };
    assert!(
        rendered == read("talos/patches/common/cilium.yaml"),
        "talos/patches/common/cilium.yaml is out of date, run `make cilium`"
    );
}

#[test]
fn cilium_patch_contains_no_secrets() {
    let patch = read("talos/patches/common/cilium.yaml");
    assert!(!patch.contains("kind: Secret\n") && !patch.contains("PRIVATE KEY"));
}

#[test]
fn configuration_uses_the_preferred_versions() {
    let [talos, kubernetes, cilium] = ["talos", "kubernetes", "cilium"].map(preferred_version);
    for environment in ["dev", "staging", "production"] {
        let values = read(&format!("terraform/environments/{environment}/terraform.tfvars"));
        assert!(values.contains(&format!("talos_version      = \"{talos}\"")), "{environment}");
        assert!(values.contains(&format!("kubernetes_version = \"{kubernetes}\"")), "{environment}");
    }
    for module in ["talos-cluster", "regional-stack"] {
        let variables = read(&format!("terraform/modules/{module}/variables.tf"));
        assert!(variables.contains(&format!("default     = \"{talos}\"")), "{module}");
        assert!(variables.contains(&format!("default     = \"{kubernetes}\"")), "{module}");
    }
    let talconfig = read("talos/talconfig.yaml");
    assert!(talconfig.contains(&format!("talosVersion: {talos}\n")));
    assert!(talconfig.contains(&format!("kubernetesVersion: v{kubernetes}\n")));
    assert!(read("acceptance-tests/tools/charts/go.mod").contains(&format!("\tgithub.com/cilium/cilium {cilium}\n")));
    assert!(read("talos/patches/common/cilium.yaml").starts_with(&format!("# Cilium {} ", cilium.trim_start_matches('v'))));
}
