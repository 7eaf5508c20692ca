//! The two builds of the workspace. They share all dependencies with each other, with the
//! quickstart and with `make install` (docs/architecture-decisions/tests.md).

use anyhow::Result;
use xshell::{Shell, cmd};

use crate::preflight;

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Build {
    /// Everything but AWS and Google Cloud, whose SDKs take longer than all the rest.
    WithoutSdks,
    Full,
}

impl Build {
    /// Returns Cargo's options.
    pub(crate) fn options(self) -> &'static [&'static str] {
        match self {
            Self::WithoutSdks => &[
                "--locked",
                "--workspace",
                "--exclude=clouds-aws",
                "--exclude=clouds-gcp",
                "--exclude=protobuf-code",
                "--no-default-features",
                "--features=terraform-provider-inferadb/digitalocean",
                "--features=terraform-provider-inferadb/docker",
            ],
            Self::Full => &["--locked", "--workspace"],
        }
    }

    /// Compiles the targets that Cargo's options such as `--bins` select.
    pub(crate) fn compile(self, sh: &Shell, targets: &[&str]) -> Result<()> {
        if self == Self::Full {
            preflight::memory(sh, preflight::Profile::Debug)?;
        }
        let build = cmd!(sh, "cargo build").args(self.options()).args(targets);
        Ok(build.quiet().run()?)
    }
}
