//! Reads the announcement and the holds of a cluster.

use planner::Holds;
use talos::kubernetes::{Error, KubernetesClient};

pub(crate) async fn read_holds(client: &KubernetesClient) -> Result<Holds, Error> {
    let (announcement, holders) = tokio::try_join!(client.announcement(), client.holds())?;
    Ok(Holds {
        announcement,
        holders,
    })
}
