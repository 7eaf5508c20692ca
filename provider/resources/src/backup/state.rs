//! Conversions between the model and the backup store in the cloud.

use clouds::{
    BackupSpec, BackupState, LockMode, OwnershipId, ProviderType, ReplicaSpec, ReplicaState,
};
use tf_provider::{Diagnostic, Value, path};

use super::model::{BackupModel, Replica};
use super::validators::{COMPLIANCE, GOVERNANCE};
use crate::cloud_blocks::{Setting, Settings};
use crate::ids::{IdError, MemberId, RegionId, bucket_location, cloud_region};
use crate::ownership::{READY, ReplacementKey};
use crate::tags;
use crate::values::{list_value, non_empty, string_map, unknown_at_apply};

/// Tag of a backup store with `cloud_region`. Its value is `region_id`, which an import cannot
/// derive from the ID of the backup store.
pub(super) const REGION_ID_TAG: &str = "inferadb.com/region-id";

pub(super) fn region_id(model: &BackupModel) -> Result<RegionId, Diagnostic> {
    let region = model.region_id.require("region_id")?;
    region.parse().map_err(|error: IdError| {
        Diagnostic::error("Invalid `region_id`")
            .detail(error.to_string())
            .at(path!("region_id"))
    })
}

/// Returns the ID of a backup store in the state or in a plan. It has the cloud region of the
/// bucket.
pub(super) fn member_id(model: &BackupModel) -> Result<MemberId, Diagnostic> {
    let mut region = region_id(model)?;
    if !model.cloud_region.is_null() {
        let text = model.cloud_region.require("cloud_region")?;
        let own = region.cloud_region.provider_type;
        region.cloud_region = cloud_region(text)
            .ok()
            .filter(|location| location.provider_type == own)
            .map_or_else(|| bucket_location(text), Ok)
            .map_err(|problem| {
                Diagnostic::error("Invalid `cloud_region`")
                    .detail(problem)
                    .at(path!("cloud_region"))
            })?;
    }
    Ok(MemberId {
        region,
        name: model.name.require("name")?.clone(),
    })
}

/// Returns the cloud of the bucket, or `None` if it is unknown.
pub(super) fn bucket_cloud(model: &BackupModel) -> Option<ProviderType> {
    member_id(model)
        .ok()
        .map(|id| id.region.cloud_region.provider_type)
}

/// Returns the planned backup store as the `clouds` crate expects it.
pub(super) fn spec(id: &MemberId, plan: &BackupModel) -> Result<BackupSpec, Diagnostic> {
    let required =
        |value: &Value<i64>, name: &str| days(value).ok_or_else(|| unknown_at_apply(name));
    let optional = |value: &Value<i64>, name: &str| match value {
        Value::Null => Ok(None),
        value => days(value).map(Some).ok_or_else(|| unknown_at_apply(name)),
    };
    Ok(BackupSpec {
        scope: id.region.scope(),
        name: id.name.clone(),
        noncurrent_days: required(&plan.noncurrent_days, "noncurrent_days")?,
        lock_mode: match &plan.lock_mode {
            Value::Unknown(_) => return Err(unknown_at_apply("lock_mode")),
            Value::Known(mode) if mode == COMPLIANCE => LockMode::Compliance,
            Value::Known(_) | Value::Null => LockMode::Governance,
        },
        abort_incomplete_days: required(&plan.abort_incomplete_days, "abort_incomplete_days")?,
        archive_after_days: optional(&plan.archive_after_days, "archive_after_days")?,
        retention_days: optional(&plan.retention_days, "retention_days")?,
        replica: replica_spec(id, &plan.replica)?,
        second_region: match &plan.second_region {
            Value::Unknown(_) => return Err(unknown_at_apply("second_region")),
            region => region.known().cloned(),
        },
        tags: string_map(&plan.tags_all).ok_or_else(|| unknown_at_apply("tags_all"))?,
    })
}

fn replica_spec(id: &MemberId, block: &Value<Replica>) -> Result<Option<ReplicaSpec>, Diagnostic> {
    let replica = match block {
        Value::Null => return Ok(None),
        Value::Unknown(_) => return Err(unknown_at_apply("replica")),
        Value::Known(replica) => replica,
    };
    let region = replica
        .provider_region
        .as_str()
        .ok_or_else(|| unknown_at_apply("replica"))?;
    let provider_region =
        id.region
            .cloud_region
            .descriptor()
            .region(region)
            .map_err(|problem| {
                Diagnostic::error("Invalid `replica.provider_region`")
                    .detail(problem)
                    .at(path!("replica", "provider_region"))
            })?;
    let name = replica
        .name
        .as_str()
        .ok_or_else(|| unknown_at_apply("replica"))?;
    let permissions_boundary = replica
        .aws
        .setting(Setting::PermissionsBoundary)
        .into_known();
    Ok(Some(ReplicaSpec {
        provider_region: provider_region.to_owned(),
        name: name.to_owned(),
        account_id: replica.account_id.known().cloned(),
        permissions_boundary,
    }))
}

fn days(value: &Value<i64>) -> Option<u32> {
    value.known().and_then(|days| u32::try_from(*days).ok())
}

/// Returns the default name of the replica bucket.
pub(super) fn replica_name(bucket: &str) -> String {
    format!("{bucket}-replica")
}

/// Returns the backup URL for FoundationDB. It has no key or secret, so FoundationDB reads them
/// from its blob credentials file.
pub(super) fn url(id: &MemberId, host: &str) -> Value<String> {
    if host.is_empty() {
        return Value::Null;
    }
    let RegionId {
        environment,
        cloud_region,
        name,
    } = &id.region;
    // Durable backup stores have TLS.
    let secure = u8::from(
        cloud_region
            .descriptor()
            .capabilities
            .durable_backups
            .is_supported(),
    );
    let bucket = &id.name;
    let region = (cloud_region.descriptor().bucket_region)(&cloud_region.provider_region);
    format!("blobstore://@{host}/{environment}-{name}?bucket={bucket}&region={region}&secure_connection={secure}").into()
}

/// Returns the state during and after an apply: the plan, with the values that come from the cloud.
pub(super) fn applied(
    id: &MemberId,
    plan: &BackupModel,
    existing: &BackupState,
    ownership_id: &OwnershipId,
    status: &str,
) -> BackupModel {
    BackupModel {
        ownership_id: ownership_id.0.as_str().into(),
        status: status.into(),
        drift: Value::Known(Vec::new()),
        bucket: existing.bucket.as_str().into(),
        host: non_empty(&existing.host),
        url: url(id, &existing.host),
        replica_bucket: existing
            .replica
            .as_ref()
            .map(|replica| replica.bucket.clone())
            .into(),
        replication_role: existing
            .replica
            .as_ref()
            .map_or(Value::Null, |replica| non_empty(&replica.role)),
        former_replicas: if plan.former_replicas.is_unknown() {
            list_value(&existing.former_replicas)
        } else {
            plan.former_replicas.clone()
        },
        ..plan.clone()
    }
}

/// Returns the state after a refresh: the previous state, updated from the cloud.
pub(super) fn refreshed(
    id: &MemberId,
    state: &BackupModel,
    existing: &BackupState,
    status: &str,
) -> BackupModel {
    let count = |days: Option<u32>| Value::from(days.map(i64::from));
    let durable = id
        .region
        .cloud_region
        .descriptor()
        .capabilities
        .durable_backups
        .is_supported();
    let drift = if status == READY && durable {
        let foreign = existing.drift.iter().map(String::as_str);
        drift(id, existing).into_iter().chain(foreign).collect()
    } else {
        Vec::new()
    };
    // Only durable backup stores have lifecycle rules. On other clouds, the numbers of days stay as
    // they are in the state.
    let stored =
        |days: Option<u32>, state: &Value<i64>| if durable { count(days) } else { state.clone() };
    BackupModel {
        status: status.into(),
        drift: list_value(&drift),
        bucket: existing.bucket.as_str().into(),
        host: non_empty(&existing.host),
        url: url(id, &existing.host),
        noncurrent_days: stored(existing.noncurrent_days, &state.noncurrent_days),
        lock_mode: match existing.lock.map(|lock| lock.mode) {
            Some(LockMode::Compliance) => COMPLIANCE.into(),
            Some(LockMode::Governance) if !state.lock_mode.is_null() => GOVERNANCE.into(),
            _ => Value::Null,
        },
        abort_incomplete_days: stored(existing.abort_incomplete_days, &state.abort_incomplete_days),
        archive_after_days: count(existing.archive_after_days),
        retention_days: count(existing.retention_days),
        second_region: existing.second_region.clone().into(),
        replica: refreshed_replica(id, &state.replica, existing.replica.as_ref()),
        replica_bucket: existing
            .replica
            .as_ref()
            .map(|replica| replica.bucket.clone())
            .into(),
        replication_role: existing
            .replica
            .as_ref()
            .map_or(Value::Null, |replica| non_empty(&replica.role)),
        former_replicas: list_value(&existing.former_replicas),
        tags_all: tags::refresh(&state.tags_all, &existing.tags),
        ..state.clone()
    }
}

fn drift<'a>(id: &MemberId, existing: &'a BackupState) -> Vec<&'a str> {
    let capabilities = &id.region.cloud_region.descriptor().capabilities;
    let has_settings = capabilities.bucket_security.is_supported();
    let is_locked = existing
        .lock
        .is_some_and(|lock| Some(lock.days) == existing.noncurrent_days);
    let of_replica = existing.replica.iter().flat_map(|replica| &replica.drift);
    [
        (existing.versioning, "versioning is disabled"),
        (
            existing.encrypted || !has_settings,
            "encryption at rest is disabled",
        ),
        (
            existing.public_access_blocked,
            "public access is not blocked",
        ),
        (
            existing.tls_only || !has_settings,
            "connections without TLS are allowed",
        ),
        (
            is_locked || !capabilities.backup_locks.is_supported(),
            "new objects are not locked for `noncurrent_days`",
        ),
    ]
    .into_iter()
    .filter_map(|(is_correct, problem)| (!is_correct).then_some(problem))
    .chain(of_replica.map(String::as_str))
    .collect()
}

/// Keeps the region's name in the state if it is the region of the existing replica.
fn refreshed_replica(
    id: &MemberId,
    state: &Value<Replica>,
    existing: Option<&ReplicaState>,
) -> Value<Replica> {
    let Some(existing) = existing else {
        return Value::Null;
    };
    let name = state
        .known()
        .and_then(|state| state.provider_region.as_str());
    let is_same_region = |name: &&str| {
        id.region
            .cloud_region
            .descriptor()
            .region(name)
            .is_ok_and(|region| region == existing.provider_region)
    };
    let mut aws = state.known().map_or(Value::Null, |state| state.aws.clone());
    // Only set a value that differs, because setting null would remove an empty block.
    if aws.setting(Setting::PermissionsBoundary).into_known() != existing.permissions_boundary {
        aws.set_setting(
            Setting::PermissionsBoundary,
            existing.permissions_boundary.clone().into(),
        );
    }
    Value::Known(Replica {
        provider_region: name
            .filter(is_same_region)
            .unwrap_or(&existing.provider_region)
            .into(),
        name: existing.bucket.as_str().into(),
        account_id: existing.account_id.clone().into(),
        aws,
    })
}

/// Returns the key of a backup store in a plan or in the state.
pub(super) fn replacement_key(id: &MemberId) -> ReplacementKey {
    ReplacementKey::new(&id.to_string(), [])
}

#[cfg(test)]
mod tests {
    use super::*;

    fn id() -> MemberId {
        MemberId::parse("production/aws/us-east-1/nyc1/inferadb-prod-fdb-backup").unwrap()
    }

    #[test]
    fn the_url_has_no_credentials() {
        insta::assert_snapshot!(
            url(&id(), "s3.us-east-1.amazonaws.com").as_str().unwrap(),
            @"blobstore://@s3.us-east-1.amazonaws.com/production-nyc1?bucket=inferadb-prod-fdb-backup&region=us-east-1&secure_connection=1"
        );
        assert_eq!(url(&id(), ""), Value::Null);
    }

    #[test]
    fn drift_lists_disabled_protections() {
        let protected = BackupState {
            versioning: true,
            encrypted: true,
            public_access_blocked: true,
            tls_only: true,
            noncurrent_days: Some(30),
            lock: Some(clouds::Lock {
                mode: LockMode::Governance,
                days: 30,
            }),
            ..BackupState::default()
        };
        assert_eq!(drift(&id(), &protected), Vec::<&str>::new());
        let public = BackupState {
            public_access_blocked: false,
            versioning: false,
            ..protected
        };
        assert_eq!(
            drift(&id(), &public),
            ["versioning is disabled", "public access is not blocked"]
        );
    }

    #[test]
    fn a_refresh_keeps_the_users_name_for_the_replica_region() {
        let existing = ReplicaState {
            bucket: "b-replica".into(),
            provider_region: "us-west-1".into(),
            role: "r".into(),
            ..ReplicaState::default()
        };
        let state = |region: &str| {
            Value::Known(Replica {
                provider_region: region.into(),
                name: "b-replica".into(),
                account_id: Value::Null,
                aws: Value::Null,
            })
        };
        assert_eq!(
            refreshed_replica(&id(), &state("sfo1"), Some(&existing)),
            state("sfo1")
        );
        assert_eq!(
            refreshed_replica(&id(), &state("eu-west-2"), Some(&existing)),
            state("us-west-1")
        );
        assert_eq!(refreshed_replica(&id(), &state("sfo1"), None), Value::Null);
    }
}
