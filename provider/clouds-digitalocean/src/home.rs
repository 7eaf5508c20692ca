//! The buckets, Spaces keys and DNS zone of an environment whose home is DigitalOcean.

use std::net::Ipv4Addr;

use clouds::{
    Bucket as _, BucketKey, BucketSpec, Error, Grants, HomeApi, ResourceKind, Result, Scope,
};
use clouds_macros::async_trait;
use http::Method;
use percent_encoding::{NON_ALPHANUMERIC, utf8_percent_encode};
use s3_client::{Retention, if_exists};
use serde::Deserialize;
use serde_json::json;
use zeroize::Zeroizing;

use crate::anchors;
use crate::api::CACHED;
use crate::client::DigitalOcean;
use crate::load_balancer::Balancer;
use crate::region::dns::{path, records_named};
use crate::{secret_store, states};

const KEYS: &str = "/v2/spaces/keys";
/// The lowest TTL that DigitalOcean allows. After a failover, clients use the old address for this
/// long.
const TTL_SECONDS: u32 = 30;

#[derive(Deserialize)]
struct Key {
    #[serde(rename = "access_key")]
    id: String,
    #[serde(default)]
    name: String,
    #[serde(default)]
    grants: Vec<Grant>,
}

#[derive(Deserialize)]
struct Grant {
    bucket: String,
    permission: String,
}

#[derive(Deserialize)]
struct NewKey {
    access_key: String,
    secret_key: String,
}

fn retention(spec: &BucketSpec) -> Retention {
    Retention {
        // Old versions always expire, because someone may have enabled versioning, which cannot be
        // disabled.
        noncurrent: Some(1),
        incomplete: Some(spec.abort_incomplete_days),
        current: spec.retention_days,
    }
}

#[async_trait]
impl HomeApi for DigitalOcean {
    async fn buckets(&self) -> Result<Vec<String>> {
        self.spaces.own_buckets().await
    }

    async fn bucket_drift(&self, spec: &BucketSpec) -> Result<Option<Vec<String>>> {
        let bucket = self.spaces.bucket(&spec.name);
        if !bucket.is_own().await? {
            return Ok(None);
        }
        let mut drift = bucket.access_drift().await?;
        let (actual, has_foreign_rule) = bucket.retention().await?;
        if has_foreign_rule || actual != retention(spec) {
            drift.push("its lifecycle rules differ".to_owned());
        }
        Ok(Some(drift))
    }

    async fn apply_bucket(&self, spec: &BucketSpec) -> Result<()> {
        let bucket = self.spaces.bucket(&spec.name);
        bucket.ensure().await?;
        bucket.make_private().await?;
        bucket.set_retention(retention(spec)).await
    }

    async fn delete_bucket(&self, name: &str) -> Result<()> {
        let bucket = self.spaces.bucket(name);
        if !bucket.is_own().await? {
            return Ok(());
        }
        bucket.empty().await?;
        bucket.abort_uploads("").await?;
        bucket.delete_bucket().await
    }

    async fn lock_problem(&self, bucket: &str) -> Result<Option<String>> {
        states::lock_problem(&self.spaces.bucket(bucket)).await
    }

    async fn copy_state(&self, bucket: &str, key: &str) -> Result<()> {
        states::copy(&self.spaces.bucket(bucket), key).await
    }

    async fn keep_secret(
        &self,
        environment: &str,
        name: &str,
        value: &str,
    ) -> Result<Option<Zeroizing<String>>> {
        secret_store::keep(self, environment, name, value).await
    }

    async fn bucket_keys(&self) -> Result<Vec<BucketKey>> {
        let keys: Vec<Key> = self.api.pages("spaces_key:read", KEYS, "", "keys").await?;
        let convert = |Key { id, name, grants }| BucketKey {
            id,
            name,
            grants: grants
                .into_iter()
                .map(|grant| (grant.bucket, grant.permission))
                .collect(),
        };
        Ok(keys.into_iter().map(convert).collect())
    }

    async fn create_bucket_key(
        &self,
        name: &str,
        grants: &Grants,
    ) -> Result<(String, Zeroizing<String>)> {
        const OPERATION: &str = "spaces_key:create_credentials";
        let grants: Vec<_> = grants
            .iter()
            .map(|(bucket, permission)| json!({ "bucket": bucket, "permission": permission }))
            .collect();
        let body = json!({ "name": name, "grants": grants });
        // A retry can leave a key whose secret nobody has. The caller revokes those by their name.
        let response = self
            .api
            .change(OPERATION, Method::POST, KEYS, Some(&body))
            .await?;
        let key: NewKey = crate::api::parse(OPERATION, &response, "key")?;
        Ok((key.access_key, Zeroizing::new(key.secret_key)))
    }

    async fn delete_bucket_key(&self, id: &str) -> Result<()> {
        let path = format!("{KEYS}/{}", utf8_percent_encode(id, NON_ALPHANUMERIC));
        let deleted = self
            .api
            .change("spaces_key:delete", Method::DELETE, &path, None);
        if_exists(deleted.await)?;
        Ok(())
    }

    async fn create_zone(&self, zone: &str) -> Result<()> {
        let body = json!({ "name": zone });
        let created = self
            .api
            .change("domain:create", Method::POST, "/v2/domains", Some(&body));
        match created.await {
            // The answer is the same for a domain of this team and for one of another.
            Err(failure) if failure.status == Some(422) => records_named(&self.api, zone, "@")
                .await?
                .map(drop)
                .ok_or_else(|| Error::Failed {
                    operation: "domain:create",
                    object: format!("DNS zone `{zone}`"),
                    message: format!(
                        "{}. Another team may have it. Choose another `domain`",
                        failure.message
                    ),
                }),
            created => Ok(created.map(drop)?),
        }
    }

    async fn record_values(&self, zone: &str, name: &str) -> Result<Vec<String>> {
        let records = records_named(&self.api, zone, name).await?;
        let records = records.into_iter().flatten();
        Ok(records
            .filter(|record| ["A", "CNAME"].contains(&record.r#type.as_str()))
            .map(|record| record.data)
            .collect())
    }

    async fn ingress_address(&self, scope: &Scope) -> Result<Option<String>> {
        let regions = anchors::list(self, ResourceKind::Region, CACHED).await?;
        let Some(region) = regions.iter().find(|region| region.scope == *scope) else {
            return Ok(None);
        };
        let ingress = Balancer::ingress(&region.vpc)
            .find(&self.api, CACHED)
            .await?;
        Ok(ingress.map(|it| it.ip).filter(|ip| !ip.is_empty()))
    }

    async fn set_record(&self, zone: &str, name: &str, address: Option<Ipv4Addr>) -> Result<()> {
        let existing = async || -> Result<Vec<String>> {
            let records = records_named(&self.api, zone, name).await?;
            let records = records.into_iter().flatten();
            Ok(records
                .filter(|record| record.r#type == "A")
                .map(|record| format!("{}/{}", path(zone), record.id))
                .collect())
        };
        if let Some(address) = address {
            // The record is changed in place. If it were deleted first, resolvers would cache for a
            // long time that the name does not exist.
            let (operation, method, path) = match existing().await?.into_iter().next() {
                Some(record) => ("domain:update", Method::PATCH, record),
                None => ("domain:create", Method::POST, path(zone)),
            };
            let address = address.to_string();
            let body = json!({ "type": "A", "name": name, "data": address, "ttl": TTL_SECONDS });
            self.api
                .change(operation, method, &path, Some(&body))
                .await?;
        }
        // A second record would get half of the traffic.
        let kept = usize::from(address.is_some());
        for record in existing().await?.iter().skip(kept) {
            let deleted = self
                .api
                .change("domain:delete", Method::DELETE, record, None);
            if_exists(deleted.await)?;
        }
        Ok(())
    }
}
