//! The drill's region in Terraform. It has a state of its own, so no plan can touch another region.

use std::path::PathBuf;

use inferadb_terminal::error::{Error, Result};

use crate::clients::inventory::Cluster;
use crate::clients::terraform::{Adoption, Terraform};
use crate::database::hold;
use crate::deployment::Deployment;
use crate::output::progress::Step;

pub(super) struct Infrastructure<'a> {
    cluster: &'a Cluster,
    adoption: Adoption<'a>,
    terraform: Terraform,
    /// A file that exists while the drill of this checkout is under way.
    marker: PathBuf,
}

impl<'a> Infrastructure<'a> {
    pub(super) async fn open(deployment: &'a Deployment, cluster: &'a Cluster) -> Result<Self> {
        let _step = Step::start("Initializing Terraform");
        let terraform = deployment.initialized_root(cluster).await?;
        Ok(Self {
            cluster,
            adoption: deployment.adoption(),
            terraform,
            marker: deployment.workspace.path().join("drill"),
        })
    }

    pub(super) async fn is_ours(&self) -> bool {
        tokio::fs::try_exists(&self.marker)
            .await
            .unwrap_or_default()
    }

    pub(super) async fn exists(&self) -> Result<bool> {
        self.terraform.has_resources().await
    }

    /// Fails if the region exists. It then belongs to another drill, whose region this one would
    /// delete.
    pub(super) async fn check_absent(&self) -> Result<()> {
        let _step = Step::start("Planning");
        if self.exists().await? {
            return Err(
                Error::new(format!("another drill has created {}", self.cluster.region))
                    .next("If it has ended, pass `--clean-up`."),
            );
        }
        self.terraform.plan(&[]).await.map(drop)
    }

    pub(super) async fn create(&self) -> Result<()> {
        tokio::fs::write(&self.marker, "")
            .await
            .map_err(|error| Error::file("write", &self.marker, error))?;
        let step = Step::start(format!("Creating {}", self.cluster.region));
        let plan = self
            .terraform
            .recover_and_plan(self.adoption, &step)
            .await?;
        // After a kill, the region can have the only current data, which a replacement or a
        // deletion would destroy.
        let mut changes = plan.changes.iter();
        if let Some(change) =
            changes.find(|it| !["create", "resume", "update"].contains(&it.action()))
        {
            return Err(Error::new(format!(
                "the plan would {} `{}`",
                change.action(),
                change.address
            )));
        }
        if !plan.is_empty() {
            self.terraform.apply(&plan, &step).await?;
        }
        step.finish(format!("Created {}", self.cluster.region));
        Ok(())
    }

    pub(super) async fn delete(&self) -> Result<()> {
        let step = Step::start(format!("Deleting {}", self.cluster.region));
        self.terraform.recover(self.adoption, &step).await?;
        if self.exists().await? {
            let options = ["-destroy".to_owned()];
            let plan = hold::plan_destroy(self.cluster, &self.terraform, &options).await?;
            self.terraform.apply(&plan, &step).await?;
        }
        let _ = tokio::fs::remove_file(&self.marker).await;
        step.finish(format!("Deleted {}", self.cluster.region));
        Ok(())
    }
}
