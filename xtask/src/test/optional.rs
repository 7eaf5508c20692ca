//! What a machine may lack. Checks that need it are listed as not run, except in CI, where it is a failure.

use anyhow::{Context as _, Result, ensure};
use xshell::Shell;

use crate::flux;
use crate::tools::{Toolbox, find};

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Optional {
    Shellcheck,
    CargoDeny,
    Root,
    Docker,
    HashicorpAws,
    Schemas,
}

impl Optional {
    /// Those that are known before anything is built.
    pub(super) const OF_THE_MACHINE: [Self; 5] =
        [Self::Shellcheck, Self::CargoDeny, Self::Root, Self::Docker, Self::HashicorpAws];

    pub(super) fn name(self) -> &'static str {
        match self {
            Self::Shellcheck => "shellcheck",
            Self::CargoDeny => "cargo-deny",
            Self::Root => "root",
            Self::Docker => "a Docker engine",
            Self::HashicorpAws => "hashicorp/aws",
            Self::Schemas => "schemas",
        }
    }

    /// Returns the part of their name by which tests declare that they need it.
    pub(super) fn part(self) -> Option<&'static str> {
        match self {
            Self::Shellcheck | Self::CargoDeny => None,
            Self::Root => Some("as_root"),
            Self::Docker => Some("docker"),
            Self::HashicorpAws => Some("with_hashicorp_aws"),
            Self::Schemas => Some("with_schemas"),
        }
    }

    /// Gets it if possible. The error says how to get it.
    pub(super) fn obtain(self, sh: &Shell) -> Result<()> {
        let installed = |name: &str, how: &str| {
            ensure!(find(sh, name).is_some(), "`{name}` is not on PATH. Install it with `{how}`.");
            Ok(())
        };
        match self {
            Self::Shellcheck => installed("shellcheck", "apt-get install shellcheck"),
            Self::CargoDeny => installed("cargo-deny", "cargo install --locked cargo-deny"),
            Self::Root => {
                ensure!(rustix::process::geteuid().is_root(), "Run the tests as root, in a VM or container.");
                Ok(())
            }
            Self::Docker if sh.var_os("INFERADB_TEST_DOCKER_HOST").is_some() => installed("docker", "apt-get install docker.io"),
            Self::Docker => {
                for program in ["dockerd", "docker", "runc", "iptables"] {
                    installed(program, "apt-get install docker.io iptables")?;
                }
                ensure!(find(sh, "apt-get").is_some(), "`apt-get` is not on PATH. The test images need Debian's packages.");
                Self::Root.obtain(sh)
            }
            Self::HashicorpAws => Toolbox::new(sh)
                .provide("terraform-provider-aws")
                .context("`terraform init` could not download it, and `terraform-provider-aws` is not on PATH."),
            Self::Schemas => flux::schemas(sh).map(drop),
        }
    }
}
