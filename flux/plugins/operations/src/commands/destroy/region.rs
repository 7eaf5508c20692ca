//! Deletes the resources of one region.

use inferadb_environment::cluster_file::ClusterFile;
use inferadb_terminal::error::{Error, Result};
use provider_requests::PREVIEW_DESTROY;

use crate::clients::inventory::Cluster;
use crate::clients::terraform::Terraform;
use crate::commands::kubeconfig;
use crate::database::hold;
use crate::deployment::{Deployment, kept_backups};
use crate::output::progress::Step;
use crate::procedures::Leases;

pub(super) struct Deletion<'a> {
    cluster: &'a Cluster,
    terraform: Terraform,
    /// Addresses and types.
    resources: Vec<(String, String)>,
    /// Whether the state must first learn what to do with volumes and buckets.
    guards_data: bool,
}

impl<'a> Deletion<'a> {
    /// Returns `None` if the region has no resources.
    pub(super) async fn plan(
        deployment: &Deployment,
        cluster: &'a Cluster,
        step: &Step,
    ) -> Result<Option<Self>> {
        if !deployment.has_backend(cluster).await? {
            return Ok(None);
        }
        let terraform = deployment.region_root(cluster)?;
        terraform.init(true).await?;
        terraform.recover(deployment.adoption(), step).await?;
        // The database holds its cluster until the user has confirmed this list.
        let preview = (deployment.region_root(cluster)?).with_variable(PREVIEW_DESTROY, "true");
        let plan = match preview.plan(&["-destroy".to_owned()]).await {
            Err(_) if terraform.is_protected().await == Ok(true) => return Err(protected(cluster)),
            plan => plan?,
        };
        let resources = plan
            .changes
            .iter()
            .map(|change| (change.address.clone(), change.kind.clone()));
        let guards_data = plan.changes.iter().any(|change| {
            change.kind == "inferadb_fdb_backup"
                || (holds_data(&change.kind) && !change.is_enabled("force_destroy"))
        });
        Ok((!plan.changes.is_empty()).then(|| Self {
            cluster,
            terraform,
            resources: resources.collect(),
            guards_data,
        }))
    }

    pub(super) fn resources(&self) -> usize {
        self.resources.len()
    }

    pub(super) async fn apply(
        self,
        deployment: &Deployment,
        deletes_backups: bool,
        leases: Leases<'_>,
    ) -> Result<()> {
        let step = Step::start(format!("Deleting {}", self.cluster.name));
        let mut options = if self.guards_data && !deployment.is_on_docker() {
            allow_deleting_data(deployment, &self.terraform, &self.resources, &step).await?
        } else {
            Vec::new()
        };
        options.push("-destroy".to_owned());
        leases.check().await?;
        let plan = hold::plan_destroy(self.cluster, &self.terraform, &options).await?;
        if !deletes_backups {
            kept_backups::check_plan(&plan, deployment.name())?;
        }
        leases.check().await?;
        self.terraform.apply(&plan, &step).await?;
        step.finish(format!("Deleted {}", self.cluster.name));
        kubeconfig::forget(self.cluster).await;
        Ok(())
    }
}

fn holds_data(kind: &str) -> bool {
    [
        "inferadb_cluster",
        "inferadb_fdb_backup",
        "aws_s3_bucket",
        "google_storage_bucket",
    ]
    .contains(&kind)
}

fn protected(cluster: &Cluster) -> Error {
    let ClusterFile {
        name,
        environment,
        region,
        ..
    } = &cluster.file;
    Error::new(format!("{name} is protected from deletion")).next(format!(
        "Nothing was deleted. Set `deletion_protection: false` in \
         `environments/{environment}.yaml`, run `flux inferadb init {environment}`, push the \
         result, and run `flux inferadb apply {environment} {region}`."
    ))
}

/// Stores in the state that volumes and the content of buckets may be deleted, which Terraform
/// otherwise refuses. Returns the options that keep it that way.
async fn allow_deleting_data(
    deployment: &Deployment,
    terraform: &Terraform,
    resources: &[(String, String)],
    step: &Step,
) -> Result<Vec<String>> {
    let mut options = vec!["-var=force_destroy=true".to_owned()];
    if deployment.environment.has_backups() {
        // This also applies with `--delete-backups`. Otherwise, an interrupted run would leave a
        // state with which any later destroy deletes the backups.
        options.push("-var=keep_backups=true".to_owned());
    }
    let mut targets: Vec<&String> = resources
        .iter()
        .filter(|(_, kind)| holds_data(kind))
        .map(|(address, _)| address)
        .collect();
    // The second attempt leaves out resources whose creation was interrupted, because the apply
    // would finish creating them.
    for _ in 0..2 {
        if targets.is_empty() {
            break;
        }
        let selection = targets.iter().map(|address| format!("-target={address}"));
        let plan = terraform
            .plan(&options.iter().cloned().chain(selection).collect::<Vec<_>>())
            .await?;
        if plan
            .changes
            .iter()
            .all(|change| change.action() == "update")
        {
            if !plan.changes.is_empty() {
                terraform.apply(&plan, step).await?;
            }
            break;
        }
        targets.retain(|address| {
            plan.changes
                .iter()
                .any(|change| change.address == **address && change.action() == "update")
        });
    }
    Ok(options)
}
