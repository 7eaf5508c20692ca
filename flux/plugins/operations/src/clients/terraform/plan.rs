//! Saved plans.

use std::collections::BTreeMap;
use std::path::PathBuf;

use inferadb_environment::terraform::{
    CLUSTER_ADDRESS, FLUX_ADDRESS, REPAIR_OVERRIDE, flux_override,
};
use inferadb_environment::{RUNNING_VALUES, Running};
use inferadb_terminal::error::{Error, Result};
use provider_requests::Disruption;
use serde::Deserialize;
use serde_json::Value as Json;

use super::Terraform;
use super::attributes::{AttributeChange, Values};
use super::events::Event;
use super::rollout::Rollout;
use crate::clients::process::Line;
use crate::output::progress::Step;

/// A plan in a private file, which contains the clusters' secrets. Dropping it deletes the file.
pub(crate) struct Plan {
    pub(super) file: PathBuf,
    /// Without resources that stay as they are.
    pub(crate) changes: Vec<Change>,
    /// Each warning, with the address of its resource.
    pub(crate) warnings: Vec<(Option<String>, String)>,
    /// What the state says that Flux runs in a region.
    pub(crate) running: Option<Running>,
    has_output_changes: bool,
    /// Whether it has only the resources of `-target`.
    pub(super) is_targeted: bool,
    /// The most that its apply may do to nodes.
    pub(crate) max_disruption: Option<Disruption>,
}

/// What a plan does to a resource.
#[derive(Deserialize)]
pub(crate) struct Change {
    pub(crate) address: String,
    #[serde(rename = "type")]
    pub(crate) kind: String,
    change: Details,
    action_reason: Option<String>,
    /// The lineage of the state, as the key for the digests of sensitive values.
    #[serde(skip)]
    digest_key: String,
}

#[derive(Deserialize)]
struct Details {
    actions: Vec<String>,
    #[serde(default)]
    before: Json,
    #[serde(default)]
    after: Json,
    #[serde(default)]
    before_sensitive: Json,
    #[serde(default)]
    after_sensitive: Json,
    #[serde(default)]
    after_unknown: Json,
}

impl Change {
    /// Returns `create`, `update`, `delete`, `replace`, or `resume` for what an interrupted apply
    /// has left tainted.
    pub(crate) fn action(&self) -> &str {
        // The provider only resumes what is unfinished. It deletes a finished cluster that somebody
        // has tainted.
        let is_finished = self.is_of_our_provider() && self.change.before["status"] != "unfinished";
        match self.change.actions.as_slice() {
            [action] => action,
            _ if self.action_reason.as_deref() == Some("replace_because_tainted")
                && !is_finished =>
            {
                "resume"
            }
            _ => "replace",
        }
    }

    /// Whether the provider `inferadb` manages the resource.
    pub(super) fn is_of_our_provider(&self) -> bool {
        self.kind.starts_with("inferadb_")
    }

    /// Returns what the state has, if this is the resource that moves Flux' revision.
    fn running(&self) -> Option<Running> {
        let before = (self.address == FLUX_ADDRESS).then_some(&self.change.before)?;
        Some(Running {
            revision: before["revision"].as_str()?.to_owned(),
            values: before["values"][RUNNING_VALUES].as_str()?.to_owned(),
        })
    }

    /// Whether it gives a cluster other values of the environment's file than it has got before.
    pub(crate) fn deploys_keys(&self) -> bool {
        self.address == FLUX_ADDRESS
            && self.action() == "update"
            && self.change.before["values"] != self.change.after["values"]
    }

    /// Whether a boolean attribute is true in the state.
    pub(crate) fn is_enabled(&self, attribute: &str) -> bool {
        self.change.before[attribute] == true
    }

    /// Returns what the update of a cluster does to its nodes.
    pub(crate) fn rollout(&self) -> Option<Rollout> {
        if self.kind != "inferadb_cluster" || self.action() != "update" {
            return None;
        }
        Rollout::of_update(
            &self.change.before["rollout"],
            &self.change.after["rollout"],
        )
    }

    /// Whether this is the update of a cluster whose nodes the provider could not read.
    pub(crate) fn is_assumed(&self) -> bool {
        self.action() == "update" && self.change.after["rollout"]["status"] == "assumed"
    }

    /// Returns what an update or a replacement changes, apart from what the rollout describes.
    pub(crate) fn attributes(&self) -> Vec<AttributeChange> {
        // The report has the keys and the objects instead, which a squash does not change.
        if !matches!(self.action(), "update" | "replace") || self.address == FLUX_ADDRESS {
            return Vec::new();
        }
        let values = Values {
            before: &self.change.before,
            after: &self.change.after,
            sensitive: [&self.change.before_sensitive, &self.change.after_sensitive],
            unknown: &self.change.after_unknown,
            key: &self.digest_key,
        };
        let mut changes = values.changes("");
        changes
            .retain(|change| !matches!(change.path.split('.').next(), Some("rollout" | "nodes")));
        changes
    }

    /// Returns the planned value of an attribute, if it is a known string.
    pub(crate) fn planned(&self, attribute: &str) -> Option<&str> {
        self.change.after[attribute].as_str()
    }
}

impl Plan {
    /// Whether the cluster exists, and is at most updated.
    pub(crate) fn keeps_cluster(&self) -> bool {
        self.changes
            .iter()
            .all(|change| change.kind != "inferadb_cluster" || change.action() == "update")
    }

    /// Whether an existing cluster is deleted or replaced.
    pub(crate) fn deletes_cluster(&self) -> bool {
        let mut clusters = self
            .changes
            .iter()
            .filter(|it| it.kind == "inferadb_cluster");
        clusters.any(|change| matches!(change.action(), "delete" | "replace"))
    }

    pub(super) fn warnings_about(&self, address: &str) -> Vec<&str> {
        self.warnings
            .iter()
            .filter(|(subject, _)| subject.as_deref() == Some(address))
            .map(|(_, text)| text.as_str())
            .collect()
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.changes.is_empty() && !self.has_output_changes
    }
}

impl Drop for Plan {
    fn drop(&mut self) {
        let _ = std::fs::remove_file(&self.file);
    }
}

impl Terraform {
    /// Plans only the cluster.
    pub(crate) async fn plan_repair(&self, step: &Step) -> Result<Plan> {
        self.plan_alone(CLUSTER_ADDRESS, REPAIR_OVERRIDE.1, step)
            .await
    }

    /// Plans only the move of Flux' revision in a cluster.
    pub(crate) async fn plan_revision(&self, cluster_id: &str, step: &Step) -> Result<Plan> {
        self.plan_alone(FLUX_ADDRESS, &flux_override(cluster_id), step)
            .await
    }

    /// Plans one resource, with an override that cuts its dependencies. The saved plan includes the
    /// override file, so that is deleted at once.
    async fn plan_alone(&self, address: &str, text: &str, step: &Step) -> Result<Plan> {
        self.unlock(step).await?;
        let file = self.folder.join(REPAIR_OVERRIDE.0);
        tokio::fs::write(&file, text)
            .await
            .map_err(|error| Error::file("write", &file, error))?;
        let plan = self.plan(&[format!("-target={address}")]).await;
        self.delete_repair_override().await?;
        plan
    }

    pub(super) async fn delete_repair_override(&self) -> Result<()> {
        let file = self.folder.join(REPAIR_OVERRIDE.0);
        match tokio::fs::remove_file(&file).await {
            Err(error) if error.kind() != std::io::ErrorKind::NotFound => {
                Err(Error::file("delete", &file, error))
            }
            _ => Ok(()),
        }
    }

    /// Plans with these options. An earlier plan of this root module must have been dropped.
    pub(crate) async fn plan(&self, options: &[String]) -> Result<Plan> {
        #[derive(Deserialize)]
        struct Shown {
            #[serde(default)]
            resource_changes: Vec<Change>,
            #[serde(default)]
            output_changes: BTreeMap<String, Details>,
        }
        let file = self.work.join(format!("{}.tfplan", self.name));
        let mut plan = Plan {
            file,
            changes: Vec::new(),
            warnings: Vec::new(),
            running: None,
            has_output_changes: false,
            is_targeted: options.iter().any(|option| option.starts_with("-target=")),
            max_disruption: None,
        };
        let mut errors = Vec::new();
        // The apply refuses the plan if the state has changed meanwhile.
        let command = self
            .command("plan")
            .args(["-input=false", "-json", "-lock=false", "-out"])
            .arg(&plan.file)
            .args(options);
        let result = command
            .stream(|(Line::Output(line) | Line::Message(line))| {
                let event = Event::parse(line);
                errors.extend(event.error());
                plan.warnings.extend(
                    event
                        .diagnostic("warning")
                        .map(|text| (event.address().map(str::to_owned), text)),
                );
            })
            .await;
        if !errors.is_empty() {
            return Err(Error::new(format!(
                "{} cannot plan: {}\n",
                self.tool.name,
                errors.join("\n\n")
            ))
            .next("Correct this, and run the command again."));
        }
        result?;
        let shown = self
            .command("show")
            .arg("-json")
            .arg(&plan.file)
            .output()
            .await?;
        let shown: Shown = serde_json::from_str(shown.expose()).map_err(|_| {
            Error::new(format!(
                "cannot read the plan of {} {}",
                self.tool.name, self.tool.version
            ))
        })?;
        plan.has_output_changes = shown
            .output_changes
            .values()
            .any(|output| output.actions != ["no-op"]);
        plan.running = shown.resource_changes.iter().find_map(Change::running);
        plan.changes = shown
            .resource_changes
            .into_iter()
            .filter(|change| !matches!(change.action(), "no-op" | "read"))
            .collect();
        // Reading the state costs a run of Terraform, so only a plan with a digest does.
        let has_digest = |change: &Change| {
            change
                .attributes()
                .iter()
                .any(AttributeChange::is_sensitive)
        };
        if plan.changes.iter().any(has_digest) {
            let lineage = self.state().await?.lineage;
            for change in &mut plan.changes {
                change.digest_key.clone_from(&lineage);
            }
        }
        Ok(plan)
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn a_tainted_resource_that_was_finished_is_replaced() {
        for (kind, status, action) in [
            ("inferadb_cluster", "unfinished", "resume"),
            ("inferadb_cluster", "ready", "replace"),
            ("inferadb_fdb_backup", "ready", "replace"),
            ("aws_iam_role", "", "resume"),
        ] {
            let change = json!({
                "address": "a", "type": kind, "action_reason": "replace_because_tainted",
                "change": { "actions": ["delete", "create"], "before": { "status": status } },
            });
            assert_eq!(
                serde_json::from_value::<Change>(change).unwrap().action(),
                action,
                "{kind} {status}"
            );
        }
    }
}
