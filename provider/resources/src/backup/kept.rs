//! Backup stores that a destroy has kept. No state manages them, and their region can be deleted.

use clouds::{AnchorResource, AnchorTag, Cloud, tags};

/// Sets or removes the tag that marks a backup store as kept.
pub(super) async fn mark(
    cloud: &dyn Cloud,
    anchor: &AnchorResource,
    is_kept: bool,
) -> clouds::Result<()> {
    let tag = AnchorTag::Note {
        key: tags::KEPT,
        value: is_kept.then(|| "true".to_owned()),
    };
    cloud.tag_anchor(anchor, &tag).await
}
