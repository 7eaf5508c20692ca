//! A release has the files that the registries require, and `terraform init` installs the provider from them.

use std::fs;
use std::io::Write as _;
use std::path::Path;

use acceptance_tests::terraform::tool::repository;
use acceptance_tests::terraform::workspace::Install;
use acceptance_tests::terraform::{Kind, Tool, Workspace};
use sandbox::cli_config::{VERSION, provider};
use tokio::process::Command;

/// Creates two keys, and packages the provider as both programs of a release. `$1` is the provider.
const PACKAGE: &str = r#"
trap 'gpgconf --kill gpg-agent' EXIT
gpg --batch --passphrase '' --quick-generate-key rsa@example.com rsa2048 sign
gpg --batch --passphrase '' --quick-generate-key ed25519@example.com ed25519 sign
platform=$(uname -s | tr A-Z a-z)_$(uname -m | sed 's/x86_64/amd64/; s/aarch64/arm64/')
mkdir -p "$PROGRAMS/$platform"
ln -s "$1" "$PROGRAMS/$platform/terraform-provider-inferadb"
cp "$(command -v gpg)" "$PROGRAMS/$platform/flux-inferadb"

if GPG_FINGERPRINT=ed25519@example.com scripts/release.sh package 2>"$GNUPGHOME/refusal"; then exit 1; fi
grep -q 'use an RSA key' "$GNUPGHOME/refusal"
if scripts/release.sh publish 2>"$GNUPGHOME/refusal"; then exit 1; fi
grep -q 'has no signature' "$GNUPGHOME/refusal"

GPG_FINGERPRINT=rsa@example.com scripts/release.sh package >&2
test -f "$RELEASE/plugin/inferadb.yaml"
cd "$RELEASE/provider"
gpg --batch --verify ./*_SHA256SUMS.sig ./*_SHA256SUMS
shasum --algorithm 256 --check --quiet ./*_SHA256SUMS
printf %s "$platform"
"#;

/// Returns the platform of this machine.
async fn package(directory: &Path) -> String {
    let mut shell = Command::new("bash");
    shell.args(["-euxc", PACKAGE, "bash"]).arg(provider().unwrap()).current_dir(repository());
    shell.env("GNUPGHOME", directory).env("PROGRAMS", directory.join("programs")).env("RELEASE", directory.join("release"));
    // Compressing a debug build takes long.
    let output = shell.env("ZIPOPT", "-0").env_remove("TAG").output().await.unwrap();
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    String::from_utf8(output.stdout).unwrap()
}

#[tokio::test(flavor = "multi_thread")]
async fn both_tools_install_a_signed_release() {
    for program in ["gpg", "zip", "shasum"] {
        if Command::new(program).arg("--version").output().await.is_err() {
            let _ = writeln!(std::io::stderr(), "skipped: both_tools_install_a_signed_release: {program} is not installed");
            return;
        }
    }
    let directory = tempfile::tempdir().unwrap();
    let platform = package(directory.path()).await;
    let file = |suffix: &str| format!("terraform-provider-inferadb_{VERSION}_{suffix}");
    let release = directory.path().join("release/provider");
    let (archive, manifest) = (file(&format!("{platform}.zip")), file("manifest.json"));

    let checksums = fs::read_to_string(release.join(file("SHA256SUMS"))).unwrap();
    let listed: Vec<&str> = checksums.lines().map(|line| line.split_once("  ").unwrap().1).collect();
    assert_eq!(listed, [&archive, &manifest]);
    let signature = fs::read(release.join(file("SHA256SUMS.sig"))).unwrap();
    assert!(!signature.starts_with(b"-----"), "the registries need a binary signature");
    let manifest: serde_json::Value = serde_json::from_slice(&fs::read(release.join(manifest)).unwrap()).unwrap();
    assert_eq!(manifest["metadata"]["protocol_versions"][0], "5.0");

    for (kind, registry) in [(Kind::Terraform, "registry.terraform.io"), (Kind::OpenTofu, "registry.opentofu.org")] {
        let workspace = Workspace::new(Tool::find(kind).unwrap(), Install::Nothing, Vec::new()).unwrap();
        let mirror = workspace.path().join(format!("mirror/{registry}/inferadb/inferadb"));
        fs::create_dir_all(&mirror).unwrap();
        fs::copy(release.join(&archive), mirror.join(&archive)).unwrap();
        fs::copy(repository().join("terraform/environments/dev/versions.tf"), workspace.path().join("versions.tf")).unwrap();
        workspace.write("main.tf", "provider \"inferadb\" {\n  environment = \"test\"\n}\n").unwrap();
        let initialized = workspace.run(&["init", "-no-color", "-plugin-dir=mirror"]).await.unwrap();
        assert!(initialized.stdout.contains(&format!("Installed inferadb/inferadb v{VERSION}")), "{}", initialized.stderr);
        let validated = workspace.run(&["validate", "-no-color"]).await.unwrap();
        assert_eq!(validated.code, Some(0), "{}{}", validated.stdout, validated.stderr);
    }
}
