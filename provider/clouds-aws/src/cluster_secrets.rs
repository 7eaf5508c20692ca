//! The entries of Secrets Manager that belong to a cluster: its own, and those of its nodes.

use aws_sdk_secretsmanager::types::Tag;
use clouds::{AnchorResource, Result, Scope};
use zeroize::Zeroizing;

use crate::call::{Api, Call, random_token};
use crate::client::Aws;
use crate::tags::Tags;

const MISSING: &str = "ResourceNotFoundException";
/// What the API answers for a secret that is scheduled for deletion.
const DELETED: &str = "InvalidRequestException";

/// Returns the name of a cluster's secret.
///
/// It is not below `inferadb/`, which External Secrets can read. It includes the anchor's ID, so
/// that a new cluster need not wait until the secret of its predecessor is gone.
pub(crate) fn name(scope: &Scope, cluster: &str, anchor_id: &str) -> String {
    format!(
        "inferadb-clusters/{}/{}/{cluster}/{anchor_id}",
        scope.environment, scope.region
    )
}

pub(crate) fn are_stored(cluster: &AnchorResource) -> bool {
    cluster.tags.contains_key(clouds::tags::SECRET_STORE)
}

fn call<'a>(aws: &'a Aws, operation: &'static str, name: &str) -> Call<'a> {
    aws.call(Api::SecretsManager, operation, format!("secret `{name}`"))
}

async fn create(aws: &Aws, name: &str, tags: Tags, text: &str) -> Result<()> {
    let tags: Vec<Tag> = tags
        .into_iter()
        .map(|(key, value)| Tag::builder().key(key).value(value).build())
        .collect();
    let request = aws
        .clients()
        .secrets_manager
        .create_secret()
        .name(name)
        .description("CA keys and tokens of a Talos cluster")
        .secret_string(text)
        .set_tags(Some(tags))
        .client_request_token(random_token());
    call(aws, "secretsmanager:CreateSecret", name)
        .retry_codes(&[DELETED])
        .send(|| request.clone().send())
        .await?;
    Ok(())
}

pub(crate) async fn read(aws: &Aws, name: &str) -> Result<Option<Zeroizing<String>>> {
    let client = &aws.clients().secrets_manager;
    let response = call(aws, "secretsmanager:GetSecretValue", name)
        .send(|| client.get_secret_value().secret_id(name).send())
        .await;
    match response {
        Ok(secret) => Ok(secret.secret_string.map(Zeroizing::new)),
        Err(failure) if failure.is(&[MISSING, DELETED]) => Ok(None),
        Err(failure) => Err(failure.into()),
    }
}

/// Creates a secret with these tags, or replaces its value.
pub(crate) async fn write(aws: &Aws, name: &str, tags: Tags, text: &str) -> Result<()> {
    let client = &aws.clients().secrets_manager;
    // Somebody can have deleted it with a recovery window, during which its name is taken.
    let restored = call(aws, "secretsmanager:RestoreSecret", name)
        .send(|| client.restore_secret().secret_id(name).send())
        .await;
    match restored {
        Err(failure) if failure.is(&[MISSING, DELETED]) => {
            return create(aws, name, tags, text).await;
        }
        other => other?,
    };
    let request = client
        .put_secret_value()
        .secret_id(name)
        .secret_string(text)
        .client_request_token(random_token());
    call(aws, "secretsmanager:PutSecretValue", name)
        .send(|| request.clone().send())
        .await?;
    Ok(())
}

pub(crate) async fn delete(aws: &Aws, name: &str) -> Result<()> {
    let request = aws
        .clients()
        .secrets_manager
        .delete_secret()
        .secret_id(name)
        .force_delete_without_recovery(true);
    let deleted = call(aws, "secretsmanager:DeleteSecret", name)
        .send(|| request.clone().send())
        .await;
    match deleted {
        Err(failure) if !failure.is(&[MISSING]) => Err(failure.into()),
        _ => Ok(()),
    }
}
