//! Other programs accept a release: gpg its signature, Terraform and OpenTofu the provider, and tar
//! the plugin.

use std::fs;
use std::path::Path;
use std::process::Command;

use test_support::{built, repository};

use super::fixture::{Fixture, PLUGIN, PROVIDER, VERSION};
use super::signing_key::SigningKey;
use crate::provider_address::full_address;
use crate::task::{fails, succeeds};

#[test]
#[ignore = "needs gpg"]
fn signs_the_checksums_with_a_key_that_the_registries_accept() {
    let fixture = Fixture::with_three_platforms();
    let key = SigningKey::generate("rsa2048");
    fails(&mut key.sign(&fixture), "has no release");
    succeeds(&mut fixture.package());
    fails(
        &mut SigningKey::generate("ed25519").sign(&fixture),
        "Use one RSA key",
    );
    let without_keys = tempfile::tempdir().unwrap();
    fails(
        key.sign(&fixture).env("GNUPGHOME", without_keys.path()),
        "Import its secret key",
    );
    succeeds(&mut key.sign(&fixture));

    let checksums = format!("release/provider/{PROVIDER}_{VERSION}_SHA256SUMS");
    let signature = format!("{checksums}.sig");
    succeeds(
        key.gpg()
            .arg("--verify")
            .args([&signature, &checksums].map(|file| fixture.path(file))),
    );
    assert!(
        !fs::read(fixture.path(&signature))
            .unwrap()
            .starts_with(b"-----"),
        "the registries need a binary signature"
    );
}

/// Packages the programs that were built, and returns the platform of this machine.
fn package_built_programs(fixture: &Fixture) -> String {
    let os = if cfg!(target_os = "macos") {
        "darwin"
    } else {
        "linux"
    };
    let platform = format!(
        "{os}_{}",
        if cfg!(target_arch = "aarch64") {
            "arm64"
        } else {
            "amd64"
        }
    );
    let folder = fixture.path("programs").join(&platform);
    fs::create_dir_all(&folder).unwrap();
    for program in [PROVIDER, PLUGIN] {
        std::os::unix::fs::symlink(built(program), folder.join(program)).unwrap();
    }
    // Compressing a debug build takes long.
    succeeds(fixture.package().args(["--compression", "0"]));
    platform
}

fn installs_both_programs(tool: &Path, registry: &str) {
    let address = full_address(registry);
    let fixture = Fixture::empty();
    let platform = package_built_programs(&fixture);

    let archive = format!("{PROVIDER}_{VERSION}_{platform}.zip");
    let mirror = fixture.path(&format!("mirror/{address}"));
    fs::create_dir_all(&mirror).unwrap();
    fs::rename(
        fixture.path("release/provider").join(&archive),
        mirror.join(&archive),
    )
    .unwrap();
    fs::copy(
        repository().join("examples/quickstart/versions.tf"),
        fixture.path("versions.tf"),
    )
    .unwrap();
    fixture.write(
        "main.tf",
        "provider \"inferadb\" {\n  environment = \"test\"\n}\n",
    );
    let config = fixture.write("cli.tfrc", "disable_checkpoint = true\n");
    let run = |program: &Path, arguments: &[&str]| {
        succeeds(
            Command::new(program)
                .args(arguments)
                .env("TF_CLI_CONFIG_FILE", &config)
                .current_dir(fixture.path("")),
        )
    };
    let initialized = run(tool, &["init", "-no-color", "-plugin-dir=mirror"]);
    assert!(
        initialized.contains(&format!("/inferadb v{VERSION}")),
        "{initialized}"
    );
    run(tool, &["validate", "-no-color"]);

    run(
        Path::new("tar"),
        &[
            "-xzf",
            &format!("release/plugin/{PLUGIN}_{VERSION}_{platform}.tar.gz"),
        ],
    );
    assert_eq!(
        run(&fixture.path(PLUGIN), &["--version"]),
        format!("{PLUGIN} {VERSION}\n")
    );
}

#[test]
#[ignore = "slow, needs terraform"]
fn terraform_installs_the_release() {
    installs_both_programs(&test_support::program("terraform"), "registry.terraform.io");
}

#[test]
#[ignore = "slow, needs tofu"]
fn opentofu_installs_the_release() {
    installs_both_programs(&test_support::program("tofu"), "registry.opentofu.org");
}
