//! The root of a region. It calls the modules as `docs/deploy/using-the-modules.md` shows.

use clouds::ProviderType;
use serde_json::{Value as Json, json};

use super::hcl::Body;
use super::providers;
use super::stack::{self, is_private, permissions_boundary};
use crate::environment::Environment;
use crate::settings::{Home, Profile, Region};

pub(super) fn root(environment: &Environment, region: &Region) -> Body {
    let mut providers = vec![providers::inferadb(environment, region)];
    providers.extend(
        region
            .aws_region()
            .map(|name| providers::aws(environment, name)),
    );
    if region.cloud == ProviderType::Gcp {
        providers.push(providers::google(environment));
    }
    let mut root = with_variables(providers::root(providers), environment, region)
        .block(r#"module "patches""#, patches(environment, region));

    let call = module(environment, region, "regional-stack");
    let mut stack = stack::arguments(call, environment, region);
    if environment.settings().has_tailscale() && is_private(environment, region) {
        root = root.block(r#"module "routers""#, routers(environment, region));
        if has_key_on_aws(region) {
            root = root.block(r#"module "router_role""#, router_role(environment, region));
        }
        stack = stack
            .gap()
            .expression("wait_for", "module.routers.instance_ids");
    }
    root = root.block(r#"module "stack""#, stack);
    let services = match environment.home() {
        Some(Home::Aws) => Some(aws_services(environment, region)),
        Some(Home::Gcp) => Some(gcp_services(environment, region)),
        None | Some(Home::DigitalOcean) => None,
    };
    if let Some(services) = services {
        root = root.block(r#"module "services""#, services);
    }
    with_outputs(root, environment, region)
}

fn module(environment: &Environment, region: &Region, name: &str) -> Body {
    providers::module(environment.release(region), "../../../modules", name)
}

/// Variables are only for what cannot be in the file: the choices of one destroy, and a secret.
fn with_variables(mut root: Body, environment: &Environment, region: &Region) -> Body {
    let variable = |description: &str, kind: &str, rest: Json| {
        Body::of(&json!({ "description": description }))
            .expression("type", kind)
            .values(&rest)
    };
    let is_disposable = region.force_destroy || region.drill || !environment.profile().is_full();
    let force_destroy = variable(
        "Whether a destroy deletes volumes and the content of buckets. Apply it first.",
        "bool",
        json!({ "default": is_disposable }),
    );
    let keep_backups = variable(
        "Whether a destroy keeps buckets that contain backups, even with `force_destroy`.",
        "bool",
        json!({ "default": false }),
    );
    // Every root declares both variables, so that the same `terraform destroy` works for all.
    for (name, body, is_used) in [
        (
            "force_destroy",
            force_destroy,
            environment.profile().is_on_cloud(),
        ),
        (
            "keep_backups",
            keep_backups,
            stack::has_backup_store(environment),
        ),
    ] {
        let waiver = if is_used {
            ""
        } else {
            "# tflint-ignore: terraform_unused_declarations\n"
        };
        root = root.block(&format!("{waiver}variable \"{name}\""), body);
    }
    if region.cloud == ProviderType::DigitalOcean {
        // CI sets a missing secret to the empty string, which would replace the cluster's token.
        let validation = Body::new()
            .expression("condition", r#"var.digitalocean_controller_token != """#)
            .values(&json!({ "error_message": "Set `TF_VAR_digitalocean_controller_token`." }));
        let token = variable(
            "API token for the cluster's controllers. Do not use Terraform's own.",
            "string",
            json!({ "sensitive": true, "ephemeral": true, "nullable": false }),
        );
        root = root.block(
            r#"variable "digitalocean_controller_token""#,
            token.block("validation", validation),
        );
    }
    root
}

fn patches(environment: &Environment, region: &Region) -> Body {
    module(environment, region, "talos-patches").values(&json!({
        "profile": environment.profile(),
        "variant": region.talos_patches,
        "oidc": environment.settings().oidc,
        "directory": format!("../../../../patches/{}/talos", environment.name()),
    }))
}

/// Two routers in different zones. They also relay the replication, for which they need public
/// addresses (ADR 0034).
fn routers(environment: &Environment, region: &Region) -> Body {
    let is_on_aws = region.cloud == ProviderType::Aws;
    let (name, subnets) = if is_on_aws {
        ("tailscale-subnet-router", "public_subnet_ids")
    } else {
        ("gcp-subnet-router", "subnet_ids")
    };
    let mut subnet_ids = Body::new();
    for zone in region.zones.iter().take(2) {
        subnet_ids = subnet_ids.expression(zone, &format!("module.stack.{subnets}[\"{zone}\"]"));
    }
    let values = json!({
        "name": format!("{}-{}", environment.name(), region.name),
        "provider_region": region.aws_region().filter(|_| is_on_aws),
        "routes": [region.cidr_block],
        "advertised_tags": [format!("tag:subnet-router-{}", environment.name())],
        "auth_key_secret": auth_key_secret(environment),
        "permissions_boundary": permissions_boundary(environment).filter(|_| is_on_aws),
    });
    let call = module(environment, region, name)
        .values(&values)
        .expression("network_id", "module.stack.network_id")
        .expression("subnet_ids", &subnet_ids.into_object());
    if !has_key_on_aws(region) {
        return call;
    }
    let aws = Body::of(&json!({ "region": region.aws_region() }))
        .expression("role_arn", "module.router_role.arn");
    call.expression("aws", &aws.into_object())
}

fn auth_key_secret(environment: &Environment) -> Option<String> {
    let prefix = environment.home()?.secret_prefix(environment.name());
    Some(format!("{prefix}tailscale-router"))
}

/// Whether routers on Google Cloud read their auth key from AWS.
fn has_key_on_aws(region: &Region) -> bool {
    region.cloud == ProviderType::Gcp && region.aws_region().is_some()
}

fn router_role(environment: &Environment, region: &Region) -> Body {
    let values = json!({
        "name": format!("{}-{}", environment.name(), region.name),
        "aws_region": region.aws_region(),
        "auth_key_secret": auth_key_secret(environment),
        "permissions_boundary": permissions_boundary(environment),
    });
    module(environment, region, "gcp-subnet-router-role")
        .values(&values)
        .expression("service_account_id", "module.routers.service_account_id")
}

fn gcp_services(environment: &Environment, region: &Region) -> Body {
    let settings = environment.settings();
    let values = json!({
        "project": settings.gcp_project,
        "environment": environment.name(),
        "region": region.name,
        "provider_region": region.region,
        "dns_challenges": settings.domain.is_some(),
        "app_namespaces": settings.apps.as_ref().map(|apps| &apps.namespaces),
        "bucket_prefix": settings.bucket_prefix(),
        "observability_retention_days": settings.observability_retention_days,
    });
    let call = module(environment, region, "gcp-services")
        .values(&values)
        .gap();
    from_stack(call, &["oidc_provider_id", "backup_bucket"])
        .expression("force_destroy", "var.force_destroy")
}

fn aws_services(environment: &Environment, region: &Region) -> Body {
    let settings = environment.settings();
    let backup = settings.backup.as_ref();
    let snapshots = settings.etcd_snapshots.as_ref();
    let values = json!({
        "environment": environment.name(),
        "region": region.name,
        "cluster_name": environment.cluster_name(region),
        "provider_type": region.cloud.as_str(),
        "account_id": settings.account,
        "aws_region": region.aws_region(),
        "permissions_boundary": permissions_boundary(environment),
        "oidc_issuer_url": region.options.oidc_issuer_url,
        "autoscaling": environment.profile().is_full(),
        "dns_zone": settings.domain,
        "bucket_prefix": settings.bucket_prefix(),
        "backup_replica_owner": backup.map(|it| &it.replica_account_id),
        "etcd_snapshot_bucket": snapshots.map(|it| &it.bucket),
        "etcd_snapshot_bucket_owner": snapshots.map(|it| &it.expected_bucket_owner),
        "observability_retention_days": settings.observability_retention_days,
    });
    let call = module(environment, region, "aws-services")
        .values(&values)
        .gap();
    from_stack(
        call,
        &["oidc_provider_id", "oidc_documents", "backup_bucket"],
    )
    .expression("force_destroy", "var.force_destroy")
}

/// Adds outputs of `module.stack` under their own names.
fn from_stack(body: Body, names: &[&str]) -> Body {
    names.iter().fold(body, |body, name| {
        body.expression(name, &format!("module.stack.{name}"))
    })
}

fn with_outputs(mut root: Body, environment: &Environment, region: &Region) -> Body {
    let names = [
        "region_id",
        "cluster_id",
        "endpoint",
        "talos_endpoint",
        "ingress_address",
        "nat_addresses",
        "fqdn",
        "backup_url",
    ];
    let nodes = "{ for name, node in module.stack.nodes : \
                 name => { pool = node.pool, zone = node.zone, instance_id = node.instance_id } }";
    let summary = from_stack(Body::new(), &names).expression("nodes", nodes);
    root = root.output(
        "region",
        "IDs, addresses and nodes.",
        &summary.into_object(),
    );
    let is_home_aws = environment.home() == Some(Home::Aws);
    if is_home_aws {
        root = root
            .output(
                "roles",
                "ARNs of the IAM roles for pods.",
                "module.services.roles",
            )
            .output(
                "oidc_provider_arn",
                "ARN of the cluster's OIDC provider, for the module `pod-role`.",
                "module.services.oidc_provider_arn",
            )
            .output(
                "oidc_issuer_url",
                "URL of the issuer of service-account tokens.",
                "module.stack.oidc_issuer_url",
            );
    }
    if environment.home() == Some(Home::Gcp) {
        root = root.output(
            "pod_principal_prefix",
            "Start of the IAM principals of pods. Append `:NAMESPACE:SERVICE_ACCOUNT`.",
            "module.services.pod_principal_prefix",
        );
    }
    if region.options.oidc_issuer_url.is_some() {
        root = root.output(
            "oidc_documents",
            "Documents that you must publish at `oidc_issuer_url`, by path.",
            "module.stack.oidc_documents",
        );
    }
    match environment.profile() {
        Profile::Trial => root.output(
            "cluster_address",
            "Data of the ConfigMap `cluster-address`: the name of the ingress load balancer.",
            cluster_address(region),
        ),
        Profile::Staging | Profile::Production if environment.account_folder().is_some() => root
            .output(
                "observability_buckets",
                "Names of the buckets for Loki, Tempo and Thanos.",
                "module.services.observability_buckets",
            ),
        Profile::Dev | Profile::Staging | Profile::Production => root,
    }
}

/// Returns the expression for the public name of a cluster without a domain. Routes and
/// certificates need a name, but only AWS gives a load balancer one. Elsewhere, sslip.io resolves a
/// name to the IP address in it.
fn cluster_address(region: &Region) -> &'static str {
    if region.cloud == ProviderType::Aws {
        r#"regex("^(?P<DNS_RECORD>[^.]+)\\.(?P<DNS_ZONE>.+)$", lower(module.stack.ingress_address))"#
    } else {
        r#"{ DNS_RECORD = replace(module.stack.ingress_address, ".", "-"), DNS_ZONE = "sslip.io" }"#
    }
}
