//! Backup stores: a private bucket with versioning, lifecycle rules and a retention policy.
//!
//! With versioning, a retention policy still lets FoundationDB replace and delete objects, but
//! keeps their versions (Cloud Storage docs, "Bucket Lock"). A backup can need objects that are
//! older than that policy protects. Soft delete keeps those, and no role for objects can end it.

use clouds::ResourceKind::Backup;
use clouds::gcp::{ARCHIVE_CLASS, dual_region};
use clouds::{
    ApplyContext, BackupApi, BackupSpec, BackupState, Error, Lock, LockMode, OwnershipId, Result,
};
use clouds_macros::async_trait;
use http::Method;
use serde_json::{Value, json};

use crate::anchors::{self, Anchor, AnchorData};
use crate::client::Gcp;
use crate::failure::{deleted, if_exists};
use crate::rest::{items, text};
use crate::storage::StorageBucket;

const SECONDS_PER_DAY: u64 = 86_400;

/// Lifecycle rules have no IDs, so those of these forms count as the provider's. Any other is
/// drift, because it could delete backups.
#[derive(Clone, Copy)]
enum Rule {
    Noncurrent,
    AbortIncomplete,
    Archive,
    Retention,
}

impl Rule {
    const ALL: [Self; 4] = [
        Self::Noncurrent,
        Self::AbortIncomplete,
        Self::Archive,
        Self::Retention,
    ];

    fn json(self, days: u32) -> Value {
        let (action, condition) = match self {
            Self::Noncurrent => (
                json!({ "type": "Delete" }),
                json!({ "daysSinceNoncurrentTime": days }),
            ),
            Self::AbortIncomplete => (
                json!({ "type": "AbortIncompleteMultipartUpload" }),
                json!({ "age": days }),
            ),
            Self::Archive => (
                json!({ "type": "SetStorageClass", "storageClass": ARCHIVE_CLASS }),
                json!({ "age": days }),
            ),
            // Without `isLive`, it would also delete old versions before `noncurrent_days` have
            // passed.
            Self::Retention => (
                json!({ "type": "Delete" }),
                json!({ "age": days, "isLive": true }),
            ),
        };
        json!({ "action": action, "condition": condition })
    }

    /// The inverse of [`Rule::json`].
    fn days(self, rule: &Value) -> Option<u32> {
        let days = rule["condition"]
            .as_object()?
            .values()
            .find_map(Value::as_u64)?
            .try_into()
            .ok()?;
        (self.json(days) == *rule).then_some(days)
    }
}

/// Returns the desired settings of a bucket.
fn settings(spec: &BackupSpec) -> Value {
    let own = [
        (Rule::Noncurrent, Some(spec.noncurrent_days)),
        (Rule::AbortIncomplete, Some(spec.abort_incomplete_days)),
        (Rule::Archive, spec.archive_after_days),
        (Rule::Retention, spec.retention_days),
    ];
    let period = u64::from(spec.lock().days) * SECONDS_PER_DAY;
    let rules: Vec<Value> = own
        .iter()
        .filter_map(|(form, days)| days.map(|days| form.json(days)))
        .collect();
    json!({
        "versioning": { "enabled": true },
        "iamConfiguration": StorageBucket::private_access(),
        "lifecycle": { "rule": rules },
        "retentionPolicy": { "retentionPeriod": period.to_string() },
        "labels": spec.tags,
    })
}

/// Adds the regions of a dual-region bucket to its settings. They cannot change later.
fn with_placement(cloud: &Gcp, spec: &BackupSpec, mut settings: Value) -> Result<Value> {
    let Some(second) = &spec.second_region else {
        return Ok(settings);
    };
    let location = dual_region(cloud.region(), second).map_err(|message| Error::Unsupported {
        feature: "`second_region`".to_owned(),
        message,
    })?;
    let regions = [cloud.region(), second].map(str::to_uppercase);
    settings["location"] = location.into();
    settings["customPlacementConfig"] = json!({ "dataLocations": regions });
    Ok(settings)
}

/// Returns the lock of a bucket. A retention policy that someone has locked is no drift: it only
/// protects more, and cannot be unlocked.
fn lock(bucket: &Value) -> Option<Lock> {
    let period = bucket["retentionPolicy"]["retentionPeriod"].as_str()?;
    let seconds: u64 = period.parse().ok()?;
    let days = (seconds / SECONDS_PER_DAY).try_into().ok()?;
    seconds.is_multiple_of(SECONDS_PER_DAY).then_some(Lock {
        mode: LockMode::Governance,
        days,
    })
}

fn describe(cloud: &Gcp, anchor: &Anchor, bucket: &Value) -> BackupState {
    let days = |form: Rule| {
        items(&bucket["lifecycle"]["rule"])
            .iter()
            .filter_map(|rule| form.days(rule))
            .min()
    };
    let name = &anchor.data.id;
    let mut drift = Vec::new();
    if items(&bucket["lifecycle"]["rule"]).len() > Rule::ALL.into_iter().filter_map(days).count() {
        drift.push(format!(
            "bucket `{name}` has foreign or changed lifecycle rules"
        ));
    }
    if bucket["iamConfiguration"]["uniformBucketLevelAccess"]["enabled"] != true {
        drift.push(format!("bucket `{name}` allows ACLs"));
    }
    let mut tags = anchor.labels.clone();
    tags.retain(|key, value| bucket["labels"][key] == *value);
    BackupState {
        bucket: anchor.data.id.clone(),
        host: cloud.storage.url.authority().to_owned(),
        versioning: bucket["versioning"]["enabled"] == true,
        encrypted: true,
        public_access_blocked: bucket["iamConfiguration"]["publicAccessPrevention"] == "enforced",
        noncurrent_days: days(Rule::Noncurrent),
        lock: lock(bucket),
        abort_incomplete_days: days(Rule::AbortIncomplete),
        archive_after_days: days(Rule::Archive),
        retention_days: days(Rule::Retention),
        second_region: items(&bucket["customPlacementConfig"]["dataLocations"])
            .iter()
            .map(|region| text(region).to_lowercase())
            .find(|region| region != cloud.region()),
        drift,
        tags,
        ..BackupState::default()
    }
}

/// Creates the anchor first. Otherwise, the bucket of a killed apply would look like one of the
/// user.
async fn create(
    cloud: &Gcp,
    bucket: &StorageBucket,
    spec: &BackupSpec,
    owner: &OwnershipId,
) -> Result<()> {
    let mut settings = with_placement(cloud, spec, settings(spec))?;
    // This is Google's default too, but an organization can turn that default off.
    let soft_delete = (7 * SECONDS_PER_DAY).to_string();
    settings["softDeletePolicy"] = json!({ "retentionDurationSeconds": soft_delete });
    match (
        anchors::current(cloud, Backup, &spec.name).await?,
        bucket.find(cloud).await?,
    ) {
        (Some(_), Some(_)) => {
            return anchors::check_id(cloud, Backup, &spec.name, &spec.scope, &spec.name).await;
        }
        (None, Some(_)) => {
            return Err(Error::NotOwned {
                object: format!("bucket `{}`", spec.name),
                message: "choose another `name`".to_owned(),
            });
        }
        (Some(leftover), None) => leftover.delete(cloud).await?,
        (None, None) => {}
    }
    anchors::create(
        cloud,
        Backup,
        &AnchorData::new(cloud, &spec.name, &spec.scope, &spec.name, owner),
        &spec.tags,
    )
    .await?;
    let created = bucket.create(cloud, settings).await;
    if matches!(created, Err(Error::NotOwned { .. } | Error::Denied { .. })) {
        anchors::require(cloud, Backup, &spec.name)
            .await?
            .delete(cloud)
            .await?;
    }
    created
}

#[async_trait]
impl BackupApi for Gcp {
    async fn apply_backup(
        &self,
        spec: &BackupSpec,
        cx: &ApplyContext<'_, BackupState>,
    ) -> Result<BackupState> {
        let bucket = StorageBucket::new(self, &spec.name);
        if cx.anchor.is_none() {
            create(self, &bucket, spec, cx.ownership_id).await?;
        }
        let anchor = anchors::require(self, Backup, &spec.name)
            .await?
            .owned_by(self, cx.ownership_id)?;
        let mut current = bucket
            .find(self)
            .await?
            .ok_or_else(|| deleted(&spec.name))?;
        let state = describe(self, &anchor, &current);
        let mut desired = settings(spec);
        cx.observer.observe(&state);
        if state.second_region != spec.second_region {
            let existing = state
                .second_region
                .map_or("null".to_owned(), |it| format!("\"{it}\""));
            return Err(Error::Conflict {
                object: format!("bucket `{}`", spec.name),
                message: format!(
                    "its regions cannot change. Set `second_region = {existing}`, or choose \
                     another `name`"
                ),
            });
        }
        let placed = with_placement(self, spec, desired.clone())?;
        let number = text(&current["projectNumber"]);
        bucket
            .revoke_foreign_members(self.project(), &number)
            .await?;
        if state != describe(self, &anchor, &placed) || anchor.labels != spec.tags {
            for key in anchor
                .labels
                .keys()
                .filter(|key| !spec.tags.contains_key(*key))
            {
                desired["labels"][key] = Value::Null;
            }
            current = bucket
                .request("storage.buckets.update", Method::PATCH)
                .json(&desired)
                .send()
                .await?;
        }
        Ok(describe(
            self,
            &anchor
                .update(self, &|anchor| anchor.labels.clone_from(&spec.tags))
                .await?,
            &current,
        ))
    }

    async fn read_backup(&self, anchor_id: &str) -> Result<Option<BackupState>> {
        let Some(anchor) = anchors::cached(self, Backup, anchor_id).await? else {
            return Ok(None);
        };
        let bucket = StorageBucket::new(self, anchor_id);
        let Some(settings) = bucket.find(self).await? else {
            return Ok(None);
        };
        let mut state = describe(self, &anchor, &settings);
        let number = text(&settings["projectNumber"]);
        state
            .drift
            .extend(bucket.policy_drift(self.project(), &number).await?);
        Ok(Some(state))
    }

    async fn delete_backup(
        &self,
        anchor_id: &str,
        ownership_id: &OwnershipId,
        force: bool,
    ) -> Result<()> {
        let Some(anchor) = anchors::owned(self, Backup, anchor_id, ownership_id).await? else {
            return Ok(());
        };
        if anchor.is_live(self).await? {
            let bucket = StorageBucket::new(self, anchor_id);
            if force {
                // Remove the retention policy first, because no request can bypass it.
                let request = bucket
                    .request("storage.buckets.update", Method::PATCH)
                    .json(&json!({ "retentionPolicy": null }));
                if_exists(request.send().await)?;
            }
            bucket.destroy(force).await?;
        }
        anchor.delete(self).await
    }
}
