//! Files that are derived from Go modules.

mod charts;
mod discovery;

use std::path::{Path, PathBuf};

use anyhow::{Context as _, Result};
use xshell::Shell;

use crate::manifest::{GoPackage, Recipe};
use crate::sources::go::{Go, module_files};

const MACHINERY: &str = "oracles/machinery";

impl Recipe {
    /// Returns the path of the result in `.build`.
    pub(crate) fn path(self) -> &'static str {
        match self {
            Self::Charts => "charts",
            Self::Cilium => "cilium",
            Self::GoogleDiscovery => "google-discovery",
            Self::Machinery => "machinery",
        }
    }

    /// Returns the files that decide the result.
    pub(crate) fn inputs(self, sh: &Shell) -> Result<Vec<PathBuf>> {
        let module = match self {
            Self::Charts | Self::Cilium => charts::MODULE,
            Self::GoogleDiscovery => discovery::MODULE,
            Self::Machinery => MACHINERY,
        };
        let mut inputs = module_files(sh, module)?;
        inputs.extend(sh.read_dir("build-tools/toolbox/src/recipes")?);
        if let Self::Cilium = self {
            inputs.extend(["terraform/talos/cilium-values.yaml", "versions.yaml"].map(Into::into));
        }
        Ok(inputs)
    }

    pub(crate) fn create(self, go: &Go<'_>, helm: &Path, target: &Path) -> Result<()> {
        match self {
            Self::Charts => charts::copy_all(go, target),
            Self::Cilium => {
                let kubernetes = preferred_kubernetes(go.sh)?;
                for (file, is_encrypted) in
                    [("cilium.yaml", true), ("cilium-unencrypted.yaml", false)]
                {
                    let patch = charts::cilium_patch(go, helm, &kubernetes, is_encrypted)?;
                    go.sh.write_file(target.join(file), patch)?;
                }
                Ok(())
            }
            Self::GoogleDiscovery => discovery::copy_all(go, target),
            Self::Machinery => compile_machinery(go, target),
        }
    }
}

fn preferred_kubernetes(sh: &Shell) -> Result<String> {
    let versions: serde_json::Value = serde_saphyr::from_str(&sh.read_file("versions.yaml")?)?;
    let preferred = versions["kubernetes"]["preferred"].as_str();
    Ok(preferred
        .context("versions.yaml has no preferred version of Kubernetes")?
        .to_owned())
}

/// Compiles one program for each file such as `v1.14.mod`.
fn compile_machinery(go: &Go<'_>, folder: &Path) -> Result<()> {
    let source = GoPackage {
        module: MACHINERY.to_owned(),
        package: ".".to_owned(),
        tests: false,
    };
    let files = module_files(go.sh, MACHINERY)?;
    for name in files.iter().filter_map(|file| file.file_name()?.to_str()) {
        if let Some(version) = name.strip_suffix(".mod").filter(|stem| *stem != "go") {
            go.compile(&source, name, &folder.join(version))?;
        }
    }
    Ok(())
}
