//! The buckets, keys and records that follow from an environment's file.

use std::collections::BTreeSet;

use clouds::{BucketSpec, Grants};
use inferadb_environment::settings::RetentionDays;
use inferadb_environment::terraform::region_backend;
use inferadb_environment::{Environment, Home, Region, SNAPSHOT_DAYS};
use inferadb_terminal::error::Result;
use serde_json::{Value as Json, json};

use crate::clients::inventory::Cluster;
use crate::clients::provider::{HomeRegion, NewKey, Provider};
use crate::deployment::Deployment;
use crate::deployment::dns_record::DnsRecord;
use crate::secrets::secret_store::Properties;

/// The same as the default of the modules for AWS.
const INCOMPLETE_UPLOAD_DAYS: u32 = 7;
/// How many days a bucket keeps telemetry beyond the retention of the program that writes it.
const MARGIN_DAYS: u32 = 14;

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Content {
    States,
    Telemetry,
    Snapshots,
}

#[derive(Clone)]
pub(super) struct Bucket {
    pub(super) content: Content,
    /// The region of Spaces.
    pub(super) place: String,
    pub(super) spec: BucketSpec,
}

/// A Spaces key, which can write to one bucket.
pub(crate) struct Key {
    /// Its name in the team.
    pub(crate) name: String,
    /// Its key in the secret store.
    pub(crate) store_key: String,
    pub(crate) grants: Grants,
    /// The hosts for which FoundationDB uses the key. Other programs get the key as two properties.
    hosts: BTreeSet<String>,
}

impl Bucket {
    pub(super) fn cloud<'a>(&self, provider: &'a Provider) -> HomeRegion<'a> {
        HomeRegion::new(provider, Home::DigitalOcean, &self.place)
    }
}

impl Key {
    pub(crate) fn properties(&self, new: &NewKey) -> Properties {
        if self.hosts.is_empty() {
            return Properties::from([
                ("id".to_owned(), new.id.clone().into()),
                ("secret".to_owned(), new.secret.clone()),
            ]);
        }
        let account = json!({ "api_key": new.id, "secret": new.secret.expose() });
        let accounts = self
            .hosts
            .iter()
            .map(|it| (format!("@{it}"), account.clone()));
        let file = json!({ "accounts": accounts.collect::<Json>() });
        Properties::from([("credentials".to_owned(), file.to_string().into())])
    }
}

/// Returns the API for keys and DNS, which belong to no region.
pub(crate) fn team<'a>(provider: &'a Provider, environment: &Environment) -> HomeRegion<'a> {
    let region = environment.regions().first().map(|it| it.region.as_str());
    HomeRegion::new(provider, Home::DigitalOcean, region.unwrap_or_default())
}

pub(super) fn buckets(environment: &Environment, region: &Region) -> Vec<Bucket> {
    let settings = environment.settings();
    let bucket = |content, name, place| Bucket {
        content,
        place,
        spec: BucketSpec {
            name,
            retention_days: None,
            abort_incomplete_days: INCOMPLETE_UPLOAD_DAYS,
        },
    };
    let mut buckets = Vec::new();
    if let Some(backend) = region_backend(environment, region) {
        buckets.push(bucket(Content::States, backend.bucket, backend.region));
    }
    let days = settings.observability_retention_days.iter();
    for (program, days) in days.flat_map(RetentionDays::by_program) {
        if let Some(it) = environment.telemetry_bucket(region, program) {
            let mut telemetry = bucket(Content::Telemetry, it.name, it.region);
            telemetry.spec.retention_days = Some(days.saturating_add(MARGIN_DAYS));
            buckets.push(telemetry);
        }
    }
    if let Some(it) = environment.snapshot_bucket(region) {
        let mut snapshots = bucket(Content::Snapshots, it.name, it.region);
        snapshots.spec.retention_days = Some(SNAPSHOT_DAYS);
        buckets.push(snapshots);
    }
    buckets
}

/// Each key has the name of the bucket that it writes to. A key can only name a backup store that
/// `exists`, and those come with their regions.
pub(super) fn keys(
    environment: &Environment,
    region: &Region,
    exists: &dyn Fn(&str) -> bool,
) -> Vec<Key> {
    let key = |user: &str, bucket: String| Key {
        name: bucket.clone(),
        store_key: format!("bucket-{}-{user}", region.name),
        grants: Grants::from([(bucket, "readwrite".to_owned())]),
        hosts: BTreeSet::new(),
    };
    let days = environment.settings().observability_retention_days.iter();
    let telemetry = days
        .flat_map(RetentionDays::by_program)
        .filter_map(|(program, _)| {
            Some(key(
                program,
                environment.telemetry_bucket(region, program)?.name,
            ))
        });
    let mut keys: Vec<Key> = telemetry.collect();
    let snapshots = environment.snapshot_bucket(region);
    keys.extend(snapshots.map(|bucket| key("etcd", bucket.name)));
    let postgres = environment.app_buckets(region).map(|entry| ("pg", entry));
    let volumes = environment
        .volume_buckets(region)
        .map(|entry| ("pv", entry));
    for (kind, (app, bucket)) in postgres.chain(volumes) {
        if exists(&bucket.name) {
            keys.push(key(&format!("{kind}-{app}"), bucket.name));
        }
    }
    let copies = environment.copies_bucket(region);
    if let Some(copies) = copies.filter(|bucket| exists(&bucket.name)) {
        let mut copier = key("copies", copies.name);
        let sources = environment.copied_buckets(region).into_iter();
        let sources = sources.filter(|bucket| exists(&bucket.name));
        let grants = sources.map(|bucket| (bucket.name, "read".to_owned()));
        copier.grants.extend(grants);
        keys.push(copier);
    }
    let store_of = |region| {
        environment
            .backup_bucket(region)
            .filter(|it| exists(&it.name))
    };
    if let Some(own) = store_of(region).filter(|_| environment.has_backups()) {
        let mut backup = key("backup", own.name);
        // A region restores from the others' buckets when they are lost.
        for bucket in environment.regions().iter().filter_map(store_of) {
            let grant = backup.grants.entry(bucket.name);
            grant.or_insert_with(|| "read".to_owned());
            backup.hosts.insert(bucket.host);
        }
        keys.push(backup);
    }
    keys
}

/// Returns the records of the names that a cluster should serve. InferaDB's has its deployed name,
/// because a new one must wait until the gateways serve it.
pub(super) fn records_of<'a>(
    deployment: &'a Deployment,
    cluster: &'a Cluster,
) -> Result<Vec<DnsRecord<'a>>> {
    let apps = deployment
        .settings()
        .app_records(deployment.region(cluster)?);
    let apps = apps.filter_map(|(name, _)| DnsRecord::in_zone(cluster, deployment.domain()?, name));
    Ok(DnsRecord::of_inferadb(cluster)
        .into_iter()
        .chain(apps)
        .collect())
}

/// Returns all records, each with the cluster to which it should point. That is the active one,
/// unless only other regions have the app.
pub(super) fn records(deployment: &Deployment) -> Result<Vec<DnsRecord<'_>>> {
    let mut records = records_of(deployment, deployment.fleet.active(deployment.name())?)?;
    for cluster in deployment.clusters()? {
        let mut own = records_of(deployment, cluster)?;
        own.retain(|it| {
            cluster
                .inferadb
                .as_ref()
                .is_none_or(|services| services.dns_record != it.name())
        });
        own.retain(|it| records.iter().all(|other| other.name() != it.name()));
        records.extend(own);
    }
    Ok(records)
}
