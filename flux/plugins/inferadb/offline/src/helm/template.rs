//! Runs `helm template`.

use std::fmt::Write as _;
use std::path::{Path, PathBuf};
use std::process::Command;

use serde_json::Value;

use super::names::is_version;
use super::strvals;
use crate::cache::Cache;
use crate::error::{Error, Result};
use crate::field_path::PathSegment;
use crate::installed::{find_on_path, path_from_env, version_output};
use crate::program::{self, Scratch};
use crate::tree::Tree;

/// The version of the library in Flux 2.9.
pub(crate) const VERSION: &str = "v4.2.4";

/// An installed helm.
#[derive(Clone, Debug)]
pub(crate) struct Helm {
    pub(crate) program: PathBuf,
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
    /// Finds helm: the `chosen` path, `HELM`, the repository's `.build/bin`, or `PATH`. Returns `None` if it is not installed.
    pub(crate) fn find(chosen: Option<&Path>, repository: &Path, cache: &Cache) -> Result<Option<Self>> {
        let chosen = chosen.map(Path::to_owned).or_else(|| path_from_env("HELM"));
        let in_repository = || Some(repository.join(".build/bin/helm")).filter(|path| path.is_file());
        let Some(program) = chosen.or_else(in_repository).or_else(|| find_on_path("helm")) else { return Ok(None) };
        // It runs in another folder.
        let program = std::path::absolute(&program).unwrap_or(program);
        let advice = "Set the path of helm with `--helm` or HELM.";
        let version = version_output(&program, &["version", "--template", "{{.Version}}"], advice, cache)?;
        if !is_version(&version) {
            return Err(Error::Usage(format!(
                "`{}` is not helm: `helm version` printed `{}`. Set the path of helm with `--helm` or HELM.",
                program.display(),
                version.chars().take(80).collect::<String>().escape_debug()
            )));
        }
        Ok(Some(Helm { program, version }))
    }

    /// Returns a warning if this is another major version than that of Flux.
    pub(crate) fn warning(&self) -> Option<String> {
        let major = |version: &str| version.trim_start_matches('v').split('.').next().map(str::to_owned);
        (major(&self.version) != major(VERSION)).then(|| {
            format!("`{}` is helm {}, but Flux 2.9 uses {VERSION}. The output may differ.", self.program.display(), self.version)
        })
    }

    /// Runs `helm template`. The process cannot download anything: it has no repositories, no cluster, and no network.
    pub(super) fn template(&self, request: &Request<'_>) -> Result<String> {
        let scratch = Scratch::new()?;
        let root = scratch.path();
        for path in request.chart.files_below("") {
            scratch.write(&format!("chart/{path}"), &request.chart.bytes(path)?)?;
        }
        scratch.write("values.json", to_yaml_compatible_json(request.values).as_bytes())?;
        let unreachable = "http://127.0.0.1:1";
        let mut command = Command::new(&self.program);
        command
            .args(["template", "--include-crds", "--values=values.json"])
            .arg(format!("--namespace={}", request.namespace))
            .arg(format!("--kube-version={}", request.kube_version))
            .args(request.api_versions.iter().map(|version| format!("--api-versions={version}")))
            .current_dir(root)
            .env_clear()
            .env("PATH", "")
            .env("HOME", root)
            .env("KUBECONFIG", root.join("none"))
            .envs(["CACHE", "CONFIG", "DATA"].map(|kind| (format!("HELM_{kind}_HOME"), root.join("helm").join(kind))))
            .envs(["HTTP_PROXY", "HTTPS_PROXY", "http_proxy", "https_proxy"].map(|name| (name, unreachable)));
        for (path, number) in request.integers {
            command.arg(format!("--set={}={number}", set_path(path)));
        }
        if !request.checks_schema {
            command.arg("--skip-schema-validation");
        }
        command.args(["--", request.release, "chart"]);
        match program::output(&mut command) {
            Ok(output) => String::from_utf8(output).map_err(|_| Error::Helm("the output is not UTF-8".to_owned())),
            Err(Error::Command { message, .. }) => Err(Error::Helm(clean_up(&message, root))),
            Err(error) => Err(error),
        }
    }
}

/// Returns JSON that is also valid YAML, which requires escapes for more characters.
pub(super) fn to_yaml_compatible_json(values: &Value) -> String {
    let mut out = String::new();
    for c in values.to_string().chars() {
        match c {
            '\u{7f}'..='\u{9f}' | '\u{2028}' | '\u{2029}' | '\u{feff}' | '\u{fffe}' | '\u{ffff}' => {
                let _ = write!(out, "\\u{:04x}", u32::from(c));
            }
            c => out.push(c),
        }
    }
    out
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
    let lines = message.lines().filter(|line| !line.starts_with("Use --debug") && !line.starts_with("level="));
    let message = lines.collect::<Vec<_>>().join("\n");
    message.trim().trim_start_matches("Error: ").to_owned()
}
