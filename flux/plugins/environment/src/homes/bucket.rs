//! A bucket in an environment's home.

use serde::{Deserialize, Serialize};

use crate::settings::{Region, Settings};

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
