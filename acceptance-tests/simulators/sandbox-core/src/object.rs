//! An entry of a cloud's inventory.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

/// A cloud resource.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Object {
    /// `vpc`, `subnet`, `internet-gateway`, `route-table`, `security-group`, `instance`, `volume`,
    /// `network-interface`, `nat-gateway`, `elastic-ip`, `vpc-endpoint`, `snapshot`, `image`,
    /// `load-balancer`, `listener`, `target-group`, `record`, `hosted-zone`, `auto-scaling-group`,
    /// `launch-template`, `health-check`, `bucket`, `role`, `instance-profile`, `oidc-provider`,
    /// `classic-load-balancer`, `budget`.
    pub kind: String,
    /// ID in the cloud: `vpc-…`, an ARN or the name of a bucket.
    pub id: String,
    /// Name, or the tag `Name`. Empty if it has none.
    pub name: String,
    /// Tags.
    pub tags: BTreeMap<String, String>,
    /// Region. Empty for global resources.
    pub region: String,
    /// Account that owns it.
    pub account: String,
}
