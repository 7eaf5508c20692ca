//! The Helm charts that Go modules contain, for tests that render them without a chart repository.

use std::path::{Path, PathBuf};

use anyhow::{Context as _, Result};
use xshell::{Shell, cmd};

use crate::command::run_quietly;
use crate::sources::go::Go;

pub(super) const MODULE: &str = "tools/go-modules/charts";

/// Copies the charts to `folder/NAME-VERSION`. Where a project's release process completes a chart,
/// this does the same.
pub(super) fn copy_all(go: &Go<'_>, folder: &Path) -> Result<()> {
    let sh = go.sh;
    sh.create_dir(folder)?;
    let copy = |module, path, version: Option<fn(&str) -> &str>| {
        Chart::copy(go, module, path, version, folder)
    };
    copy(
        "github.com/cert-manager/cert-manager",
        "deploy/charts/cert-manager",
        Some(|version| version),
    )?;
    copy(
        "github.com/cilium/cilium",
        "install/kubernetes/cilium",
        None,
    )?;
    copy("github.com/fluxcd/flagger", "charts/flagger", None)?;
    copy(
        "github.com/rancher/local-path-provisioner",
        "deploy/chart/local-path-provisioner",
        None,
    )?;

    // No approved version of the module has the chart 3.13.1, so 3.13.0 stands in for it. They have
    // the same values, and differ in the image tag and in two optional fields of the APIService.
    let metrics = copy("sigs.k8s.io/metrics-server", "charts/metrics-server", None)?;
    if metrics.folder.ends_with("metrics-server-3.13.0") {
        let file = metrics.folder.join("Chart.yaml");
        let manifest = with_field(&sh.read_file(&file)?, "version", "3.13.1");
        sh.write_file(file, with_field(&manifest, "appVersion", "0.8.1"))?;
        std::fs::rename(metrics.folder, folder.join("metrics-server-3.13.1"))?;
    }

    let gateway = copy(
        "github.com/envoyproxy/gateway",
        "charts/gateway-helm",
        Some(|version| version),
    )?;
    let template = gateway.folder.join("values.tmpl.yaml");
    let values = sh.read_file(&template)?.replace(
        "${GatewayImage}",
        &format!("docker.io/envoyproxy/gateway:{}", gateway.release),
    );
    sh.write_file(
        gateway.folder.join("values.yaml"),
        values.replace("${GatewayImagePullPolicy}", "IfNotPresent"),
    )?;
    sh.remove_path(template)?;

    // Three dependencies are in other repositories. Two are off by default, and kyverno-api only
    // contains these definitions.
    let kyverno = copy("github.com/kyverno/kyverno", "charts/kyverno", None)?;
    let manifest = sh.read_file(kyverno.folder.join("Chart.yaml"))?;
    let (local, _) = manifest
        .split_once("  - name: kyverno-api\n")
        .context("Kyverno's chart no longer depends on kyverno-api")?;
    sh.write_file(kyverno.folder.join("Chart.yaml"), local)?;
    // Helm's Secret has no room for them, and does not hold the files of a dependency.
    kyverno.add(sh, "config/crds/policies.kyverno.io", "charts/crds/crds")?;

    let tailscale = copy(
        "tailscale.com",
        "cmd/k8s-operator/deploy/chart",
        Some(|version| version.trim_start_matches('v')),
    )?;
    tailscale.add(sh, "cmd/k8s-operator/deploy/crds", "templates")
}

/// The copy of a chart.
struct Chart {
    folder: PathBuf,
    /// The folder of its module.
    module: PathBuf,
    /// The version of its module.
    release: String,
}

impl Chart {
    /// `version` turns the module's version into the chart's, if `Chart.yaml` has a placeholder.
    fn copy(
        go: &Go<'_>,
        module: &str,
        path: &str,
        version: Option<fn(&str) -> &str>,
        into: &Path,
    ) -> Result<Self> {
        let sh = go.sh;
        let (module, release) = go.download(MODULE, module)?;
        let source = module.join(path);
        let mut manifest = sh.read_file(source.join("Chart.yaml"))?;
        if let Some(version) = version {
            manifest = with_field(
                &with_field(&manifest, "version", version(&release)),
                "appVersion",
                &release,
            );
        }
        let folder = into.join(format!(
            "{}-{}",
            field(&manifest, "name")?,
            field(&manifest, "version")?
        ));
        cmd!(sh, "cp -R {source} {folder}").quiet().run()?;
        cmd!(sh, "chmod -R u+w {folder}").quiet().run()?;
        sh.write_file(folder.join("Chart.yaml"), manifest)?;
        Ok(Self {
            folder,
            module,
            release,
        })
    }

    /// Copies the YAML files in a folder of the module into one of the chart.
    fn add(&self, sh: &Shell, from: &str, to: &str) -> Result<()> {
        for file in sh.read_dir(self.module.join(from))? {
            if let Some(name) = file.file_name().filter(|_| {
                file.extension()
                    .is_some_and(|extension| extension == "yaml")
            }) {
                sh.write_file(self.folder.join(to).join(name), sh.read_file(&file)?)?;
            }
        }
        Ok(())
    }
}

fn field<'m>(manifest: &'m str, name: &str) -> Result<&'m str> {
    let value = manifest.lines().find_map(|line| {
        line.strip_prefix(name)?
            .strip_prefix(':')?
            .split_whitespace()
            .next()
    });
    value.with_context(|| format!("a Chart.yaml has no `{name}`"))
}

fn with_field(manifest: &str, name: &str, value: &str) -> String {
    let key = format!("{name}:");
    manifest
        .lines()
        .map(|line| {
            if line.starts_with(&key) {
                format!("{key} {value}\n")
            } else {
                format!("{line}\n")
            }
        })
        .collect()
}

/// Renders Cilium's chart into a Talos machine config patch that installs the CNI at bootstrap.
pub(super) fn cilium_patch(
    go: &Go<'_>,
    helm: &Path,
    kubernetes: &str,
    is_encrypted: bool,
) -> Result<String> {
    let sh = go.sh;
    let chart = go
        .download(MODULE, "github.com/cilium/cilium")?
        .0
        .join("install/kubernetes/cilium");
    let manifest = sh.read_file(chart.join("Chart.yaml"))?;
    let options = [
        "--namespace=kube-system",
        "--values=terraform/talos/cilium-values.yaml",
        &format!("--set=encryption.enabled={is_encrypted}"),
        "--no-hooks",
    ];
    let objects = run_quietly(cmd!(
        sh,
        "{helm} template cilium {chart} {options...} --kube-version {kubernetes}"
    ))?;
    // Without empty lines and comments: the patch counts toward the size limit of user data.
    let has_content =
        |line: &&str| !matches!(line.trim(), "" | "#") && !line.trim_start().starts_with("# ");
    let objects: String = objects
        .lines()
        .filter(has_content)
        // Flux would give this label another value, so its release removes it from the pods too.
        .filter(|line| !line.trim_start().starts_with("helm.sh/chart: "))
        .map(|line| format!("        {}\n", line.trim_end()))
        .collect();
    let variant = if is_encrypted {
        ""
    } else {
        " but no encryption"
    };
    Ok(format!(
        "# Cilium {} with cilium-values.yaml{variant}, as an inline manifest that Talos applies at bootstrap. Flux adopts it later.\n\
         # Kubernetes upgrades with the provider leave it alone, so changes only affect new clusters.\n\
         # Generated by `make docs`. Do not edit.\n\
         cluster:\n  inlineManifests:\n    - name: cilium\n      contents: |\n{objects}",
        field(&manifest, "version")?
    ))
}
