//! What a machine may lack. Checks that need it are listed as not run, except in CI, where it is a
//! failure.

use anyhow::{Result, ensure};
use xshell::Shell;

use crate::flux;
use crate::tools::{Toolbox, Unavailable, find};

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Optional {
    Shellcheck,
    CargoDeny,
    Root,
    Docker,
    HashicorpAws,
    HashicorpGoogle,
    HashicorpKubernetes,
    Schemas,
}

impl Optional {
    /// Those that are known before anything is built.
    pub(super) const OF_THE_MACHINE: [Self; 7] = [
        Self::Shellcheck,
        Self::CargoDeny,
        Self::Root,
        Self::Docker,
        Self::HashicorpAws,
        Self::HashicorpGoogle,
        Self::HashicorpKubernetes,
    ];

    pub(super) fn name(self) -> &'static str {
        match self {
            Self::Shellcheck => "shellcheck",
            Self::CargoDeny => "cargo-deny",
            Self::Root => "root",
            Self::Docker => "a Docker engine",
            Self::HashicorpAws => "hashicorp/aws",
            Self::HashicorpGoogle => "hashicorp/google",
            Self::HashicorpKubernetes => "hashicorp/kubernetes",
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
            Self::HashicorpGoogle => Some("with_hashicorp_google"),
            Self::HashicorpKubernetes => Some("with_hashicorp_kubernetes"),
            Self::Schemas => Some("with_schemas"),
        }
    }

    /// Gets it if possible. The error is [`Unavailable`] if the machine lacks it.
    pub(super) fn obtain(self, sh: &Shell) -> Result<()> {
        let installed = |name: &str, how: &str| {
            ensure!(
                find(sh, name).is_some(),
                Unavailable(format!("`{name}` is not on PATH. {how}."))
            );
            Ok(())
        };
        match self {
            Self::Shellcheck => installed("shellcheck", "Debian: `apt-get install shellcheck`"),
            Self::CargoDeny => installed("cargo-deny", "Run `cargo install --locked cargo-deny`"),
            Self::Root => {
                ensure!(
                    rustix::process::geteuid().is_root(),
                    Unavailable("Run the tests as root, in a VM or container.".into())
                );
                Ok(())
            }
            Self::Docker if sh.var_os("INFERADB_TEST_DOCKER_HOST").is_some() => {
                installed("docker", "Install Docker's CLI")
            }
            Self::Docker => {
                installed("apt-get", "The test images need Debian's packages")?;
                for program in ["dockerd", "docker", "runc", "iptables"] {
                    installed(program, "Run `apt-get install docker.io iptables`")?;
                }
                Self::Root.obtain(sh)
            }
            Self::HashicorpAws => Toolbox::new(sh).provide("terraform-provider-aws"),
            Self::HashicorpGoogle => Toolbox::new(sh).provide("terraform-provider-google"),
            Self::HashicorpKubernetes => Toolbox::new(sh).provide("terraform-provider-kubernetes"),
            Self::Schemas => flux::schemas(sh, &crate::workspace::built(sh, "flux-inferadb"))
                .map(|folder| sh.set_var("INFERADB_SCHEMA_DIR", folder)),
        }
    }
}
