//! Publishing, with a local Git repository for the provider and a script in place of `gh`.

use std::os::unix::fs::PermissionsExt as _;
use std::path::Path;
use std::process::Command;
use std::{env, fs};

use test_support::folders::names;

use super::fixture::{Fixture, PLUGIN, PROVIDER, VERSION};
use crate::checkout::git;
use crate::task::{fails, succeeds, xtask};

/// Keeps the arguments of each release in a file with the name of the repository. `$5` is the
/// repository.
const GH: &str = r#"#!/bin/sh
release=$RELEASES/${5#*/}
case $2 in
  view) [ -f "$release" ] && echo false ;;
  create) [ ! -f "$release" ] && [ "$5" != "$UNAVAILABLE" ] && printf '%s\n' "$@" >"$release" ;;
  *) exit 1 ;;
esac
"#;

const REPOSITORY: &str = "inferadb/deploy";
const GUIDE: &str = "[a](../guides/a.md)\n[index](../index.md)\n\
    [install](https://github.com/inferadb/deploy/blob/main/docs/deploy/install.md#c)\n";

fn assert_pages_stay_at_their_version(remote: &Path) {
    let tag = format!("v{VERSION}");
    assert_eq!(
        git(remote, &["ls-tree", "-r", "--name-only", &tag]),
        "LICENSE\ndocs/guides/a.md\ndocs/index.md\n"
    );
    let page = |path: &str| git(remote, &["show", &format!("{tag}:docs/{path}")]);
    let docs = format!("https://registry.terraform.io/providers/example/inferadb/{VERSION}/docs");
    assert_eq!(page("index.md"), format!("[a]({docs}/guides/a#b)\n"));
    assert_eq!(
        page("guides/a.md"),
        format!(
            "[a](../guides/a.md)\n[index]({docs})\n\
             [install](https://github.com/inferadb/deploy/blob/{tag}/docs/deploy/install.md#c)\n"
        )
    );
}

fn publish(fixture: &Fixture) -> Command {
    let mut command = xtask(
        &fixture.path("clone"),
        &[
            "release",
            "publish",
            "--release",
            "../release",
            "--sbom",
            "../sbom.json",
        ],
    );
    command.env(
        "PATH",
        format!(
            "{}:{}",
            fixture.path("bin").display(),
            env::var("PATH").unwrap()
        ),
    );
    command
        .env("RELEASES", fixture.path(""))
        .env("GIT_CONFIG_GLOBAL", fixture.path("gitconfig"));
    command
}

#[test]
fn publishes_only_a_complete_release_and_resumes_after_a_failure() {
    let fixture = Fixture::with_three_platforms();
    fs::set_permissions(
        fixture.write("bin/gh", GH),
        fs::Permissions::from_mode(0o755),
    )
    .unwrap();
    let clone = fixture.path("clone");
    let remote = fixture.path("remote.git");
    let url = format!("https://github.com/example/{PROVIDER}.git");
    fixture.write(
        "gitconfig",
        format!("[url \"{}\"]\ninsteadOf = {url}\n", remote.display()),
    );
    for file in ["versions.yaml", "LICENSE", "docs/deploy/install.md"] {
        fixture.write(&format!("clone/{file}"), file);
    }
    fixture.write("clone/docs/index.md", "[a](guides/a.md#b)\n");
    fixture.write("clone/docs/guides/a.md", GUIDE);
    git(&clone, &["init", "--quiet", "--bare", "../remote.git"]);
    git(&clone, &["init", "--quiet"]);
    git(&clone, &["add", "."]);
    git(&clone, &["commit", "--quiet", "--message", "Add files"]);

    succeeds(&mut fixture.package());
    for checksums in [
        format!("provider/{PROVIDER}_{VERSION}_SHA256SUMS"),
        format!("plugin/{PLUGIN}_{VERSION}_checksums.txt"),
    ] {
        fails(
            &mut publish(&fixture),
            &format!("{checksums} has no signature"),
        );
        fixture.write(&format!("release/{checksums}.sig"), "signature");
    }
    fails(&mut publish(&fixture), "make sbom");
    fixture.write("sbom.json", "{}");
    fails(
        publish(&fixture).args(["--tag", "v99.0.0"]),
        "Cargo.toml has the version",
    );

    let (owner, name) = REPOSITORY.split_once('/').unwrap();
    // Nothing goes to a registry's repository unless the address names it.
    let address = "clone/provider/package/address";
    fixture.write(address, "example.invalid/example/inferadb\n");
    succeeds(&mut publish(&fixture));
    assert!(!fixture.path(PROVIDER).exists());
    assert_eq!(git(&remote, &["tag"]), "");
    fs::remove_file(fixture.path(name)).unwrap();
    fixture.write(address, "example/inferadb\n");

    fails(
        publish(&fixture).env("UNAVAILABLE", REPOSITORY),
        "gh release create",
    );
    assert!(fixture.path(PROVIDER).exists() && !fixture.path(name).exists());
    succeeds(publish(&fixture).env("TZ", "Asia/Tokyo"));
    succeeds(&mut publish(&fixture));

    assert_pages_stay_at_their_version(&remote);
    let provider = names(&fixture.path("release/provider"));
    let plugin = names(&fixture.path("release/plugin"));
    let all = [provider.clone(), plugin, vec!["sbom.json".to_owned()]].concat();
    for (owner, repository, files) in [("example", PROVIDER, provider), (owner, name, all)] {
        let arguments = fixture.text(repository);
        assert!(arguments.starts_with(&format!(
            "release\ncreate\nv{VERSION}\n--repo\n{owner}/{repository}\n--verify-tag\n"
        )));
        let uploaded: Vec<&str> = arguments
            .lines()
            .filter(|it| it.contains("../"))
            .filter_map(|it| it.rsplit('/').next())
            .collect();
        assert_eq!(uploaded, files);
    }
}
