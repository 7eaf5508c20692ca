//! The hidden command that answers `flux inferadb`. The crate `provider-requests` describes it.

mod account;
mod cluster;
mod configs;
mod home;
mod imports;
mod kept_backups;
mod project;
mod secrets;
mod volumes;

use std::fmt::Display;
use std::io;
use std::sync::Arc;

use clouds::{Cloud, CloudRegion};
use provider_requests::account::AccountRequest;
use provider_requests::general::GeneralRequest;
use provider_requests::{Message, Problem, ProblemKind, Reply, Request as _};
use tf_provider::{Diagnostic, Diagnostics};
use zeroize::Zeroizing;

use super::{provider_data, timeout};
use crate::cloud_settings::Connectors;
use crate::diagnostics::{delete_error, read_error};
use crate::provider_data::ProviderData;

/// Returns `None` unless standard input has a request of this version's plugin.
pub(super) async fn read(plugin_version: &str) -> Option<Message> {
    let input = tokio::task::spawn_blocking(|| io::read_to_string(io::stdin()).map(Zeroizing::new));
    Message::decode(plugin_version, &input.await.ok()?.ok()?)
}

/// Returns what to print, also if the request fails.
pub(super) async fn run(
    connectors: Connectors,
    message: &Message,
) -> Result<Zeroizing<String>, Diagnostics> {
    let limit = message.timeout();
    let reply = tokio::time::timeout(limit, Box::pin(answer(connectors, message)))
        .await
        .unwrap_or_else(|_| Err(timeout(limit)))
        .unwrap_or_else(|errors| Reply::failure(errors.iter().map(problem).collect()));
    reply.into_output().map_err(|error| {
        Diagnostic::error("Cannot write the answer")
            .detail(format!("{error}."))
            .into()
    })
}

async fn answer(connectors: Connectors, message: &Message) -> Result<Reply, Diagnostics> {
    let provider = &provider_data(connectors)?;
    Ok(match message {
        Message::General((), GeneralRequest::CheckVersion(it)) => it.reply(()),
        Message::General((), GeneralRequest::CheckConfigs(it)) => {
            it.reply(Box::pin(configs::check(connectors, it)).await?)
        }
        Message::General((), GeneralRequest::FindImportId(it)) => {
            it.reply(imports::find_id(provider, &it.resource).await?)
        }
        Message::General((), GeneralRequest::RemoveContexts(it)) => {
            it.reply(super::credentials::remove_contexts(&it.file, &it.cluster).await?)
        }
        Message::Cluster(id, request) => Box::pin(cluster::answer(provider, id, request)).await?,
        Message::Account(location, AccountRequest::DescribeAccount(it)) => {
            let cloud = connect(provider, location).await?;
            let account = account::describe(&*cloud, location.descriptor(), it).await;
            it.reply(account.map_err(|error| read_error("Cannot read the account", &error))?)
        }
        Message::Account(location, AccountRequest::DeleteKeptBackups(it)) => {
            let cloud = connect(provider, location).await?;
            it.reply(kept_backups::delete(&*cloud, location, &it.bucket).await?)
        }
        Message::Account(location, AccountRequest::ListPossibleReplicas(it)) => {
            let buckets = connect(provider, location).await?.possible_replicas().await;
            it.reply(buckets.map_err(|error| read_error("Cannot list the buckets", &error))?)
        }
        Message::Account(location, AccountRequest::ListVolumes(it)) => {
            let cloud = connect(provider, location).await?;
            let volumes = volumes::list(&*cloud, location.descriptor(), &it.cluster).await;
            it.reply(volumes.map_err(|error| read_error("Cannot list the volumes", &error))?)
        }
        Message::Account(location, AccountRequest::DeleteVolumes(it)) => {
            let cloud = connect(provider, location).await?;
            let deleted = volumes::delete(&*cloud, location.descriptor(), it).await;
            it.reply(deleted.map_err(|error| delete_error("Cannot delete the volumes", &error))?)
        }
        Message::Account(location, AccountRequest::StoreObject(it)) => {
            let cloud = connect(provider, location).await?;
            let stored = account::store_object(&*cloud, it).await;
            it.reply(stored.map_err(|error| read_error("Cannot store the object", &error))?)
        }
        Message::Home(location, request) => {
            let cloud = connect(provider, location).await?;
            let reply = home::answer(&*cloud, request).await;
            reply.map_err(|error| read_error("Cannot manage the environment's home", &error))?
        }
        Message::Project(location, request) => {
            let cloud = connect(provider, location).await?;
            let reply = project::answer(&*cloud, request).await;
            reply.map_err(|error| read_error("Cannot use the project", &error))?
        }
        Message::Secrets(location, request) => {
            let cloud = connect(provider, location).await?;
            let reply = secrets::answer(&*cloud, request).await;
            reply.map_err(|error| read_error("Cannot use the secret store", &error))?
        }
    })
}

async fn connect(
    provider: &ProviderData,
    location: &CloudRegion,
) -> Result<Arc<dyn Cloud>, Diagnostic> {
    Ok(provider.connection(&resolve(location)?).await?.cloud)
}

/// A request can name an alias, or a region that does not exist.
fn resolve(location: &CloudRegion) -> Result<CloudRegion, Diagnostic> {
    CloudRegion::named(location.provider_type, &location.provider_region).map_err(invalid)
}

fn invalid(reason: impl Display) -> Diagnostic {
    Diagnostic::error("Invalid value").detail(reason.to_string())
}

fn problem(error: &Diagnostic) -> Problem {
    Problem {
        kind: ProblemKind::of_code(error.code_text()),
        summary: error.summary().to_owned(),
        detail: error.detail_text().to_owned(),
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use clouds::ProviderType;

    use super::*;

    #[test]
    fn errors_have_the_kinds_that_the_plugin_reads() {
        let kind = |errors: Diagnostics| problem(errors.iter().next().unwrap()).kind;
        assert_eq!(kind(timeout(Duration::ZERO)), ProblemKind::Unreachable);
        assert_eq!(
            kind(Diagnostic::error("Cluster `a` does not exist").into()),
            ProblemKind::Other
        );
    }

    #[test]
    fn requests_take_the_same_regions_as_a_configuration() {
        let on_aws = |name: &str| {
            resolve(&CloudRegion {
                provider_type: ProviderType::Aws,
                provider_region: name.to_owned(),
            })
        };
        for name in ["us-east-1", "nyc1"] {
            assert_eq!(on_aws(name).unwrap().to_string(), "aws/us-east-1");
        }
        let error = on_aws("us-east1").unwrap_err().to_string();
        assert!(error.contains("not a known region of `aws`"), "{error}");
    }
}
