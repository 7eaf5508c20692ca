//! `xtask/scripts/check-architectures.sh`, with a fake skopeo.

use std::fs;
use std::os::unix::fs::PermissionsExt as _;
use std::process::Command;

use test_support::repository;

const SKOPEO: &str = r#"#!/usr/bin/env bash
[[ $* =~ --override-arch\ ([a-z0-9]+).*docker://(.*) ]]
case ${BASH_REMATCH[2]} in
  example.com/index:1 | example.com/index@sha256:1) echo "{\"architecture\": \"${BASH_REMATCH[1]}\"}" ;;
  single:1) echo '{"architecture": "amd64"}' ;;
  *) exit 1 ;;
esac
"#;

/// Returns the errors for these objects.
fn check(objects: &str) -> Vec<String> {
    let folder = tempfile::tempdir().unwrap();
    fs::write(folder.path().join("objects"), objects).unwrap();
    fs::write(folder.path().join("skopeo"), SKOPEO).unwrap();
    fs::set_permissions(
        folder.path().join("skopeo"),
        fs::Permissions::from_mode(0o755),
    )
    .unwrap();
    let path = format!(
        "{}:{}",
        folder.path().display(),
        std::env::var("PATH").unwrap()
    );
    let mut script = Command::new(repository().join("xtask/scripts/check-architectures.sh"));
    let output = script
        .arg("objects")
        .current_dir(&folder)
        .env("PATH", path)
        .output()
        .unwrap();
    let text = String::from_utf8(output.stderr).unwrap();
    let errors: Vec<_> = text
        .lines()
        .filter_map(|line| line.strip_prefix("error: "))
        .map(str::to_owned)
        .collect();
    assert_eq!(output.status.success(), errors.is_empty(), "{text}");
    errors
}

#[test]
#[ignore = "needs jq"]
fn reports_each_image_that_it_did_not_find_for_both_architectures() {
    let good = "- image: example.com/index:1\n  image: \"example.com/index:1@sha256:1\"\nimage: example.com/engine:1\n";
    assert_eq!(check(good), [""; 0]);
    assert_eq!(
        check(&format!(
            "{good}image: single:1\nimage: 'example.com/unreachable:1'\n"
        )),
        [
            ("example.com/unreachable:1", "amd64"),
            ("example.com/unreachable:1", "arm64"),
            ("single:1", "arm64")
        ]
        .map(|(image, wanted)| format!(
            "{image} does not exist for {wanted}, or could not be read"
        ))
    );
    assert_eq!(check("kind: List\n"), ["objects contains no image"]);
}
