//! Checks that need only the configuration and the state.

use clouds::Support;
use clouds::{ArchiveClass, ProviderType};
use tf_provider::{Diagnostic, Diagnostics, Value, path};

use crate::backup::model::{BackupModel, DEFAULT_ABORT_DAYS, DEFAULT_NONCURRENT_DAYS};
use crate::backup::state::member_id;
use crate::backup::validators::COMPLIANCE;
use crate::capabilities;
use crate::deletion_protection;

/// Checks combinations of attributes.
pub(in crate::backup) fn validate(config: &BackupModel, diagnostics: &mut Diagnostics) {
    if let (Some(archive), Some(retention)) = (
        config.archive_after_days.known(),
        config.retention_days.known(),
    ) && archive >= retention
    {
        diagnostics.push(
            Diagnostic::error("Objects would be deleted before they are archived")
                .detail(format!(
                    "`archive_after_days` ({archive}) must be less than `retention_days` \
                     ({retention}). Decrease or remove `archive_after_days`."
                ))
                .at(path!("archive_after_days")),
        );
    }
    if config.lock_mode.as_str() == Some(COMPLIANCE)
        && config.force_destroy.known() == Some(&true)
        && config.keep_backups.known() != Some(&true)
    {
        diagnostics.push(
            Diagnostic::warning("`force_destroy` cannot delete locked objects")
                .detail("In `compliance` mode, a destroy fails until the last lock has ended.")
                .at(path!("force_destroy")),
        );
    }
    let Some(region) = member_id(config).ok().map(|id| id.region) else {
        return;
    };
    check_capabilities(region.cloud_region.provider_type, config, diagnostics);
    if let Some(second) = config.second_region.as_str()
        && let Some(dual_region) = region.cloud_region.descriptor().dual_region
        && let Err(problem) = dual_region(&region.cloud_region.provider_region, second)
    {
        diagnostics.push(
            Diagnostic::error("Invalid `second_region`")
                .detail(problem)
                .at(path!("second_region")),
        );
    }
    if !region
        .cloud_region
        .descriptor()
        .capabilities
        .backup_replicas
        .is_supported()
    {
        return;
    }
    let Some(replica_region) = config
        .replica
        .known()
        .and_then(|replica| replica.provider_region.as_str())
    else {
        return;
    };
    let error = match region.cloud_region.descriptor().region(replica_region) {
        Err(problem) => Diagnostic::error("Invalid `replica.provider_region`").detail(problem),
        Ok(provider_region) if provider_region == region.cloud_region.provider_region => {
            Diagnostic::error("The replica is in the same region as the bucket").detail(format!(
                "Both are in `{provider_region}`. Choose another region for the replica."
            ))
        }
        Ok(_) => return,
    };
    diagnostics.push(error.at(path!("replica", "provider_region")));
}

/// Refuses attributes that the cloud does not support.
fn check_capabilities(cloud: ProviderType, config: &BackupModel, diagnostics: &mut Diagnostics) {
    let supported = &cloud.descriptor().capabilities;
    if let Support::Unsupported(reason) = supported.backup_stores {
        let summary = format!("`inferadb_fdb_backup` is not supported on `{cloud}`");
        diagnostics.push(
            Diagnostic::error(summary)
                .detail(reason)
                .at(path!("region_id")),
        );
        return;
    }
    let locks = match config.lock_mode.as_str() {
        Some(COMPLIANCE) => supported.compliance_locks,
        _ => supported.backup_locks,
    };
    // A configuration that was generated from the state has the defaults on every cloud.
    let is_custom = |days: &Value<i64>, default| days.known().is_some_and(|days| *days != default);
    for (support, is_set, attribute) in [
        (locks, !config.lock_mode.is_null(), path!("lock_mode")),
        (
            supported.kept_backups,
            config.keep_backups.known() == Some(&true),
            path!("keep_backups"),
        ),
        (
            supported.durable_backups,
            is_custom(&config.noncurrent_days, DEFAULT_NONCURRENT_DAYS),
            path!("noncurrent_days"),
        ),
        (
            supported.durable_backups,
            is_custom(&config.abort_incomplete_days, DEFAULT_ABORT_DAYS),
            path!("abort_incomplete_days"),
        ),
        (
            supported.backup_archive,
            !config.archive_after_days.is_null(),
            path!("archive_after_days"),
        ),
        (
            supported.durable_backups,
            !config.retention_days.is_null(),
            path!("retention_days"),
        ),
        (
            supported.backup_replicas,
            !config.replica.is_null(),
            path!("replica"),
        ),
        (
            supported.dual_region_backups,
            !config.second_region.is_null(),
            path!("second_region"),
        ),
    ] {
        capabilities::check(cloud, support, [(is_set, attribute)], diagnostics);
    }
}

/// Refuses to destroy or replace a backup store with `deletion_protection`.
pub(in crate::backup) fn check_protection(prior: &BackupModel) -> Result<(), Diagnostic> {
    let name = prior.name.display();
    deletion_protection::check_state(
        &format!("Backup store `{name}`"),
        &prior.deletion_protection,
        &prior.status,
    )
}

/// Warns about the effects of `retention_days`, if the plan sets or changes it.
pub(super) fn retention_warnings(
    prior: Option<&BackupModel>,
    plan: &BackupModel,
) -> Vec<Diagnostic> {
    let Some(retention) = plan.retention_days.known() else {
        return Vec::new();
    };
    let is_unchanged = |prior: &BackupModel| {
        prior.retention_days == plan.retention_days
            && prior.archive_after_days == plan.archive_after_days
    };
    if prior.is_some_and(is_unchanged) {
        return Vec::new();
    }
    let mut warnings = vec![
        Diagnostic::warning("`retention_days` can delete files that a restore needs")
            .detail(format!(
                "To restore a continuous backup, FoundationDB needs its last snapshot and all \
                 mutation logs since then. With `retention_days = {retention}`, the cloud deletes \
                 them by age alone. The backup is then unusable, but no error shows it. Remove \
                 `retention_days`, and delete old backups with `fdbbackup expire`."
            ))
            .at(path!("retention_days")),
    ];
    let region = member_id(plan).ok().map(|id| id.region);
    let class = region.and_then(|region| region.cloud_region.descriptor().archive.as_ref());
    if let (Some(archive), Some(ArchiveClass { name, minimum_days })) =
        (plan.archive_after_days.known(), class)
        && retention - archive < *minimum_days
    {
        warnings.push(
            Diagnostic::warning("You will pay for archived objects after they are deleted")
                .detail(format!(
                    "The cloud charges for at least {minimum_days} days in `{name}`. With \
                     `archive_after_days = {archive}` and `retention_days = {retention}`, objects \
                     stay there for {} days. Remove `archive_after_days`, or set `retention_days` \
                     to at least {}.",
                    retention - archive,
                    archive + minimum_days
                ))
                .at(path!("archive_after_days")),
        );
    }
    warnings
}

#[cfg(test)]
mod tests {
    use tf_provider::Value;

    use super::*;
    use crate::backup::import::new_state;
    use crate::backup::model::Replica;
    use crate::ids::MemberId;

    fn model(archive: Option<i64>, retention: Option<i64>) -> BackupModel {
        let id = MemberId::parse("production/aws/us-east-1/nyc1/inferadb-prod-fdb-backup").unwrap();
        BackupModel {
            archive_after_days: archive.into(),
            retention_days: retention.into(),
            ..new_state(&id)
        }
    }

    #[test]
    fn warns_about_retention_by_age() {
        let warnings = |model: &BackupModel| {
            retention_warnings(None, model)
                .iter()
                .map(ToString::to_string)
                .collect::<Vec<_>>()
                .join("\n\n")
        };
        assert_eq!(warnings(&model(None, None)), "");
        assert_eq!(warnings(&model(Some(7), None)), "");
        insta::assert_snapshot!(warnings(&model(Some(7), Some(30))), @r"
        retention_days: `retention_days` can delete files that a restore needs: To restore a continuous backup, FoundationDB needs its last snapshot and all mutation logs since then. With `retention_days = 30`, the cloud deletes them by age alone. The backup is then unusable, but no error shows it. Remove `retention_days`, and delete old backups with `fdbbackup expire`.

        archive_after_days: You will pay for archived objects after they are deleted: The cloud charges for at least 90 days in `GLACIER_IR`. With `archive_after_days = 7` and `retention_days = 30`, objects stay there for 23 days. Remove `archive_after_days`, or set `retention_days` to at least 97.
        ");
        assert_eq!(retention_warnings(None, &model(Some(7), Some(97))).len(), 1);
    }

    #[test]
    fn repeats_warnings_only_after_a_change() {
        let unchanged = model(Some(7), Some(30));
        assert_eq!(retention_warnings(Some(&unchanged), &unchanged), []);
        assert_eq!(
            retention_warnings(Some(&model(None, Some(30))), &unchanged).len(),
            2
        );
    }

    #[test]
    fn refuses_invalid_combinations() {
        let check = |config: &BackupModel| {
            let mut diagnostics = Diagnostics::new();
            validate(config, &mut diagnostics);
            diagnostics.to_string()
        };
        assert_eq!(check(&model(Some(7), Some(8))), "");
        insta::assert_snapshot!(check(&model(Some(30), Some(30))), @"archive_after_days: Objects would be deleted before they are archived: `archive_after_days` (30) must be less than `retention_days` (30). Decrease or remove `archive_after_days`.");
        let replica = |region: &str| BackupModel {
            replica: Value::Known(Replica {
                provider_region: region.into(),
                name: Value::Null,
                account_id: Value::Null,
                aws: Value::Null,
            }),
            ..model(None, None)
        };
        assert_eq!(check(&replica("sfo1")), "");
        insta::assert_snapshot!(check(&replica("nyc1")), @"replica.provider_region: The replica is in the same region as the bucket: Both are in `us-east-1`. Choose another region for the replica.");
        insta::assert_snapshot!(check(&replica("mars")), @"replica.provider_region: Invalid `replica.provider_region`: `mars` is not a known region of `aws`. Use a region such as `af-south-1`, or an alias: `nyc1` (us-east-1), `sfo1` (us-west-1), `lon1` (eu-west-2).");
    }
}
