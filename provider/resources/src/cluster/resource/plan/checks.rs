//! The list of checks, for new and existing clusters. No check changes the plan.

use tf_provider::Diagnostics;

use super::context::Context;
use super::{
    addresses, cloud, cloud_id, config, disk_key, etcd_snapshots, exposure, firewall, groups,
    image_changes, ingress_targets, integration, keys, kubernetes_upgrade, machine_configs,
    machine_types, pool_versions, quota, replacements, spent_entries,
};

/// Runs all checks, and fails with their errors and the earlier `errors`. A check that cannot read
/// the cloud ends the list.
pub(super) async fn run(context: Context<'_>, mut errors: Diagnostics) -> Result<(), Diagnostics> {
    config::check_tags(context, &mut errors);
    config::check_region(context, &mut errors);
    replacements::check_generations(context, &mut errors);
    disk_key::check_region(context, &mut errors);
    keys::check_location(context, &mut errors);
    exposure::check(context, &mut errors).await;
    firewall::check_firewall(context, &mut errors).await;
    ingress_targets::check_ingress_targets(context);
    ingress_targets::note_ingress(context);
    groups::check_groups(context, &mut errors).await?;
    kubernetes_upgrade::check_cloud(context, &mut errors).await;
    machine_types::check_machine_types(context, &mut errors).await?;
    cloud::check_new_cluster(context, &mut errors).await?;
    integration::check_public_buckets(context, &mut errors).await;
    errors.extend(cloud_id::check_cloud_id(context).await.err());
    quota::warn_about_quota(context).await;
    addresses::warn_about_addresses(context).await;
    etcd_snapshots::check_store(context, &mut errors).await?;
    spent_entries::check(context, &mut errors);
    image_changes::check(context, &mut errors).await;
    pool_versions::check(context, &mut errors);
    machine_configs::check_configs(context, &mut errors)?;
    errors.into_result()
}
