//! The step of the GitHub Action that installs its programs.

use std::os::unix::fs::PermissionsExt as _;
use std::process::Command;

use mirror::registry::{archive, sha256};
use serde_json::Value;
use test_support::repository;

use crate::repo::{Ran, Repo};

/// Answers with the file in `served` whose name is the end of the URL.
const CURL: &str = r#"#!/bin/bash
for file in "$SERVED"/*; do
  case ${*: -1} in *"${file##*/}") exec cp "$file" "${*: -2:1}" ;; esac
done
exit 22
"#;

#[test]
fn installs_the_programs_that_have_their_checksums() {
    let read = |name: &str| {
        std::fs::read_to_string(repository().join(".github/actions/diff").join(name)).unwrap()
    };
    // After a release, the script has the checksums of the real archives.
    let is_checksum = |line: &str| line.bytes().take_while(u8::is_ascii_hexdigit).count() == 64;
    let tools: String = read("../../../scripts/ci-tools.sh")
        .split_inclusive('\n')
        .filter(|line| !is_checksum(line))
        .collect();
    let runner = Repo::new(&[
        (
            "action/.github/actions/diff/install.sh",
            &read("install.sh"),
        ),
        ("action/scripts/ci-tools.sh", &tools),
        // The tests of releases run the real one.
        ("action/scripts/install.sh", r#"touch "$1/flux-inferadb""#),
        ("bin/curl", CURL),
    ]);
    let path = |name: &str| runner.path().join(name);
    std::fs::set_permissions(path("bin/curl"), std::fs::Permissions::from_mode(0o755)).unwrap();
    let version = |program: &str| {
        let start = format!("{program}_version=");
        tools
            .lines()
            .find_map(|line| line.strip_prefix(&start))
            .unwrap()
    };
    let kustomize = format!("kustomize_v{}_linux_amd64.tar.gz", version("kustomize"));
    let helm = format!("helm-v{}-linux-amd64.tar.gz", version("helm"));
    let packed = |folder, program| archive(folder, &[(program, "program")]);
    for (name, checksums, content) in [
        (&kustomize, "checksums.txt", packed(".", "kustomize")),
        (&helm, "gz.sha256sum", packed("linux-amd64", "helm")),
    ] {
        runner.write(
            &format!("served/{checksums}"),
            &format!("{}  {name}\n", sha256(&content)),
        );
        std::fs::write(path("served").join(name), content).unwrap();
    }
    let action: Value = serde_saphyr::from_str(&read("action.yaml")).unwrap();
    let run = || {
        let mut step = Command::new("bash");
        step.args([
            "-eo",
            "pipefail",
            "-c",
            action["runs"]["steps"][0]["run"].as_str().unwrap(),
        ]);
        step.env("PATH", format!("{}:/usr/bin:/bin", path("bin").display()));
        step.env("GITHUB_ACTION_PATH", path("action/.github/actions/diff"));
        step.env("GITHUB_PATH", path("path"))
            .env("RUNNER_TEMP", path("temp"));
        Ran::new(&step.env("SERVED", path("served")).output().unwrap())
    };
    let ran = run();
    assert_eq!(ran.code, 0, "{ran:?}");
    let folder = std::fs::read_to_string(path("path")).unwrap();
    for program in ["flux-inferadb", "helm", "kustomize"] {
        assert!(path(folder.trim_end()).join(program).is_file(), "{program}");
    }
    runner.write(&format!("served/{helm}"), "another archive");
    let ran = run();
    assert!(
        ran.code == 1 && ran.err.contains("published checksum"),
        "{ran:?}"
    );

    // A server that replaces both the archive and its checksum does not get past a release.
    let line = |content: &[u8]| format!("{}  {helm}\n", sha256(content));
    runner.write("served/gz.sha256sum", &line(b"another archive"));
    let original = packed("linux-amd64", "helm");
    let start = "recorded_checksums='\n";
    let released = tools.replace(start, &format!("{start}{}", line(&original)));
    runner.write("action/scripts/ci-tools.sh", &released);
    let ran = run();
    assert!(ran.code == 1 && ran.err.contains("has recorded"), "{ran:?}");
    std::fs::write(path("served").join(&helm), original).unwrap();
    assert_eq!(run().code, 0);
}
