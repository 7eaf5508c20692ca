//! What the workflow Scan looks at and accepts, and the page of licenses.

use std::process::Command;

use serde_json::Value as Json;
use test_support::repository;

use crate::checkout::read;

const OBJECTS: &str = "
image: ghcr.io/inferadb/engine:v1.2.3
- image: 'busybox'
  imageName: example.com/postgres:18 # a comment
  image: \"example.com/a@sha256:00\"
  image:
    type: string
";

/// Finds something in `$VULNERABLE`.
const TRIVY: &str = r#"trivy() { echo "trivy $1 ${*: -1}"; [ "${*: -1}" != "$VULNERABLE" ]; }
export -f trivy
xtask/scripts/scan.sh <(echo "$OBJECTS")"#;

#[test]
fn each_image_is_scanned_or_named_with_a_reason() {
    let scan = |vulnerable: &str| {
        let mut command = Command::new("bash");
        command.args(["-c", TRIVY]).current_dir(repository());
        command.envs([("OBJECTS", OBJECTS), ("VULNERABLE", vulnerable)]);
        command.output().unwrap()
    };
    let output = scan("ghcr.io/inferadb/engine:v1.2.3");
    let text = String::from_utf8_lossy(&output.stdout);
    assert!(output.status.success(), "{output:?}");
    let scanned: Vec<&str> = text
        .lines()
        .filter_map(|line| line.strip_prefix("trivy image "))
        .collect();
    assert_eq!(
        scanned,
        [
            "busybox",
            "example.com/a@sha256:00",
            "example.com/postgres:18"
        ]
    );
    assert!(text.contains("Not scanned: ghcr.io/inferadb/engine:v1.2.3, because"));
    assert!(!scan("busybox").status.success());
}

#[test]
fn each_accepted_finding_has_a_place_a_reason_and_an_end() {
    let file: Json = serde_saphyr::from_str(&read(".trivyignore.yaml")).unwrap();
    let lists = file.as_object().unwrap().values();
    for finding in lists.flat_map(|list| list.as_array().unwrap()) {
        let has = |key: &str| !finding[key].is_null();
        assert!(
            (has("paths") || has("purls")) && has("statement") && has("expired_at"),
            "{finding}"
        );
    }
}

#[test]
fn the_page_of_licenses_names_everything_that_clusters_run() {
    const TOOLS: [&str; 7] = [
        "cosign",
        "helm",
        "kustomize",
        "kwok",
        "moto",
        "opentofu",
        "terraform",
    ];
    let letters = |text: &str| {
        text.to_lowercase()
            .replace(|it: char| !it.is_alphanumeric(), "")
    };
    let page = letters(&read("docs/reference/licenses.md"));
    let versions: Json = serde_saphyr::from_str(&read("versions.yaml")).unwrap();
    for key in versions.as_object().unwrap().keys() {
        let name = key.trim_end_matches("_chart");
        let name = name
            .find("cloud_controller")
            .map_or(name, |start| &name[start..]);
        assert!(
            TOOLS.contains(&name) || page.contains(&letters(name)),
            "{key}"
        );
    }
}
