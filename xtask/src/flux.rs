//! Validates the GitOps tree with the plugin.

use std::path::PathBuf;

use anyhow::{Context as _, Result, ensure};
use xshell::{Shell, cmd};

use crate::tools::{self, Toolbox};
use crate::workspace::built;

/// What [`validate`] and [`schemas`] need.
pub(crate) const TOOLS: &[&str] = &["kustomize", "helm", "charts"];

pub(crate) fn run(sh: &Shell) -> Result<()> {
    tools::require(sh, &["cc", "git", "go"])?;
    Toolbox::new(sh).provide_all(TOOLS)?;
    cmd!(sh, "cargo build --locked --package flux-inferadb").run()?;
    validate(sh)
}

/// Returns the folder with the schemas of other projects: `$INFERADB_SCHEMA_DIR`, or one that the built plugin fills.
pub(crate) fn schemas(sh: &Shell) -> Result<PathBuf> {
    if let Some(folder) = sh.var_os("INFERADB_SCHEMA_DIR") {
        let folder = sh.current_dir().join(folder);
        ensure!(folder.is_dir(), "INFERADB_SCHEMA_DIR names {}, which is not a folder. Correct or unset it.", folder.display());
        return Ok(folder);
    }
    let (plugin, folder) = (built(sh, "flux-inferadb"), sh.current_dir().join(".build/schemas"));
    let download = cmd!(sh, "{plugin} schemas --vars flux/bootstrap.yaml --dir {folder}");
    let download = download.env("PATH", Toolbox::new(sh).path()?).quiet().run();
    download.ok().context("`flux inferadb schemas` could not download them, and INFERADB_SCHEMA_DIR is not set.")?;
    Ok(folder)
}

/// Validates all clusters with the built plugin.
pub(crate) fn validate(sh: &Shell) -> Result<()> {
    let schemas = schemas(sh).context("the schemas are missing")?;
    let plugin = built(sh, "flux-inferadb");
    let charts = ".build/charts/{{.Chart}}-{{.Version}}";
    let validate = cmd!(sh, "{plugin} validate --vars flux/bootstrap.yaml --waived --chart-location {charts}");
    // Envoy Gateway's chart has these definitions in a subchart.
    let is_gateway = |chart: &PathBuf| chart.file_name().is_some_and(|name| name.to_string_lossy().starts_with("gateway-helm-"));
    let gateway = sh.read_dir(".build/charts")?.into_iter().find(is_gateway).context(".build/charts lacks gateway-helm")?;
    let validate = validate.arg("--crd-location").arg(gateway.join("charts/crds/crds/generated"));
    Ok(validate.env("INFERADB_SCHEMA_DIR", schemas).env("PATH", Toolbox::new(sh).path()?).quiet().run()?)
}
