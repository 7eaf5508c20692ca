//! Terraform CLI configuration files that install the provider built in this repository.

use std::env;
use std::fs;
use std::io;
use std::os::unix::fs::PermissionsExt as _;
use std::path::{Path, PathBuf};

/// Source address of the provider.
pub const ADDRESS: &str = include_str!("../../../../provider/package/address").trim_ascii();
/// Version of the provider in [`filesystem_mirror`].
pub const VERSION: &str = env!("CARGO_PKG_VERSION");

const PROVIDER: &str = "terraform-provider-inferadb";
const LAUNCHER: &str = include_str!("../../../../provider/package/launcher.sh");
const REGISTRIES: [&str; 2] = ["registry.terraform.io", "registry.opentofu.org"];

/// Returns [`ADDRESS`] as Terraform and OpenTofu write it. To an address without a host, each adds
/// its own registry.
pub fn full_addresses() -> Vec<String> {
    match ADDRESS.matches('/').count() {
        1 => REGISTRIES.map(|host| format!("{host}/{ADDRESS}")).into(),
        _ => vec![ADDRESS.to_owned()],
    }
}

/// Error of writing a CLI configuration.
#[derive(Debug, thiserror::Error)]
pub enum Error {
    /// The provider is not built.
    #[error("provider not found next to `{0}`: run `make build`")]
    NoProvider(PathBuf),
    /// A file cannot be written.
    #[error("{action}: {source}")]
    Io {
        /// Failed operation.
        action: String,
        /// Cause.
        source: io::Error,
    },
}

impl Error {
    fn io(action: String) -> impl FnOnce(io::Error) -> Self {
        move |source| Self::Io { action, source }
    }
}

/// Result of writing a CLI configuration.
pub type Result<T> = std::result::Result<T, Error>;

/// Returns the provider that `$INFERADB_PROVIDER` names, or the one next to the running program.
pub fn provider() -> Result<PathBuf> {
    if let Some(path) = env::var_os("INFERADB_PROVIDER") {
        return Ok(PathBuf::from(path));
    }
    let program = env::current_exe().map_err(Error::io("find the running program".to_owned()))?;
    // target/debug/quickstart, or target/debug/build/acceptance-tests/HASH/out/acceptance-HASH
    program
        .ancestors()
        .skip(1)
        .take(5)
        .map(|folder| folder.join(PROVIDER))
        .find(|provider| provider.is_file())
        .ok_or(Error::NoProvider(program))
}

/// Writes a configuration that installs the provider from a filesystem mirror in `folder`:
/// `terraform init` works as with a registry, but without network access.
pub fn filesystem_mirror(folder: &Path) -> Result<PathBuf> {
    let provider = provider()?;
    let mirror = folder.join("mirror");
    for program in programs_in(&mirror) {
        copy_provider(&provider, &program)?;
    }
    write(
        folder,
        &format!(
            "  filesystem_mirror {{\n    path = {path:?}\n    include = [\"*/*/*\"]\n  }}\n",
            path = mirror.display().to_string()
        ),
    )
}

/// Writes a configuration that installs the launcher of `$INFERADB_PROVIDER`, so that a lock file
/// fits every build. Other providers come from the user's own mirror or from their registry, as
/// they do without a configuration.
pub fn with_other_providers(folder: &Path) -> Result<PathBuf> {
    let mirror = folder.join("mirror");
    let write_launcher = |program: &Path| {
        fs::create_dir_all(program.parent().unwrap_or(&mirror))?;
        fs::write(program, LAUNCHER)?;
        fs::set_permissions(program, fs::Permissions::from_mode(0o755))
    };
    for program in programs_in(&mirror) {
        write_launcher(&program).map_err(Error::io(format!("write `{}`", program.display())))?;
    }
    let of_user = env::home_dir().map(|home| home.join(".terraform.d/plugins"));
    let mut installation = String::new();
    let mut local: Vec<String> = Vec::new();
    for mirror in [mirror].into_iter().chain(of_user) {
        let mut addresses = addresses_in(&mirror);
        addresses.retain(|address| !local.contains(address));
        if !addresses.is_empty() {
            let path = mirror.display().to_string();
            let block = format!("    path = {path:?}\n    include = {addresses:?}\n");
            installation.extend(["  filesystem_mirror {\n", &block, "  }\n"]);
            local.extend(addresses);
        }
    }
    let direct = format!("  direct {{\n    exclude = {local:?}\n  }}\n");
    write(folder, &(installation + &direct))
}

/// Returns where a mirror has the provider.
fn programs_in(mirror: &Path) -> Vec<PathBuf> {
    let file = format!("{VERSION}/{}/{PROVIDER}_v{VERSION}", platform());
    let path = |address: &String| mirror.join(address).join(&file);
    full_addresses().iter().map(path).collect()
}

/// Returns the folders `HOST/NAMESPACE/TYPE` of a mirror.
fn addresses_in(mirror: &Path) -> Vec<String> {
    let below = |folder: PathBuf| {
        let entries = fs::read_dir(folder).into_iter().flatten().flatten();
        entries.map(|entry| entry.path())
    };
    below(mirror.to_owned())
        .flat_map(below)
        .flat_map(below)
        .filter(|path| path.is_dir())
        .filter_map(|path| Some(path.strip_prefix(mirror).ok()?.to_str()?.to_owned()))
        .collect()
}

/// Writes a configuration with `dev_overrides`: no `terraform init`, no lock file, and no checksum
/// of the provider on every command.
pub fn dev_overrides(folder: &Path) -> Result<PathBuf> {
    let programs = folder.join("provider");
    copy_provider(&provider()?, &programs.join(PROVIDER))?;
    write(folder, &dev_overrides_block(&programs))
}

/// Like [`dev_overrides`], but links to the provider, so that Terraform uses the latest build.
/// Replaces an existing link.
pub fn linked_dev_overrides(folder: &Path) -> Result<PathBuf> {
    let programs = folder.join("provider");
    let link = programs.join(PROVIDER);
    let action = || format!("link the provider to `{}`", link.display());
    let provider = fs::canonicalize(provider()?).map_err(Error::io(action()))?;
    fs::create_dir_all(&programs).map_err(Error::io(action()))?;
    let _ = fs::remove_file(&link);
    std::os::unix::fs::symlink(provider, &link).map_err(Error::io(action()))?;
    write(folder, &dev_overrides_block(&programs))
}

/// Writes a configuration that installs no provider.
pub fn without_providers(folder: &Path) -> Result<PathBuf> {
    write(folder, "")
}

fn dev_overrides_block(programs: &Path) -> String {
    format!(
        "  dev_overrides {{\n    \"{ADDRESS}\" = {path:?}\n  }}\n",
        path = programs.display().to_string()
    )
}

fn write(folder: &Path, installation: &str) -> Result<PathBuf> {
    let path = folder.join("cli.tfrc");
    fs::write(
        &path,
        format!("disable_checkpoint = true\n\nprovider_installation {{\n{installation}}}\n"),
    )
    .map_err(Error::io(format!("write `{}`", path.display())))?;
    Ok(path)
}

/// Creates a hard link if possible: the provider is large.
fn copy_provider(provider: &Path, target: &Path) -> Result<()> {
    let action = || format!("copy the provider to `{}`", target.display());
    if let Some(folder) = target.parent() {
        fs::create_dir_all(folder).map_err(Error::io(action()))?;
    }
    if fs::hard_link(provider, target).is_err() {
        fs::copy(provider, target).map_err(Error::io(action()))?;
    }
    Ok(())
}

/// Returns this computer's platform as registries write it: `linux_amd64`.
fn platform() -> String {
    let system = match env::consts::OS {
        "macos" => "darwin",
        other => other,
    };
    let processor = match env::consts::ARCH {
        "x86_64" => "amd64",
        "aarch64" => "arm64",
        other => other,
    };
    format!("{system}_{processor}")
}
