//! Compiles the Go programs in `acceptance-tests/tools`.

use std::path::{Path, PathBuf};

use anyhow::{Context as _, Result};
use serde_json::Value;
use xshell::{Shell, cmd};

use super::command::run_quietly;

/// A folder with a `go.mod`.
pub(super) struct Module<'s> {
    sh: &'s Shell,
    folder: String,
}

impl<'s> Module<'s> {
    pub(super) fn new(sh: &'s Shell, name: &str) -> Self {
        Self {
            sh,
            folder: format!("acceptance-tests/tools/{name}"),
        }
    }

    /// Returns the files that decide what is built.
    pub(super) fn files(&self) -> Result<Vec<PathBuf>> {
        Ok(self
            .sh
            .read_dir(&self.folder)?
            .into_iter()
            .filter(|path| path.is_file())
            .collect())
    }

    /// Returns the version of the module that contains a package. Empty for our own programs.
    pub(super) fn version(&self, package: &str) -> Result<String> {
        Ok(required_version(
            &self.sh.read_file(format!("{}/go.mod", self.folder))?,
            package,
        )
        .unwrap_or_default()
        .to_owned())
    }

    /// Downloads a required module, and returns its folder and version. Go verifies it against
    /// `go.sum`.
    pub(super) fn download(&self, module: &str) -> Result<(PathBuf, String)> {
        let folder = &self.folder;
        let answer: Value = serde_json::from_str(&run_quietly(cmd!(
            self.sh,
            "go -C {folder} mod download -json {module}"
        ))?)?;
        let field = |name: &str| {
            answer[name]
                .as_str()
                .with_context(|| format!("`go mod download {module}` printed no `{name}`"))
        };
        Ok((field("Dir")?.into(), field("Version")?.to_owned()))
    }

    /// Runs `go build` or `go test -c`. Without optimization and with fewer garbage collections,
    /// that takes 60 % of the time.
    pub(super) fn compile(
        &self,
        command: &[&str],
        package: &str,
        output: &Path,
        optimize: bool,
    ) -> Result<()> {
        let folder = &self.folder;
        let version = self.version(package)?;
        let compiler = if optimize {
            "all="
        } else {
            "all=-dwarf=false -l"
        };
        let linker = format!("-s -w {}", version_flags(package, &version));
        let go = cmd!(
            self.sh,
            "nice go -C {folder} {command...} -trimpath -gcflags {compiler} -ldflags {linker} -o {output} {package}"
        );
        // Vale's parsers of source code are written in C.
        let cgo = if package.ends_with("/vale") { "1" } else { "0" };
        // flate needs a newer Go than the other tools.
        let go = if package.ends_with("/flate") {
            go.env("GOTOOLCHAIN", "go1.27.0")
        } else {
            go
        };
        run_quietly(
            go.env("GOGC", "400")
                .env("CGO_ENABLED", cgo)
                .env("CGO_CFLAGS", "-O0"),
        )
        .map(drop)
    }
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
    } else if package.starts_with("helm.sh/") {
        format!("-X helm.sh/helm/v4/internal/version.version={version}")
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
}
