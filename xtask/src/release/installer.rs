//! What lets people install and pin a release without a checkout.

use anyhow::{Result, ensure};
use serde_json::json;
use xshell::{Shell, cmd};

use super::artifact;
use super::names::{TAG, VERSION};

/// Returns `install.sh` for this version.
pub(super) fn script(shell: &Shell, repository: &str) -> Result<String> {
    let mut script = shell.read_file("scripts/install.sh")?;
    for (name, value) in [
        ("published_version", VERSION),
        ("published_releases", &downloads(repository)),
    ] {
        let start = format!("{name}=");
        ensure!(
            script.contains(&start),
            "scripts/install.sh does not set `{name}`."
        );
        let assignment = format!("{start}'{value}'");
        let lines = script.lines().map(|line| {
            if line.starts_with(&start) {
                &assignment
            } else {
                line
            }
        });
        script = lines.flat_map(|line| [line, "\n"]).collect();
    }
    Ok(script)
}

/// Returns the files that the installer puts next to the plugin. `release.json` is what
/// environments pin.
pub(super) fn companions(
    shell: &Shell,
    repository: &str,
    registry: &str,
) -> Result<[(&'static str, String); 3]> {
    let mut release = json!({
        "version": VERSION,
        "git": format!("{repository}.git"),
        "commit": cmd!(shell, "git rev-parse HEAD").read()?,
        "oci": format!("oci://{registry}"),
        "digest": artifact::digest(shell)?,
        "downloads": downloads(repository),
    });
    // Only the workflow on GitHub signs. Elsewhere, the digest alone pins the artifact.
    if repository.starts_with("https://github.com/") {
        release["signer"] =
            format!("{repository}/.github/workflows/release.yaml@refs/tags/{TAG}").into();
    }
    Ok([
        ("address", shell.read_file("provider/package/address")?),
        (
            "launcher.sh",
            shell.read_file("provider/package/launcher.sh")?,
        ),
        ("release.json", format!("{release:#}\n")),
    ])
}

fn downloads(repository: &str) -> String {
    format!("{repository}/releases/download")
}
