//! `cargo xtask set-version`, and reading `versions.yaml`. [`components`] lists where each version
//! is written.

mod components;
mod place;
mod yaml;

use std::collections::BTreeMap;
use std::collections::btree_map::Entry;

use anyhow::{Context as _, Result, bail, ensure};
use semver::Version;
use xshell::Shell;

use self::components::{CLOUD_CONTROLLER_MANAGER, COMPONENTS, Component};
use self::place::Place;

const VERSIONS: &str = "versions.yaml";

#[derive(clap::Args)]
pub(crate) struct Args {
    /// A top-level key of versions.yaml, such as `talos`
    component: String,
    /// The new version, such as `v1.14.2`. Each file keeps its own spelling, with or without `v`
    version: String,
}

/// Returns the preferred version of a component as `versions.yaml` spells it, with or without `v`.
pub(crate) fn preferred(shell: &Shell, component: &str) -> Result<String> {
    value(shell, &format!("{component}/preferred"))?.with_context(|| {
        format!(
            "{VERSIONS} has no preferred version of `{component}`. Add one, or correct the name."
        )
    })
}

fn value(shell: &Shell, key: &str) -> Result<Option<String>> {
    let text = shell.read_file(VERSIONS)?;
    let ranges = yaml::find(&text, key)
        .with_context(|| format!("{VERSIONS} is not valid YAML. Correct it."))?;
    Ok(ranges
        .into_iter()
        .next()
        .map(|range| text[range].to_owned()))
}

pub(crate) fn run(shell: &Shell, Args { component, version }: Args) -> Result<()> {
    let component = components::find(&component).with_context(|| {
        let names: Vec<&str> = COMPONENTS.iter().map(|component| component.name).collect();
        format!(
            "Unknown component `{component}`. Choose one of these, or add it to \
             xtask/src/versions/components.rs: {}.",
            names.join(", ")
        )
    })?;
    let version = parse(&version)?;
    if component.name == "foundationdb" {
        check_foundationdb(shell, &version)?;
    }
    let key = if component.name == CLOUD_CONTROLLER_MANAGER {
        format!(
            "{CLOUD_CONTROLLER_MANAGER}/by_kubernetes/{}.{}",
            version.major, version.minor
        )
    } else {
        format!("{}/preferred", component.name)
    };

    // All edits happen in memory first, so that an error leaves every file as it was.
    let mut texts = BTreeMap::new();
    let mut changes = Vec::new();
    for place in [Place::Key(VERSIONS, &key)].iter().chain(component.places) {
        let mut is_found = false;
        for file in place.files(shell)? {
            let text = match texts.entry(file.clone()) {
                Entry::Occupied(entry) => entry.into_mut(),
                Entry::Vacant(entry) => entry.insert(shell.read_file(&file)?),
            };
            let replacements = place
                .replace(text, &version)
                .with_context(|| format!("Cannot edit {file}. No file was changed."))?;
            is_found |= !replacements.is_empty();
            changes.extend(
                replacements
                    .into_iter()
                    .filter(|it| it.old != it.new)
                    .map(|it| (file.clone(), it)),
            );
        }
        ensure!(
            is_found,
            "Cannot find {}. No file was changed. Add the version there, or correct \
             xtask/src/versions/components.rs.",
            place.describe(&version)
        );
    }
    if changes.is_empty() {
        println!(
            "{} already has the version {version} everywhere.",
            component.name
        );
    }

    changes.sort();
    texts.retain(|file, _| changes.iter().any(|(changed, _)| changed == file));
    for (file, text) in texts {
        shell.write_file(file, text)?;
    }
    for (file, replacement) in changes {
        println!(
            "{file}:{}: {} -> {}",
            replacement.line, replacement.old, replacement.new
        );
    }
    print_next_steps(component, &version);
    Ok(())
}

fn parse(text: &str) -> Result<Version> {
    match Version::parse(text.trim_prefix('v')) {
        // The tag of an image cannot have the `+` of build metadata.
        Ok(version) if version.build.is_empty() => Ok(version),
        _ => bail!(
            "`{text}` is not a version. Use three numbers, such as `1.2.3`, `v1.2.3` or \
             `v1.2.3-rc.1`."
        ),
    }
}

/// Servers must not get a new minor version before their clients, so such an upgrade takes several
/// commits.
fn check_foundationdb(shell: &Shell, new: &Version) -> Result<()> {
    const RUNBOOK: &str = "docs/runbooks/fdb-upgrade.md";
    let old = parse(&preferred(shell, "foundationdb")?)?;
    ensure!(
        (old.major, old.minor) == (new.major, new.minor),
        "FoundationDB cannot go from {old} to {new} in one step. Follow {RUNBOOK}."
    );
    if let Some(upgrade) = value(shell, "foundationdb/upgrade")? {
        bail!("FoundationDB is being upgraded to {upgrade}. Finish the steps in {RUNBOOK} first.");
    }
    Ok(())
}

fn print_next_steps(component: &Component, version: &Version) {
    let review = format!(
        "Read the release notes. Update `source` and the supported ranges of `{}` in {VERSIONS}.",
        component.name
    );
    let steps = [review.as_str()]
        .into_iter()
        .chain(component.steps.iter().copied())
        .chain(["Run `make test`."]);
    println!("\nNext steps:");
    for (number, step) in (1..).zip(steps) {
        println!(
            "{number}. {}",
            step.replace("{version}", &version.to_string())
                .replace("{minor}", &version.minor.to_string())
        );
    }
}
