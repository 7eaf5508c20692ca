//! The data source `inferadb_fdb_backup`.

use std::collections::BTreeMap;

use clouds::ResourceKind;
use tf_provider::{DataSource, Diagnostic, Diagnostics, Model, ReadContext, Value};

use super::import::{describe, missing};
use crate::diagnostics;
use crate::ids::{self, MemberId};
use crate::ownership;
use crate::provider_data::ProviderData;

/// An existing backup store for FoundationDB.
#[derive(Model, Clone, PartialEq)]
pub(crate) struct BackupData {
    /// ID of the backup store: `ENVIRONMENT/PROVIDER_TYPE/PROVIDER_REGION/REGION_NAME/NAME`, such
    /// as `production/aws/us-east-1/nyc1/inferadb-prod-fdb-backup`.
    #[attr(required, validate = ids::check_member)]
    id: Value<String>,
    /// Name of the bucket.
    #[attr(computed)]
    name: Value<String>,
    /// `id` of the region.
    #[attr(computed)]
    region_id: Value<String>,
    /// Environment that the backup store belongs to.
    #[attr(computed)]
    environment: Value<String>,
    /// ID of the cloud account.
    #[attr(computed)]
    account_id: Value<String>,
    /// `ready`, or `unfinished` if creation was interrupted.
    #[attr(computed)]
    status: Value<String>,
    /// Out-of-band changes.
    #[attr(computed)]
    drift: Value<Vec<Value<String>>>,
    /// Whether the provider refuses to destroy or replace the backup store.
    #[attr(computed)]
    deletion_protection: Value<bool>,
    /// Host name of the bucket's S3 endpoint.
    #[attr(computed)]
    host: Value<String>,
    /// Backup URL for FoundationDB, without credentials.
    #[attr(computed)]
    url: Value<String>,
    /// Days to keep replaced and deleted versions of objects.
    #[attr(computed)]
    noncurrent_days: Value<i64>,
    /// Days to keep incomplete uploads.
    #[attr(computed)]
    abort_incomplete_days: Value<i64>,
    /// Days after which objects move to an archive with instant access. Null if they do not.
    #[attr(computed)]
    archive_after_days: Value<i64>,
    /// Days after which objects are deleted. Null if they are not.
    #[attr(computed)]
    retention_days: Value<i64>,
    /// Region of the replica bucket. Null if there is none.
    #[attr(computed)]
    replica_region: Value<String>,
    /// Name of the replica bucket. Null if there is none.
    #[attr(computed)]
    replica_bucket: Value<String>,
    /// Former replica buckets that still exist, as `PROVIDER_REGION/BUCKET`.
    #[attr(computed)]
    former_replicas: Value<Vec<Value<String>>>,
    /// Tags of the bucket.
    #[attr(computed)]
    tags_all: Value<BTreeMap<String, Value<String>>>,
}

/// The `inferadb_fdb_backup` data source.
pub(crate) struct BackupDataSource;

impl DataSource for BackupDataSource {
    const NAME: &'static str = "fdb_backup";
    type ProviderData = ProviderData;
    type Model = BackupData;

    async fn read(
        &self,
        cx: &ReadContext<ProviderData>,
        config: BackupData,
    ) -> Result<BackupData, Diagnostics> {
        let id = MemberId::parse(config.id.require("id")?);
        let id = id.map_err(|error| Diagnostic::error("Invalid ID").detail(error.to_string()))?;
        cx.provider_data
            .check_environment(&id.to_string(), &id.region.environment, "`id`")?;
        let connection = cx.provider_data.connection(&id.region.cloud_region).await?;
        let failed = |error: clouds::Error| {
            diagnostics::read_error(&format!("Cannot read backup store `{id}`"), &error)
        };
        let missing = || missing(&id, &connection);
        let scope = id.region.scope();
        let anchor = ownership::find(&*connection.cloud, ResourceKind::Backup, &scope, &id.name)
            .await
            .map_err(failed)?;
        let anchor = anchor.ok_or_else(missing)?;
        let backup = describe(&cx.provider_data, &id, &connection, &anchor)
            .await
            .map_err(failed)?
            .ok_or_else(missing)?;
        Ok(BackupData {
            id: config.id,
            name: backup.name,
            region_id: backup.region_id,
            environment: backup.environment,
            account_id: backup.account_id,
            status: backup.status,
            drift: backup.drift,
            deletion_protection: backup.deletion_protection,
            host: backup.host,
            url: backup.url,
            noncurrent_days: backup.noncurrent_days,
            abort_incomplete_days: backup.abort_incomplete_days,
            archive_after_days: backup.archive_after_days,
            retention_days: backup.retention_days,
            replica_region: backup
                .replica
                .into_known()
                .map_or(Value::Null, |replica| replica.provider_region),
            replica_bucket: backup.replica_bucket,
            former_replicas: backup.former_replicas,
            tags_all: backup.tags_all,
        })
    }
}
