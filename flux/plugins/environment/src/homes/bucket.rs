//! A bucket in an environment's home.

use serde::{Deserialize, Serialize};
use sha2::{Digest as _, Sha256};

use crate::settings::{Region, Settings};

/// Of S3, Spaces and Cloud Storage.
pub(crate) const MAX_BUCKET_NAME: usize = 63;

/// A bucket in the environment's home.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize, Serialize)]
pub struct Bucket {
    /// Its name.
    pub name: String,
    /// The home's region.
    pub region: String,
    /// The host that serves the S3 API for it.
    pub host: String,
}

impl Bucket {
    /// Returns the URL that FoundationDB uses for a backup in the bucket.
    pub fn backup_url(&self, backup: &str) -> String {
        let Self { name, region, host } = self;
        format!("blobstore://@{host}/{backup}?bucket={name}&region={region}&secure_connection=1")
    }
}

/// Returns whether a region gets a bucket for the hourly snapshots of etcd.
pub(crate) fn has_snapshot_bucket(settings: &Settings, region: &Region) -> bool {
    settings.profile.is_full() && !region.drill && settings.etcd_snapshots.is_none()
}

/// Returns the bucket for the backups of an app's PostgreSQL in a region, if it has one there.
pub(crate) fn app_bucket(
    environment: &str,
    settings: &Settings,
    region: &Region,
    app: &str,
) -> Option<Bucket> {
    let entry = settings.apps.get(app)?;
    let home = settings
        .home()
        .filter(|_| entry.postgres && entry.runs_in(region))?
        .api();
    let place = home.app_backup_region(region)?;
    Some(Bucket {
        name: home.bucket_name(environment, settings, region, &format!("pg-{app}"))?,
        region: place.to_owned(),
        host: home.bucket_host(place),
    })
}

/// Returns the bucket for the backups of an app's volumes in a region, if it has one there.
pub(crate) fn volume_bucket(
    environment: &str,
    settings: &Settings,
    region: &Region,
    app: &str,
) -> Option<Bucket> {
    let entry = settings.apps.get(app)?;
    let is_permanent = settings.profile.is_full() && !region.drill;
    let home = settings
        .home()
        .filter(|_| is_permanent && entry.may_have_volumes() && entry.runs_in(region))?
        .api();
    let place = home.app_backup_region(region)?;
    let mut name = home.bucket_name(environment, settings, region, &format!("pv-{app}"))?;
    // An existing app cannot get a shorter name without losing its volumes.
    if name.len() > MAX_BUCKET_NAME {
        name = format!("{name:.54}-{:.8}", hex::encode(Sha256::digest(&name)));
    }
    Some(Bucket {
        name,
        region: place.to_owned(),
        host: home.bucket_host(place),
    })
}
