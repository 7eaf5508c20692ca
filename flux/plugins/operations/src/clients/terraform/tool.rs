//! Finds Terraform or OpenTofu.

use std::ffi::OsString;
use std::path::{Path, PathBuf};

use inferadb_environment::terraform::PREPARES;
use inferadb_terminal::error::{Error, Result};
use inferadb_terminal::process::find_on_path;

use crate::clients::process::Program;

/// The oldest minor versions with write-only attributes and ephemeral resources that the tests
/// cover.
const OLDEST: [(&str, u32); 2] = [("Terraform", 11), ("OpenTofu", 12)];
const INSTALL: &str =
    "Install Terraform 1.11 or OpenTofu 1.12 or later, or set `TF_BIN` to the program's path.";

/// The program.
#[derive(Clone, Debug)]
pub(crate) struct Tool {
    pub(super) path: PathBuf,
    /// `Terraform` or `OpenTofu`.
    pub(crate) name: &'static str,
    pub(crate) version: String,
    /// Where all root modules keep their providers, unless the user has such a folder.
    cache: PathBuf,
}

/// Our provider, in the version that a root module requires.
pub(crate) struct PinnedProvider {
    pub(crate) version: String,
    /// The binary that the provider's launcher starts.
    pub(crate) binary: PathBuf,
}

impl Tool {
    /// Returns the path, name and version of `$TF_BIN`, or else of the first of `terraform` and
    /// `tofu` on `PATH`.
    pub(crate) async fn identify() -> Result<(PathBuf, &'static str, String)> {
        let path = match std::env::var("TF_BIN").ok().filter(|name| !name.is_empty()) {
            Some(name) if name.contains('/') => std::path::absolute(name).ok(),
            Some(name) => find_on_path(&name),
            None => find_on_path("terraform").or_else(|| find_on_path("tofu")),
        };
        let path =
            path.ok_or_else(|| Error::new("cannot find Terraform or OpenTofu").next(INSTALL))?;
        let output = Program::new(&path)
            .arg("version")
            .env("CHECKPOINT_DISABLE", "1")
            .output()
            .await?;
        let found = OLDEST.into_iter().find_map(|(name, oldest)| {
            let version = output
                .expose()
                .lines()
                .find_map(|line| line.strip_prefix(name)?.strip_prefix(" v"))?;
            Some((name, oldest, version.to_owned()))
        });
        let (name, oldest, version) = found.ok_or_else(|| {
            Error::new(format!(
                "`{}` is neither Terraform nor OpenTofu",
                path.display()
            ))
            .next(INSTALL)
        })?;
        let numbers: Vec<u32> = version
            .split('.')
            .map_while(|number| number.parse().ok())
            .collect();
        if numbers < vec![1, oldest] {
            return Err(Error::new(format!("{name} {version} is too old")).next(INSTALL));
        }
        Ok((path, name, version))
    }

    /// Finds the program, and creates its cache.
    pub(crate) async fn find(cache: &Path) -> Result<Self> {
        let (path, name, version) = Self::identify().await?;
        tokio::fs::create_dir_all(cache)
            .await
            .map_err(|error| Error::file("create", cache, error))?;
        Ok(Self {
            path,
            name,
            version,
            cache: cache.to_owned(),
        })
    }

    /// Returns the environment variables of each command. The user's own options and workspace
    /// would make it plan something that is not in Git.
    pub(super) fn variables(&self, provider: &PinnedProvider) -> Vec<(OsString, OsString)> {
        let cache =
            std::env::var_os("TF_PLUGIN_CACHE_DIR").unwrap_or_else(|| self.cache.clone().into());
        let fixed = [
            ("TF_IN_AUTOMATION", "1"),
            ("CHECKPOINT_DISABLE", "1"),
            ("TF_WORKSPACE", "default"),
            ("TF_DATA_DIR", ".terraform"),
            (provider_requests::PLUGIN_FOLLOWS_FLUX, "true"),
        ];
        let options = std::env::vars_os()
            .map(|(name, _)| name)
            .filter(|name| name.to_string_lossy().starts_with("TF_CLI_ARGS"));
        let fixed = fixed
            .into_iter()
            .map(|(name, value)| (name.into(), value.into()));
        fixed
            .chain(options.map(|name| (name, OsString::new())))
            .chain([
                ("TF_PLUGIN_CACHE_DIR".into(), cache),
                (format!("TF_VAR_{PREPARES}").into(), "true".into()),
                ("INFERADB_PROVIDER".into(), provider.binary.clone().into()),
            ])
            .collect()
    }
}
