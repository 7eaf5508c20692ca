//! The buckets of a region. Their names follow from the environment's file, so Terraform, Flux and
//! the plugin know them before they exist.

use crate::environment::Environment;
use crate::homes::{Bucket, app_bucket, has_snapshot_bucket, volume_bucket};
use crate::settings::Region;

/// How many days a bucket keeps the hourly snapshots of etcd.
pub const SNAPSHOT_DAYS: u32 = 7;

impl Environment {
    /// Returns the home's region with a region's state and telemetry. Docker has none.
    pub fn home_region<'a>(&self, region: &'a Region) -> Option<&'a str> {
        self.settings().home_region(region)
    }

    /// Returns the start of the names of the buckets for states. The home's region follows.
    pub fn state_bucket_prefix(&self) -> Option<String> {
        let label = self.home()?.api().account_label(self.settings())?;
        Some(format!("inferadb-states-{}-{label}-", self.name()))
    }

    /// Returns the bucket for a region's backups. The names of the others are derived from its
    /// name, so an environment without InferaDB has one too, which is never created.
    pub fn backup_bucket(&self, region: &Region) -> Option<Bucket> {
        let place = self.home()?.api().backup_region(region)?;
        self.bucket(region, "fdb-backup", place)
    }

    /// Returns the name of the second bucket with a region's backups, if there is one.
    pub fn backup_replica(&self, region: &Region) -> Option<String> {
        let home = self.home()?.api();
        home.backup_replica(self.name(), self.settings(), region)
    }

    /// Returns the buckets for the backups of PostgreSQL in a region, each with its app.
    pub fn app_buckets<'a>(
        &'a self,
        region: &'a Region,
    ) -> impl Iterator<Item = (&'a str, Bucket)> {
        let apps = self.settings().apps.keys();
        apps.filter_map(|app| Some((app.as_str(), self.app_bucket(region, app)?)))
    }

    pub(crate) fn app_bucket(&self, region: &Region, app: &str) -> Option<Bucket> {
        app_bucket(self.name(), self.settings(), region, app)
    }

    /// Returns the buckets for the backups of volumes in a region, each with its app.
    pub fn volume_buckets<'a>(
        &'a self,
        region: &'a Region,
    ) -> impl Iterator<Item = (&'a str, Bucket)> {
        let apps = self.settings().apps.keys();
        apps.filter_map(|app| Some((app.as_str(), self.volume_bucket(region, app)?)))
    }

    pub(crate) fn volume_bucket(&self, region: &Region, app: &str) -> Option<Bucket> {
        volume_bucket(self.name(), self.settings(), region, app)
    }

    /// Returns the buckets to which the apps of a region write their backups.
    pub fn buckets_of_apps(&self, region: &Region) -> Vec<Bucket> {
        let all = self.app_buckets(region).chain(self.volume_buckets(region));
        all.map(|(_, bucket)| bucket).collect()
    }

    /// Returns the bucket with a copy of each of [`Self::copied_buckets`], if the home needs one.
    pub fn copies_bucket(&self, region: &Region) -> Option<Bucket> {
        let home = self.home().filter(|home| !home.facts().protects_versions)?;
        self.bucket(region, "copies", home.api().app_backup_region(region)?)
    }

    /// Returns all buckets to which the pods of a region write backups.
    pub fn copied_buckets(&self, region: &Region) -> Vec<Bucket> {
        let database = self.backup_bucket(region).filter(|_| self.has_backups());
        let platform = self.snapshot_bucket(region).into_iter().chain(database);
        platform.chain(self.buckets_of_apps(region)).collect()
    }

    /// Returns the bucket of a program in `Component::WITH_BUCKETS`, also if the file does not list it.
    pub fn telemetry_bucket(&self, region: &Region, program: &str) -> Option<Bucket> {
        self.bucket(region, program, self.home_region(region)?)
    }

    /// Returns the bucket for the hourly snapshots of etcd, unless the user brings one.
    pub fn snapshot_bucket(&self, region: &Region) -> Option<Bucket> {
        let bucket = self.bucket(
            region,
            "etcd",
            self.home()?.api().app_backup_region(region)?,
        );
        bucket.filter(|_| has_snapshot_bucket(self.settings(), region))
    }

    fn bucket(&self, region: &Region, suffix: &str, place: &str) -> Option<Bucket> {
        let home = self.home()?.api();
        let name = home.bucket_name(self.name(), self.settings(), region, suffix)?;
        let host = home.bucket_host(place);
        self.profile().is_full().then(|| Bucket {
            name,
            region: place.to_owned(),
            host,
        })
    }
}
