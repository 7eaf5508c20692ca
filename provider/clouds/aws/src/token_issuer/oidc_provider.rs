//! The OIDC provider in IAM. Its ARN contains the URL, so an account has one for each issuer.

use clouds::{ClusterRef, Error, Result};

use crate::caches::Identity;
use crate::call::Api;
use crate::client::Aws;
use crate::cluster::belongs;
use crate::tags::{self, Tags};

/// The audience of tokens for AWS, which is the default of the pod identity webhook.
const AUDIENCE: &str = "sts.amazonaws.com";
/// Thumbprint of a root CA of S3, as in kops (`pkg/model/awsmodel/oidc_provider.go`). Without a thumbprint, IAM would contact the
/// issuer before its documents are public. IAM ignores the thumbprint for CAs that AWS trusts
/// (IAM API reference, `CreateOpenIDConnectProvider`).
const THUMBPRINT: &str = "9e99a48a9960b14926bb7f3b02e22da2b0ab7280";

pub(crate) fn arn(identity: &Identity, url: &str) -> String {
    let Identity { partition, account } = identity;
    format!("arn:{partition}:iam::{account}:oidc-provider/{}", url.trim_start_matches("https://"))
}

struct Existing {
    tags: Tags,
    has_audience: bool,
}

async fn find(aws: &Aws, arn: &str) -> Result<Option<Existing>> {
    let client = &aws.clients().iam;
    let response = aws
        .call(Api::Iam, "iam:GetOpenIDConnectProvider", describe(arn))
        .send(|| client.get_open_id_connect_provider().open_id_connect_provider_arn(arn).send())
        .await;
    match response {
        Ok(provider) => Ok(Some(Existing {
            tags: tags::from_iam(provider.tags()),
            has_audience: provider.client_id_list().iter().any(|audience| audience == AUDIENCE),
        })),
        Err(failure) if failure.is_not_found() => Ok(None),
        Err(failure) => Err(failure.into()),
    }
}

fn describe(arn: &str) -> String {
    format!("OIDC provider `{arn}`")
}

/// Creates or updates the provider. Returns its ARN.
pub(crate) async fn ensure(aws: &Aws, cluster: &ClusterRef, url: &str, all: &Tags, user: &Tags) -> Result<String> {
    let client = &aws.clients().iam;
    let arn = arn(aws.identity().await?, url);
    let Some(existing) = find(aws, &arn).await? else {
        let created = aws
            .call(Api::Iam, "iam:CreateOpenIDConnectProvider", describe(&arn))
            .send(|| {
                let request = client.create_open_id_connect_provider().url(url).client_id_list(AUDIENCE);
                request.thumbprint_list(THUMBPRINT).set_tags(Some(tags::iam(all))).send()
            })
            .await;
        return match created {
            // An earlier attempt created it, and the response was lost.
            Err(failure) if !failure.is(&["EntityAlreadyExists"]) => Err(failure.into()),
            _ => Ok(arn),
        };
    };
    if !belongs(&existing.tags, &cluster.scope, &cluster.name) {
        return Err(Error::NotOwned {
            object: describe(&arn),
            message: format!("it was not created for cluster `{}`: delete it, or use another issuer URL", cluster.name),
        });
    }
    if !existing.has_audience {
        aws.call(Api::Iam, "iam:AddClientIDToOpenIDConnectProvider", describe(&arn))
            .send(|| {
                let request = client.add_client_id_to_open_id_connect_provider();
                request.open_id_connect_provider_arn(&arn).client_id(AUDIENCE).send()
            })
            .await?;
    }
    let (set, removed) = tags::difference(&existing.tags, user);
    if !removed.is_empty() {
        aws.call(Api::Iam, "iam:UntagOpenIDConnectProvider", describe(&arn))
            .send(|| {
                let request = client.untag_open_id_connect_provider().open_id_connect_provider_arn(&arn);
                request.set_tag_keys(Some(removed.clone())).send()
            })
            .await?;
    }
    if !set.is_empty() {
        aws.call(Api::Iam, "iam:TagOpenIDConnectProvider", describe(&arn))
            .send(|| {
                let request = client.tag_open_id_connect_provider().open_id_connect_provider_arn(&arn);
                request.set_tags(Some(tags::iam(&set))).send()
            })
            .await?;
    }
    Ok(arn)
}

/// Deletes the provider, unless it belongs to someone else.
pub(crate) async fn delete(aws: &Aws, cluster: &ClusterRef, arn: &str) -> Result<()> {
    match find(aws, arn).await? {
        Some(existing) if belongs(&existing.tags, &cluster.scope, &cluster.name) => {}
        _ => return Ok(()),
    }
    let client = &aws.clients().iam;
    let deleted = aws
        .call(Api::Iam, "iam:DeleteOpenIDConnectProvider", describe(arn))
        .send(|| client.delete_open_id_connect_provider().open_id_connect_provider_arn(arn).send())
        .await;
    match deleted {
        Err(failure) if !failure.is_not_found() => Err(failure.into()),
        _ => Ok(()),
    }
}
