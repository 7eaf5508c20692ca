//! Packs the Terraform modules and the GitOps tree as an OCI image layout, with the media types of
//! `flux push artifact`. The same files always give the same digest.

use std::os::unix::fs::PermissionsExt as _;
use std::path::{Path, PathBuf};

use anyhow::Result;
use serde_json::{Value as Json, json};
use sha2::{Digest as _, Sha256};
use xshell::{Shell, cmd};

use super::archive::{self, Entry};
use super::names::{self, RELEASE_FOLDER, REPOSITORY, TAG};

/// The files of the artifact. They keep their paths, so that a Git revision of this repository can
/// replace the artifact.
const CONTENT: [&str; 10] = [
    "LICENSE",
    "flux",
    "terraform/modules",
    "terraform/prices.yaml",
    "terraform/talos",
    ":!flux/clusters",
    ":!flux/plugins",
    ":!terraform/modules/*/examples/*",
    ":!terraform/modules/*/tests/*",
    ":!*.md",
];
/// The files of the archive that Terraform fetches. With Git, it would copy the whole repository for
/// each call of a module.
const MODULES: [&str; 6] = [
    "LICENSE",
    "terraform/modules",
    "terraform/talos",
    ":!terraform/modules/*/examples/*",
    ":!terraform/modules/*/tests/*",
    ":!*.md",
];
const CONFIG: &[u8] = b"{}";
const MANIFEST_TYPE: &str = "application/vnd.oci.image.manifest.v1+json";
const CONFIG_TYPE: &str = "application/vnd.cncf.flux.config.v1+json";
const CONTENT_TYPE: &str = "application/vnd.cncf.flux.content.v1.tar+gzip";

#[derive(clap::Args)]
pub(super) struct Args {
    /// The tag of the release. It must match the version in Cargo.toml
    #[arg(long, default_value = TAG)]
    tag: String,
    /// Where the release goes. Its folder `artifact` is replaced
    #[arg(long, value_name = "FOLDER", default_value = RELEASE_FOLDER)]
    release: PathBuf,
    /// Also push it there and sign it. Needs skopeo, cosign, and a login to the registry
    #[arg(long, value_name = "REPOSITORY")]
    push: Option<String>,
}

pub(super) fn run(shell: &Shell, args: &Args) -> Result<()> {
    names::check_tag(&args.tag)?;
    let content = pack(shell, &CONTENT)?;
    let manifest = manifest(&content);
    let layout = args.release.join("artifact");
    shell.remove_path(&layout)?;
    for blob in [CONFIG, &content, &manifest] {
        shell.write_file(
            layout.join("blobs").join(digest_of(blob).replace(':', "/")),
            blob,
        )?;
    }
    let mut descriptor = descriptor(MANIFEST_TYPE, &manifest);
    descriptor["annotations"] = json!({ "org.opencontainers.image.ref.name": TAG });
    let index = json!({ "schemaVersion": 2, "manifests": [descriptor] });
    shell.write_file(layout.join("index.json"), index.to_string())?;
    shell.write_file(
        layout.join("oci-layout"),
        r#"{"imageLayoutVersion":"1.0.0"}"#,
    )?;
    let digest = descriptor["digest"].as_str().unwrap_or_default();
    println!("{digest}");
    match &args.push {
        Some(repository) => push(shell, &layout, repository, digest),
        None => Ok(()),
    }
}

/// The tag comes last, so that it never names an unsigned artifact.
fn push(shell: &Shell, layout: &Path, repository: &str, digest: &str) -> Result<()> {
    let copy = || cmd!(shell, "skopeo copy --preserve-digests oci:{layout}");
    copy()
        .arg(format!("docker://{repository}@{digest}"))
        .run()?;
    cmd!(shell, "cosign sign --yes {repository}@{digest}").run()?;
    copy().arg(format!("docker://{repository}:{TAG}")).run()?;
    Ok(())
}

/// Returns the archive with only the modules.
pub(super) fn modules(shell: &Shell) -> Result<Vec<u8>> {
    pack(shell, &MODULES)
}

/// Packs only files that Git tracks, so that no state or key in the working tree is published.
fn pack(shell: &Shell, paths: &[&str]) -> Result<Vec<u8>> {
    let names = cmd!(shell, "git ls-files -z -- {paths...}").read()?;
    let mut files = Vec::new();
    for name in names.split_terminator('\0') {
        let content = shell.read_binary_file(name)?;
        let permissions = shell.current_dir().join(name).metadata()?.permissions();
        let mode = if permissions.mode() & 0o100 == 0 {
            0o644
        } else {
            0o755
        };
        files.push((name, mode, content));
    }
    let entries: Vec<_> = files
        .iter()
        .map(|(name, mode, content)| Entry {
            name,
            mode: *mode,
            content,
        })
        .collect();
    archive::tar_gz(&entries, 6)
}

/// Returns the digest that the artifact of this checkout has.
pub(super) fn digest(shell: &Shell) -> Result<String> {
    Ok(digest_of(&manifest(&pack(shell, &CONTENT)?)))
}

fn manifest(content: &[u8]) -> Vec<u8> {
    let manifest = json!({
        "schemaVersion": 2,
        "mediaType": MANIFEST_TYPE,
        "config": descriptor(CONFIG_TYPE, CONFIG),
        "layers": [descriptor(CONTENT_TYPE, content)],
        "annotations": {
            "org.opencontainers.image.source": format!("https://github.com/{REPOSITORY}"),
            "org.opencontainers.image.version": TAG,
        },
    });
    manifest.to_string().into()
}

fn descriptor(media_type: &str, blob: &[u8]) -> Json {
    json!({ "mediaType": media_type, "digest": digest_of(blob), "size": blob.len() })
}

fn digest_of(blob: &[u8]) -> String {
    format!("sha256:{}", hex::encode(Sha256::digest(blob)))
}
