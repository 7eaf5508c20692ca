//! The OIDC provider in IAM. Its ARN contains the URL, so an account has one for each issuer.

use std::time::Duration;

use clouds::{ClusterRef, Error, Result};

use crate::caches::Identity;
use crate::call::{Api, CONSISTENCY_TIMEOUT, Poll};
use crate::client::Aws;
use crate::failure::ignore_not_found;
use crate::tags::{self, Tags};

/// The audience of tokens for AWS, which is the default of the pod identity webhook.
const AUDIENCE: &str = "sts.amazonaws.com";
/// Thumbprint of a root CA of S3, as in kops (`pkg/model/awsmodel/oidc_provider.go`). Without a
/// thumbprint, IAM would contact the issuer before its documents are public. IAM ignores the
/// thumbprint for CAs that AWS trusts (IAM API reference, `CreateOpenIDConnectProvider`).
const THUMBPRINT: &str = "9e99a48a9960b14926bb7f3b02e22da2b0ab7280";

pub(crate) fn arn(identity: &Identity, url: &str) -> String {
    let Identity { partition, account } = identity;
    format!(
        "arn:{partition}:iam::{account}:oidc-provider/{}",
        url.trim_start_matches("https://")
    )
}

struct Existing {
    tags: Tags,
    audiences: Vec<String>,
    /// Whether it has no foreign thumbprint. IAM falls back to the thumbprints if it does not trust
    /// the issuer's certificate, so a foreign one would let its owner impersonate the issuer.
    has_only_own_thumbprint: bool,
}

impl Existing {
    fn has_audience(&self) -> bool {
        self.audiences.iter().any(|audience| audience == AUDIENCE)
    }

    /// Returns the other audiences. With one of these, IAM accepts tokens that pods have given to
    /// other services.
    fn foreign_audiences(&self) -> impl Iterator<Item = &String> {
        self.audiences
            .iter()
            .filter(|audience| *audience != AUDIENCE)
    }
}

async fn find(aws: &Aws, arn: &str) -> Result<Option<Existing>> {
    let client = &aws.clients().iam;
    let response = aws
        .call(Api::Iam, "iam:GetOpenIDConnectProvider", describe(arn))
        .send(|| {
            client
                .get_open_id_connect_provider()
                .open_id_connect_provider_arn(arn)
                .send()
        })
        .await;
    match response {
        Ok(provider) => Ok(Some(Existing {
            tags: tags::from_iam(provider.tags()),
            audiences: provider.client_id_list().to_vec(),
            has_only_own_thumbprint: provider
                .thumbprint_list()
                .iter()
                .all(|it| it.eq_ignore_ascii_case(THUMBPRINT)),
        })),
        Err(failure) if failure.is_not_found() => Ok(None),
        Err(failure) => Err(failure.into()),
    }
}

fn describe(arn: &str) -> String {
    format!("OIDC provider `{arn}`")
}

/// Returns how the provider differs from what [`ensure`] creates, one sentence each.
pub(crate) async fn drift(aws: &Aws, arn: &str) -> Result<Vec<String>> {
    let Some(existing) = find(aws, arn).await? else {
        return Ok(vec![format!("the {} is missing in IAM", describe(arn))]);
    };
    let mut problems: Vec<String> = existing
        .foreign_audiences()
        .map(|it| format!("also accepts the audience {it:?}"))
        .collect();
    if !existing.has_audience() {
        problems.push(format!("does not accept the audience `{AUDIENCE}`"));
    }
    if !existing.has_only_own_thumbprint {
        problems.push("has a thumbprint that the provider did not set".to_owned());
    }
    Ok(problems
        .iter()
        .map(|problem| format!("the OIDC provider in IAM {problem}"))
        .collect())
}

/// Creates or updates the provider. Returns its ARN.
pub(crate) async fn ensure(
    aws: &Aws,
    cluster: &ClusterRef,
    url: &str,
    all: &Tags,
    user: &Tags,
) -> Result<String> {
    let client = &aws.clients().iam;
    let arn = arn(aws.identity().await?, url);
    let Some(existing) = find(aws, &arn).await? else {
        let created = aws
            .call(Api::Iam, "iam:CreateOpenIDConnectProvider", describe(&arn))
            .send(|| {
                let request = client
                    .create_open_id_connect_provider()
                    .url(url)
                    .client_id_list(AUDIENCE);
                request
                    .thumbprint_list(THUMBPRINT)
                    .set_tags(Some(tags::iam(all)))
                    .send()
            })
            .await;
        return match created {
            // An earlier attempt created it, and the response was lost.
            Err(failure) if !failure.is(&["EntityAlreadyExists"]) => Err(failure.into()),
            _ => Ok(arn),
        };
    };
    if !tags::belongs(&existing.tags, &cluster.scope, &cluster.name) {
        return Err(Error::NotOwned {
            object: describe(&arn),
            message: format!(
                "it was not created for cluster `{}`: delete it, or use another issuer URL",
                cluster.name
            ),
        });
    }
    if !existing.has_audience() {
        aws.call(
            Api::Iam,
            "iam:AddClientIDToOpenIDConnectProvider",
            describe(&arn),
        )
        .send(|| {
            let request = client.add_client_id_to_open_id_connect_provider();
            request
                .open_id_connect_provider_arn(&arn)
                .client_id(AUDIENCE)
                .send()
        })
        .await?;
    }
    for audience in existing.foreign_audiences() {
        aws.call(
            Api::Iam,
            "iam:RemoveClientIDFromOpenIDConnectProvider",
            describe(&arn),
        )
        .send(|| {
            let request = client.remove_client_id_from_open_id_connect_provider();
            request
                .open_id_connect_provider_arn(&arn)
                .client_id(audience)
                .send()
        })
        .await?;
    }
    if !existing.has_only_own_thumbprint {
        aws.call(
            Api::Iam,
            "iam:UpdateOpenIDConnectProviderThumbprint",
            describe(&arn),
        )
        .send(|| {
            let request = client.update_open_id_connect_provider_thumbprint();
            request
                .open_id_connect_provider_arn(&arn)
                .thumbprint_list(THUMBPRINT)
                .send()
        })
        .await?;
    }
    let (set, removed) = tags::difference(&existing.tags, user);
    if !removed.is_empty() {
        aws.call(Api::Iam, "iam:UntagOpenIDConnectProvider", describe(&arn))
            .send(|| {
                let request = client
                    .untag_open_id_connect_provider()
                    .open_id_connect_provider_arn(&arn);
                request.set_tag_keys(Some(removed.clone())).send()
            })
            .await?;
    }
    if !set.is_empty() {
        aws.call(Api::Iam, "iam:TagOpenIDConnectProvider", describe(&arn))
            .send(|| {
                let request = client
                    .tag_open_id_connect_provider()
                    .open_id_connect_provider_arn(&arn);
                request.set_tags(Some(tags::iam(&set))).send()
            })
            .await?;
    }
    Ok(arn)
}

/// Deletes the provider for a URL, and waits until reads show that. Returns its ARN if it stays,
/// because it belongs to someone else.
pub(crate) async fn delete(aws: &Aws, cluster: &ClusterRef, url: &str) -> Result<Option<String>> {
    let arn = arn(aws.identity().await?, url);
    match find(aws, &arn).await? {
        None => return Ok(None),
        Some(existing) if !tags::belongs(&existing.tags, &cluster.scope, &cluster.name) => {
            return Ok(Some(arn));
        }
        Some(_) => {}
    }
    let client = &aws.clients().iam;
    let call = aws.call(Api::Iam, "iam:DeleteOpenIDConnectProvider", describe(&arn));
    ignore_not_found(
        call.send(|| {
            client
                .delete_open_id_connect_provider()
                .open_id_connect_provider_arn(&arn)
                .send()
        })
        .await,
    )?;
    let mut poll = Poll::new(CONSISTENCY_TIMEOUT, Duration::from_secs(2));
    while find(aws, &arn).await?.is_some() {
        poll.pause_or_timeout(&describe(&arn), "deleted").await?;
    }
    Ok(None)
}
