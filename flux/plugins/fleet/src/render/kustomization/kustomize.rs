//! Runs the kustomize program.

use std::path::Path;

use inferadb_terminal::process::{self, ProcessError, Scratch};

use crate::error::{Error, Result};
use crate::runtime::cache::Cache;
use crate::runtime::tool::Tool;

/// The version of the library in Flux 2.9 (`sigs.k8s.io/kustomize/api` v0.21.1).
pub(crate) const VERSION: &str = "v5.8.1";
/// Older versions render differently from Flux.
const MIN_VERSION: (u32, u32) = (5, 8);
/// The line that `buildMetadata: [managedByLabel]` adds, without the version.
const MANAGED_BY: &str = "    app.kubernetes.io/managed-by: kustomize-";

/// A build is short, has one thread, and runs next to others. So it takes the least CPU time if
/// that thread collects garbage itself, rarely and all at once.
const GO_RUNTIME: [(&str, &str); 3] = [
    ("GOGC", "400"),
    ("GOMAXPROCS", "1"),
    ("GODEBUG", "gcstoptheworld=1"),
];

const OUTSIDE: &str = "it needs a file or URL outside of the source, where Flux cannot read it. \
                       Copy it into the repository, and use a relative path.";

/// An installed kustomize.
#[derive(Clone, Debug)]
pub(crate) struct Kustomize {
    pub(crate) tool: Tool,
    pub(crate) version: String,
}

impl Kustomize {
    /// Finds kustomize: the `chosen` path, `KUSTOMIZE`, or `PATH`.
    pub(crate) fn find(chosen: Option<&Path>, cache: &Cache) -> Result<Self> {
        let advice = "Set the path of kustomize with `--kustomize` or KUSTOMIZE.";
        let path = process::find("kustomize", chosen, "KUSTOMIZE", advice)?.ok_or_else(|| {
            Error::Usage(format!(
                "kustomize is not installed. Install {VERSION} or later with `go install \
                 sigs.k8s.io/kustomize/kustomize/v5@{VERSION}`. If it is not on PATH, set its \
                 path with `--kustomize` or KUSTOMIZE."
            ))
        })?;
        let (tool, output) = Tool::probe(&path, &["version"], advice, cache)?;
        Ok(Kustomize {
            version: parse_version(&tool.path, &output)?,
            tool,
        })
    }

    /// Returns a warning if this version may render differently from Flux.
    pub(crate) fn warning(&self) -> Option<String> {
        let mut parts = self
            .version
            .trim_start_matches('v')
            .split('.')
            .map(|part| part.parse::<u32>().ok());
        match (parts.next().flatten(), parts.next().flatten()) {
            (Some(major), Some(minor)) if major == MIN_VERSION.0 && minor >= MIN_VERSION.1 => None,
            _ => Some(format!(
                "`{}` is kustomize {}, but Flux 2.9 uses {VERSION}. The output may differ.",
                self.tool.path.display(),
                self.version
            )),
        }
    }

    /// Runs `kustomize build` for a folder of `scratch`.
    pub(crate) fn build(&self, scratch: &Scratch, folder: &str) -> Result<String> {
        let root = scratch.path();
        let output = self.tool.run(scratch, |command| {
            command
                .args([
                    "build",
                    "--load-restrictor",
                    "LoadRestrictionsNone",
                    "--reorder",
                    "none",
                ])
                .arg(root.join(folder))
                .envs(GO_RUNTIME)
        });
        match output {
            // The library in the controller does not know its version.
            Ok(output) => String::from_utf8(output)
                .map(|text| {
                    text.replace(
                        &format!("{MANAGED_BY}{}\n", self.version),
                        &format!("{MANAGED_BY}(devel)\n"),
                    )
                })
                .map_err(|_| Error::Kustomize(format!("{folder}: not valid UTF-8"))),
            Err(Error::Process(ProcessError::Failed { message, .. })) => {
                Err(Error::Kustomize(clean_up(&message, root)))
            }
            Err(error) => Err(error),
        }
    }
}

/// Removes the temporary folder's path and warnings from an error message of kustomize.
fn clean_up(message: &str, root: &Path) -> String {
    let prefix = format!("{}/", root.display());
    let message = message
        .replace(&prefix, "")
        .replace(&*root.to_string_lossy(), ".");
    // The message would tell whether a file of this machine exists, and where a link points.
    let outside = [
        " lstat /",
        " open /",
        " read /",
        "in directory '/",
        "permission denied",
    ];
    if outside.iter().any(|sign| message.contains(sign))
        || message
            .split('\'')
            .any(|path| is_outside_folder(path, &message))
    {
        return OUTSIDE.to_owned();
    }
    // Kustomize joins the earlier names of an object with commas, and crashes when it splits them.
    if message.contains("panic: number of previous names") {
        return "a name or a namespace contains a comma. Remove the comma.".to_owned();
    }
    let lines = message.lines().filter(|line| {
        !line.starts_with("# Warning")
            && !line.starts_with("Flag --")
            && !line.contains(" Warning: ")
    });
    let message = lines.collect::<Vec<_>>().join("\n");
    message.trim().trim_start_matches("Error: ").to_owned()
}

fn is_outside_folder(path: &str, message: &str) -> bool {
    path.starts_with('/') && message.contains(&format!("'{path}' must resolve to a file"))
}

fn parse_version(program: &Path, output: &str) -> Result<String> {
    // `v5.8.1`, or `{kustomize/v5.5.0  2024-…  }` in older versions.
    let version = output
        .trim_matches(['{', '}'])
        .split_whitespace()
        .next()
        .unwrap_or_default();
    let version = version.rsplit('/').next().unwrap_or(version);
    if version == "(devel)"
        || version
            .trim_start_matches('v')
            .split('.')
            .next()
            .is_some_and(|major| major.parse::<u32>().is_ok())
    {
        return Ok(version.to_owned());
    }
    let output: String = output
        .chars()
        .filter(|c| !c.is_control())
        .take(60)
        .collect();
    Err(Error::Usage(format!(
        "`{}` is not kustomize. `kustomize version` printed `{output}`.",
        program.display()
    )))
}
