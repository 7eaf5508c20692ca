//! Builds providers outside of the workspace, from the packages that `cargo package` creates.

use std::fs;
use std::path::Path;
use std::process::Command;

use tempfile::TempDir;
use test_support::repository;

use crate::corners;
use crate::workspace::{command, output};

const PACKAGES: [&str; 3] = [
    "inferadb-tf-provider",
    "inferadb-tf-provider-derive",
    "inferadb-tf-provider-protocol",
];

#[test]
#[ignore = "slow, needs terraform-query"]
fn the_readme_and_the_corner_cases_work_with_the_packages() {
    // It stays, so that the next run compiles only the framework.
    let target = &Path::new(env!("CARGO_TARGET_TMPDIR")).join("packages");
    let cargo = |folder: &Path, arguments: &[&str]| {
        let mut cargo = Command::new(env!("CARGO"));
        let cargo = cargo.current_dir(folder).env("CARGO_TARGET_DIR", target);
        output(
            cargo.env("CARGO_PROFILE_DEV_DEBUG", "0").args(arguments),
            true,
        )
    };
    // The build below verifies them.
    let selection = PACKAGES.map(|name| format!("--package={name}"));
    let mut package = vec!["package", "--allow-dirty", "--no-verify"];
    package.extend(selection.iter().map(String::as_str));
    cargo(repository(), &package);

    let outside = TempDir::new().unwrap();
    cargo(
        outside.path(),
        &["new", "--vcs=none", "terraform-provider-files"],
    );
    let project = &outside.path().join("terraform-provider-files");
    let mut manifest = fs::read_to_string(project.join("Cargo.toml")).unwrap();
    manifest += "inferadb-tf-provider = \"*\"\nserde_json = \"1\"\n\
                 tokio = { version = \"1\", features = [\"fs\", \"macros\", \"rt-multi-thread\"] }\n\
                 [patch.crates-io]\n";
    for name in PACKAGES {
        manifest += &unpack(name, &target.join("package"), outside.path());
    }
    fs::write(project.join("Cargo.toml"), manifest).unwrap();
    // The same versions of other crates as in the workspace.
    fs::copy(repository().join("Cargo.lock"), project.join("Cargo.lock")).unwrap();

    let readme = fs::read_to_string(outside.path().join(PACKAGES[0]).join("README.md")).unwrap();
    for (language, file) in [
        ("rust,no_run", "src/main.rs"),
        ("hcl", "dev.tfrc"),
        ("terraform", "main.tf"),
    ] {
        let (_, block) = readme.split_once(&format!("```{language}\n")).unwrap();
        fs::write(project.join(file), block.split_once("```").unwrap().0).unwrap();
    }
    let edge = Path::new(env!("CARGO_MANIFEST_DIR")).join("src/bin/edge");
    fs::create_dir(project.join("src/bin")).unwrap();
    output(
        Command::new("cp")
            .arg("-R")
            .arg(edge)
            .arg(project.join("src/bin")),
        true,
    );
    cargo(project, &["build"]);
    let dependencies = cargo(project, &["tree"]);
    assert!(
        !dependencies.contains(repository().to_str().unwrap()),
        "{dependencies}"
    );

    std::os::unix::fs::symlink(target, project.join("target")).unwrap();
    output(
        &mut command("terraform-query", project, "apply -auto-approve"),
        true,
    );
    assert_eq!(
        fs::read_to_string(project.join("hello.txt")).unwrap(),
        "Hello!"
    );
    corners::run_all(&target.join("debug"));
}

/// Unpacks a package into `destination/NAME`. Returns its line for `[patch]`.
fn unpack(name: &str, packages: &Path, destination: &Path) -> String {
    let manifest = repository().join("provider/tf-provider/Cargo.toml");
    let manifest = fs::read_to_string(manifest).unwrap();
    let version = manifest
        .lines()
        .find_map(|line| line.strip_prefix("version = "));
    let archive = packages.join(format!(
        "{name}-{}.crate",
        version.unwrap().trim_matches('"')
    ));
    let folder = destination.join(name);
    fs::create_dir(&folder).unwrap();
    let mut tar = Command::new("tar");
    tar.args(["--extract", "--verbose", "--strip-components=1", "--file"]);
    let files = output(tar.arg(archive).current_dir(folder), true);
    assert!(!files.contains("talos"), "{files}");
    format!("{name} = {{ path = \"../{name}\" }}\n")
}
