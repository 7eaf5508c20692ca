//! `delete-kept-backups`: deletes what no Terraform state manages any more.

use clap::Args;
use clouds::{Cloud, CloudRegion, ResourceKind};
use tf_provider::Diagnostic;

use crate::deletion_protection;
use crate::diagnostics::delete_error;

/// Delete a backup store that a destroy has kept, with all its backups and its replicas in the same
/// account, for `flux inferadb destroy`.
#[derive(Args, Debug)]
#[command(after_long_help = "Examples:
  terraform-provider-inferadb delete-kept-backups aws/us-east-1 inferadb-staging-nyc1-fdb-backup")]
pub(super) struct DeleteArgs {
    /// Cloud and region, such as `aws/us-east-1`
    #[arg(value_name = "CLOUD/REGION", value_parser = super::cloud_region)]
    pub(super) cloud_region: CloudRegion,
    /// Name of the bucket
    bucket: String,
}

pub(super) async fn delete(cloud: &dyn Cloud, args: &DeleteArgs) -> Result<(), Diagnostic> {
    let summary = format!("Cannot delete backup store `{}`", args.bucket);
    let failed = |error: clouds::Error| delete_error(&summary, &error);
    let anchor = cloud.anchor(ResourceKind::Backup, &args.bucket).await;
    let Some(anchor) = anchor.map_err(failed)? else {
        let detail = format!(
            "The account has none with this name in `{}`.",
            args.cloud_region
        );
        return Err(Diagnostic::error(summary).detail(detail));
    };
    let Some(owner) = anchor.ownership_id.as_ref().filter(|_| anchor.is_kept()) else {
        return Err(
            Diagnostic::error(summary).detail("A state may manage it. Destroy it with Terraform.")
        );
    };
    deletion_protection::check_tag(&anchor)?;
    cloud
        .delete_backup(&anchor.id, owner, true)
        .await
        .map_err(failed)
}
