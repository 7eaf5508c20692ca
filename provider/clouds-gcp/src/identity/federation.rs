//! Workload identity federation: a pool whose provider has the public keys of the cluster, so that
//! nothing must be published.
//!
//! Google keeps a deleted pool for 30 days, and blocks its ID. A new cluster with the same name
//! restores it. Its provider was disabled before the deletion, so the old keys get no new tokens.

use clouds::ResourceKind::Cluster;
use clouds::{
    AnchorResource, ClusterRef, Error, Result, TokenIssuer, TokenIssuerApi, TokenIssuerSpec,
};
use clouds_macros::async_trait;
use http::Method;
use serde_json::{Value, json};

use crate::anchors::{self, Anchor};
use crate::client::Gcp;
use crate::compute::{CACHED, drift};
use crate::failure::{EXISTS, has_code, if_exists, poll};
use crate::rest::{Request, items, text};

/// The default issuer. Google never connects to it, and only compares it with the issuer in tokens.
const DEFAULT_ISSUER: &str = "https://kubernetes.default.svc.cluster.local";

/// A pool or a provider.
struct Object<'a> {
    cloud: &'a Gcp,
    collection: String,
    id: &'a str,
    id_parameter: &'static str,
    /// The permissions to get, create, update and undelete it.
    permissions: [&'static str; 4],
}

fn pool<'a>(cloud: &'a Gcp, cluster: &'a Anchor) -> Object<'a> {
    Object {
        cloud,
        collection: format!(
            "projects/{}/locations/global/workloadIdentityPools",
            cloud.project()
        ),
        id: &cluster.data.id,
        id_parameter: "workloadIdentityPoolId",
        permissions: [
            "iam.workloadIdentityPools.get",
            "iam.workloadIdentityPools.create",
            "iam.workloadIdentityPools.update",
            "iam.workloadIdentityPools.undelete",
        ],
    }
}

fn provider<'a>(cloud: &'a Gcp, cluster: &'a Anchor) -> Object<'a> {
    Object {
        cloud,
        collection: format!("{}/providers", pool(cloud, cluster).path()),
        id: "kubernetes",
        id_parameter: "workloadIdentityPoolProviderId",
        permissions: [
            "iam.workloadIdentityPoolProviders.get",
            "iam.workloadIdentityPoolProviders.create",
            "iam.workloadIdentityPoolProviders.update",
            "iam.workloadIdentityPoolProviders.undelete",
        ],
    }
}

fn provider_settings(cluster: &Anchor, keys: &str) -> Value {
    json!({
        "description": cluster.owner(),
        "disabled": false,
        "attributeMapping": { "google.subject": "assertion.sub" },
        "oidc": { "issuerUri": cluster.data.issuer, "jwksJson": keys },
    })
}

/// Returns the settings that decide whose tokens an object accepts. The keys are parsed, because
/// Google can reformat them.
fn trust(object: &Value) -> Value {
    let oidc = &object["oidc"];
    let keys: Value = serde_json::from_str(&text(&oidc["jwksJson"])).unwrap_or_default();
    json!([
        object["disabled"] == true,
        object["attributeMapping"],
        text(&object["attributeCondition"]),
        oidc["issuerUri"],
        items(&oidc["allowedAudiences"]),
        keys
    ])
}

fn is_deleted(object: &Value) -> bool {
    object["state"] == "DELETED"
}

impl Object<'_> {
    fn path(&self) -> String {
        format!("{}/{}", self.collection, self.id)
    }

    async fn read(&self) -> Result<Option<Value>> {
        if_exists(
            self.cloud
                .iam
                .request(self.permissions[0], Method::GET, &self.path())
                .send()
                .await,
        )
    }

    async fn active(&self) -> Result<Option<Value>> {
        Ok(self.read().await?.filter(|object| !is_deleted(object)))
    }

    /// Sends a change, and waits for its operation.
    async fn change(&self, request: Request<'_>, before: Option<&Value>) -> Result<()> {
        let call = request.operation;
        let object = format!("`{}`", self.path());
        let mut poll = poll();
        let sent = request.send().await;
        // A change fails if it is repeated after a lost response. If the object has changed, the
        // first attempt has succeeded.
        if has_code(&sent, EXISTS) || (sent.is_err() && self.read().await?.as_ref() != before) {
            return Ok(());
        }
        let mut operation = sent?;
        while operation["done"] != true {
            poll.pause_or_timeout(&object, "changed").await?;
            operation = self
                .cloud
                .iam
                .request(self.permissions[0], Method::GET, &text(&operation["name"]))
                .send()
                .await?;
        }
        operation.get("error").map_or(Ok(()), |error| {
            Err(Error::Failed {
                operation: call,
                object,
                message: text(&error["message"]),
            })
        })
    }

    /// Creates, restores and updates the object until it has the desired `fields`.
    async fn apply(&self, desired: &Value, fields: &str) -> Result<()> {
        let iam = &self.cloud.iam;
        let path = self.path();
        let [_, create, update, undelete] = self.permissions;
        let object = format!("`{path}`");
        let mut poll = poll();
        loop {
            let current = self.read().await?;
            let request = match &current {
                None => iam
                    .request(create, Method::POST, &self.collection)
                    .query(self.id_parameter, self.id)
                    .json(desired),
                Some(current) if current["description"] != desired["description"] => {
                    return Err(Error::NotOwned {
                        object,
                        message: "choose another `name` for the cluster".to_owned(),
                    });
                }
                Some(current) if is_deleted(current) => iam
                    .request(undelete, Method::POST, &format!("{path}:undelete"))
                    .json(&json!({})),
                Some(current) if trust(current) == trust(desired) => return Ok(()),
                Some(_) => iam
                    .request(update, Method::PATCH, &path)
                    .query("updateMask", fields)
                    .json(desired),
            };
            self.change(request, current.as_ref()).await?;
            if self.read().await? == current {
                poll.pause_or_timeout(&object, "changed").await?;
            }
        }
    }
}

fn id_of(object: &Value) -> String {
    text(&object["name"]).rsplit('/').take(1).collect()
}

/// Returns the cluster's provider, and the IDs of the others in its pool. Roles are granted to
/// subjects of the pool, so any provider in it can issue the identity of any pod.
async fn providers(cloud: &Gcp, cluster: &Anchor) -> Result<(Option<Value>, Vec<String>)> {
    let own = provider(cloud, cluster);
    let request = cloud.iam.request(
        "iam.workloadIdentityPoolProviders.list",
        Method::GET,
        &own.collection,
    );
    let all = request.pages("workloadIdentityPoolProviders").await?;
    let foreign = all.iter().map(id_of).filter(|id| id != own.id).collect();
    Ok((all.into_iter().find(|one| id_of(one) == own.id), foreign))
}

async fn delete_foreign_providers(cloud: &Gcp, cluster: &Anchor) -> Result<()> {
    let (_, foreign) = providers(cloud, cluster).await?;
    for id in &foreign {
        let foreign = Object {
            id,
            ..provider(cloud, cluster)
        };
        let request = cloud.iam.request(
            "iam.workloadIdentityPoolProviders.delete",
            Method::DELETE,
            &foreign.path(),
        );
        foreign
            .change(request, foreign.read().await?.as_ref())
            .await?;
    }
    Ok(())
}

async fn issuer(cloud: &Gcp, cluster: &Anchor, url: &str) -> Result<TokenIssuer> {
    // Audiences and principals need the number of the project.
    let number = format!("projects/{}/", cloud.project_number().await?);
    let id = provider(cloud, cluster).path().replacen(
        &format!("projects/{}/", cloud.project()),
        &number,
        1,
    );
    Ok(TokenIssuer {
        url: url.to_owned(),
        provider_id: Some(id),
    })
}

pub(crate) async fn recorded(cloud: &Gcp, cluster: &Anchor) -> Result<Option<TokenIssuer>> {
    let Some(url) = &cluster.data.issuer else {
        return Ok(None);
    };
    issuer(cloud, cluster, url).await.map(Some)
}

pub(crate) async fn delete(cloud: &Gcp, cluster: &Anchor) -> Result<()> {
    if cluster.data.issuer.is_none() {
        return Ok(());
    }
    let pool = pool(cloud, cluster);
    let provider = provider(cloud, cluster);
    if let Some(current) = pool
        .active()
        .await?
        .filter(|pool| pool["description"] == cluster.owner())
    {
        if let Some(current) = provider.active().await? {
            let request =
                cloud
                    .iam
                    .request(provider.permissions[2], Method::PATCH, &provider.path());
            provider
                .change(
                    request
                        .query("updateMask", "disabled")
                        .json(&json!({ "disabled": true })),
                    Some(&current),
                )
                .await?;
        }
        pool.change(
            cloud.iam.request(
                "iam.workloadIdentityPools.delete",
                Method::DELETE,
                &pool.path(),
            ),
            Some(&current),
        )
        .await?;
    }
    cluster
        .update(cloud, &|anchor| anchor.data.issuer = None)
        .await
        .map(drop)
}

#[async_trait]
impl TokenIssuerApi for Gcp {
    async fn apply_token_issuer(
        &self,
        cluster: &ClusterRef,
        spec: &TokenIssuerSpec,
    ) -> Result<TokenIssuer> {
        let url = spec.url.as_deref().unwrap_or(DEFAULT_ISSUER);
        let cluster = anchors::require(self, Cluster, &cluster.anchor_id).await?;
        // Check the permission for this read now. Once the anchor has the issuer, the cluster could
        // not be deleted without it.
        pool(self, &cluster).read().await?;
        // First, so that a deletion finds what an interrupted apply has created.
        let cluster = &cluster
            .update(self, &|anchor| anchor.data.issuer = Some(url.to_owned()))
            .await?;
        pool(self, cluster)
            .apply(
                &json!({ "description": cluster.owner(), "disabled": false }),
                "disabled",
            )
            .await?;
        let fields = "disabled,attributeMapping,attributeCondition,\
                      oidc.allowed_audiences,oidc.issuer_uri,oidc.jwks_json";
        provider(self, cluster)
            .apply(&provider_settings(cluster, &spec.keys), fields)
            .await?;
        delete_foreign_providers(self, cluster).await?;
        issuer(self, cluster, url).await
    }

    async fn token_issuer_drift(
        &self,
        cluster: &AnchorResource,
        keys: Option<&str>,
    ) -> Result<Vec<String>> {
        let cluster = anchors::cached(self, Cluster, &cluster.id)
            .await?
            .filter(|cluster| cluster.data.issuer.is_some());
        let Some(cluster) = &cluster else {
            return Ok(Vec::new());
        };
        let request = self.iam.request(
            "iam.workloadIdentityPools.list",
            Method::GET,
            &pool(self, cluster).collection,
        );
        let pools = request
            .query("pageSize", "1000")
            .shared_pages("workloadIdentityPools", CACHED)
            .await?;
        let is_enabled = pools
            .iter()
            .find(|pool| id_of(pool) == cluster.data.id)
            .map(|pool| pool["disabled"] != true && pool["description"] == cluster.owner());
        if let Some(change) = drift("workload identity pool", &cluster.data.id, is_enabled) {
            return Ok(vec![change]);
        }
        let (own, foreign) = providers(self, cluster).await?;
        let is_intact = own.map(|current| {
            current["description"] == cluster.owner()
                && trust(&current)
                    == trust(&provider_settings(
                        cluster,
                        keys.unwrap_or(&text(&current["oidc"]["jwksJson"])),
                    ))
        });
        let own = drift(
            "the provider of workload identity pool",
            &cluster.data.id,
            is_intact,
        );
        let foreign = foreign
            .iter()
            .map(|id| format!("the workload identity pool has the foreign provider `{id}`"));
        Ok(foreign.chain(own).collect())
    }

    /// The workload identity pool has the keys, so the issuer needs no bucket.
    async fn allows_public_buckets(&self) -> Result<bool> {
        Ok(true)
    }
}
