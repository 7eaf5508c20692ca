//! The secrets of a cluster in Secrets Manager.

use aws_sdk_secretsmanager::types::Tag;
use clouds::{AnchorResource, ClusterSecretsApi, Result};
use clouds_macros::async_trait;
use zeroize::Zeroizing;

use crate::call::{Api, Call, random_token};
use crate::client::Aws;
use crate::tags;

const MISSING: &str = "ResourceNotFoundException";
/// What the API answers for a secret that is scheduled for deletion.
const DELETED: &str = "InvalidRequestException";

/// Returns the name of a cluster's secret.
///
/// It is not below `inferadb/`, which External Secrets can read. It includes the anchor's ID, so
/// that a new cluster need not wait until the secret of its predecessor is gone.
fn name(cluster: &AnchorResource) -> String {
    let AnchorResource {
        scope, name, id, ..
    } = cluster;
    format!(
        "inferadb-clusters/{}/{}/{name}/{id}",
        scope.environment, scope.region
    )
}

fn call<'a>(aws: &'a Aws, operation: &'static str, name: &str) -> Call<'a> {
    aws.call(Api::SecretsManager, operation, format!("secret `{name}`"))
}

async fn create(aws: &Aws, cluster: &AnchorResource, file: &str) -> Result<()> {
    let (name, token) = (&name(cluster), random_token());
    let user_tags = tags::user_tags(&cluster.tags);
    let tags: Vec<Tag> = tags::of_cluster(&cluster.scope, &cluster.name, name, &user_tags)
        .into_iter()
        .map(|(key, value)| Tag::builder().key(key).value(value).build())
        .collect();
    let request = aws
        .clients()
        .secrets_manager
        .create_secret()
        .name(name)
        .description("CA keys and tokens of a Talos cluster")
        .secret_string(file)
        .set_tags(Some(tags))
        .client_request_token(token);
    call(aws, "secretsmanager:CreateSecret", name)
        .retry_codes(&[DELETED])
        .send(|| request.clone().send())
        .await?;
    Ok(())
}

#[async_trait]
impl ClusterSecretsApi for Aws {
    async fn read_cluster_secrets(
        &self,
        cluster: &AnchorResource,
    ) -> Result<Option<Zeroizing<Vec<u8>>>> {
        let (client, name) = (&self.clients().secrets_manager, &name(cluster));
        let response = call(self, "secretsmanager:GetSecretValue", name)
            .send(|| client.get_secret_value().secret_id(name).send())
            .await;
        match response {
            Ok(secret) => Ok(secret.secret_string.map(|it| Zeroizing::new(it.into()))),
            Err(failure) if failure.is(&[MISSING, DELETED]) => Ok(None),
            Err(failure) => Err(failure.into()),
        }
    }

    async fn write_cluster_secrets(&self, cluster: &AnchorResource, file: &str) -> Result<()> {
        let (client, name) = (&self.clients().secrets_manager, &name(cluster));
        // Somebody can have deleted it with a recovery window, during which its name is taken.
        let restored = call(self, "secretsmanager:RestoreSecret", name)
            .send(|| client.restore_secret().secret_id(name).send())
            .await;
        match restored {
            Err(failure) if failure.is(&[MISSING, DELETED]) => {
                return create(self, cluster, file).await;
            }
            other => other?,
        };
        let request = client
            .put_secret_value()
            .secret_id(name)
            .secret_string(file)
            .client_request_token(random_token());
        call(self, "secretsmanager:PutSecretValue", name)
            .send(|| request.clone().send())
            .await?;
        Ok(())
    }

    async fn delete_cluster_secrets(&self, cluster: &AnchorResource) -> Result<()> {
        let (client, name) = (&self.clients().secrets_manager, &name(cluster));
        let request = client
            .delete_secret()
            .secret_id(name)
            .force_delete_without_recovery(true);
        let deleted = call(self, "secretsmanager:DeleteSecret", name)
            .send(|| request.clone().send())
            .await;
        match deleted {
            Err(failure) if !failure.is(&[MISSING]) => Err(failure.into()),
            _ => Ok(()),
        }
    }

    /// No role for viewing shows user data, because reading it needs a permission of its own.
    async fn viewers_of_user_data(&self) -> Result<Option<Vec<String>>> {
        Ok(None)
    }
}
