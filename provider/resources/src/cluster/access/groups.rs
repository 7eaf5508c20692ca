//! The groups of a cluster. On a cloud without groups, it has none.

use clouds::{Cloud, Groups, Result};

/// Returns the groups, possibly from a cache.
pub(crate) async fn list_groups(cloud: &dyn Cloud, anchor_id: &str) -> Result<Groups> {
    match cloud.groups() {
        Some(api) => api.list_groups(anchor_id).await,
        None => Ok(Groups::default()),
    }
}

/// Returns the groups as they are now.
pub(crate) async fn current_groups(cloud: &dyn Cloud, anchor_id: &str) -> Result<Groups> {
    match cloud.groups() {
        Some(api) => api.current_groups(anchor_id).await,
        None => Ok(Groups::default()),
    }
}
