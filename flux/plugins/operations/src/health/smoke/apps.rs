//! The check of one host of the user's apps.

use http::{Method, StatusCode};
use inferadb_environment::settings::health_path;
use inferadb_terminal::error::{Error, ErrorKind, Result};

use super::client::{Client, Credentials};
use super::region;
use super::target::Endpoint;
use crate::clients::inventory::Cluster;

/// Asks the app's health path through its public name: first on the platform's route, which admits
/// everybody, and then on the app's own.
pub(super) async fn check(app: &str, endpoint: &Endpoint, cluster: &Cluster) -> Result<String> {
    let client = Client::new(endpoint)?;
    let certificate = client.certificate().await?;
    let (url, environment) = (&endpoint.url, &cluster.environment);
    let Some(own_path) = cluster.apps.get(app).and_then(|it| it.health.as_ref()) else {
        return Ok(format!(
            "{url} has no health check. Its certificate is {certificate}"
        ));
    };
    let get = async |path: &str| {
        client
            .send(Method::GET, path, Credentials::None, None)
            .await
    };
    let path = health_path(app);
    let response = get(&path).await?;
    if !response.status.is_success() {
        return Err(Error::new(format!("{url}{path} answers {}", response.status)).next(format!(
            "Check that `apps.{app}.health` answers with 2xx, and run `flux inferadb status {environment}`."
        )));
    }
    // Any region may serve the other apps.
    if cluster.database_apps().any(|it| it == app) {
        region::check(cluster, &response)?;
    }
    // That route can ask for a login, or refuse this machine's address.
    match get(own_path).await.map(|it| it.status) {
        Ok(status) if status == StatusCode::NOT_FOUND || status.is_server_error() => {
            Err(Error::new(format!("the pods are healthy, but {url}{own_path} answers {status}")).next(format!(
                "Check that the app's route leads `apps.{app}.health` to its Service, and run `flux \
                 inferadb status {environment}`."
            )))
        }
        Err(error) if error.kind() != ErrorKind::Unauthorized => Err(error),
        _ => Ok(format!("{url} is healthy. Its certificate is {certificate}")),
    }
}
