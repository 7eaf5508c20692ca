//! Which region has answered a health check.

use inferadb_terminal::error::{Error, Result};

use super::client::Response;
use crate::clients::inventory::Cluster;

const REGION_HEADER: &str = "inferadb-region";

/// Fails unless the answer is from the cluster's region.
pub(super) fn check(cluster: &Cluster, response: &Response) -> Result<String> {
    let next = if cluster.is_standby() {
        "A standby serves no requests. Test the active cluster.".to_owned()
    } else {
        format!(
            "Run `flux inferadb status {}` to see which region is active.",
            cluster.environment
        )
    };
    match response
        .headers
        .get(REGION_HEADER)
        .and_then(|region| region.to_str().ok())
    {
        Some(region) if region == cluster.region => Ok(format!("{region} answers")),
        Some(region) => {
            Err(Error::new(format!("{region} answers instead of {}", cluster.region)).next(next))
        }
        None => Err(
            Error::new(format!("the answer has no header `{REGION_HEADER}`"))
                .next("Check that the name points to the cluster's load balancer."),
        ),
    }
}
