//! The OCI artifact with the modules and the GitOps tree.

use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

use serde_json::Value as Json;
use sha2::{Digest as _, Sha256};
use test_support::folders::names;
use test_support::{built, program, repository};

use super::fixture::{Fixture, PLUGIN, VERSION};
use crate::checkout::git;
use crate::task::{fails, succeeds, xtask};

/// Packs a checkout, unpacks the result into `unpacked`, and returns the digest.
fn round_trip(checkout: &Path, fixture: &Fixture) -> String {
    let printed =
        succeeds(xtask(checkout, &["release", "artifact", "--release"]).arg(fixture.path("")));
    let blob = |descriptor: &Json| {
        let digest = descriptor["digest"].as_str().unwrap();
        let path = fixture
            .path("artifact/blobs")
            .join(digest.replace(':', "/"));
        let content = fs::read(&path).unwrap();
        assert_eq!(descriptor["size"], content.len());
        assert!(path.ends_with(hex::encode(Sha256::digest(content))));
        path
    };
    let parse = |path: PathBuf| serde_json::from_slice::<Json>(&fs::read(path).unwrap()).unwrap();
    let index = parse(fixture.path("artifact/index.json"));
    assert_eq!(index["manifests"][0]["digest"], printed.trim());
    let manifest = parse(blob(&index["manifests"][0]));
    blob(&manifest["config"]);
    let unpacked = fixture.path("unpacked");
    fs::create_dir_all(&unpacked).unwrap();
    succeeds(
        Command::new("tar")
            .arg("-xzf")
            .arg(blob(&manifest["layers"][0]))
            .current_dir(unpacked),
    );
    printed
}

fn small_clone(fixture: &Fixture) -> PathBuf {
    let clone = fixture.path("clone");
    fixture.write("clone/versions.yaml", "");
    fixture.write("clone/flux/apps/a.yaml", "a");
    git(&clone, &["init", "--quiet"]);
    git(&clone, &["add", "."]);
    clone
}

#[test]
fn only_a_signed_artifact_gets_the_tag() {
    let fixture = Fixture::empty();
    let clone = small_clone(&fixture);
    let digest = round_trip(&clone, &fixture);
    let script = fixture.write(
        "bin/draft",
        "#!/bin/sh\necho \"$*\" >>../calls\n[ $1 != \"$FAILS\" ]\n",
    );
    for name in ["skopeo", "cosign"] {
        succeeds(
            Command::new("install")
                .arg(&script)
                .arg(script.with_file_name(name)),
        );
    }
    let mut push = xtask(&clone, &["release", "artifact", "--push", "example.com/a"]);
    let path = std::env::var("PATH").unwrap();
    push.env("PATH", format!("{}:{path}", fixture.path("bin").display()));
    let tag = format!("docker://example.com/a:v{VERSION}\n");
    fails(push.env("FAILS", "sign"), "cosign");
    assert!(!fixture.text("calls").contains(&tag));
    succeeds(push.env_remove("FAILS"));
    let calls = fixture.text("calls");
    assert!(calls.contains(&format!("sign --yes example.com/a@{digest}")) && calls.ends_with(&tag));
}

#[test]
fn the_digest_depends_only_on_the_tracked_content() {
    let fixture = Fixture::empty();
    let clone = small_clone(&fixture);
    let digest = round_trip(&clone, &fixture);
    fixture.write("clone/flux/apps/key.pem", "untracked");
    assert_eq!(round_trip(&clone, &fixture), digest);
    fixture.write("clone/flux/apps/a.yaml", "b");
    assert_ne!(round_trip(&clone, &fixture), digest);
}

#[test]
#[ignore = "slow, needs kustomize, terraform"]
fn clusters_and_modules_need_nothing_else() {
    let fixture = Fixture::empty();
    round_trip(repository(), &fixture);
    let unpacked = fixture.path("unpacked");
    let modules = names(&repository().join("terraform/modules"));
    let calls: String = modules
        .iter()
        .filter(|name| !name.contains('.'))
        .map(|name| {
            format!("module \"{name}\" {{ source = \"./unpacked/terraform/modules/{name}\" }}\n")
        })
        .collect();
    fixture.write("main.tf", calls);
    succeeds(
        Command::new(program("terraform"))
            .arg("get")
            .current_dir(fixture.path("")),
    );

    for own in ["environments", "flux/clusters", ".flux-inferadb.yaml"] {
        assert!(!unpacked.join(own).exists());
        succeeds(
            Command::new("cp")
                .arg("-R")
                .args([repository().join(own), unpacked.join(own)]),
        );
    }
    let build = |root: &Path| {
        let mut plugin = Command::new(built(PLUGIN));
        succeeds(
            plugin
                .args(["build", "--repo"])
                .arg(root)
                .env("KUSTOMIZE", program("kustomize")),
        )
    };
    assert_eq!(build(&unpacked), build(repository()));
}
