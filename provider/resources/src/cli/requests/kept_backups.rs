//! Deletes a backup store that no Terraform state manages any more.

use clouds::{Cloud, CloudRegion};
use tf_provider::Diagnostic;

use crate::diagnostics::delete_error;
use crate::{deletion_protection, ownership};

pub(super) async fn delete(
    cloud: &dyn Cloud,
    location: &CloudRegion,
    bucket: &str,
) -> Result<(), Diagnostic> {
    let summary = format!("Cannot delete backup store `{bucket}`");
    let failed = |error: clouds::Error| delete_error(&summary, &error);
    let anchor = ownership::backup(cloud, bucket).await;
    let Some(anchor) = anchor.map_err(failed)? else {
        let detail = format!("The account has none with this name in `{location}`.");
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
