//! Runs `helm template`.

use std::fmt::Write as _;
use std::path::Path;

use inferadb_go_compat::field_path::PathSegment;
use inferadb_go_compat::yaml;
use inferadb_terminal::process::confinement::Confinement;
use inferadb_terminal::process::{self, ProcessError, Scratch};
use serde_json::Value;

use super::names::is_version;
use super::{self_contained, strvals};
use crate::error::{Error, Result};
use crate::repository::tree::Tree;
use crate::runtime::cache::Cache;
use crate::runtime::tool::Tool;

/// The version of the library in Flux 2.9.
pub(crate) const VERSION: &str = "v4.2.4";

/// An installed helm.
#[derive(Clone, Debug)]
pub(crate) struct Helm {
    pub(crate) tool: Tool,
    pub(crate) version: String,
}

/// The input of `helm template`.
pub(super) struct Request<'r> {
    pub(super) chart: &'r Tree,
    pub(super) release: &'r str,
    pub(super) namespace: &'r str,
    pub(super) values: &'r Value,
    /// Values that must be integers. Numbers in a values file are floats.
    pub(super) integers: &'r [(Vec<PathSegment>, i64)],
    pub(super) kube_version: &'r str,
    pub(super) api_versions: &'r [String],
    pub(super) checks_schema: bool,
}

impl Helm {
    /// Finds helm: the `chosen` path, `HELM`, or `PATH`. Returns `None` if it is not installed.
    pub(crate) fn find(chosen: Option<&Path>, cache: &Cache) -> Result<Option<Self>> {
        let advice = "Set the path of helm with `--helm` or HELM.";
        let Some(path) = process::find("helm", chosen, "HELM", advice)? else {
            return Ok(None);
        };
        let (tool, version) = Tool::probe(
            &path,
            &["version", "--template", "{{.Version}}"],
            advice,
            cache,
        )?;
        if !is_version(&version) {
            return Err(Error::Usage(format!(
                "`{}` is not helm: `helm version` printed `{}`. Set the path of helm with \
                 `--helm` or HELM.",
                tool.path.display(),
                version.chars().take(80).collect::<String>().escape_debug()
            )));
        }
        Ok(Some(Helm { tool, version }))
    }

    /// Returns a warning if this is another major version than that of Flux.
    pub(crate) fn warning(&self) -> Option<String> {
        let major = |version: &str| {
            version
                .trim_start_matches('v')
                .split('.')
                .next()
                .map(str::to_owned)
        };
        (major(&self.version) != major(VERSION)).then(|| {
            format!(
                "`{}` is helm {}, but Flux 2.9 uses {VERSION}. The output may differ.",
                self.tool.path.display(),
                self.version
            )
        })
    }

    /// Returns the files that this helm may get for a chart. Fails if it is not confined, and the
    /// chart refers to other files.
    pub(super) fn admit(&self, chart: &Tree) -> Result<Tree> {
        match self.tool.confinement {
            Confinement::Landlock => Ok(chart.clone()),
            Confinement::None => self_contained::rewrite(chart),
        }
    }

    /// Runs `helm template` for a chart from `admit`.
    pub(super) fn template(&self, request: &Request<'_>) -> Result<String> {
        let scratch = Scratch::new()?;
        let root = scratch.path();
        for path in request.chart.files_below("") {
            scratch.write(&format!("chart/{path}"), &request.chart.bytes(path)?)?;
        }
        // Without the newline, helm ignores a file whose size is a multiple of 4096 bytes.
        let values = yaml::emit_json(request.values) + "\n";
        scratch.write("values.json", values.as_bytes())?;
        let output = self.tool.run(&scratch, |command| {
            command
                // The repository controls no file name at the top of this folder.
                .current_dir(root)
                .args(["template", "--include-crds", "--values=values.json"])
                .arg(format!("--namespace={}", request.namespace))
                .arg(format!("--kube-version={}", request.kube_version))
                .args(
                    request
                        .api_versions
                        .iter()
                        .map(|version| format!("--api-versions={version}")),
                )
                .args(
                    request
                        .integers
                        .iter()
                        .map(|(path, number)| format!("--set={}={number}", set_path(path))),
                )
                .args((!request.checks_schema).then_some("--skip-schema-validation"))
                .args(["--", request.release, "chart"])
                .env("KUBECONFIG", root.join("none"))
                .envs(
                    ["CACHE", "CONFIG", "DATA"]
                        .map(|kind| (format!("HELM_{kind}_HOME"), root.join("helm").join(kind))),
                )
        });
        match output {
            Ok(output) => String::from_utf8(output)
                .map_err(|_| Error::Helm("the output is not UTF-8".to_owned())),
            // Flux downloads a schema that another one refers to, and helm cannot do that here.
            Err(Error::Process(ProcessError::Failed { message, .. }))
                if request.checks_schema && message.contains("failing loading \"http") =>
            {
                self.template(&Request {
                    checks_schema: false,
                    ..*request
                })
            }
            Err(Error::Process(ProcessError::Failed { message, .. })) => {
                Err(Error::Helm(clean_up(&message, root)))
            }
            Err(error) => Err(error),
        }
    }
}

/// Formats a path for `--set`.
fn set_path(path: &[PathSegment]) -> String {
    let mut out = String::new();
    for segment in path {
        match segment {
            PathSegment::Key(key) => {
                if !out.is_empty() {
                    out.push('.');
                }
                out.push_str(&strvals::escape(key));
            }
            PathSegment::Index(index) => {
                let _ = write!(out, "[{index}]");
            }
        }
    }
    out
}

/// Removes the temporary folder's path, logs, and advice about flags from an error message of helm.
fn clean_up(message: &str, root: &Path) -> String {
    let message = message.replace(&format!("{}/", root.display()), "");
    let lines = message
        .lines()
        .filter(|line| !line.starts_with("Use --debug") && !line.starts_with("level="));
    let message = lines.collect::<Vec<_>>().join("\n");
    message.trim().trim_start_matches("Error: ").to_owned()
}
