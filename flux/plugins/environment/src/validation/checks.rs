//! The rules that involve several keys, which the schema cannot express.

use clouds::ProviderType;
use inferadb_terminal::PAGES;
use ipnet::Ipv4Net;
use serde_json::Value as Json;

use super::{apps, components};
use crate::settings::{
    Checked, CiTool, Component, Failover, Home, Problem, Profile, Region, Settings, WorkerPool,
    check_region_name, require, schema_at, unmet_scope,
};

/// With a longer name, that of a state bucket could exceed 63 characters.
const MAX_NAME: usize = 19;
/// The provider shortens longer IDs with a hash, which Flux cannot compute.
const MAX_CLUSTER_ID_ON_GCP: usize = 32;
const DATABASE_TAINT: &str = "dedicated=database:NoSchedule";

/// Checks the name of an environment, which becomes part of paths and of names in the cloud.
pub(crate) fn check_name(name: &str) -> Result<(), String> {
    let is_valid = name.len() <= MAX_NAME
        && name.starts_with(|c: char| c.is_ascii_lowercase())
        && !name.ends_with('-')
        && name
            .chars()
            .all(|c| c.is_ascii_lowercase() || c.is_ascii_digit() || c == '-');
    if is_valid {
        return Ok(());
    }
    Err(format!(
        "`{name}` is not a valid name for an environment. Use up to {MAX_NAME} lowercase letters, \
         digits and hyphens, and start with a letter."
    ))
}

pub(crate) fn overlap(one: Ipv4Net, other: Ipv4Net) -> bool {
    one.contains(&other) || other.contains(&one)
}

/// Returns the keys that a file needs because of its other keys, in the order that `init` asks.
pub(crate) fn missing_keys(file: &Json) -> Vec<&'static str> {
    let uses = |cloud: ProviderType| {
        let mut regions = file["regions"].as_object().into_iter().flatten();
        regions.any(|(_, region)| region["cloud"] == cloud.as_str())
    };
    let requires_signatures = file["require_signatures"]
        .as_bool()
        .unwrap_or(file["profile"] == "production" && !file["image_repository"].is_null());
    let needs_repository = Component::InferaDb.is_in(file)
        || file["private_registry"] == true
        || file["require_signatures"] == true
        || !file["image_signer"].is_null();
    let has_other_issuer = file["image_signer"]
        .as_str()
        .is_some_and(|signer| !signer.starts_with("https://github.com/"));
    let keys = [
        ("account", true),
        ("git_url", true),
        ("image_repository", needs_repository),
        ("image_signer", requires_signatures),
        ("image_signer_issuer", has_other_issuer),
        ("allowed_client_cidrs", true),
        ("email", true),
        (
            "domain",
            file["profile"] != "trial" && Component::InferaDb.is_in(file),
        ),
        ("gcp_project", uses(ProviderType::Gcp)),
        ("gcp_project_number", true),
        ("digitalocean_team", uses(ProviderType::DigitalOcean)),
        (
            "admin_cidrs",
            uses(ProviderType::DigitalOcean) || file["profile"] == "trial",
        ),
        ("secret_recipients", true),
        ("state_regions", true),
        ("costs", true),
        ("image_tags", true),
        ("replicas", true),
        ("database", true),
        ("backup", true),
    ];
    keys.into_iter()
        .filter(|(key, is_needed)| *is_needed && file[key].is_null())
        .map(|(key, _)| key)
        .filter(|key| unmet_scope(schema_at(&[key]), file, &Json::Null).is_none())
        .collect()
}

pub(super) fn check(name: &str, settings: &Settings) -> Checked {
    components::check(settings)?;
    apps::check(name, settings)?;
    check_access(settings)?;
    check_home(settings)?;
    check_storage(name, settings)?;
    if let Some(replicas) = &settings.replicas {
        for (service, range) in [("engine", &replicas.engine), ("control", &replicas.control)] {
            require(
                range.min <= range.max,
                &["replicas", service],
                "`min` exceeds `max`. Raise `max`.",
            )?;
        }
    }
    for region in &settings.regions {
        check_placement(name, settings, region)?;
        check_region_at_home(name, settings, region)?;
        check_pools(settings, region)?;
    }
    require(
        !settings.runs_stand_in() || settings.profile == Profile::Dev,
        &["image_repository"],
        format!(
            "the stand-in protects no data, so only the profile dev runs it. Provide InferaDB's \
         images: {PAGES}/docs/deploy/images.md"
        ),
    )?;
    check_roles(settings)?;
    check_networks(settings)?;
    components::check_standbys(settings)
}

fn check_access(settings: &Settings) -> Checked {
    let is_routed = settings.has_subnet_routers() || !settings.profile.is_full();
    require(
        is_routed || !settings.admin_cidrs.is_empty(),
        &["components"],
        "without Tailscale's subnet routers, nobody can reach the clusters. Set `admin_cidrs` to your \
         own addresses.",
    )?;
    require(
        is_routed || settings.public_endpoint,
        &["public_endpoint"],
        "without Tailscale's subnet routers, nobody can reach private APIs. Keep them, or set \
         `public_endpoint` to `true`.",
    )?;
    require(
        settings.gcp_billing_account.is_none() || settings.gcp_project.is_some(),
        &["gcp_billing_account"],
        "the budget on Google Cloud needs a project. Set `gcp_project`.",
    )?;
    for region in &settings.regions {
        require(
            settings.oidc.is_none() || region.talos_patches.as_deref() != Some("until-v1.13"),
            &["oidc"],
            format!(
                "the cluster of `{}` was created before Talos v1.14, and has no authentication \
                 config. Remove `oidc`, or replace the cluster.",
                region.name
            ),
        )?;
    }
    let domain = settings.domain.as_deref().unwrap_or_default();
    settings.delegations.keys().try_for_each(|subdomain| {
        require(
            subdomain.ends_with(&format!(".{domain}")),
            &["delegations", subdomain],
            format!("`{subdomain}` is not a subdomain of `{domain}`. Remove it."),
        )
    })
}

fn home_cloud(settings: &Settings) -> ProviderType {
    settings.home().map_or(ProviderType::Aws, Home::cloud)
}

fn check_home(settings: &Settings) -> Checked {
    let Some(home) = settings.home() else {
        return Ok(());
    };
    for (key, regions) in [
        ("state_regions", &settings.state_regions),
        ("lost_regions", &settings.lost_regions),
    ] {
        for region in regions {
            check_region_name(home.cloud(), region).map_err(|why| Problem::new(&[key], why))?;
        }
    }
    require(
        settings.lost_regions.is_empty() || settings.first_state_region().is_some(),
        &["lost_regions"],
        "no region with a copy of the account's state is left. Create another environment, and \
         restore a backup there.",
    )?;
    home.api().check(settings)
}

fn check_region_at_home(name: &str, settings: &Settings, region: &Region) -> Checked {
    let Some(home) = settings.home() else {
        return Ok(());
    };
    home.check_cloud(region.cloud)
        .map_err(|why| Problem::new(&["regions", &region.name, "cloud"], why))?;
    if let Some(place) = settings.home_region(region) {
        require(
            !settings.is_lost(place),
            &["regions", &region.name],
            format!(
                "the state of `{}` is in `{place}`, which is in `lost_regions`. Remove the region.",
                region.name
            ),
        )?;
    }
    home.api().check_region(name, settings, region)
}

fn check_storage(name: &str, settings: &Settings) -> Checked {
    require(
        !settings.state_encryption
            || settings
                .ci
                .as_ref()
                .is_none_or(|ci| ci.tool == CiTool::Tofu),
        &["state_encryption"],
        "only OpenTofu encrypts states. Set `ci.tool` to `tofu`.",
    )?;
    if let Some(backup) = &settings.backup {
        require(
            backup.noncurrent_days >= backup.restorable_days,
            &["backup", "noncurrent_days"],
            "a pod could destroy backups that are still needed. Raise `noncurrent_days` to at \
             least `restorable_days`.",
        )?;
        require(
            u64::from(backup.snapshot_seconds) <= u64::from(backup.restorable_days) * 86_400,
            &["backup", "snapshot_seconds"],
            "a backup can only be restored after its first snapshot. Lower `snapshot_seconds` to at \
             most the time of `restorable_days`.",
        )?;
    }
    if let (Some(snapshots), Some(prefix)) = (&settings.etcd_snapshots, settings.bucket_prefix()) {
        check_region_name(ProviderType::Aws, &snapshots.region)
            .map_err(|why| Problem::new(&["etcd_snapshots", "region"], why))?;
        require(
            !settings.is_lost(&snapshots.region),
            &["etcd_snapshots", "region"],
            "the bucket is in one of `lost_regions`. Use another bucket.",
        )?;
        let start = format!("{prefix}-{name}-");
        require(
            settings.permissions_boundary.is_some() || snapshots.bucket.starts_with(&start),
            &["etcd_snapshots", "bucket"],
            format!(
                "the permissions boundary only allows buckets that start with `{start}`. Use such \
                 a bucket, or set your own `permissions_boundary`."
            ),
        )?;
    }
    Ok(())
}

fn check_placement(name: &str, settings: &Settings, region: &Region) -> Checked {
    let at = |key| ["regions", region.name.as_str(), key];
    let cloud = region.cloud;
    let profile = settings.profile;
    profile
        .check_cloud(cloud)
        .map_err(|why| Problem::new(&at("cloud"), why))?;
    for (key, cloud, value) in [
        ("region", cloud, Some(&region.region)),
        ("aws_region", ProviderType::Aws, region.aws_region.as_ref()),
        (
            "backup_replica_region",
            home_cloud(settings),
            region.backup_replica_region.as_ref(),
        ),
    ] {
        if let Some(value) = value {
            check_region_name(cloud, value).map_err(|why| Problem::new(&at(key), why))?;
        }
    }
    let count = profile.zones_on(cloud);
    require(
        region.zones.len() == count
            && region
                .zones
                .iter()
                .all(|zone| zone.starts_with(&region.region)),
        &at("zones"),
        format!(
            "`zones` must list {count} of the zones in `{}`.",
            region.region
        ),
    )?;
    if let Some(network) = settings.routed_network(region) {
        let limit = network.max_router_name;
        require(
            name.len() + 1 + region.name.len() <= limit,
            &["regions", &region.name],
            format!(
                "`{name}-{}` exceeds the limit of {limit} characters for subnet routers. Choose a \
                 shorter region name.",
                region.name
            ),
        )?;
    }
    let id = format!(
        "{name}-{}-{}",
        region.name,
        settings.cluster_name(name, region)
    );
    require(
        cloud != ProviderType::Gcp || id.len() <= MAX_CLUSTER_ID_ON_GCP,
        &["regions", &region.name],
        format!(
            "`{id}` exceeds the limit of {MAX_CLUSTER_ID_ON_GCP} characters on Google Cloud. \
             Choose a shorter region name or `cluster_prefix`."
        ),
    )
}

/// Returns the taints that keep pods off a pool.
fn repelling(pool: &WorkerPool) -> impl Iterator<Item = &String> {
    let taints = pool.taints.iter().flatten();
    taints.filter(|taint| !taint.ends_with(":PreferNoSchedule"))
}

fn check_pools(settings: &Settings, region: &Region) -> Checked {
    for (name, pool) in &region.worker_pools {
        let path = ["regions", &region.name, "worker_pools", name];
        require(
            pool.count.is_some() != pool.autoscaling.is_some(),
            &path,
            format!("the pool `{name}` needs one size. Set either `count` or `autoscaling`."),
        )?;
        require(
            region.cloud.descriptor().capabilities.groups.is_supported()
                || (!pool.has_spot() && pool.autoscaling.is_none()),
            &path,
            format!(
                "`spot` and `autoscaling` are not supported on `{}`. Remove them, and set `count`.",
                region.cloud
            ),
        )?;
        let is_range = pool
            .autoscaling
            .as_ref()
            .is_none_or(|range| range.min <= range.max);
        require(is_range, &path, "`min` exceeds `max`. Raise `max`.")?;
    }
    let admits_pods = |pool: &WorkerPool| !pool.has_spot() && repelling(pool).next().is_none();
    require(
        region.worker_pools.values().any(admits_pods),
        &["regions", &region.name, "worker_pools"],
        "the platform's pods tolerate no taint, and have no nodes. Add a pool without `taints` and \
         `spot`.",
    )?;
    let path = ["regions", &region.name, "worker_pools", "database"];
    if let Some(pool) = region.worker_pools.get("database") {
        require(
            settings.has_database(),
            &path,
            "without the component `foundationdb`, nothing runs in the pool `database`. Remove it.",
        )?;
        require(
            !pool.has_spot() && pool.autoscaling.is_none(),
            &path,
            "FoundationDB needs a fixed number of On-Demand Instances. Remove `spot` and \
             `autoscaling`.",
        )?;
        require(
            pool.taints
                .iter()
                .flatten()
                .any(|taint| taint == DATABASE_TAINT),
            &path,
            format!("other pods could run beside the database. Add the taint `{DATABASE_TAINT}`."),
        )?;
        if let Some(taint) = repelling(pool).find(|taint| *taint != DATABASE_TAINT) {
            let message = format!("FoundationDB's pods do not tolerate `{taint}`. Remove it.");
            return Err(Problem::new(&path, message));
        }
    } else {
        require(
            !settings.has_database() || !settings.profile.is_full(),
            &path,
            "FoundationDB has no nodes. Add the pool `database`.",
        )?;
    }
    settings
        .redundancy(region)
        .check_nodes(region.database_nodes() as usize)
        .map_err(|problem| Problem::new(&path, problem.to_string()))
}

fn check_roles(settings: &Settings) -> Checked {
    let profile = settings.profile;
    let regions = &settings.regions;
    require(
        profile.is_full() || regions.len() == 1,
        &["regions"],
        format!(
            "the profile `{profile}` has only one region. For more, use `staging` or `production`."
        ),
    )?;
    require(
        regions.iter().any(|region| !region.drill),
        &["regions"],
        "all regions exist only during a drill. Add a permanent one.",
    )?;
    if settings.home().is_some_and(Home::rewrites_dns) {
        return Ok(());
    }
    let roles: Vec<_> = regions
        .iter()
        .filter(|region| !region.drill)
        .map(|region| region.failover)
        .collect();
    let primaries = roles
        .iter()
        .filter(|role| **role == Some(Failover::Primary))
        .count();
    require(
        roles == [None] || (primaries == 1 && !roles.contains(&None)),
        &["regions"],
        "DNS needs one primary record. Set `failover` to `PRIMARY` in one region, and to \
         `SECONDARY` in all others.",
    )
}

/// Checks the sizes of the CIDR blocks, and that none overlap, because Tailscale connects the
/// networks, pods and services of all regions.
fn check_networks(settings: &Settings) -> Checked {
    let mut earlier: Vec<(String, Ipv4Net)> = Vec::new();
    for region in &settings.regions {
        let lengths = [16..=23, 8..=22, 12..=24];
        for ((key, block), lengths) in region.cidr_blocks().into_iter().zip(lengths) {
            let path = ["regions", &region.name, key];
            require(
                lengths.contains(&block.prefix_len()),
                &path,
                format!(
                    "`{block}` has the wrong size for `{key}`. Use /{} to /{}.",
                    lengths.start(),
                    lengths.end()
                ),
            )?;
            if let Some((owner, other)) = earlier.iter().find(|(_, other)| overlap(block, *other)) {
                let message = format!(
                    "`{block}` overlaps with `{other}` in `{owner}`. Choose another CIDR block."
                );
                return Err(Problem::new(&path, message));
            }
            earlier.push((path.join("."), block));
        }
    }
    Ok(())
}
