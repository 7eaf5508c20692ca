//! What `init` has changed, and the steps that remain.

use std::fmt::Write as _;
use std::path::Path;

use inferadb_environment::{Component, Environment, Profile, Region};
use inferadb_terminal::PAGES;
use serde::Serialize;

use crate::output::Report;

#[derive(Serialize)]
pub(super) struct Outcome {
    environment: String,
    /// The files that were written.
    changed: Vec<String>,
    deleted: Vec<String>,
    #[serde(skip)]
    next_steps: Vec<String>,
    #[serde(skip)]
    is_pending: bool,
}

impl Outcome {
    pub(super) fn new(
        environment: &Environment,
        added: Option<&Region>,
        changed: Vec<String>,
        deleted: Vec<String>,
    ) -> Self {
        Self {
            environment: environment.name().to_owned(),
            next_steps: next_steps(environment, added, &changed),
            changed,
            deleted,
            is_pending: environment.has_pending_changes(),
        }
    }
}

/// Says how the merged files reach what runs.
fn way_to_apply(environment: &Environment, changed: &[String]) -> String {
    let plugin = format!("`flux inferadb apply {}`", environment.name());
    if environment.has_pending_changes() {
        return format!("The clusters change with {plugin}, after the merge.");
    }
    let tool = if environment.settings().state_encryption {
        "tofu"
    } else {
        "terraform"
    };
    let has_changed = |folder: &String| changed.iter().any(|it| Path::new(it).starts_with(folder));
    let account = environment.account_folder().filter(has_changed);
    let first = account.map_or_default(|folder| format!("{folder}, and then in "));
    format!("After the merge, run {plugin}, or `{tool} apply` in {first}each region's root.")
}

fn next_steps(
    environment: &Environment,
    added: Option<&Region>,
    changed: &[String],
) -> Vec<String> {
    let name = environment.name();
    let settings = environment.settings();
    let is_new = added.is_some() && environment.regions().len() == 1;
    if is_new && !settings.has_inferadb() && settings.apps.is_empty() {
        return vec![format!(
            "Next, add an app: `flux inferadb create app NAME --env {name} --image IMAGE --port PORT \
             --host HOST`."
        )];
    }
    if settings.profile == Profile::Dev {
        return vec![format!("Next, run `flux inferadb bootstrap {name}`.")];
    }
    let Some(added) = added else {
        let way = way_to_apply(environment, changed);
        return vec![format!("Next, run `flux inferadb plan {name}`. {way}")];
    };
    if environment.regions().len() == 1 {
        let file = environment.file();
        return vec![format!(
            "Review {file}. Then run `flux inferadb bootstrap {name} --push`."
        )];
    }
    let region = &added.name;
    let mut steps = Vec::new();
    if settings.has(Component::Tailscale) {
        steps.push(format!(
            "Add the CIDR blocks of {region} to the tailnet's policy: \
             {PAGES}/docs/deploy/tailnet-policy.md"
        ));
    }
    if added.drill {
        steps.push(format!("Commit and push the files, and run `flux inferadb apply {name}` for the drill's state bucket."));
        return steps;
    }
    if settings
        .alerts
        .as_ref()
        .is_some_and(|alerts| alerts.heartbeat)
    {
        steps.push(format!(
            "Create the heartbeat check of {region}: {PAGES}/docs/operate/observability.md"
        ));
    }
    steps.push(if environment.is_pending(environment.active_region()) {
        format!("Merge the files, and create the region with `flux inferadb apply {name}`.")
    } else {
        format!("Create the regions with `flux inferadb bootstrap {name} --push`.")
    });
    if settings.has_database() {
        steps.push(format!(
            "Start the replication with `flux inferadb replicate {name} {region}`."
        ));
    }
    steps
}

impl Report for Outcome {
    fn text(&self) -> String {
        if self.changed.is_empty() && self.deleted.is_empty() {
            let next = self.next_steps.iter().filter(|_| self.is_pending);
            let next: String = next.flat_map(|step| [step, "\n"]).collect();
            return format!("All files of {} are up to date.\n{next}", self.environment);
        }
        let mut text = String::new();
        for (verb, files) in [("wrote", &self.changed), ("deleted", &self.deleted)] {
            for file in files {
                let _ = writeln!(text, "  {verb} {file}");
            }
        }
        format!("{text}\n{}\n", self.next_steps.join("\n"))
    }
}
