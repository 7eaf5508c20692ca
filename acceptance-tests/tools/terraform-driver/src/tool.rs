//! Finds Terraform and OpenTofu.

use std::env;
use std::path::PathBuf;

use test_support::repository;
use toolbox::Toolbox;

use crate::{Error, Result};

/// Terraform or OpenTofu.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Kind {
    /// Terraform by HashiCorp.
    Terraform,
    /// OpenTofu by the Linux Foundation.
    OpenTofu,
}

/// An installed program.
#[derive(Clone, Debug)]
pub struct Tool {
    /// Terraform or OpenTofu.
    pub kind: Kind,
    /// Path of the program.
    pub program: PathBuf,
}

impl Tool {
    /// Finds a program: `$TERRAFORM` or `$TOFU`, the one in `.build/bin`, or the one on `PATH`.
    pub fn find(kind: Kind) -> Result<Self> {
        let name = kind.program();
        let program = named_by(&name.to_uppercase())
            .or_else(|| in_toolbox(name))
            .or_else(|| on_path(name));
        program
            .map(|program| Self { kind, program })
            .ok_or(Error::NoTool(name))
    }

    /// Returns the program that the user prefers: `$TF_BIN`, OpenTofu if nothing else is installed,
    /// or Terraform. Downloads Terraform unless an installed version fits.
    pub async fn any() -> Result<Self> {
        if let Some(program) = named_by("TF_BIN") {
            let kind = match program.file_stem().and_then(|name| name.to_str()) {
                Some(name) if name.contains("tofu") => Kind::OpenTofu,
                _ => Kind::Terraform,
            };
            return Ok(Self { kind, program });
        }
        if on_path("terraform").is_none() && on_path("tofu").is_some() {
            return Self::find(Kind::OpenTofu);
        }
        let provide = || Toolbox::of_repository(repository())?.provide("terraform");
        let provided = tokio::task::spawn_blocking(provide)
            .await
            .unwrap_or_else(|panic| Err(panic.into()));
        provided.map_err(|error| Error::Toolbox(format!("{error:#}")))?;
        Self::find(Kind::Terraform)
    }

    /// Returns the name for users.
    pub fn name(&self) -> &'static str {
        self.kind.name()
    }
}

impl Kind {
    /// Returns the name for users.
    pub fn name(self) -> &'static str {
        match self {
            Self::Terraform => "Terraform",
            Self::OpenTofu => "OpenTofu",
        }
    }

    /// Returns the name of the executable.
    pub fn program(self) -> &'static str {
        match self {
            Self::Terraform => "terraform",
            Self::OpenTofu => "tofu",
        }
    }

    /// Returns the default provider registry.
    pub fn registry(self) -> &'static str {
        match self {
            Self::Terraform => "registry.terraform.io",
            Self::OpenTofu => "registry.opentofu.org",
        }
    }
}

fn named_by(variable: &str) -> Option<PathBuf> {
    let name = env::var(variable).ok().filter(|name| !name.is_empty())?;
    if name.contains('/') {
        // Relative paths would not work, because commands run in other directories.
        Some(std::path::absolute(&name).unwrap_or_else(|_| PathBuf::from(name)))
    } else {
        on_path(&name)
    }
}

fn in_toolbox(name: &str) -> Option<PathBuf> {
    Some(repository().join(".build/bin").join(name)).filter(|program| program.is_file())
}

fn on_path(name: &str) -> Option<PathBuf> {
    env::split_paths(&env::var_os("PATH")?)
        .map(|folder| folder.join(name))
        .find(|program| program.is_file())
}
