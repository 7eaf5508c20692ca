//! The arguments of the module `regional-stack`: a region's network, cluster and backup store.

use clouds::ProviderType;
use ipnet::Ipv4Net;
use serde_json::{Value as Json, json};

use super::hcl::Body;
use crate::environment::Environment;
use crate::settings::{Failover, Home, Profile, Region};

/// Adds the arguments to the call.
pub(super) fn arguments(call: Body, environment: &Environment, region: &Region) -> Body {
    let settings = environment.settings();
    let placement = json!({
        "name": region.name,
        "provider_type": region.cloud.as_str(),
        "provider_region": region.region,
        "zones": region.zones,
        "aws_region": region.aws_region,
        "backup_replica_region": region.backup_replica_region,
    });
    let identity = json!({
        "environment": environment.name(),
        "cluster_name": environment.cluster_name(region),
        "cidr_block": region.cidr_block,
        "pod_cidr": region.pod_cidr,
        "service_cidr": region.service_cidr,
        "region": placement,
    });
    let nodes = json!({
        "talos_version": environment.talos_version(region),
        "kubernetes_version": environment.kubernetes_version(region),
        "fdb_redundancy_mode": environment.redundancy(region),
        "control_plane": region.control_plane,
        "worker_pools": region.worker_pools,
    });
    let mut snapshots = json!(settings.etcd_snapshots);
    if let Some(snapshots) = snapshots.as_object_mut() {
        // The provider finds the region of the bucket itself.
        snapshots.retain(|key, _| key != "region");
    }
    let data = json!({
        "deletion_protection": settings.deletion_protection && !region.drill,
        "etcd_snapshots": snapshots,
    });
    let call = call
        .values(&identity)
        .gap()
        .values(&network(environment, region))
        .gap()
        .values(&nodes)
        .gap()
        .expression("config_patches", "module.patches.all_nodes")
        .expression("control_plane_patches", "module.patches.control_plane")
        .gap();
    with_options(call, environment, region)
        .gap()
        .values(&data)
        .expression("backup", &backup(environment))
}

/// Returns whether the nodes have no public addresses.
pub(super) fn is_private(environment: &Environment, region: &Region) -> bool {
    environment.profile().is_full() && matches!(region.cloud, ProviderType::Aws | ProviderType::Gcp)
}

/// Returns the ARN of the policy that limits the environment's roles.
pub(super) fn permissions_boundary(environment: &Environment) -> Option<String> {
    let settings = environment.settings();
    let account = settings.account.as_ref()?;
    let own = format!(
        "arn:aws:iam::{account}:policy/inferadb-{}-boundary",
        environment.name()
    );
    Some(settings.permissions_boundary.clone().unwrap_or(own))
}

/// The gateway admits and limits clients by their address, so it needs the PROXY protocol.
fn network(environment: &Environment, region: &Region) -> Json {
    let settings = environment.settings();
    match environment.profile() {
        Profile::Dev => json!({}),
        Profile::Trial => {
            // No health check of Route 53 has to reach the ingress, so its security group can be
            // as strict as the gateway.
            json!({
                "topology": "public",
                "ingress_proxy_protocol": true,
                "ingress_allowed_cidrs": settings.allowed_client_cidrs,
                "kubernetes_api_allowed_cidrs": settings.admin_cidrs,
                "talos_api_allowed_cidrs": settings.admin_cidrs,
            })
        }
        Profile::Staging | Profile::Production => {
            let is_private = is_private(environment, region);
            let is_on_aws = region.cloud == ProviderType::Aws;
            // Connections through the subnet routers come from the network itself.
            let admins: Vec<&Ipv4Net> = settings
                .admin_cidrs
                .iter()
                .chain([&region.cidr_block])
                .collect();
            json!({
                "topology": is_private.then_some("private"),
                "single_nat_gateway": is_on_aws.then_some(region.single_nat_gateway),
                "public_ingress": is_private.then_some(true),
                "public_endpoint": is_private.then_some(settings.has_public_endpoint()),
                "ingress_proxy_protocol": true,
                "kubernetes_api_allowed_cidrs": admins,
                "talos_api_allowed_cidrs": admins,
                "dns": dns(environment, region),
            })
        }
    }
}

/// All regions share one name. Their health decides where it points, so a promotion changes nothing
/// here.
fn dns(environment: &Environment, region: &Region) -> Option<Json> {
    let settings = environment.settings();
    let home = environment.home()?;
    let (failure_threshold, request_interval) = match home {
        Home::Aws => (3, 10),
        // The shortest interval of Cloud DNS.
        Home::Gcp => (2, 30),
        // The record belongs to no region, and `failover` rewrites it.
        Home::DigitalOcean => return None,
    };
    let has_failover = environment.regions().iter().any(|it| it.failover.is_some());
    let failover = match (region.drill, has_failover) {
        (false, _) => region.failover,
        (true, true) => Some(Failover::Secondary),
        // A record without failover cannot share its name.
        (true, false) => return None,
    };
    let health_check = json!({ "path": "/healthz", "failure_threshold": failure_threshold, "request_interval": request_interval });
    Some(json!({
        "provider_type": home,
        "zone": settings.domain,
        "record": settings.dns_record,
        "failover": failover,
        // Cloud DNS has health checks only for failover.
        "health_check": (home == Home::Aws || failover.is_some()).then_some(health_check),
    }))
}

fn with_options(mut call: Body, environment: &Environment, region: &Region) -> Body {
    let mut options = json!(region.options);
    if let Some(home) = environment.home() {
        call = call
            .expression("secrets_in_state", "false")
            .expression("cloud_integration", "true");
        match home {
            Home::Aws => {
                // The module `aws-services` gets the user's value, and has the default.
                options["oidc_issuer_url"] = Json::Null;
                call = call.expression("oidc_issuer_url", "module.services.oidc_issuer_url");
            }
            Home::DigitalOcean | Home::Gcp => {}
        }
        call = call.expression("delete_volumes", "var.force_destroy");
    }
    if region.cloud == ProviderType::Aws {
        options["aws"]["permissions_boundary"] = json!(permissions_boundary(environment));
    }
    if region.cloud == ProviderType::DigitalOcean {
        let version = region.options.digitalocean_controller_token_wo_version;
        options["digitalocean_controller_token_wo_version"] = json!(version.unwrap_or(1));
        call = call.expression(
            "digitalocean_controller_token_wo",
            "var.digitalocean_controller_token",
        );
    }
    call.values(&json!(environment.settings().options))
        .values(&options)
}

/// Returns whether a region's root has the bucket for its backups.
pub(super) fn has_backup_store(environment: &Environment) -> bool {
    match environment.home() {
        Some(Home::Aws | Home::Gcp) => environment.has_backups(),
        None | Some(Home::DigitalOcean) => false,
    }
}

fn backup(environment: &Environment) -> String {
    let settings = environment.settings();
    let backup = settings.backup.as_ref();
    let Some(backup) = backup.filter(|_| has_backup_store(environment)) else {
        return "null".to_owned();
    };
    let of_account = json!({
        "bucket_prefix": settings.bucket_prefix(),
        "permissions_boundary": permissions_boundary(environment),
    });
    Body::of(&json!(backup))
        .values(&of_account)
        .expression("force_destroy", "var.force_destroy")
        .expression("keep_backups", "var.keep_backups")
        .into_object()
}
