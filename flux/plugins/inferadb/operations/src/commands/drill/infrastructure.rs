//! The drill's region in Terraform.

use std::path::PathBuf;

use inferadb_terminal::error::{Error, Result};

use crate::deployment::Deployment;
use crate::progress::Step;
use crate::terraform::{Adoption, Change, Plan, Terraform};

pub(super) struct Infrastructure<'a> {
    region: &'a str,
    adoption: Adoption<'a>,
    with_region: Terraform,
    without_region: Terraform,
    /// A file that exists while the drill of this checkout is under way.
    marker: PathBuf,
}

impl<'a> Infrastructure<'a> {
    pub(super) async fn open(deployment: &'a Deployment, region: &'a str) -> Result<Self> {
        let _step = Step::start("Initializing Terraform");
        deployment.infrastructure().init(true).await?;
        Ok(Self {
            region,
            adoption: Adoption {
                account: deployment.values.text("account").unwrap_or_default(),
                zone: None,
            },
            with_region: deployment.infrastructure().with_var_file("drill.tfvars"),
            without_region: deployment.infrastructure(),
            marker: deployment.workspace.path().join("drill"),
        })
    }

    pub(super) async fn is_ours(&self) -> bool {
        tokio::fs::try_exists(&self.marker)
            .await
            .unwrap_or_default()
    }

    /// Whether the state has `terraform_data.drill`, which is created first and deleted last.
    pub(super) async fn exists(&self) -> Result<bool> {
        self.without_region
            .has_instance("terraform_data", "drill", self.region)
            .await
    }

    /// A drill must neither end another drill nor apply anybody's pending changes.
    pub(super) async fn check_unchanged(&self) -> Result<()> {
        let _step = Step::start("Planning");
        if self.exists().await? {
            return Err(
                Error::new(format!("another drill has created {}", self.region))
                    .next("If it has ended, pass `--clean-up`."),
            );
        }
        let plan = self.with_region.plan(&[]).await?;
        check_only(&plan.changes, self.region, &["create"])
    }

    pub(super) async fn create(&self) -> Result<()> {
        tokio::fs::write(&self.marker, "")
            .await
            .map_err(|error| Error::file("write", &self.marker, error))?;
        let step = Step::start(format!("Creating {}", self.region));
        let plan = self
            .with_region
            .recover_and_plan(self.adoption, &step)
            .await?;
        self.apply(&plan, &["create", "resume", "update"], &step)
            .await?;
        step.finish(format!("Created {}", self.region));
        Ok(())
    }

    pub(super) async fn delete(&self) -> Result<()> {
        let step = Step::start(format!("Deleting {}", self.region));
        self.with_region.recover(self.adoption, &step).await?;
        if self.exists().await? {
            self.apply(&self.without_region.plan(&[]).await?, &["delete"], &step)
                .await?;
        }
        let _ = tokio::fs::remove_file(&self.marker).await;
        step.finish("Staging has no region of a drill");
        Ok(())
    }

    async fn apply(&self, plan: &Plan, actions: &[&str], step: &Step) -> Result<()> {
        check_only(&plan.changes, self.region, actions)?;
        if plan.is_empty() {
            Ok(())
        } else {
            self.without_region.apply(plan, step).await
        }
    }
}

/// Fails unless all changes are of these actions, in one region. Its name is the first key of their
/// addresses.
fn check_only(changes: &[Change], region: &str, actions: &[&str]) -> Result<()> {
    let is_allowed = |change: &Change| {
        let key = change
            .address
            .split_once('[')
            .and_then(|(_, rest)| rest.strip_prefix('"')?.split('"').next());
        key == Some(region) && actions.contains(&change.action())
    };
    let others = changes.iter().filter(|change| !is_allowed(change));
    let lines: Vec<String> = others
        .map(|change| format!("  {} {}", change.action(), change.address))
        .collect();
    if lines.is_empty() {
        return Ok(());
    }
    Err(Error::new(format!(
        "the plan has changes that are not the drill's:\n{}",
        lines.join("\n")
    ))
    .next("Apply or revert them first."))
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn is_allowed(address: &str, actions: &str) -> bool {
        let change = json!({ "address": address, "type": "a", "change": { "actions": actions.split(',').collect::<Vec<_>>() } });
        let changes = [serde_json::from_value(change).unwrap()];
        check_only(&changes, "sfo1", &["create", "resume", "update", "delete"]).is_ok()
    }

    #[test]
    fn the_drill_changes_nothing_that_it_has_not_created() {
        assert!(is_allowed(
            r#"module.stack["sfo1"].module.cluster.inferadb_cluster.this"#,
            "delete"
        ));
        for (address, actions) in [
            (
                r#"module.stack["lon1"].module.cluster.inferadb_cluster.this"#,
                "delete",
            ),
            (
                r#"module.stack["lon1"].module.cluster.inferadb_cluster.this"#,
                "create",
            ),
            (
                r#"module.stack["nyc1"].module.cluster.inferadb_cluster.this"#,
                "update",
            ),
            (
                r#"module.tailscale["nyc1"].aws_instance.this["sfo1"]"#,
                "delete",
            ),
            (r#"module.tailscale[0].aws_instance.this["sfo1"]"#, "delete"),
            (r#"module.region["sfo1-b"].inferadb_region.this"#, "delete"),
            (
                r#"module.region["sfo1"].inferadb_region.this"#,
                "delete,create",
            ),
            (r#"module.region["sfo1"].inferadb_region.this"#, "forget"),
            ("module.cost_alerts.aws_budgets_budget.this", "delete"),
        ] {
            assert!(!is_allowed(address, actions), "{actions} {address}");
        }
    }
}
