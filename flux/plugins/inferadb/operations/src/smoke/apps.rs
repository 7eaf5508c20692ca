//! The check of one host of the user's apps.

use http::Method;
use inferadb_environment::settings::health_path;
use inferadb_terminal::error::{Error, Result};

use super::client::{Client, Credentials};
use super::region;
use super::target::Endpoint;
use crate::inventory::Cluster;

/// Asks the app's health path through its public name. The gateway admits everybody to it.
pub(super) async fn check(app: &str, endpoint: &Endpoint, cluster: &Cluster) -> Result<String> {
    let client = Client::new(endpoint)?;
    let certificate = client.certificate().await?;
    let path = health_path(app);
    let response = client
        .send(Method::GET, &path, Credentials::None, None)
        .await?;
    let (url, status) = (&endpoint.url, response.status);
    let environment = &cluster.environment;
    if status.is_success() {
        // Any region may serve the other apps.
        if cluster.database_apps().any(|it| it == app) {
            region::check(cluster, &response)?;
        }
        return Ok(format!(
            "{url} is healthy. Its certificate is {certificate}"
        ));
    }
    Err(Error::new(format!("{url}{path} answers {status}")).next(format!(
        "Check that `apps.{app}.health` answers with 2xx, and run `flux inferadb status {environment}`."
    )))
}
