//! The requests about a home, for what no Terraform state has.

use std::net::Ipv4Addr;

use clouds::{BucketKey, BucketSpec, CloudRegion, Grants};
use inferadb_environment::Home;
use inferadb_terminal::error::Result;
use provider_requests::Request;
use provider_requests::home::{
    ApplyBucket, CompareBucket, CopyState, CreateKey, CreateZone, DeleteBucket, DeleteKey,
    GetIngress, GetRecord, ListBuckets, ListKeys, ProbeLocks, SetRecord,
};

use super::{NewKey, Provider, location};

/// One region of a home's cloud.
pub(crate) struct HomeRegion<'a> {
    provider: &'a Provider,
    location: CloudRegion,
}

impl<'a> HomeRegion<'a> {
    pub(crate) fn new(provider: &'a Provider, home: Home, region: &str) -> Self {
        Self {
            provider,
            location: location(home.cloud(), region),
        }
    }

    /// Returns the ways in which a bucket differs, or `None` if it does not exist.
    pub(crate) async fn compare_bucket(&self, spec: &BucketSpec) -> Result<Option<Vec<String>>> {
        let spec = spec.clone();
        self.ask(CompareBucket { spec }).await
    }

    pub(crate) async fn apply_bucket(&self, spec: &BucketSpec) -> Result<()> {
        let spec = spec.clone();
        self.ask(ApplyBucket { spec }).await
    }

    pub(crate) async fn delete_bucket(&self, name: &str) -> Result<()> {
        let name = name.to_owned();
        self.ask(DeleteBucket { name }).await
    }

    pub(crate) async fn buckets(&self) -> Result<Vec<String>> {
        self.ask(ListBuckets {}).await
    }

    pub(crate) async fn lock_problem(&self, bucket: &str) -> Result<Option<String>> {
        let bucket = bucket.to_owned();
        self.ask(ProbeLocks { bucket }).await
    }

    pub(crate) async fn copy_state(&self, bucket: &str, key: &str) -> Result<()> {
        let (bucket, key) = (bucket.to_owned(), key.to_owned());
        self.ask(CopyState { bucket, key }).await
    }

    pub(crate) async fn keys(&self) -> Result<Vec<BucketKey>> {
        self.ask(ListKeys {}).await
    }

    pub(crate) async fn create_key(&self, name: &str, grants: &Grants) -> Result<NewKey> {
        let request = CreateKey {
            name: name.to_owned(),
            grants: grants.clone(),
        };
        self.ask(request).await.map(NewKey::from)
    }

    pub(crate) async fn delete_key(&self, id: &str) -> Result<()> {
        let id = id.to_owned();
        self.ask(DeleteKey { id }).await
    }

    pub(crate) async fn create_zone(&self, zone: &str) -> Result<()> {
        let zone = zone.to_owned();
        self.ask(CreateZone { zone }).await
    }

    /// Returns the values of the A and CNAME records with a name.
    pub(crate) async fn record(&self, zone: &str, name: &str) -> Result<Vec<String>> {
        let request = GetRecord {
            zone: zone.to_owned(),
            name: name.to_owned(),
        };
        self.ask(request).await
    }

    /// Without an address, it deletes the record.
    pub(crate) async fn set_record(
        &self,
        zone: &str,
        name: &str,
        address: Option<Ipv4Addr>,
    ) -> Result<()> {
        let request = SetRecord {
            zone: zone.to_owned(),
            name: name.to_owned(),
            address,
        };
        self.ask(request).await
    }

    pub(crate) async fn ingress(
        &self,
        environment: &str,
        region: &str,
    ) -> Result<Option<Ipv4Addr>> {
        let request = GetIngress {
            environment: environment.to_owned(),
            region: region.to_owned(),
        };
        self.ask(request).await
    }

    async fn ask<R: Request<Target = CloudRegion>>(&self, request: R) -> Result<R::Answer> {
        self.provider.ask(self.location.clone(), request).await
    }
}
