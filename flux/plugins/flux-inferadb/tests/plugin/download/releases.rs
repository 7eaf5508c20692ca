//! A source that claims to be a release of the product.

use std::process::Command;

use mirror::registry::{Answer, archive};
use serde_json::json;

use super::hostile::{LIST, PASSWORD, host, second_server};
use super::{claim, expect, fleet, source};
use crate::repo::Repo;
use crate::schemas::fixture::Fleet;

const BUILD: [&str; 3] = ["build", "--releases", "never"];
const BUILT: &str = "name: released\n";
const NONE: [&str; 0] = [];

/// Returns a repository of the product, and its commit.
fn product() -> (Repo, String) {
    let product = Repo::new(&[("flux/claim.yaml", &claim("released"))]);
    product.commit();
    let commit = std::fs::read_to_string(product.path().join(".git/refs/heads/main")).unwrap();
    (product, commit.trim().to_owned())
}

/// Makes the cluster use a release, which is not in the cache.
fn pin(fleet: &Fleet, url: &str, hash: &str) {
    let (kind, field) = if url.starts_with("oci://") {
        ("OCIRepository", "digest")
    } else {
        ("GitRepository", "commit")
    };
    let annotated = "default, annotations: {inferadb.com/release: '1'}}";
    let manifests = source(kind, &format!("url: '{url}', ref: {{{field}: '{hash}'}}"))
        .replacen("default}", annotated, 1)
        .replace("./deploy", "./flux");
    fleet.repo.write("clusters/one/release.yaml", &manifests);
    let _ = std::fs::remove_dir_all(fleet.repo.cache().join("releases"));
}

/// Returns a build without mirrors. Git trusts the servers, and has a password for all of them.
fn with_git_login(fleet: &Fleet, options: &[&str]) -> Command {
    let mut command = fleet.command(&[&BUILD, options].concat());
    let config = fleet.repo.cache().join("gitconfig");
    let settings = "[credential]\nhelper = \"!f() { echo username=me; echo password=pw; }; f\"\n\
                    [url \"https://127.0.0.1\"]\ninsteadOf = https://127.0.0.1\n";
    std::fs::write(&config, settings).unwrap();
    command
        .env_remove("FLUX_INFERADB_MIRRORS")
        .env("GIT_CONFIG_GLOBAL", config)
        .env("GIT_SSL_CAINFO", fleet.registry.certificate.path());
    command
}

#[test]
#[ignore = "needs kustomize"]
fn a_release_reaches_no_private_address_and_gets_no_login_of_git() {
    let fleet = fleet();
    let (product, commit) = product();
    let internal = second_server(&fleet);
    internal.put_repository("product", product.path());
    internal.require_login("product", PASSWORD);
    let url = format!("{}product", internal.url);
    let build = |options: &[&str]| with_git_login(&fleet, options);
    let digest = format!("sha256:{}", "a".repeat(64));
    for (url, hash) in [
        (url.clone(), &commit),
        (url.replace("https:", "http:"), &commit),
        (url.replace("127.0.0.1", "localhost"), &commit),
        (format!("oci://{}/a/b", host(&internal)), &digest),
        ("oci://10.1.2.3/a/b".to_owned(), &digest),
    ] {
        pin(&fleet, &url, hash);
        expect(&mut build(&[]), 1, "Pass `--download`");
        expect(&mut build(&["--download"]), 1, "address. If you trust");
    }
    let redirect = Answer::Redirect(format!("{url}/{LIST}"));
    fleet.registry.answer(&format!("moved/{LIST}"), redirect);
    pin(&fleet, "https://evil.example.com/moved", &commit);
    let mirror = format!("--mirror=https://evil.example.com/={}", fleet.registry.url);
    expect(&mut build(&["--download", &mirror]), 1, "a local address");
    assert_eq!(internal.take_requests(), NONE);

    pin(&fleet, &url, &commit);
    let mut allowed = build(&[]);
    allowed.env("FLUX_INFERADB_ALLOWED_HOSTS", "127.0.0.1");
    expect(&mut allowed, 1, "add a login to FLUX_INFERADB_CREDENTIALS");
    assert_eq!(internal.take_requests_with_password(), NONE);
    allowed.env("FLUX_INFERADB_CREDENTIALS", format!("{url}=me:pw"));
    expect(&mut allowed, 0, BUILT);
}

#[test]
#[ignore = "needs kustomize"]
fn a_strangers_server_is_only_asked_on_request() {
    let fleet = fleet();
    let (product, commit) = product();
    let registry = &fleet.registry;
    registry.put_repository("git.example.com/product", product.path());
    let layer = archive(".", &[("flux/claim.yaml", &claim("released"))]);
    let digest = registry.push_layers("ghcr.io", "a/product", "1", &[("a/b", &layer)]);
    for (url, hash) in [
        ("https://git.example.com/product", commit),
        ("oci://ghcr.io/a/product", digest),
    ] {
        pin(&fleet, url, &hash);
        fleet.follow_advice(&BUILD, BUILT);
        fleet.expect(&BUILD, 0, BUILT);
    }
}

#[test]
#[ignore = "needs kustomize"]
fn only_the_repository_of_an_installed_release_needs_no_option() {
    let fleet = fleet();
    let (product, commit) = product();
    let layer = archive(".", &[("flux/claim.yaml", &claim("released"))]);
    let registry = &fleet.registry;
    let digest = registry.push_layers("ghcr.io", "product", "1", &[("a/b", &layer)]);
    let git = "https://git.example.com/product";
    let oci = "oci://ghcr.io/product";
    let description = json!({"version": "0.1.0", "git": git, "oci": oci});
    let home = Repo::new(&[("releases/0.1.0/release.json", &description.to_string())]);
    std::os::unix::fs::symlink(product.path(), home.path().join("product")).unwrap();
    // Git reaches the whole host through a shell in place of SSH.
    let rewrite = format!("url.ssh://host{}/.insteadOf", home.path().display());
    let mut build = fleet.command(&BUILD);
    build
        .env("GIT_CONFIG_COUNT", "1")
        .env("GIT_CONFIG_KEY_0", rewrite)
        .env("GIT_CONFIG_VALUE_0", "https://git.example.com/")
        .env("GIT_SSH_VARIANT", "simple")
        .env("GIT_SSH_COMMAND", r#"sh -c "$2" --"#);
    for (url, hash) in [(git, &commit), (oci, &digest)] {
        pin(&fleet, url, hash);
        expect(
            build.env("INFERADB_HOME", fleet.repo.cache()),
            1,
            "Pass `--download`",
        );
        expect(build.env("INFERADB_HOME", home.path()), 0, BUILT);
        pin(&fleet, &format!("{url}-secrets"), hash);
        expect(&mut build, 1, "Pass `--download`");
    }
}
