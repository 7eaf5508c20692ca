//! Token issuers: a public bucket with the documents, and an OIDC provider in IAM.
//!
//! The anchor of the cluster has the URL in a tag before either exists, so that a deletion finds
//! them after an interruption.
//!
//! Whoever controls the documents can assume the role of every pod. So IAM trusts the URL of the
//! bucket only while the account has it: the bucket is created first and deleted last. Everything
//! in it that the provider did not write is drift.

mod account;
mod documents;
mod oidc_provider;
mod public_bucket;

use clouds::issuer_documents;
use clouds::{
    AnchorResource, ClusterRef, Error, ResourceKind, Result, TokenIssuer, TokenIssuerSpec,
};

pub(crate) use self::account::allows_public_buckets;
use super::client::Aws;
use super::inventory::{CACHED, FRESH};
use super::s3_endpoint::default_host;
use super::tags::{self, Tags};
use super::{anchors, bucket, bucket_content, naming};

/// Returns the URL of the public bucket. Its name has no dots, so that the certificate of S3 is
/// valid for it.
fn bucket_url(aws: &Aws, anchor_id: &str) -> String {
    format!(
        "https://{}.{}",
        naming::token_issuer_bucket(anchor_id),
        default_host(aws.region())
    )
}

/// Publishes the documents and registers the issuer in IAM.
pub(crate) async fn apply(
    aws: &Aws,
    cluster: &ClusterRef,
    spec: &TokenIssuerSpec,
) -> Result<TokenIssuer> {
    let bucket_url = bucket_url(aws, &cluster.anchor_id);
    let url = spec.url.clone().unwrap_or_else(|| bucket_url.clone());
    // Like IAM, S3 needs us-east-1 to configure a bucket, so the issuer stays as it is.
    if aws.settings().skip_global_services {
        let provider_id = Some(oidc_provider::arn(aws.identity().await?, &url));
        return Ok(TokenIssuer { url, provider_id });
    }
    record(aws, cluster, &url).await?;
    let display = format!(
        "{}-oidc",
        naming::cluster_name(&cluster.scope, &cluster.name)
    );
    let all = tags::of_cluster(&cluster.scope, &cluster.name, &display, &spec.tags);
    if url == bucket_url {
        let name = naming::token_issuer_bucket(&cluster.anchor_id);
        let ensured = public_bucket::ensure(aws, cluster, &name, &all, &spec.tags).await;
        // The bucket may have been deleted out of band, and a stranger may have taken its name. IAM
        // must then stop trusting it.
        if ensured.is_err() && bucket::tags(aws, aws.region(), &name).await?.is_none() {
            oidc_provider::delete(aws, cluster, &url).await?;
        }
        documents::publish(aws, &name, &issuer_documents(&url, &spec.keys), ensured?).await?;
    }
    let provider_id = oidc_provider::ensure(aws, cluster, &url, &all, &spec.tags).await?;
    Ok(TokenIssuer {
        url,
        provider_id: Some(provider_id),
    })
}

/// Sets the URL in the tags of the anchor. Deletes the issuer with another URL that a failed apply
/// has left.
async fn record(aws: &Aws, cluster: &ClusterRef, url: &str) -> Result<()> {
    let id = &cluster.anchor_id;
    let anchor = anchors::find(aws, ResourceKind::Cluster, id, FRESH)
        .await?
        .ok_or_else(|| Error::NotFound {
            object: format!("security group `{id}` of cluster `{}`", cluster.name),
            message: "it was deleted during this run. Plan again".to_owned(),
        })?;
    match anchor.tags.get(tags::TOKEN_ISSUER) {
        Some(recorded) if recorded == url => return Ok(()),
        Some(recorded) if *recorded == bucket_url(aws, id) => delete(aws, &anchor).await?,
        Some(recorded) => drop(oidc_provider::delete(aws, cluster, recorded).await?),
        None => {}
    }
    let tag = Tags::from([(tags::TOKEN_ISSUER.to_owned(), url.to_owned())]);
    anchors::update_tags(aws, ResourceKind::Cluster, id, &tag, &[]).await
}

/// Returns the token issuer in the tags of a cluster's anchor.
pub(crate) async fn recorded(aws: &Aws, anchor: &AnchorResource) -> Result<Option<TokenIssuer>> {
    let Some(url) = anchor.tags.get(tags::TOKEN_ISSUER) else {
        return Ok(None);
    };
    Ok(Some(TokenIssuer {
        url: url.clone(),
        provider_id: Some(oidc_provider::arn(aws.identity().await?, url)),
    }))
}

/// Returns why AWS refuses the tokens of a cluster, or accepts those of others, one sentence for
/// each reason.
pub(crate) async fn drift(
    aws: &Aws,
    anchor: &AnchorResource,
    keys: Option<&str>,
) -> Result<Vec<String>> {
    if aws.settings().skip_global_services {
        return Ok(Vec::new());
    }
    let Some(issuer) = recorded(aws, anchor).await? else {
        return Ok(Vec::new());
    };
    let of_bucket = async {
        if issuer.url != bucket_url(aws, &anchor.id) {
            return Ok(Vec::new());
        }
        let name = naming::token_issuer_bucket(&anchor.id);
        let shared = aws.clone();
        let list = || async move { bucket::names(&shared, shared.region()).await };
        // The list can lack a new bucket, so a miss is confirmed by reading its tags.
        if !aws
            .caches()
            .buckets
            .get(CACHED, list)
            .await?
            .contains(&name)
            && bucket::tags(aws, aws.region(), &name).await?.is_none()
        {
            return Ok(vec![format!(
                "this account no longer has the bucket `{name}` of the OIDC issuer, and whoever \
                 has its name can assume the roles of pods"
            )]);
        }
        let expected = keys.map(|keys| issuer_documents(&issuer.url, keys));
        let (settings, documents) = tokio::try_join!(
            public_bucket::drift(aws, &name),
            documents::drift(aws, &name, expected.as_ref())
        )?;
        Ok([settings, documents].concat())
    };
    let arn = oidc_provider::arn(aws.identity().await?, &issuer.url);
    let (of_bucket, of_provider) = tokio::try_join!(of_bucket, oidc_provider::drift(aws, &arn))?;
    Ok([of_bucket, of_provider].concat())
}

/// Deletes the OIDC provider, and then the bucket. Leaves those of others.
pub(crate) async fn delete(aws: &Aws, anchor: &AnchorResource) -> Result<()> {
    let Some(url) = anchor.tags.get(tags::TOKEN_ISSUER) else {
        return Ok(());
    };
    let cluster = ClusterRef {
        scope: anchor.scope.clone(),
        name: anchor.name.clone(),
        anchor_id: anchor.id.clone(),
    };
    oidc_provider::delete(aws, &cluster, url).await?;
    let name = naming::token_issuer_bucket(&anchor.id);
    if !bucket::tags(aws, aws.region(), &name)
        .await?
        .is_some_and(|existing| tags::belongs(&existing, &cluster.scope, &cluster.name))
    {
        return Ok(());
    }
    // Delete the OIDC provider for the bucket's URL, even if the tag has another URL.
    if let Some(foreign) =
        oidc_provider::delete(aws, &cluster, &bucket_url(aws, &anchor.id)).await?
    {
        return Err(Error::NotOwned {
            object: format!("OIDC provider `{foreign}`"),
            message: format!(
                "it does not have the tags of the cluster, but trusts bucket `{name}`. Once that \
                 is deleted, any account can take its name. Delete the OIDC provider first"
            ),
        });
    }
    bucket_content::delete_all(aws, aws.region(), &name, bucket_content::Locks::Respect).await?;
    bucket::delete(aws, aws.region(), &name).await
}
