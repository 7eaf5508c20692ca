//! Validates the GitOps tree with the plugin.

use std::path::{Path, PathBuf, absolute};
use std::process::Command;

use anyhow::{Context as _, Result, bail, ensure};
use test_support::clouds;
use toolbox::Toolbox;
use xshell::{Shell, cmd};

use crate::cargo::Build;
use crate::versions::preferred;
use crate::workspace::built;

/// What [`validate`] and [`schemas`] need.
const TOOLS: &[&str] = &["kustomize", "helm", "charts"];

/// The exit code of `flux inferadb schemas` without a network.
const UNREACHABLE: i32 = 3;

#[derive(clap::Args)]
pub(crate) struct Args {
    /// Use this plugin and the tools in .build as they are, and build nothing
    #[arg(long, value_name = "PATH")]
    plugin: Option<PathBuf>,
    /// Download the schemas to this folder, even if `INFERADB_SCHEMA_DIR` is set
    #[arg(long, value_name = "DIR")]
    download_to: Option<PathBuf>,
    /// Also render every Helm release from its published chart
    #[arg(long)]
    render: bool,
}

pub(crate) fn run(sh: &Shell, args: &Args) -> Result<()> {
    let plugin = if let Some(plugin) = &args.plugin {
        absolute(plugin)?
    } else {
        Toolbox::new(sh)?.provide_all(TOOLS)?;
        Build::WithoutSdks.compile(sh, &["--bin=flux-inferadb"])?;
        built(sh, "flux-inferadb")
    };
    let folder = match &args.download_to {
        Some(folder) => download(sh, &plugin, absolute(folder)?)?,
        None => schemas(sh, &plugin)?,
    };
    validate(sh, &plugin, Some(&folder))?;
    if args.render {
        render(sh, &plugin, &folder)?;
    }
    Ok(())
}

/// Fails if a chart is not in `schemas`, or does not render with the values of a cluster.
fn render(sh: &Shell, plugin: &Path, schemas: &Path) -> Result<()> {
    // The FoundationDB operator's chart is only published in Git.
    let url = "https://github.com/FoundationDB/fdb-kubernetes-operator";
    let tag = preferred(sh, "fdb_operator")?;
    let clone = sh.create_temp_dir()?;
    let clone = clone.path();
    cmd!(
        sh,
        "git clone --quiet --depth=1 --branch={tag} {url} {clone}"
    )
    .run()?;
    let sources = ["fdb-operator", "fdb-operator-crds"].map(|name| {
        format!(
            "--source=GitRepository/flux-system/{name}={}",
            clone.display()
        )
    });

    let build = |repository: &Path, clusters: &[&str]| {
        cmd!(
            sh,
            "{plugin} build {clusters...} --repo {repository} --releases always"
        )
        .args(&sources)
        .env("INFERADB_SCHEMA_DIR", schemas)
        .env("PATH", Toolbox::new(sh)?.path()?)
        .quiet()
        .ignore_stdout()
        .run()
        .context("a Helm release does not render")
    };
    build(&sh.current_dir(), &[])?;
    build(clouds::copy().path(), &clouds::clusters())
}

/// Returns the folder with the schemas of other projects: `$INFERADB_SCHEMA_DIR`, or one in
/// `.build`. The plugin adds what is missing, unless the folder was filled by hand.
pub(crate) fn schemas(sh: &Shell, plugin: &Path) -> Result<PathBuf> {
    let Some(folder) = sh.var_os("INFERADB_SCHEMA_DIR") else {
        return download(sh, plugin, sh.current_dir().join(".build/schemas"));
    };
    let folder = sh.current_dir().join(folder);
    ensure!(
        folder.is_dir(),
        "INFERADB_SCHEMA_DIR names {}, which is not a folder. Correct or unset it.",
        folder.display()
    );
    if folder.join("pinned").is_dir() {
        return download(sh, plugin, folder);
    }
    Ok(folder)
}

/// Downloads the schemas of all clusters that [`validate`] checks, and returns `folder`.
fn download(sh: &Shell, plugin: &Path, folder: PathBuf) -> Result<PathBuf> {
    // Releases have other values on other clouds, so this also downloads for a copy with those. The
    // copy has a fixed path, because the plugin keeps definitions for each path that it runs in.
    // With a temporary one, the folder would grow in every run.
    let copy = sh.current_dir().join(".build/other-clouds");
    sh.remove_path(&copy)?;
    cmd!(sh, "cp -R")
        .arg(clouds::copy().path())
        .arg(&copy)
        .quiet()
        .run()?;
    download_for(sh, plugin, &folder, &copy, &clouds::clusters())?;
    sh.remove_path(&copy)?;
    // The last run decides what `crd-manifests` contains, which tests read.
    download_for(sh, plugin, &folder, &sh.current_dir(), &[])?;
    Ok(folder)
}

fn download_for(
    sh: &Shell,
    plugin: &Path,
    folder: &Path,
    repository: &Path,
    clusters: &[&str],
) -> Result<()> {
    let download = cmd!(
        sh,
        "{plugin} schemas {clusters...} --repo {repository} --dir {folder}"
    );
    match Command::from(download.env("PATH", Toolbox::new(sh)?.path()?))
        .status()?
        .code()
    {
        Some(0) => Ok(()),
        Some(UNREACHABLE) => {
            bail!(
                "`flux inferadb schemas` reached no server. Set INFERADB_SCHEMA_DIR to a folder \
                 that was filled by hand."
            )
        }
        _ => bail!("`flux inferadb schemas` failed"),
    }
}

/// Validates all clusters. Without a folder of schemas, checks only the rules that need none.
pub(crate) fn validate(sh: &Shell, plugin: &Path, schemas: Option<&Path>) -> Result<()> {
    validate_clusters(sh, plugin, schemas, &sh.current_dir(), &[])?;
    validate_clusters(
        sh,
        plugin,
        schemas,
        clouds::copy().path(),
        &clouds::clusters(),
    )
    .context(
        "the tree is invalid for the clusters on other clouds in \
         acceptance-tests/tools/support/src/clouds.rs",
    )
}

fn validate_clusters(
    sh: &Shell,
    plugin: &Path,
    schemas: Option<&Path>,
    repository: &Path,
    clusters: &[&str],
) -> Result<()> {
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
        // The result must not depend on what was downloaded earlier.
        None => validate
            .env("INFERADB_SCHEMA_DIR", ".build/no-schemas")
            .arg("--skip-rule=schema-missing"),
    };
    validate
        .env("PATH", Toolbox::new(sh)?.path()?)
        .quiet()
        .run()
        .ok()
        .context("`flux inferadb validate` failed")
}
