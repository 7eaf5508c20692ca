//! A replica that another account owns. Credentials that could create it could also delete it, so
//! the provider only reads its lock.

use clouds::{Error, ReplicaSpec, Result};

use crate::backup::lock;
use crate::client::Aws;

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct ExternalReplica {
    pub(super) account_id: String,
    pub(super) region: String,
    pub(super) bucket: String,
}

impl ExternalReplica {
    pub(crate) fn of(spec: &ReplicaSpec) -> Option<Self> {
        Some(Self {
            account_id: spec.account_id.clone()?,
            region: spec.provider_region.clone(),
            bucket: spec.name.clone(),
        })
    }

    pub(super) fn from_tag(value: &str) -> Option<Self> {
        let mut parts = value.splitn(3, '/').map(str::to_owned);
        Some(Self {
            account_id: parts.next()?,
            region: parts.next()?,
            bucket: parts.next()?,
        })
    }

    pub(super) fn tag(&self) -> String {
        format!("{}/{}/{}", self.account_id, self.region, self.bucket)
    }

    /// Returns why the replica does not protect objects for this many days.
    pub(super) async fn problem(&self, aws: &Aws, days: u32) -> Result<Option<String>> {
        let client = aws.clients().s3.get(&self.region, &self.account_id).await;
        let problem = match lock::read_with(aws, &client, &self.bucket).await {
            Ok(Some(lock)) if lock.days >= days => return Ok(None),
            Ok(Some(lock)) => format!("locks objects for {} days instead of {days}", lock.days),
            Ok(None) => "does not exist, or does not lock objects".to_owned(),
            Err(Error::Denied { .. }) => format!(
                "does not belong to account `{}`, or denies access",
                self.account_id
            ),
            Err(error) => return Err(error),
        };
        Ok(Some(format!("the replica `{}` {problem}", self.bucket)))
    }

    /// Fails unless the replica protects objects for this many days.
    pub(crate) async fn check(&self, aws: &Aws, days: u32) -> Result<()> {
        let message = if aws.identity().await?.account == self.account_id {
            "`replica.account_id` is the bucket's own account. Remove it".to_owned()
        } else if let Some(problem) = self.problem(aws, days).await? {
            format!("{problem}. Apply the module `fdb-backup-replica` in its account")
        } else {
            return Ok(());
        };
        Err(Error::Failed {
            operation: "s3:PutReplicationConfiguration",
            object: format!("bucket `{}`", self.bucket),
            message,
        })
    }
}
