//! Validates machine configs: [`validate`] like Talos does, [`boot_failures()`],
//! [`reserved_arguments()`], [`removed_by_kubernetes()`], [`refused_by_api_server()`],
//! [`forbidden_on_workers()`] and [`ignored_settings()`] for settings that Talos' API accepts, but
//! that do not work.
//!
//! Talos does not start its API on a node whose user data is invalid, so configs are validated
//! before any machine is created. [`validate`] never rejects a config that Talos accepts. It checks
//! only what `config::generate` or a patch can get wrong. Source: the `Validate` and
//! `V1Alpha1ConflictValidate` methods of Talos' config types, in the mode `cloud`.

mod api_server;
mod boot_failures;
mod cluster;
mod conflicts;
mod documents;
mod forbidden_on_workers;
mod formats;
mod ignored_settings;
mod machine;
mod names;
mod network_rules;
mod removed_by_kubernetes;
mod reserved_arguments;
mod rules;
mod selectors;
mod service_rules;
mod storage_rules;

pub use api_server::refused_by_api_server;
pub use boot_failures::boot_failures;
pub use forbidden_on_workers::forbidden_on_workers;
pub use ignored_settings::ignored_settings;
pub use names::{label_value, qualified_name, worker_label};
pub use removed_by_kubernetes::removed_by_kubernetes;
pub use reserved_arguments::reserved_arguments;

use crate::config::{Documents, MachineConfig};
use crate::schema;
use crate::value::{ConfigValue, Map};
use crate::version::TalosVersion;

/// A setting that Talos or Kubernetes rejects.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("`{path}`: {message}")]
pub struct Violation {
    /// The location, like `cluster.controlPlane.endpoint` or `HostnameConfig: hostname`.
    pub path: String,
    /// What is wrong. Never contains secrets.
    pub message: String,
}

/// Returns what this Talos version rejects in a config: all invalid settings, and the first unknown
/// field or wrong type of each document.
pub fn validate(config: &MachineConfig, version: &TalosVersion) -> Vec<Violation> {
    let documents = config.documents();
    let mut validator = Validator {
        documents,
        minor: version.minor(),
        violations: Vec::new(),
    };
    for document in documents.iter() {
        if let Err(problem) = schema::decode_again(document, version) {
            validator.add(problem.path, problem.message);
        }
    }
    if documents.machine(&[]).is_none() {
        validator.add("machine", "the config has no `machine` section");
        return validator.violations;
    }
    validator.machine();
    validator.cluster();
    validator.conflicts();
    validator.other_documents();
    validator.violations
}

struct Validator<'c> {
    documents: &'c Documents,
    minor: u16,
    violations: Vec<Violation>,
}

impl Validator<'_> {
    /// Adds a violation.
    fn add(&mut self, path: impl Into<String>, message: impl Into<String>) {
        self.violations.push(Violation {
            path: path.into(),
            message: message.into(),
        });
    }

    /// Adds a violation if the result is an error.
    fn check(&mut self, path: impl Into<String>, result: Result<(), String>) {
        if let Err(message) = result {
            self.add(path, message);
        }
    }

    fn is_control_plane(&self) -> bool {
        matches!(
            self.documents.machine_text(&["type"]),
            Some("controlplane" | "init")
        )
    }
}

/// Returns a string that is set and not empty.
fn non_empty(value: Option<&ConfigValue>) -> Option<&str> {
    value
        .and_then(ConfigValue::as_text)
        .filter(|text| !text.is_empty())
}

/// Returns the items of a list. A missing list has none.
fn list(value: Option<&ConfigValue>) -> &[ConfigValue] {
    value.and_then(ConfigValue::as_list).unwrap_or_default()
}

/// Returns the keys and strings of a mapping.
fn entries(value: Option<&ConfigValue>) -> impl Iterator<Item = (&str, &str)> {
    value
        .and_then(ConfigValue::as_map)
        .into_iter()
        .flat_map(Map::iter)
        .map(|(key, value)| (key, value.as_text().unwrap_or_default()))
}

/// Returns the strings of a list.
fn strings(value: Option<&ConfigValue>) -> impl Iterator<Item = &str> {
    value
        .and_then(ConfigValue::as_list)
        .unwrap_or_default()
        .iter()
        .filter_map(ConfigValue::as_text)
}

/// Checks that a URL has a host and, if any, a valid port.
fn endpoint(url: &str) -> Result<(), String> {
    let rest = url.split_once("://").map_or("", |(_, rest)| rest);
    let authority = rest.split(['/', '?', '#']).next().unwrap_or_default();
    let authority = authority
        .rsplit_once('@')
        .map_or(authority, |(_, host)| host);
    let (host, port) = match authority
        .strip_prefix('[')
        .and_then(|rest| rest.split_once(']'))
    {
        Some((host, port)) => (host, port.strip_prefix(':')),
        None if authority.matches(':').count() > 2 => {
            return Err(
                "put the IPv6 address in brackets, like `https://[fd00::1]:6443`".to_owned(),
            );
        }
        None => authority
            .rsplit_once(':')
            .map_or((authority, None), |(host, port)| (host, Some(port))),
    };
    if host.is_empty() {
        return Err("the URL has no host. Use a URL like `https://HOST:6443`.".to_owned());
    }
    match port {
        Some(port) if !port.is_empty() && !matches!(port.parse::<u32>(), Ok(1..=65535)) => {
            Err(format!("`{port}` is not a valid port"))
        }
        _ => Ok(()),
    }
}

/// Checks an IP address or CIDR block. A leading `!` excludes it.
fn subnet(text: &str) -> Result<(), String> {
    let text = text.trim_prefix('!');
    if text.parse::<ipnet::IpNet>().is_ok() || text.parse::<std::net::IpAddr>().is_ok() {
        return Ok(());
    }
    Err(format!(
        "`{text}` is neither an IP address nor a CIDR block"
    ))
}
