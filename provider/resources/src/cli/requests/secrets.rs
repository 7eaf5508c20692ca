//! The cloud's secret store.

use clouds::{Cloud, Error};
use provider_requests::secrets::SecretsRequest;
use provider_requests::{Reply, Request as _};

pub(super) async fn answer(cloud: &dyn Cloud, request: &SecretsRequest) -> clouds::Result<Reply> {
    let store = cloud.secrets().ok_or_else(|| Error::Unsupported {
        feature: "storing secrets".to_owned(),
        message: "this cloud has no secret store".to_owned(),
    })?;
    Ok(match request {
        SecretsRequest::ListSecrets(it) => it.reply(store.list_secrets(&it.prefix).await?),
        SecretsRequest::GetSecret(it) => {
            it.reply(store.read_secret(&it.name).await?.map(Into::into))
        }
        SecretsRequest::CreateSecret(it) => it.reply(
            store
                .create_secret(&it.name, it.value.expose(), &it.regions)
                .await?,
        ),
        SecretsRequest::GetVersion(it) => it.reply(store.secret_version(&it.name).await?),
        SecretsRequest::PutSecret(it) => {
            let update = store.update_secret(&it.name, it.value.expose(), &it.replaces);
            it.reply(update.await?)
        }
        SecretsRequest::ReplicateSecret(it) => it.reply(
            store
                .replicate_secret(&it.name, &it.regions, it.replaces)
                .await?,
        ),
        SecretsRequest::PromoteSecret(it) => {
            it.reply(store.promote_secret(&it.name, &it.lost_regions).await?)
        }
    })
}
