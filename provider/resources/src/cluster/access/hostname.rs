//! `api_hostname` as a tag of the cluster, for imports and for kubeconfigs that need no state.

use clouds::{AnchorResource, AnchorTag, Cloud};
use tf_provider::Value;

const TAG: &str = "inferadb.com/api-hostname";

pub(crate) fn read(anchor: &AnchorResource) -> Option<&str> {
    anchor.tags.get(TAG).map(String::as_str)
}

/// Sets the tag. Call it only once the API servers have the name in their certificates.
pub(crate) async fn apply(
    cloud: &dyn Cloud,
    anchor: &AnchorResource,
    name: &Value<String>,
) -> clouds::Result<()> {
    if read(anchor) == name.as_str() {
        return Ok(());
    }
    let value = name.known().cloned();
    cloud
        .tag_anchor(anchor, &AnchorTag::Note { key: TAG, value })
        .await
}

pub(crate) fn drift(anchor: &AnchorResource, name: &Value<String>) -> Option<String> {
    (read(anchor) != name.as_str()).then(|| format!("the tag `{TAG}` differs from `api_hostname`"))
}
