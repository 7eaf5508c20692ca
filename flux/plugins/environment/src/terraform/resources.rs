//! The arguments of the modules with the provider's resources: a region's network, its cluster and
//! its backup store.

use clouds::ProviderType;
use ipnet::Ipv4Net;
use serde_json::{Value as Json, json};

use super::registries;
use crate::buckets::SNAPSHOT_DAYS;
use crate::environment::Environment;
use crate::hcl::Body;
use crate::homes::{Bucket, Dns};
use crate::names::POSTGRES;
use crate::settings::{Failover, Nat, Profile, Region, Settings, attributes};

pub(super) fn region(environment: &Environment, region: &Region) -> Body {
    let settings = environment.settings();
    let placement = json!({
        "name": region.name,
        "provider_type": region.cloud.as_str(),
        "provider_region": region.region,
        "zones": region.zones,
        "cidr_block": region.cidr_block,
    });
    let has_name = settings.domain.is_some() || settings.hosts().next().is_some();
    // The gateway admits and limits clients by their address, so it needs the PROXY protocol.
    let access = match environment.profile() {
        Profile::Dev => json!({}),
        // Without a public name, no probe or challenge has to reach the ingress, so its security
        // group can be as strict as the gateway.
        Profile::Trial => json!({
            "topology": "public",
            "ingress_proxy_protocol": true,
            "ingress_allowed_cidrs": (!has_name).then_some(&settings.allowed_client_cidrs),
            "dns": dns(environment, region),
        }),
        Profile::Staging | Profile::Production => {
            let private = settings.private_network(region);
            let zonal = private.filter(|network| network.nat == Nat::Zonal);
            json!({
                "topology": private.map(|_| "private"),
                "single_nat_gateway": zonal.map(|_| region.single_nat_gateway),
                "public_ingress": private.map(|_| true),
                "ingress_proxy_protocol": true,
                "dns": dns(environment, region),
            })
        }
    };
    let options = json!({ "ports": region.options.ports, "tags": settings.tags });
    Body::of(&placement)
        .gap()
        .values(&access)
        .gap()
        .values(&passed_through(settings, region, attributes::REGION))
        .values(&options)
}

/// The annotation makes an unreachable cluster count as held before any refresh has seen the hold.
fn worker_pools(settings: &Settings, region: &Region) -> Json {
    let mut pools = json!(region.worker_pools);
    if let Some(pool) = pools
        .get_mut("database")
        .filter(|_| settings.has_database())
    {
        pool["annotations"][holds::Hold::LABEL] = json!("database");
    }
    pools
}

/// Returns the values of the keys that only pass through to a resource.
fn passed_through(settings: &Settings, region: &Region, resource: &str) -> Json {
    let shared = attributes::arguments(attributes::shared(), &settings.attributes, resource);
    let own = attributes::arguments(attributes::region(), &region.attributes, resource);
    shared.chain(own).collect()
}

/// All regions share each name. The health of its app decides where it points, so a promotion
/// changes nothing here.
fn dns(environment: &Environment, region: &Region) -> Option<Json> {
    let settings = environment.settings();
    let home = environment.home()?;
    let Dns::HealthChecks {
        failure_threshold,
        request_interval,
        is_always_possible,
    } = home.facts().dns
    else {
        return None;
    };
    let has_failover = environment.regions().iter().any(|it| it.failover.is_some());
    let failover = match (region.drill, has_failover) {
        (false, _) => region.failover,
        (true, true) => Some(Failover::Secondary),
        // A record without failover cannot share its name.
        (true, false) => return None,
    };
    // A trial has no second region, and each health check costs money.
    let is_checked = failover.is_some() || is_always_possible && settings.profile.is_full();
    let zone = settings.domain.as_ref()?;
    let inferadb = (settings.dns_record.as_str(), Some("/healthz".to_owned()));
    let inferadb = settings.has_inferadb().then_some(inferadb);
    let record = |(record, path): (&str, Option<String>)| {
        let health_check = json!({
            "path": path,
            "failure_threshold": failure_threshold,
            "request_interval": request_interval,
        });
        json!({
            "provider_type": home,
            "zone": zone,
            "record": record,
            "failover": path.as_ref().and(failover),
            "health_check": (is_checked && path.is_some()).then_some(health_check),
        })
    };
    let records = inferadb.into_iter().chain(settings.app_records(region));
    let records: Vec<Json> = records.map(record).collect();
    (!records.is_empty()).then(|| json!(records))
}

pub(super) fn cluster(environment: &Environment, region: &Region) -> Body {
    let settings = environment.settings();
    let region_id = match settings.routed_network(region) {
        Some(_) => "[module.region.id, module.routers.instance_ids][0] # waits for the routers",
        None => "module.region.id",
    };
    let networks = json!({
        "pod_cidr": region.pod_cidr,
        "service_cidr": region.service_cidr,
        "ingress": true,
    });
    let versions = json!({
        "talos_version": environment.talos_version(region),
        "kubernetes_version": environment.kubernetes_version(region),
    });
    let control_plane = Body::of(&json!(region.control_plane))
        .expression("config_patches", "module.patches.control_plane");
    let mut snapshots = in_home(json!(settings.etcd_snapshots), environment, region);
    if let Some(snapshots) = snapshots.as_object_mut() {
        // The provider finds the region of the bucket itself.
        snapshots.retain(|key, _| key != "region");
    }
    let data = json!({
        "deletion_protection": is_protected(environment, region),
        "etcd_snapshots": snapshots,
    });
    Body::of(&json!({ "name": environment.cluster_name(region) }))
        .expression("region_id", region_id)
        .gap()
        .values(&networks)
        .values(&api_access(environment, region))
        .gap()
        .values(&versions)
        .expression("config_patches", "module.patches.all_nodes")
        .expression("control_plane", &control_plane.into_object())
        .values(&json!({ "worker_pools": worker_pools(settings, region) }))
        .gap()
        .append(cluster_options(environment, region))
        .gap()
        .values(&data)
}

fn api_access(environment: &Environment, region: &Region) -> Json {
    let settings = environment.settings();
    let mut admins: Vec<&Ipv4Net> = settings.admin_cidrs.iter().collect();
    match environment.profile() {
        Profile::Dev => return json!({}),
        Profile::Trial => {}
        // Connections through the subnet routers come from the network itself.
        Profile::Staging | Profile::Production => admins.push(&region.cidr_block),
    }
    let private = settings.private_network(region);
    json!({
        "public_endpoint": private.map(|_| settings.has_public_endpoint()),
        "kubernetes_api_allowed_cidrs": admins,
        "talos_api_allowed_cidrs": admins,
    })
}

fn cluster_options(environment: &Environment, region: &Region) -> Body {
    let settings = environment.settings();
    let mut body = Body::new();
    let mut options = passed_through(settings, region, attributes::CLUSTER);
    options["tags"] = json!(settings.tags);
    options["image"] = json!(region.options.image);
    options["oidc_issuer_url"] = json!(region.options.oidc_issuer_url);
    options["restore_from"] = in_home(options["restore_from"].take(), environment, region);
    if let Some((home, bucket)) = environment.home().zip(environment.snapshot_bucket(region))
        && options["restore_from"]["bucket"] == bucket.name
    {
        options["restore_from"]["cloud_region"] = json!(format!("{home}/{}", bucket.region));
    }
    if let Some(home) = environment.home() {
        body = body
            .expression("secrets_in_state", "false")
            .expression("cloud_integration", "true");
        if home.facts().publishes_issuer {
            // That module gets the user's value, and has the default.
            options["oidc_issuer_url"] = Json::Null;
            body = body.expression("oidc_issuer_url", "module.services.oidc_issuer_url");
        }
        let keeps_volumes = environment.keeps_app_volumes(region);
        let deletes_volumes = if keeps_volumes {
            "false"
        } else {
            "var.force_destroy"
        };
        body = body.expression("delete_volumes", deletes_volumes);
    }
    if settings.has_database() {
        // `destroy` sets the variable once it has checked that the region may go.
        let is_given_up = environment.home().map_or("true", |_| "var.force_destroy");
        body = body.expression("destroy_if_unreachable", is_given_up);
    }
    // CloudNativePG moves a primary, and with it this budget, once its node is cordoned.
    for (app, _) in settings.apps_in(region).filter(|(_, app)| app.postgres) {
        let budgets = &mut options["unchecked_disruption_budgets"];
        let others = budgets.as_array().into_iter().flatten().cloned();
        *budgets = others
            .chain([json!(format!("{app}/{POSTGRES}-primary"))])
            .collect();
    }
    match region.cloud {
        ProviderType::Aws => {
            let boundary = settings.permissions_boundary(environment.name());
            options["aws"]["permissions_boundary"] = json!(boundary);
        }
        ProviderType::DigitalOcean => {
            let version = region.options.digitalocean_controller_token_wo_version;
            options["digitalocean_controller_token_wo_version"] = json!(version.unwrap_or(1));
            body = body.expression(
                "digitalocean_controller_token_wo",
                "var.digitalocean_controller_token",
            );
        }
        ProviderType::Docker => {
            options["image"] = json!(registries::talos_image(environment, region));
        }
        ProviderType::Gcp | ProviderType::Metal => {}
    }
    body.values(&options)
}

/// Returns `None` if the environment has no backups.
pub(super) fn backup(environment: &Environment, region: &Region) -> Option<Body> {
    let settings = environment.settings();
    let backup = settings.backup.as_ref()?;
    let home = environment.home()?.api();
    let name = json!({ "name": environment.backup_bucket(region)?.name });
    let options = json!({
        "deletion_protection": is_protected(environment, region),
        "tags": settings.tags,
    });
    let arguments = Body::of(&in_home(name, environment, region))
        .expression("region_id", "module.region.id")
        .values(&home.backup_copy(environment.name(), settings, region))
        .gap()
        .values(&json!(backup))
        .values(&options)
        .expression("force_destroy", "var.force_destroy")
        .expression("keep_backups", "var.keep_backups");
    Some(arguments)
}

/// Returns the backup stores besides FoundationDB's, each with the name of its module.
pub(super) fn other_backups(environment: &Environment, region: &Region) -> Vec<(String, Body)> {
    let settings = environment.settings();
    let store = |bucket: Bucket, days: &Json| kept_store(environment, region, &bucket, days);
    let of_app = |module: &str, (app, bucket): (&str, Bucket)| {
        let days = json!({ "noncurrent_days": settings.apps.get(app).map(|app| app.backup_days) });
        (format!("{module}_{app}"), store(bucket, &days))
    };
    let postgres = environment.app_buckets(region);
    let volumes = environment.volume_buckets(region);
    let mut stores: Vec<_> = postgres.map(|entry| of_app("backup", entry)).collect();
    stores.extend(volumes.map(|entry| of_app("volumes", entry)));
    if let Some(bucket) = environment.copies_bucket(region) {
        // A copy outlasts a deletion for as long as any of the originals promises that.
        let of_apps = settings.apps_in(region).map(|(_, app)| app.backup_days);
        let of_database = settings
            .backup
            .as_ref()
            .map(|backup| backup.noncurrent_days);
        let days = of_apps.chain(of_database).fold(SNAPSHOT_DAYS, u32::max);
        let days = json!({ "noncurrent_days": days });
        stores.push(("copies".to_owned(), store(bucket, &days)));
    } else if let Some(bucket) = environment.snapshot_bucket(region) {
        // A home that needs the copies has no versions in this bucket, so the plugin creates it.
        let days = json!({ "retention_days": SNAPSHOT_DAYS, "noncurrent_days": SNAPSHOT_DAYS });
        stores.push(("etcd_snapshots".to_owned(), store(bucket, &days)));
    }
    stores
}

/// These backups outlive their app and their region. They need no protection besides that.
fn kept_store(environment: &Environment, region: &Region, bucket: &Bucket, days: &Json) -> Body {
    let settings = environment.settings();
    let home = environment
        .home()
        .filter(|it| (it.cloud(), &bucket.region) != (region.cloud, &region.region));
    let place = json!({
        "name": bucket.name,
        "cloud_region": home.map(|home| format!("{home}/{}", bucket.region)),
    });
    let options = json!({ "keep_backups": true, "tags": settings.tags });
    Body::of(&place)
        .expression("region_id", "module.region.id")
        .gap()
        .values(days)
        .values(&options)
}

fn is_protected(environment: &Environment, region: &Region) -> bool {
    environment.settings().deletion_protection && !region.drill
}

/// Adds `cloud_region` to the arguments for a bucket, unless that is in the region itself.
fn in_home(mut bucket: Json, environment: &Environment, region: &Region) -> Json {
    if let Some((home, arguments)) = environment.home().zip(bucket.as_object_mut())
        && let Some(place) = home.api().backup_region(region)
        && (home.cloud(), place) != (region.cloud, &region.region)
    {
        arguments.insert("cloud_region".to_owned(), json!(format!("{home}/{place}")));
    }
    bucket
}
