//! `cargo xtask release`: the steps of a release (docs/develop/publishing.md).

mod archive;
mod artifact;
mod build;
mod catalog;
mod installer;
mod names;
mod package;
mod platform;
mod publish;
mod registry_pages;

use anyhow::Result;
use xshell::Shell;

#[derive(clap::Args)]
pub(crate) struct Args {
    #[command(subcommand)]
    step: Step,
}

#[derive(clap::Subcommand)]
enum Step {
    /// Compile both programs for one platform
    Build(build::Args),
    /// Create archives, checksums and manifests. The same programs always give the same bytes
    Package(package::Args),
    /// Pack the Terraform modules and the GitOps tree as an OCI artifact, and print its digest
    Artifact(artifact::Args),
    /// Create the GitHub releases. Needs `gh` and a token that can write to their repositories
    Publish(publish::Args),
}

pub(crate) fn run(shell: &Shell, Args { step }: Args) -> Result<()> {
    match step {
        Step::Build(args) => build::run(shell, &args),
        Step::Package(args) => package::run(shell, &args),
        Step::Artifact(args) => artifact::run(shell, &args),
        Step::Publish(args) => publish::run(shell, &args),
    }
}
