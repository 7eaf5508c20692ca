//! Token issuers: a public bucket with the documents, and an OIDC provider in IAM.
//!
//! The anchor of the cluster has the URL in a tag before either exists, so that a deletion finds them after an interruption.

mod account;
mod documents;
mod oidc_provider;

use std::time::Duration;

use clouds::issuer_documents;
use clouds::{AnchorResource, ClusterRef, Error, ResourceKind, Result, TokenIssuer, TokenIssuerSpec};

pub(crate) use self::account::allows_public_buckets;
use super::client::Aws;
use super::inventory::FRESH;
use super::s3_endpoint::default_host;
use super::tags::{self, Tags};
use super::{anchors, naming};

/// Returns the URL of the public bucket. Its name has no dots, so that the certificate of S3 is valid for it.
fn bucket_url(aws: &Aws, anchor_id: &str) -> String {
    format!("https://{}.{}", naming::token_issuer_bucket(anchor_id), default_host(aws.region()))
}

/// Publishes the documents and registers the issuer in IAM.
pub(crate) async fn apply(aws: &Aws, cluster: &ClusterRef, spec: &TokenIssuerSpec) -> Result<TokenIssuer> {
    let bucket_url = bucket_url(aws, &cluster.anchor_id);
    let url = spec.url.clone().unwrap_or_else(|| bucket_url.clone());
    record(aws, cluster, &url).await?;
    let display = format!("{}-oidc", naming::cluster_name(&cluster.scope, &cluster.name));
    let all = tags::of_cluster(&cluster.scope, &cluster.name, &display, &spec.tags);
    let publish = async {
        if url != bucket_url {
            return Ok(());
        }
        let bucket = naming::token_issuer_bucket(&cluster.anchor_id);
        documents::publish(aws, cluster, &bucket, &issuer_documents(&url, &spec.keys), &all, &spec.tags).await
    };
    let ((), provider_id) = tokio::try_join!(publish, oidc_provider::ensure(aws, cluster, &url, &all, &spec.tags))?;
    Ok(TokenIssuer { url, provider_id })
}

/// Sets the URL in the tags of the anchor.
async fn record(aws: &Aws, cluster: &ClusterRef, url: &str) -> Result<()> {
    let id = &cluster.anchor_id;
    let anchor = anchors::find(aws, ResourceKind::Cluster, id, FRESH).await?.ok_or_else(|| Error::NotFound {
        object: format!("security group `{id}` of cluster `{}`", cluster.name),
        message: "it was deleted during this run. Plan again".to_owned(),
    })?;
    if anchor.tags.get(tags::TOKEN_ISSUER).map(String::as_str) == Some(url) {
        return Ok(());
    }
    let tag = Tags::from([(tags::TOKEN_ISSUER.to_owned(), url.to_owned())]);
    anchors::update_tags(aws, ResourceKind::Cluster, id, &tag, &[]).await
}

/// Returns the token issuer in the tags of a cluster's anchor.
pub(crate) async fn recorded(aws: &Aws, anchor: &AnchorResource) -> Result<Option<TokenIssuer>> {
    let Some(url) = anchor.tags.get(tags::TOKEN_ISSUER) else { return Ok(None) };
    Ok(Some(TokenIssuer { url: url.clone(), provider_id: oidc_provider::arn(aws.identity().await?, url) }))
}

/// Returns why AWS does not accept the tokens of a cluster, one sentence for each reason.
pub(crate) async fn drift(aws: &Aws, anchor: &AnchorResource, max_age: Duration) -> Result<Vec<String>> {
    let Some(issuer) = recorded(aws, anchor).await? else { return Ok(Vec::new()) };
    let documents = async {
        if issuer.url != bucket_url(aws, &anchor.id) {
            return Ok(None);
        }
        Ok(documents::status(aws, &naming::token_issuer_bucket(&anchor.id)).await?.problem())
    };
    let (documents, providers) = tokio::try_join!(documents, aws.oidc_providers(max_age))?;
    let is_registered = providers.contains(&issuer.provider_id);
    let provider = (!is_registered).then(|| format!("the OIDC provider `{}` is missing in IAM", issuer.provider_id));
    Ok(documents.map(str::to_owned).into_iter().chain(provider).collect())
}

/// Deletes the OIDC provider and the bucket.
pub(crate) async fn delete(aws: &Aws, anchor: &AnchorResource) -> Result<()> {
    let Some(issuer) = recorded(aws, anchor).await? else { return Ok(()) };
    let cluster = ClusterRef { scope: anchor.scope.clone(), name: anchor.name.clone(), anchor_id: anchor.id.clone() };
    let bucket = naming::token_issuer_bucket(&anchor.id);
    tokio::try_join!(documents::delete(aws, &cluster, &bucket), oidc_provider::delete(aws, &cluster, &issuer.provider_id))?;
    Ok(())
}
