//! The number and the HMAC keys of a project on Google Cloud.

use clouds::{Cloud, Error};
use provider_requests::project::ProjectRequest;
use provider_requests::{NewKey, Reply, Request as _};

pub(super) async fn answer(cloud: &dyn Cloud, request: &ProjectRequest) -> clouds::Result<Reply> {
    let project = cloud.project_api().ok_or_else(|| Error::Unsupported {
        feature: "this request".to_owned(),
        message: "only Google Cloud has projects".to_owned(),
    })?;
    Ok(match request {
        ProjectRequest::GetNumber(it) => it.reply(project.number().await?),
        ProjectRequest::ListHmacKeys(it) => it.reply(project.hmac_keys(&it.account).await?),
        ProjectRequest::CreateHmacKey(it) => {
            let (id, secret) = project.create_hmac_key(&it.account).await?;
            let secret = secret.into();
            it.reply(NewKey { id, secret })
        }
        ProjectRequest::DeleteHmacKey(it) => it.reply(project.delete_hmac_key(&it.id).await?),
    })
}
