//! The releases that the installer has put on this machine
//! (docs/architecture-decisions/releases.md). Nothing here downloads one.

use std::os::unix::process::CommandExt as _;
use std::path::{Path, PathBuf};
use std::process::Command;

use inferadb_environment::{PinnedRelease, Release};
use inferadb_fleet::release::installed_folders;
use inferadb_terminal::PAGES;
use inferadb_terminal::error::{Error, Result};

use crate::clients::provider::Provider;
use crate::clients::terraform::PinnedProvider;

const VERSION: &str = env!("CARGO_PKG_VERSION");
/// As short as Git abbreviates a commit.
const MIN_ABBREVIATION: usize = 7;
/// The environment variable with a word `PROCESS:RELEASE` for each hand-over so far. A hand-over
/// keeps the ID of the process, so a plugin that a command starts, as in a Git hook, begins anew.
const HAND_OVERS: &str = "INFERADB_HAND_OVERS";

struct Installed {
    folder: PathBuf,
    release: PinnedRelease,
}

/// A folder without a valid description is not a release, and errors say that it is not installed.
fn installed() -> Vec<Installed> {
    let read = |folder: PathBuf| {
        let description = std::fs::read(folder.join("release.json")).ok()?;
        let release = serde_json::from_slice(&description).ok()?;
        Some(Installed {
            folder: folder.canonicalize().ok()?,
            release,
        })
    };
    installed_folders().into_iter().filter_map(read).collect()
}

/// Returns the installed release with a version, a commit, or the start of a commit.
pub(crate) fn find(name: &str) -> Result<Release> {
    let name = name.trim_prefix('v');
    let mut matches = installed();
    matches.retain(|Installed { release, .. }| {
        let is_abbreviation = name.len() >= MIN_ABBREVIATION && release.commit.starts_with(name);
        release.name() == name || (is_abbreviation && release.artifact().is_none())
    });
    match matches.as_slice() {
        [] => Release::built_from()
            .filter(|own| name.len() >= MIN_ABBREVIATION && own.to_string().starts_with(name))
            .ok_or_else(|| missing(name)),
        [only] => Ok(Release::Pinned(only.release.clone())),
        _ => Err(Error::new(format!("several releases start with `{name}`"))
            .next("Pass the whole commit.")),
    }
}

/// Returns where the programs of a release are, or `None` if this plugin is one of them.
fn other_folder(release: &Release) -> Result<Option<PathBuf>> {
    let Some(pinned) = release.pinned() else {
        return Ok(None);
    };
    let is_own = match Release::own()? {
        Some(own) => own.to_string() == pinned.name(),
        // Without the installer, the plugin only knows its version.
        None => pinned.version == VERSION,
    };
    if is_own {
        return Ok(None);
    }
    let other = installed()
        .into_iter()
        .find(|it| it.release.name() == pinned.name());
    Ok(Some(other.ok_or_else(|| missing(pinned.name()))?.folder))
}

/// The advice never has a URL from the repository, which a pull request could have changed.
fn missing(name: &str) -> Error {
    let downloads = Release::own()
        .ok()
        .and_then(|own| own?.pinned()?.downloads.clone());
    let next = match downloads.filter(|_| semver::Version::parse(name).is_ok()) {
        Some(url) => format!("Run `curl -fsSL {url}/v{name}/install.sh | bash`."),
        None => {
            format!(
                "Check it out, and run `make install`, as {PAGES}/docs/deploy/install.md describes."
            )
        }
    };
    Error::new(format!("the release {name} is not installed")).next(next)
}

/// Fails if the programs of an environment's release are not on this machine.
pub(crate) fn check_installed(root: &Path, environment: &str) -> Result<()> {
    let release = Release::of_environment(root, environment)?;
    release.map_or(Ok(()), |release| other_folder(&release).map(drop))
}

/// Returns whether [`hand_over`] would start another plugin.
pub(crate) fn is_other(release: Option<&Release>) -> Result<bool> {
    release.map_or(Ok(false), |release| Ok(other_folder(release)?.is_some()))
}

/// Replaces this process with the plugin of a release, unless this is that plugin.
pub(crate) fn hand_over(release: Option<Release>) -> Result<()> {
    // The command itself reports a file that is missing or invalid.
    let Some(release) = release else {
        return Ok(());
    };
    let Some(folder) = other_folder(&release)? else {
        return Ok(());
    };
    let plugin = folder.join("flux-inferadb");
    // A link would lead to the plugin of another release, which would hand over again, forever.
    if plugin.is_symlink() {
        return Err(missing(&release.to_string()));
    }
    let earlier = std::env::var(HAND_OVERS).unwrap_or_default();
    let this = format!("{}:{release}", std::process::id());
    if earlier.split(' ').any(|hand_over| hand_over == this) {
        return Err(Error::new(format!(
            "the plugin of the release {release} hands the command back"
        ))
        .next("Pin one release for all regions of the environment, and install it again."));
    }
    let error = Command::new(&plugin)
        .args(std::env::args_os().skip(1))
        .env(HAND_OVERS, format!("{earlier} {this}"))
        .exec();
    Err(Error::file("run", &plugin, error).next("Install that release again."))
}

/// Returns the provider for the root modules of a release.
pub(crate) fn provider_of(release: &Release, own: &Provider) -> Result<PinnedProvider> {
    Ok(PinnedProvider {
        version: release
            .pinned()
            .map_or(VERSION, |pinned| &pinned.version)
            .to_owned(),
        binary: match other_folder(release)? {
            Some(folder) => folder.join("terraform-provider-inferadb"),
            None => own.path().to_owned(),
        },
    })
}
