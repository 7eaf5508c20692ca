//! The Go modules in `acceptance-tests`.

use std::path::{Path, PathBuf};

use anyhow::{Context as _, Result};
use serde::Deserialize;
use xshell::{Cmd, Shell, cmd};

use crate::command::run_quietly;
use crate::manifest::GoPackage;

/// Only these packages are compiled with inlining, because the tools spend most of their time
/// in them.
const BUSY_PACKAGES: [&str; 8] = [
    "std",
    "github.com/json-iterator/...",
    "go.yaml.in/...",
    "google.golang.org/protobuf/...",
    "k8s.io/apimachinery/...",
    "k8s.io/kube-openapi/...",
    "sigs.k8s.io/json/...",
    "sigs.k8s.io/structured-merge-diff/...",
];

/// Go runs several compilers at once. Each takes less CPU time with one thread, and without
/// concurrent garbage collection.
const COMPILER_WRAPPER: &str = "env GOMAXPROCS=1 GODEBUG=gcstoptheworld=1";

/// The `go` command.
pub(crate) struct Go<'s> {
    pub(crate) sh: &'s Shell,
    pub(crate) program: PathBuf,
    /// The folder for downloads and build results. An installed Go keeps its own.
    pub(crate) cache: Option<PathBuf>,
    pub(crate) optimize: bool,
}

impl<'s> Go<'s> {
    fn command(&self, module: &str) -> Cmd<'s> {
        let Self { sh, program, .. } = self;
        let folder = folder(module);
        let mut command = cmd!(sh, "nice {program} -C {folder}");
        if let Some(cache) = &self.cache {
            command = command
                .env("GOPATH", cache)
                .env("GOCACHE", cache.join("build"))
                // Otherwise, `make clean` could not delete the modules.
                .env("GOFLAGS", "-modcacherw")
                .env_remove("GOROOT");
        }
        command
    }

    /// Downloads a dependency of a module, and returns its folder and version. Go verifies it
    /// against `go.sum`.
    pub(crate) fn download(&self, module: &str, dependency: &str) -> Result<(PathBuf, String)> {
        #[derive(Deserialize)]
        #[serde(rename_all = "PascalCase")]
        struct Downloaded {
            dir: PathBuf,
            version: String,
        }
        let download = self
            .command(module)
            .args(["mod", "download", "-json", dependency]);
        let Downloaded { dir, version } = serde_json::from_str(&run_quietly(download)?)
            .with_context(|| format!("cannot read the output of `go mod download {dependency}`"))?;
        Ok((dir, version))
    }

    /// Compiles a program with the requirements in `mod_file`, which is usually `go.mod`.
    pub(crate) fn compile(&self, source: &GoPackage, mod_file: &str, output: &Path) -> Result<()> {
        let GoPackage {
            module,
            package,
            tests,
        } = source;
        let requirements = self.sh.read_file(folder(module).join(mod_file))?;
        let version = required_version(&requirements, package).unwrap_or_default();
        let action: &[&str] = if *tests {
            &["test", "-c", "-vet=off"]
        } else {
            // The tags leave the SDKs of all clouds out of Prometheus. Other programs ignore them.
            &["build", "-tags=remove_all_sd,enable_kubernetes_sd"]
        };
        let linker = format!("-s -w {}", version_flags(package, version));
        let compile = self
            .command(module)
            .args(action)
            .args(["-modfile", mod_file, "-trimpath", "-buildvcs=false"])
            .args(self.compiler_flags())
            .args(["-toolexec", COMPILER_WRAPPER, "-ldflags", &linker, "-o"])
            .arg(output)
            .arg(package)
            .env("GOGC", "400") // less CPU time for more memory
            .env("CGO_ENABLED", "0");
        run_quietly(compile).map(drop)
    }

    /// Inlining makes compiling much slower. The last flag that matches a package wins.
    fn compiler_flags(&self) -> Vec<String> {
        if self.optimize {
            return Vec::new();
        }
        let mut flags = vec!["-gcflags=all=-dwarf=false -l".to_owned()];
        flags.extend(BUSY_PACKAGES.map(|packages| format!("-gcflags={packages}=-dwarf=false")));
        flags
    }
}

fn folder(module: &str) -> PathBuf {
    Path::new("acceptance-tests").join(module)
}

/// Returns the files that decide what a module builds.
pub(crate) fn module_files(sh: &Shell, module: &str) -> Result<Vec<PathBuf>> {
    let mut entries = sh.read_dir(folder(module))?;
    entries.retain(|path| path.is_file());
    Ok(entries)
}

fn required_version<'t>(go_mod: &'t str, package: &str) -> Option<&'t str> {
    let requirements = go_mod.lines().filter_map(|line| {
        let mut words = line
            .split_whitespace()
            .skip_while(|word| *word == "require");
        Some((
            words.next()?,
            words.next().filter(|version| version.starts_with('v'))?,
        ))
    });
    let containing = requirements.filter(|(module, _)| Path::new(package).starts_with(module));
    containing
        .max_by_key(|(module, _)| module.len())
        .map(|(_, version)| version)
}

/// Returns the linker flags with which a project's release sets the version that its program
/// reports.
fn version_flags(package: &str, version: &str) -> String {
    if package.starts_with("k8s.io/kubernetes/") {
        let minor = version.split('.').nth(1).unwrap_or_default();
        let variables = [
            ("gitVersion", version),
            ("gitMajor", "1"),
            ("gitMinor", minor),
        ];
        variables
            .map(|(name, value)| format!("-X k8s.io/component-base/version.{name}={value}"))
            .join(" ")
    } else if package.starts_with("github.com/opentofu/") {
        "-X github.com/opentofu/opentofu/version.dev=no".to_owned()
    } else {
        String::new()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn finds_the_module_of_a_package() {
        let go_mod = "tool a.io/b/v2/cmd\nrequire a.io/b v1.0.0\n\
                      require (\n\ta.io/b/v2 v2.3.4 // indirect\n\ta.io/b/v v9.0.0\n)\n";
        assert_eq!(required_version(go_mod, "a.io/b/v2/cmd"), Some("v2.3.4"));
        assert_eq!(required_version(go_mod, "a.io/b"), Some("v1.0.0"));
        assert_eq!(required_version(go_mod, "."), None);
    }

    #[test]
    fn the_modules_have_the_versions_of_the_manifest() {
        let sh = Shell::new().unwrap();
        sh.change_dir(concat!(env!("CARGO_MANIFEST_DIR"), "/../.."));
        let manifest = sh.read_file(crate::manifest::FILE).unwrap();
        for (name, tool) in serde_saphyr::from_str::<crate::manifest::Manifest>(&manifest).unwrap()
        {
            let Some(go) = tool.go else { continue };
            let mut expected = tool.version.map(|version| format!("v{version}"));
            // Prometheus 3.14.0 is the module v0.314.0.
            if go.package.starts_with("github.com/prometheus/prometheus/") {
                expected = expected.map(|version| version.replace("v3.", "v0.3"));
            }
            let go_mod = sh.read_file(folder(&go.module).join("go.mod")).unwrap();
            assert_eq!(
                required_version(&go_mod, &go.package),
                expected.as_deref(),
                "{name}"
            );
        }
    }
}
