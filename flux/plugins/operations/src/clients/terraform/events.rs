//! Reads Terraform's machine-readable output, and the provider's log.

use std::collections::BTreeMap;

use provider_requests::{BLOCKER_TARGET, PROGRESS_TARGET};
use serde_json::Value as Json;

/// A line of `-json` output. Other lines have no fields.
pub(super) struct Event(pub(super) Json);

impl Event {
    pub(super) fn parse(line: &str) -> Self {
        Self(serde_json::from_str(line).unwrap_or_default())
    }

    pub(super) fn kind(&self) -> &str {
        self.0["type"].as_str().unwrap_or_default()
    }

    /// Returns the resource that it is about.
    pub(super) fn address(&self) -> Option<&str> {
        self.0["hook"]["resource"]["addr"]
            .as_str()
            .or(self.0["diagnostic"]["address"].as_str())
    }

    pub(super) fn error(&self) -> Option<String> {
        self.diagnostic("error")
    }

    pub(super) fn diagnostic(&self, severity: &str) -> Option<String> {
        let diagnostic =
            Some(&self.0["diagnostic"]).filter(|diagnostic| diagnostic["severity"] == severity)?;
        let text = |key: &str| diagnostic[key].as_str().unwrap_or_default();
        let address = self
            .address()
            .map_or_default(|address| format!(" (`{address}`)"));
        Some(
            format!("{}{address}\n{}", text("summary"), text("detail"))
                .trim_end()
                .to_owned(),
        )
    }
}

/// How far an apply is.
pub(super) struct Progress {
    total: usize,
    /// Whether each resource that has started is done.
    resources: BTreeMap<String, bool>,
    /// The provider's last line about a resource that is under way.
    waits_for: Option<String>,
}

impl Progress {
    pub(super) fn new(total: usize) -> Self {
        Self {
            total,
            resources: BTreeMap::new(),
            waits_for: None,
        }
    }

    pub(super) fn record(&mut self, event: &Event) {
        let Some(address) = event
            .address()
            .filter(|_| event.0["hook"]["action"] != "read")
        else {
            return;
        };
        let is_done = match event.kind() {
            "apply_start" => false,
            "apply_complete" | "apply_errored" => true,
            _ => return,
        };
        self.resources.insert(address.to_owned(), is_done);
        if is_done && address.contains("inferadb_") {
            self.waits_for = None;
        }
    }

    pub(super) fn record_provider_line(&mut self, line: &str) {
        if let Some(message) = provider_message(line, PROGRESS_TARGET) {
            self.waits_for = Some(message.to_owned());
        }
    }

    pub(super) fn describe(&self) -> String {
        let running = || {
            self.resources
                .iter()
                .filter(|(_, is_done)| !**is_done)
                .map(|(address, _)| address)
        };
        let done = format!(
            "{} of {} resources",
            self.resources.len() - running().count(),
            self.total
        );
        let ours = running().find(|address| address.contains("inferadb_"));
        match (
            ours.or(running().next()),
            self.waits_for.as_ref().filter(|_| ours.is_some()),
        ) {
            (_, Some(message)) => format!("{done}. {message}"),
            (Some(address), None) => format!("{done}. Waiting for {}", resource_type(address)),
            (None, None) => done,
        }
    }
}

fn resource_type(address: &str) -> &str {
    address
        .split('.')
        .rfind(|part| {
            ["aws_", "google_", "inferadb_"]
                .iter()
                .any(|prefix| part.starts_with(prefix))
        })
        .unwrap_or(address)
}

/// Returns the message of a line in which the provider says what blocks it.
pub(super) fn blocker(line: &str) -> Option<&str> {
    provider_message(line, BLOCKER_TARGET)
}

/// Returns the message of a line that the provider logs with this target.
fn provider_message<'a>(line: &'a str, target: &str) -> Option<&'a str> {
    let entry = line.split_once(" provider.terraform-provider-inferadb")?.1;
    let module = format!("@module={}", target.replace("::", "."));
    let message = entry.get(..entry.find(&module)?)?.split_once(": ")?.1;
    // The order of the fields after the message varies.
    Some(
        message
            .split(": timestamp=")
            .next()?
            .trim_end()
            .trim_end_matches(':'),
    )
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn shows_what_the_provider_waits_for_while_its_resource_is_under_way() {
        let event = |kind: &str, address: &str| {
            Event(json!({"type": kind, "hook": {"resource": {"addr": address}}}))
        };
        let mut progress = Progress::new(2);
        progress.record(&event("apply_start", "module.a.aws_iam_role.this"));
        assert_eq!(
            progress.describe(),
            "0 of 2 resources. Waiting for aws_iam_role"
        );
        progress.record(&event("apply_start", "inferadb_cluster.this"));
        for line in [
            "T [INFO]  provider.terraform-provider-inferadb_v0.1.0: Waiting for etcd: 2 of 3 \
             members: timestamp=T @module=terraform_provider_inferadb.progress",
            "T [INFO]  provider.terraform-provider-inferadb_v0.1.0: other: \
             @module=terraform_provider_inferadb.cluster",
        ] {
            progress.record_provider_line(line);
        }
        assert_eq!(
            progress.describe(),
            "0 of 2 resources. Waiting for etcd: 2 of 3 members"
        );
        progress.record(&event("apply_complete", "inferadb_cluster.this"));
        assert_eq!(
            progress.describe(),
            "1 of 2 resources. Waiting for aws_iam_role"
        );
    }
}
