//! Repairs what a killed Terraform leaves behind: resources that are not in the state, and tainted
//! ones that must not be replaced. It only touches what the journal or the records show to be ours.

use std::collections::{BTreeMap, BTreeSet};

use inferadb_terminal::error::{Error, Result};
use inferadb_terminal::output::print_warning;
use serde_json::json;

use super::events::Event;
use super::{Change, Plan, Terraform};
use crate::clients::provider::Provider;
use crate::output::progress::Step;

/// The error of an import if the resource does not exist. The apply then creates it.
const DOES_NOT_EXIST: &str = "Cannot import non-existent remote object";
/// The event in the journal for an import that has failed for another reason.
const IMPORT_FAILED: &str = "import_failed";
/// Parts of the errors with which clouds refuse a name that is in use.
const NAME_IN_USE: [&str; 3] = ["already", "duplicate", "name is not available"];
/// Creating these again only sets the same values again.
const REPEATABLE: [&str; 9] = [
    "aws_s3_bucket_",
    "aws_s3_object",
    "aws_iam_role_policy",
    "aws_sqs_",
    "aws_cloudwatch_event_",
    "aws_ce_",
    "google_dns_record_set",
    "google_project_iam_",
    "google_storage_bucket_iam_",
];
/// These have no unique name, so each apply that does not know of one creates another.
const UNNAMED: [&str; 4] = [
    "aws_instance",
    "aws_kms_key",
    "google_billing_budget",
    "google_monitoring_notification_channel",
];
/// These have `prevent_destroy`, so Terraform cannot plan while they are tainted.
const PROTECTED: [&str; 4] = [
    "module.account.module.state_backend",
    "module.account.module.zone",
    "module.account.google_dns_managed_zone.this",
    "module.account.google_storage_bucket.states",
];

/// What the caller knows about the cloud.
#[derive(Clone, Copy)]
pub(crate) struct Adoption<'a> {
    pub(crate) provider: &'a Provider,
    pub(crate) account: &'a str,
    /// The ID of the existing DNS zone that this root module manages.
    pub(crate) zone: Option<&'a str>,
    /// Whether a run has begun to create this root module's resources. It can have been killed on
    /// another machine, which has its journal.
    pub(crate) is_half_created: bool,
}

impl Terraform {
    /// Plans, after it has repaired what earlier runs left behind.
    pub(crate) async fn recover_and_plan(
        &self,
        adoption: Adoption<'_>,
        step: &Step,
    ) -> Result<Plan> {
        let events = self.journal.read(step).await?;
        if !events.is_empty() {
            self.unlock(step).await?;
            self.untaint(step).await?;
        }
        let mut started = creations(&events);
        let mut imported = BTreeSet::new();
        // An import can reveal the ID of a resource that depends on it: region, cluster, roles.
        loop {
            let plan = self.plan(&[]).await?;
            if adoption.is_half_created && imported.is_empty() {
                for change in plan.changes.iter().filter(|it| it.action() == "create") {
                    started.entry(change.address.clone()).or_default();
                }
            }
            let conflicts = self.conflicts(&plan, adoption.provider).await?;
            let imported_before = imported.len();
            let mut failures = Vec::new();
            for change in plan
                .changes
                .iter()
                .filter(|change| change.action() == "create")
            {
                let address = &change.address;
                let id = match started.get(address) {
                    _ if imported.contains(address) => None,
                    _ if is_zone(change) => adoption.zone.map(str::to_owned),
                    // The provider resumes an unfinished resource itself.
                    Some(_) if change.is_of_our_provider() => conflicts.get(address).cloned(),
                    Some(logged) => import_id(change, logged.as_deref(), adoption),
                    None => None,
                };
                let Some(id) = id else { continue };
                step.update(format!("adopting {address}"));
                let import = ["import", "-input=false", "-no-color", address, &id];
                match self.change_state(&import, step).await? {
                    Ok(()) => drop(imported.insert(address.clone())),
                    Err(output) if output.contains(DOES_NOT_EXIST) => drop(started.remove(address)),
                    Err(output) => match self.explain_lock(&output) {
                        Some(locked) => return Err(locked),
                        None => failures.push((change, output)),
                    },
                }
            }
            if plan.is_empty() {
                self.journal.close().await?;
            }
            if imported.len() == imported_before {
                for (change, output) in failures {
                    self.report_failed_import(change, &output, step).await?;
                }
                // Another state may manage it. The provider's warning says what to do.
                if let Some(address) = conflicts.keys().next() {
                    return Err(Error::new(plan.warnings_about(address).join("\n\n")));
                }
                return Ok(warn_of_leftovers(plan, &started));
            }
        }
    }

    /// For most resources it only warns, because the resource may not exist, or its import may need
    /// the apply: an unfinished region lacks attributes that the configuration refers to. If the
    /// resource exists and has a `name_prefix`, the apply then creates a duplicate.
    async fn report_failed_import(&self, change: &Change, output: &str, step: &Step) -> Result<()> {
        let address = &change.address;
        let cause = output.split_once("Error: ").map_or(output, |(_, it)| it);
        let problem = format!("cannot adopt `{address}`: {}\n", cause.trim());
        // The apply would create a second object, or our provider would refuse to create it.
        let kind = change.kind.as_str();
        if is_zone(change) || UNNAMED.contains(&kind) || change.is_of_our_provider() {
            return Err(Error::new(problem).next("Fix the cause, and run the command again."));
        }
        print_warning(&format!(
            "{problem}If it exists, a destroy leaves it behind, and an apply can fail. The next \
             run after a failed apply tries to adopt it again."
        ));
        let event = json!({ "type": IMPORT_FAILED, "hook": { "resource": { "addr": address } } });
        self.journal.record(&event, step).await
    }

    /// Repairs what earlier runs left behind, so that a destroy finds it in the state.
    pub(crate) async fn recover(&self, adoption: Adoption<'_>, step: &Step) -> Result<()> {
        if creations(&self.journal.read(step).await?).is_empty() {
            return self.unlock(step).await;
        }
        self.recover_and_plan(adoption, step).await.map(drop)
    }

    async fn untaint(&self, step: &Step) -> Result<()> {
        for address in self.state().await?.tainted(&PROTECTED) {
            let untainted = self
                .change_state(&["untaint", "-no-color", &address], step)
                .await?;
            untainted.map_err(|output| {
                Error::new(format!(
                    "cannot resume the creation of `{address}`: {output}"
                ))
            })?;
        }
        Ok(())
    }
}

fn is_zone(change: &Change) -> bool {
    ["aws_route53_zone", "google_dns_managed_zone"].contains(&change.kind.as_str())
}

/// Returns the resources whose creation has started, with their IDs if it was completed. It leaves
/// out those that failed because the name was in use: the existing object is not ours. After a
/// failed import, that error proves nothing.
fn creations(events: &[Event]) -> BTreeMap<String, Option<String>> {
    let mut started = BTreeMap::new();
    let mut taken = BTreeSet::new();
    let mut not_imported = BTreeSet::new();
    for event in events {
        let (Some(address), hook) = (event.address(), &event.0["hook"]) else {
            continue;
        };
        if matches!(event.kind(), "apply_start" | "apply_complete") && hook["action"] == "create" {
            let known = started.entry(address.to_owned()).or_default();
            let id = hook["id_value"].as_str();
            // The next attempt to import it needs the earlier ID.
            if id.is_some() || !not_imported.contains(address) {
                *known = id.map(str::to_owned);
            }
        } else if event.kind() == IMPORT_FAILED {
            not_imported.insert(address);
        } else if let Some(error) = event.error().map(|error| error.to_lowercase())
            && NAME_IN_USE.iter().any(|it| error.contains(it))
            && !not_imported.contains(address)
        {
            taken.insert(address);
        }
    }
    started.retain(|address, _| !taken.contains(address.as_str()));
    started
}

fn import_id(change: &Change, logged: Option<&str>, adoption: Adoption<'_>) -> Option<String> {
    let account = adoption.account;
    let name = change.planned("name");
    let id = match change.kind.as_str() {
        kind if REPEATABLE.iter().any(|prefix| kind.starts_with(prefix)) => return None,
        _ if logged.is_some() => logged?.to_owned(),
        "aws_iam_role" | "aws_iam_instance_profile" | "aws_kms_alias" | "google_storage_bucket" => {
            name?.to_owned()
        }
        "aws_s3_bucket" => change.planned("bucket")?.to_owned(),
        "aws_iam_policy" => format!(
            "arn:aws:iam::{account}:policy{}{}",
            change.planned("path")?,
            name?
        ),
        "aws_iam_openid_connect_provider" => {
            format!(
                "arn:aws:iam::{account}:oidc-provider/{}",
                change.planned("url")?.trim_start_matches("https://")
            )
        }
        "google_service_account" => format!(
            "{}/{}",
            change.planned("project")?,
            change.planned("email")?
        ),
        "google_secret_manager_secret" => change.planned("secret_id")?.to_owned(),
        "google_compute_firewall" => format!("{}/{}", change.planned("project")?, name?),
        "google_compute_instance" => format!(
            "{}/{}/{}",
            change.planned("project")?,
            change.planned("zone")?,
            name?
        ),
        "aws_budgets_budget" => format!("{account}:{}", name?),
        "aws_route53_record" => format!(
            "{}_{}_{}",
            change.planned("zone_id")?,
            name?,
            change.planned("type")?
        ),
        _ => return None,
    };
    Some(
        change
            .planned("region")
            .map_or_else(|| id.clone(), |region| format!("{id}@{region}")),
    )
}

/// Warns about resources whose IDs only the killed process knew.
fn warn_of_leftovers(mut plan: Plan, started: &BTreeMap<String, Option<String>>) -> Plan {
    let is_anonymous = |change: &&Change| {
        UNNAMED.contains(&change.kind.as_str()) || change.planned("name_prefix").is_some()
    };
    for change in plan
        .changes
        .iter()
        .filter(|change| change.action() == "create")
        .filter(is_anonymous)
    {
        if started.contains_key(&change.address) {
            let text = format!(
                "An earlier run ended while it created `{}`\nIf the cloud's console shows one \
                 that no state contains, delete it.",
                change.address
            );
            plan.warnings.push((Some(change.address.clone()), text));
        }
    }
    plan
}

#[cfg(test)]
mod tests {
    use tempfile::TempDir;

    use super::*;
    use crate::clients::terraform::{PinnedProvider, Tool};

    fn hook(kind: &str, address: &str, id: Option<&str>) -> Event {
        let hook = json!({"resource": {"addr": address}, "action": "create", "id_value": id});
        Event(json!({"type": kind, "hook": hook}))
    }

    fn error(address: &str, summary: &str) -> Event {
        Event(json!({"diagnostic": {"severity": "error", "address": address, "summary": summary}}))
    }

    /// Returns a root module with two of Terraform's built-in resources, and its folder.
    async fn root_module() -> (Terraform, TempDir) {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path();
        let resources = json!({"resource": {"terraform_data": {"saved": {}, "unsaved": {}}}});
        std::fs::write(path.join("main.tf.json"), resources.to_string()).unwrap();
        let tool = Tool::find(&path.join("cache")).await.unwrap();
        let provider = PinnedProvider {
            version: "0.1.0".to_owned(),
            binary: path.join("unused"),
        };
        let terraform = Terraform::new(&tool, provider, path.to_owned(), path, "test");
        (terraform, folder)
    }

    #[test]
    fn never_adopts_what_existed_before() {
        let events = [
            hook("apply_start", "a", None),
            hook("apply_complete", "a", Some("1")),
            hook("apply_start", "b", None),
            hook("apply_start", "c", None),
            error("c", "EntityAlreadyExists"),
            hook("apply_start", "c", None),
            hook("apply_start", "d", None),
            error("d", "The requested bucket name is not available."),
            hook(IMPORT_FAILED, "b", None),
            hook("apply_start", "b", None),
            error("b", "EntityAlreadyExists"),
        ];
        assert_eq!(json!(creations(&events)), json!({"a": "1", "b": null}));
    }

    #[test]
    fn keeps_an_id_only_for_a_failed_import() {
        let events = [
            hook("apply_complete", "deleted", Some("1")),
            hook("apply_complete", "refused", Some("2")),
            hook(IMPORT_FAILED, "refused", None),
            hook("apply_start", "deleted", None),
            hook("apply_start", "refused", None),
            error("refused", "InvalidPermission.Duplicate"),
        ];
        assert_eq!(
            json!(creations(&events)),
            json!({"deleted": null, "refused": "2"})
        );
    }

    #[tokio::test]
    #[ignore = "needs terraform"]
    async fn a_failed_import_stops_the_run_if_the_apply_would_create_a_second_object() {
        let (terraform, _folder) = root_module().await;
        let step = Step::start("Planning");
        for (kind, stops) in [
            ("aws_iam_role", false),
            ("aws_instance", true),
            ("aws_route53_zone", true),
            ("inferadb_cluster", true),
        ] {
            let change = json!({"address": "a", "type": kind, "change": {"actions": ["create"]}});
            let change = serde_json::from_value(change).unwrap();
            let report = terraform.report_failed_import(&change, "Error: Throttling", &step);
            assert_eq!(report.await.is_err(), stops, "{kind}");
        }
    }

    #[tokio::test]
    #[ignore = "needs terraform"]
    async fn adopts_after_an_apply_of_other_targets() {
        let (terraform, _folder) = root_module().await;
        let step = Step::start("Planning");
        let created = hook("apply_complete", "terraform_data.unsaved", Some("1"));
        terraform.journal.record(&created.0, &step).await.unwrap();

        let target = ["-target=terraform_data.saved".to_owned()];
        let plan = terraform.plan(&target).await.unwrap();
        terraform.apply(&plan, &step).await.unwrap();
        drop(plan);

        let adoption = Adoption {
            is_half_created: false,
            provider: &Provider::at("unused".into()),
            account: "123456789012",
            zone: None,
        };
        let plan = terraform.recover_and_plan(adoption, &step).await.unwrap();
        assert!(plan.is_empty());
    }
}
