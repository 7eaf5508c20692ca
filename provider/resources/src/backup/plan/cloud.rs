//! Checks that read the cloud.

use clouds::AnchorResource;
use tf_provider::{Diagnostic, Diagnostics, PlanContext, path};

use crate::diagnostics;
use crate::ids::MemberId;
use crate::ownership::{self, AdoptionOutcome};
use crate::provider_data::{Connection, ProviderData};

/// Warns if the create adopts an existing backup store, or will fail because of it.
pub(super) async fn check_existing(
    cx: &PlanContext<ProviderData>,
    connection: &Connection,
    id: &MemberId,
) -> Result<(), Diagnostics> {
    let anchor = ownership::backup(&*connection.cloud, &id.name)
        .await
        .map_err(|error| {
            diagnostics::read_error("Cannot check whether the bucket exists", &error)
        })?;
    check_bucket_name(id, anchor.as_slice())?;
    let decision = ownership::decide(anchor.as_slice(), &id.region.scope(), &id.name);
    let outcome = AdoptionOutcome::Resumes("This apply creates what is missing.".to_owned());
    ownership::plan_create(cx, &decision, &id.to_string(), &outcome)?;
    Ok(())
}

/// Refuses the bucket name of a backup store in another region or environment, because bucket names
/// are unique in the whole cloud.
pub(in crate::backup) fn check_bucket_name(
    id: &MemberId,
    anchors: &[AnchorResource],
) -> Result<(), Diagnostic> {
    let Some(other) = anchors
        .iter()
        .find(|anchor| anchor.name == id.name && anchor.scope != id.region.scope())
    else {
        return Ok(());
    };
    Err(
        Diagnostic::error(format!("Bucket `{}` already exists", id.name))
            .detail(format!(
                "It belongs to region `{}` in environment `{}`, and bucket names are unique in \
                 the whole cloud. Choose another `name`.",
                other.scope.region, other.scope.environment
            ))
            .at(path!("name")),
    )
}
