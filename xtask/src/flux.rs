//! Validates the GitOps tree with the plugin.

use std::path::{Path, PathBuf};
use std::process::Command;

use anyhow::{Context as _, Result, bail, ensure};
use test_support::clouds;
use xshell::{Shell, cmd};

use crate::tools::{self, Toolbox, Unavailable};
use crate::workspace::built;

/// What [`validate`] and [`schemas`] need.
pub(crate) const TOOLS: &[&str] = &["kustomize", "helm", "charts"];

/// The exit code of `flux inferadb schemas` without a network.
const UNREACHABLE: i32 = 3;

pub(crate) fn run(sh: &Shell) -> Result<()> {
    tools::require(sh, &["cc", "git", "go"])?;
    Toolbox::new(sh).provide_all(TOOLS)?;
    cmd!(sh, "cargo build --locked --package flux-inferadb").run()?;
    validate(sh, Some(&schemas(sh)?))
}

/// Returns the folder with the schemas of other projects: `$INFERADB_SCHEMA_DIR`, or one that the
/// built plugin fills.
pub(crate) fn schemas(sh: &Shell) -> Result<PathBuf> {
    if let Some(folder) = sh.var_os("INFERADB_SCHEMA_DIR") {
        let folder = sh.current_dir().join(folder);
        ensure!(
            folder.is_dir(),
            "INFERADB_SCHEMA_DIR names {}, which is not a folder. Correct or unset it.",
            folder.display()
        );
        return Ok(folder);
    }
    let plugin = built(sh, "flux-inferadb");
    let folder = sh.current_dir().join(".build/schemas");
    let download = cmd!(sh, "{plugin} schemas --dir {folder}");
    match Command::from(download.env("PATH", Toolbox::new(sh).path()?))
        .status()?
        .code()
    {
        Some(0) => Ok(folder),
        Some(UNREACHABLE) => {
            bail!(Unavailable(
                "`flux inferadb schemas` reached no server, and INFERADB_SCHEMA_DIR is not set."
                    .into()
            ))
        }
        _ => bail!("`flux inferadb schemas` failed"),
    }
}

/// Validates all clusters with the built plugin. Without a folder of schemas, checks only the rules
/// that need none.
pub(crate) fn validate(sh: &Shell, schemas: Option<&Path>) -> Result<()> {
    validate_clusters(sh, schemas, &sh.current_dir(), &[])?;
    validate_clusters(sh, schemas, clouds::copy().path(), &clouds::clusters()).context(
        "the tree is invalid for the clusters on other clouds in \
         acceptance-tests/support/src/clouds.rs",
    )
}

fn validate_clusters(
    sh: &Shell,
    schemas: Option<&Path>,
    repository: &Path,
    clusters: &[&str],
) -> Result<()> {
    let plugin = built(sh, "flux-inferadb");
    let charts = sh
        .current_dir()
        .join(".build/charts/{{.Chart}}-{{.Version}}");
    let validate = cmd!(
        sh,
        "{plugin} validate {clusters...} --repo {repository} --waived --chart-location {charts}"
    );
    // Envoy Gateway's chart has these definitions in a subchart.
    let is_gateway = |chart: &PathBuf| {
        chart
            .file_name()
            .is_some_and(|name| name.to_string_lossy().starts_with("gateway-helm-"))
    };
    let gateway = sh
        .read_dir(".build/charts")?
        .into_iter()
        .find(is_gateway)
        .context(".build/charts lacks gateway-helm")?;
    let validate = validate
        .arg("--crd-location")
        .arg(gateway.join("charts/crds/crds/generated"));
    let validate = match schemas {
        Some(schemas) => validate.env("INFERADB_SCHEMA_DIR", schemas),
        None => validate
            .env("INFERADB_SCHEMA_DIR", ".build/schemas")
            .arg("--skip-rule=schema-missing"),
    };
    validate
        .env("PATH", Toolbox::new(sh).path()?)
        .quiet()
        .run()
        .ok()
        .context("`flux inferadb validate` failed")
}
