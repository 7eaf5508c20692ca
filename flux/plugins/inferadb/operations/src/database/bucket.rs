//! Which bucket has the backups of a region.

use inferadb_terminal::error::{Error, Result};

use crate::inventory::{Cluster, Fleet};

/// A bucket with backups, as one cluster reaches it.
pub(crate) struct Bucket {
    pub(crate) name: String,
    /// Whether that cluster writes to it.
    pub(crate) is_own: bool,
    /// `blobstore://@HOST`
    endpoint: String,
    /// The parameters of the URL, except the bucket.
    parameters: Vec<String>,
}

impl Bucket {
    /// Returns the bucket that `--from` names: a region, `s3://BUCKET`, or else the reader's own.
    pub(crate) fn select(fleet: &Fleet, reader: &Cluster, from: Option<&str>) -> Result<Self> {
        let from = from.unwrap_or(&reader.region);
        let Some(name) = from.strip_prefix("s3://") else {
            return Self::of(fleet.region(&reader.environment, from)?, reader);
        };
        let name = name.trim_end_matches('/');
        let is_valid = |letter: char| letter.is_ascii_alphanumeric() || letter == '-';
        if name.is_empty() || !name.chars().all(is_valid) {
            return Err(Error::new(format!("`{from}` is not a bucket"))
                .next("Pass `s3://BUCKET`, without a path."));
        }
        let owner = fleet
            .environment(&reader.environment)?
            .into_iter()
            .filter(|cluster| cluster.home.is_some_and(|home| !home.facts().has_replicas))
            .find(|cluster| cluster.setting("FDB_BACKUP_BUCKET") == Some(name));
        Self::named(name, owner.unwrap_or(reader), reader)
    }

    /// Returns the bucket with the backups of `origin`. For another region, it is the replica, if
    /// the home has replicas.
    pub(crate) fn of(origin: &Cluster, reader: &Cluster) -> Result<Self> {
        let name = origin
            .setting("FDB_BACKUP_BUCKET")
            .ok_or_else(|| no_backups(origin))?;
        if origin.name != reader.name && origin.home.is_some_and(|it| it.facts().has_replicas) {
            let replica = origin.setting("FDB_BACKUP_REPLICA").ok_or_else(|| {
                Error::new(format!("the backups of {} have no replica", origin.name))
                    .next("Other regions can only read a replica. Set `backup.replicate`.")
            })?;
            Self::named(replica, reader, reader)
        } else {
            Self::named(name, origin, reader)
        }
    }

    /// Returns a bucket at the same endpoint as the backups of `neighbor`.
    fn named(name: &str, neighbor: &Cluster, reader: &Cluster) -> Result<Self> {
        let (endpoint, query) = neighbor
            .setting("FDB_BACKUP_URL")
            .and_then(|url| url.split_once('?'))
            .and_then(|(path, query)| Some((path.rsplit_once('/')?.0, query)))
            .ok_or_else(|| no_backups(neighbor))?;
        Ok(Self {
            name: name.to_owned(),
            is_own: reader.setting("FDB_BACKUP_BUCKET") == Some(name),
            endpoint: endpoint.to_owned(),
            parameters: query
                .split('&')
                .filter(|parameter| !parameter.starts_with("bucket="))
                .map(str::to_owned)
                .collect(),
        })
    }

    pub(crate) fn url(&self, backup: &str) -> String {
        format!(
            "{}/{backup}?bucket={}&{}",
            self.endpoint,
            self.name,
            self.parameters.join("&")
        )
    }
}

fn no_backups(cluster: &Cluster) -> Error {
    Error::new(format!("{} has no backups", cluster.name))
        .next("Only staging and production back up their database.")
}
