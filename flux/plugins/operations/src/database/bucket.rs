//! Which bucket has the backups of a region.

use inferadb_terminal::PAGES;
use inferadb_terminal::error::{Error, Result};

use crate::clients::inventory::{Cluster, Fleet};

/// A bucket with backups, as one cluster reaches it.
pub(crate) struct Bucket {
    /// Whether that cluster writes to it.
    pub(crate) is_own: bool,
    location: inferadb_environment::Bucket,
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
            .find(|cluster| writes_to(cluster, name));
        Self::named(name, owner.unwrap_or(reader), reader)
    }

    /// Returns the bucket with the backups of `origin`. For another region, it is the replica, if
    /// the home has replicas.
    pub(crate) fn of(origin: &Cluster, reader: &Cluster) -> Result<Self> {
        let own = origin.backup_bucket().ok_or_else(|| no_backups(origin))?;
        if origin.name != reader.name && origin.home.is_some_and(|it| it.facts().has_replicas) {
            let database = origin.database.as_ref();
            let replica = database.and_then(|it| it.backup_replica.as_deref());
            let replica = replica.ok_or_else(|| {
                Error::new(format!("the backups of {} have no replica", origin.name))
                    .next("Other regions can only read a replica. Set `backup.replicate`.")
            })?;
            Self::named(replica, reader, reader)
        } else {
            Self::named(&own.name, origin, reader)
        }
    }

    /// Returns a bucket at the same endpoint as the backups of `neighbor`.
    fn named(name: &str, neighbor: &Cluster, reader: &Cluster) -> Result<Self> {
        let beside = neighbor.backup_bucket();
        let mut location = beside.ok_or_else(|| no_backups(neighbor))?.clone();
        name.clone_into(&mut location.name);
        Ok(Self {
            is_own: writes_to(reader, name),
            location,
        })
    }

    pub(crate) fn name(&self) -> &str {
        &self.location.name
    }

    pub(crate) fn url(&self, backup: &str) -> String {
        self.location.backup_url(backup)
    }
}

fn writes_to(cluster: &Cluster, bucket: &str) -> bool {
    cluster.backup_bucket().is_some_and(|it| it.name == bucket)
}

fn no_backups(cluster: &Cluster) -> Error {
    if !cluster.has_database() {
        return Error::new(format!("{} does not run FoundationDB", cluster.name)).next(format!(
            "`flux inferadb status` shows the backups of PostgreSQL. To take or restore one, follow \
             {PAGES}/docs/runbooks/postgres.md."
        ));
    }
    Error::new(format!("{} has no backups", cluster.name))
        .next("Only staging and production back up their database.")
}
