//! Plans the replica, and keeps track of former replicas.

use tf_provider::{Diagnostic, PlanContext, Value, path};

use crate::backup::model::{BackupModel, Replica};
use crate::backup::state::{bucket_cloud, replica_name};
use crate::backup::validators;
use crate::provider_data::ProviderData;

/// Plans the name of the replica bucket. Without a replica, the computed attributes for it are
/// null.
pub(super) fn plan_bucket(config: &BackupModel, plan: &mut BackupModel) -> Result<(), Diagnostic> {
    let configured = config.replica.known().map(|replica| replica.name.clone());
    plan.replica_bucket = match (&mut plan.replica, configured) {
        (Value::Null, _) => {
            plan.replication_role = Value::Null;
            Value::Null
        }
        (Value::Known(replica), Some(Value::Null)) => {
            replica.name = default_name(&plan.name)?;
            replica.name.clone()
        }
        (Value::Known(Replica { name, .. }), _) => name.clone(),
        (Value::Unknown(_), _) => Value::unknown(),
    };
    Ok(())
}

fn default_name(bucket: &Value<String>) -> Result<Value<String>, Diagnostic> {
    let Some(bucket) = bucket.as_str() else {
        return Ok(Value::unknown());
    };
    let name = replica_name(bucket);
    validators::bucket(&name).map_err(|problem| {
        Diagnostic::error("The default name of the replica is invalid")
            .detail(format!("{problem} Set `name` in the `replica` block."))
            .at(path!("replica", "name"))
    })?;
    Ok(name.into())
}

/// Keeps the region's name as it is in the state if the configuration has another name for the same
/// region.
pub(super) fn keep_region_name(prior: &BackupModel, plan: &mut BackupModel) {
    let cloud = bucket_cloud(prior);
    let (Some(cloud), Some(existing), Some(planned)) =
        (cloud, prior.replica.known(), plan.replica.known_mut())
    else {
        return;
    };
    let region = |name: &Value<String>| {
        name.as_str()
            .and_then(|name| cloud.descriptor().region(name).ok())
    };
    if region(&existing.provider_region)
        .is_some_and(|existing| region(&planned.provider_region) == Some(existing))
    {
        planned.provider_region = existing.provider_region.clone();
    }
}

/// Plans another replication role if the replica changes.
pub(super) fn plan_role(prior: &BackupModel, plan: &mut BackupModel) {
    let replica = |model: &BackupModel| {
        model
            .replica
            .known()
            .map(|replica| (replica.provider_region.clone(), replica.name.clone()))
    };
    match &plan.replica {
        Value::Null => plan.replication_role = Value::Null,
        _ if replica(plan) != replica(prior) || prior.replication_role.is_null() => {
            plan.replication_role = Value::unknown();
        }
        _ => {}
    }
}

/// Plans `former_replicas`. If the plan changes or removes the replica, its bucket is kept, and a
/// warning says so. Refuses the name of an existing replica bucket in another region.
pub(super) fn plan_former_replicas(
    cx: &PlanContext<ProviderData>,
    prior: &BackupModel,
    plan: &mut BackupModel,
) -> Result<(), Diagnostic> {
    let before = location(prior);
    let after = location(plan);
    if let Some((region, name)) = &after {
        check_location(prior, region, name)?;
    }
    if before == after
        && owner(prior) == owner(plan)
        && plan.replica.is_unknown() == prior.replica.is_unknown()
    {
        return Ok(());
    }
    plan.former_replicas = Value::unknown();
    for warning in kept_bucket_warning(prior, plan)
        .into_iter()
        .chain(new_replica_warning(prior, plan))
    {
        cx.warn(warning);
    }
    Ok(())
}

fn owner(model: &BackupModel) -> Option<&Value<String>> {
    model.replica.known().map(|replica| &replica.account_id)
}

/// Returns the cloud's region and the bucket name of the replica, if both are known.
fn location(model: &BackupModel) -> Option<(String, String)> {
    let cloud = bucket_cloud(model)?;
    let replica = model.replica.known()?;
    let region = cloud
        .descriptor()
        .region(replica.provider_region.as_str()?)
        .ok()?;
    Some((region.to_owned(), replica.name.as_str()?.to_owned()))
}

/// Refuses the name of an existing replica bucket in another region.
fn check_location(prior: &BackupModel, region: &str, name: &str) -> Result<(), Diagnostic> {
    let former = prior
        .former_replicas
        .known()
        .into_iter()
        .flatten()
        .filter_map(Value::as_str);
    let former = former
        .filter_map(|bucket| bucket.split_once('/'))
        .map(|(region, name)| (region.to_owned(), name.to_owned()));
    let conflicts = |(existing_region, existing): &(String, String)| {
        existing == name && existing_region != region
    };
    let Some((existing_region, _)) = former.chain(location(prior)).find(conflicts) else {
        return Ok(());
    };
    Err(Diagnostic::error(format!(
        "Bucket `{name}` already exists in `{existing_region}`"
    ))
    .detail(format!(
        "It is a current or former replica of this backup store and still contains its \
         objects. Bucket names are unique in the whole cloud. To create a replica in \
         `{region}`, set another `name` in the `replica` block. To use the existing bucket, \
         set `provider_region = \"{existing_region}\"`."
    ))
    .at(path!("replica", "name")))
}

/// Returns a warning if an existing backup store gets a replica, because S3 only replicates new
/// objects.
fn new_replica_warning(prior: &BackupModel, plan: &BackupModel) -> Option<Diagnostic> {
    if plan.replica.is_null() || location(prior) == location(plan) {
        return None;
    }
    let name = prior.name.display();
    Some(
        Diagnostic::warning("The replica does not get existing objects")
            .detail(format!(
                "Only new objects are replicated, so the replica will not have a complete \
                 backup. After the apply, start a new backup, or copy the objects of bucket \
                 `{name}` to the replica, for example with S3 Batch Replication."
            ))
            .at(path!("replica")),
    )
}

fn kept_bucket_warning(prior: &BackupModel, plan: &BackupModel) -> Option<Diagnostic> {
    // The bucket of another account does not become a former replica.
    let is_own = owner(prior)?.is_null();
    let (region, bucket) = location(prior).filter(|_| is_own)?;
    let name = prior.name.display();
    let change = match (&plan.replica, location(plan)) {
        (Value::Null, _) => {
            let role = prior
                .replication_role
                .as_str()
                .map_or_else(String::new, |role| format!("the role `{role}` and "));
            format!(
                "The apply deletes {role}the replication rule of bucket `{name}`. New objects \
                 are no longer replicated."
            )
        }
        (_, Some((region, next))) => {
            format!("Bucket `{name}` will replicate to bucket `{next}` in `{region}`.")
        }
        (_, None) => format!("Bucket `{name}` will replicate to another bucket."),
    };
    Some(
        Diagnostic::warning(format!("Bucket `{bucket}` in `{region}` is kept"))
            .detail(format!(
                "{change} `{bucket}` keeps its objects and is listed in `former_replicas`.\n\n\
                 To replicate to `{bucket}` again, set `provider_region = \"{region}\"` and `name = \"{bucket}\"` in the `replica` block. To remove it now, empty and delete it in the cloud.\n\n\
                 Destroying the backup store also deletes `{bucket}`. If any bucket of the backup store contains objects, set `force_destroy = true` and apply before you destroy."
            ))
            .at(path!("replica")),
    )
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::backup::import::new_state;
    use crate::ids::MemberId;

    fn without_replica() -> BackupModel {
        new_state(
            &MemberId::parse("production/aws/us-east-1/nyc1/inferadb-prod-fdb-backup").unwrap(),
        )
    }

    fn with_replica(region: &str, name: &str, former: &[&str]) -> BackupModel {
        BackupModel {
            replica: Value::Known(Replica {
                provider_region: region.into(),
                name: name.into(),
                account_id: Value::Null,
                aws: Value::Null,
            }),
            replication_role: "arn:aws:iam::123456789012:role/r".into(),
            former_replicas: Value::Known(
                former.iter().map(|bucket| Value::from(*bucket)).collect(),
            ),
            ..without_replica()
        }
    }

    #[test]
    fn the_default_name_has_a_suffix() {
        assert_eq!(default_name(&"bucket".into()), Ok("bucket-replica".into()));
        assert_eq!(default_name(&Value::unknown()), Ok(Value::unknown()));
        insta::assert_snapshot!(default_name(&"b".repeat(60).into()).unwrap_err(), @"replica.name: The default name of the replica is invalid: `bbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbb-replica` has 68 characters, but a bucket name must have 3 to 63. Set `name` in the `replica` block.");
    }

    #[test]
    fn warns_that_the_bucket_of_a_removed_replica_is_kept() {
        let prior = with_replica("sfo1", "b-replica", &[]);
        insta::assert_snapshot!(kept_bucket_warning(&prior, &without_replica()).unwrap(), @r#"
        replica: Bucket `b-replica` in `us-west-1` is kept: The apply deletes the role `arn:aws:iam::123456789012:role/r` and the replication rule of bucket `inferadb-prod-fdb-backup`. New objects are no longer replicated. `b-replica` keeps its objects and is listed in `former_replicas`.

        To replicate to `b-replica` again, set `provider_region = "us-west-1"` and `name = "b-replica"` in the `replica` block. To remove it now, empty and delete it in the cloud.

        Destroying the backup store also deletes `b-replica`. If any bucket of the backup store contains objects, set `force_destroy = true` and apply before you destroy.
        "#);
        insta::assert_snapshot!(kept_bucket_warning(&prior, &with_replica("lon1", "c", &[])).unwrap().detail_text().split("\n\n").next().unwrap(), @"Bucket `inferadb-prod-fdb-backup` will replicate to bucket `c` in `eu-west-2`. `b-replica` keeps its objects and is listed in `former_replicas`.");
        assert_eq!(
            kept_bucket_warning(&without_replica(), &prior),
            None,
            "there was no replica"
        );
    }

    #[test]
    fn warns_that_a_new_replica_lacks_existing_objects() {
        let replica = with_replica("sfo1", "b-replica", &[]);
        insta::assert_snapshot!(new_replica_warning(&without_replica(), &replica).unwrap(), @"replica: The replica does not get existing objects: Only new objects are replicated, so the replica will not have a complete backup. After the apply, start a new backup, or copy the objects of bucket `inferadb-prod-fdb-backup` to the replica, for example with S3 Batch Replication.");
        assert_eq!(
            new_replica_warning(&replica, &with_replica("us-west-1", "b-replica", &[])),
            None
        );
        assert_eq!(new_replica_warning(&replica, &without_replica()), None);
    }

    #[test]
    fn refuses_the_name_of_a_bucket_in_another_region() {
        let prior = with_replica("sfo1", "b-replica", &["eu-west-2/old"]);
        assert_eq!(check_location(&prior, "us-west-1", "b-replica"), Ok(()));
        assert_eq!(
            check_location(&prior, "eu-west-2", "old"),
            Ok(()),
            "a former replica is used again"
        );
        assert!(check_location(&prior, "us-west-1", "old").is_err());
        insta::assert_snapshot!(check_location(&prior, "eu-west-2", "b-replica").unwrap_err(), @r#"replica.name: Bucket `b-replica` already exists in `us-west-1`: It is a current or former replica of this backup store and still contains its objects. Bucket names are unique in the whole cloud. To create a replica in `eu-west-2`, set another `name` in the `replica` block. To use the existing bucket, set `provider_region = "us-west-1"`."#);
    }

    #[test]
    fn another_name_for_the_same_region_is_no_change() {
        let planned = |from: &str, to: &str| {
            let mut plan = with_replica(to, "b-replica", &[]);
            keep_region_name(&with_replica(from, "b-replica", &[]), &mut plan);
            plan
        };
        assert_eq!(
            planned("us-west-1", "sfo1"),
            with_replica("us-west-1", "b-replica", &[])
        );
        assert_eq!(
            planned("us-west-1", "lon1"),
            with_replica("lon1", "b-replica", &[])
        );
    }
}
