//! Creates the GitHub releases. A second run keeps what the first one published.

use std::path::PathBuf;

use anyhow::{Result, ensure};
use xshell::{Shell, cmd};

use super::names::{self, PROVIDER, RELEASE_FOLDER, REPOSITORY, TAG};
use super::registry_pages;
use crate::workspace::provider_address;

#[derive(clap::Args)]
pub(super) struct Args {
    /// The tag of the release. It must match the version in Cargo.toml
    #[arg(long, default_value = TAG)]
    tag: String,
    /// The result of `cargo xtask release package`
    #[arg(long, value_name = "FOLDER", default_value = RELEASE_FOLDER)]
    release: PathBuf,
    /// The dependencies of both programs, from `make sbom`
    #[arg(long, value_name = "FILE", default_value = ".build/sbom.cdx.json")]
    sbom: PathBuf,
}

pub(super) fn run(shell: &Shell, args: &Args) -> Result<()> {
    names::check_tag(&args.tag)?;
    let provider = args.release.join("provider");
    let plugin = args.release.join("plugin");
    for checksums in [
        provider.join(names::provider_checksums()),
        plugin.join(names::plugin_checksums()),
    ] {
        ensure!(
            shell.path_exists(checksums.with_added_extension("sig")),
            "{} has no signature. Run `scripts/sign-release.sh`.",
            checksums.display()
        );
    }
    ensure!(
        shell.path_exists(&args.sbom),
        "{} does not exist. Run `make sbom`.",
        args.sbom.display()
    );
    let provider = shell.read_dir(provider)?;
    let mut files = provider.clone();
    files.extend(shell.read_dir(plugin)?);
    files.push(args.sbom.clone());

    let address = provider_address(shell)?;
    if let Some(repository) = registry_repository(&address) {
        push_documentation(shell, &repository, &address)?;
        create_release(shell, &repository, &provider)?;
    }
    create_release(shell, REPOSITORY, &files)
}

/// Returns the repository that the registries of Terraform and OpenTofu read, unless the address
/// names another host.
fn registry_repository(address: &str) -> Option<String> {
    let (namespace, name) = address.split_once('/')?;
    (!name.contains('/')).then(|| format!("{namespace}/{PROVIDER}"))
}

/// The registries read the documentation from the tag. A commit with `docs/` is all that the
/// provider's repository needs.
fn push_documentation(shell: &Shell, repository: &str, address: &str) -> Result<()> {
    let tree = registry_pages::write_tree(shell, address)?;
    // With a fixed date, a second run pushes the same commit.
    let date = cmd!(shell, "git log -1 --format=%cI").read()?;
    let commit = cmd!(
        shell,
        "git -c user.name=InferaDB -c user.email=flux@inferadb.com commit-tree -m {TAG} {tree}"
    )
    .envs([("GIT_AUTHOR_DATE", &date), ("GIT_COMMITTER_DATE", &date)])
    .read()?;
    let credentials = [
        "-c",
        "credential.helper=",
        "-c",
        "credential.helper=!gh auth git-credential",
    ];
    cmd!(
        shell,
        "git {credentials...} push https://github.com/{repository}.git {commit}:refs/tags/{TAG}"
    )
    .run()?;
    Ok(())
}

fn create_release(shell: &Shell, repository: &str, files: &[PathBuf]) -> Result<()> {
    // Registries and catalogs have the checksums of a published release, so it must not change.
    let view = cmd!(
        shell,
        "gh release view {TAG} --repo {repository} --json isDraft --jq .isDraft"
    );
    if view.ignore_status().ignore_stderr().read()? == "false" {
        println!("{repository} already has the release {TAG}.");
        return Ok(());
    }
    let notes =
        format!("See the [changelog](https://github.com/{REPOSITORY}/blob/{TAG}/CHANGELOG.md).");
    let prerelease = TAG.contains('-').then_some("--prerelease");
    cmd!(
        shell,
        "gh release create {TAG} --repo {repository} --verify-tag --title {TAG} --notes {notes} {prerelease...} {files...}"
    )
    .run()?;
    Ok(())
}
