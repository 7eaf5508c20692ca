//! The root of a region. It calls the modules as `docs/deploy/using-the-modules.md` shows.

use clouds::ProviderType;
use serde_json::{Value as Json, json};

use super::providers::{self, Root};
use super::{registries, resources};
use crate::environment::Environment;
use crate::hcl::Body;
use crate::settings::{PrivateNetwork, Region};

pub(super) fn root(environment: &Environment, region: &Region) -> Root {
    let settings = environment.settings();
    let mut providers = vec![providers::inferadb(environment, region)];
    providers.extend(
        region
            .aws_region()
            .map(|name| providers::aws(environment, name)),
    );
    if region.cloud == ProviderType::Gcp {
        providers.push(providers::google(environment));
    }
    let call = |name, arguments| module(environment, region, name).append(arguments);
    let network = call("region", resources::region(environment, region));
    let mut root = variables(environment, region)
        .block(r#"module "patches""#, patches(environment, region))
        .block(r#"module "region""#, network);
    if let Some(network) = settings.routed_network(region) {
        root = root.block(r#"module "routers""#, routers(environment, region, network));
        if has_key_on_aws(region) {
            root = root.block(r#"module "router_role""#, router_role(environment, region));
        }
    }
    let cluster = call("talos-cluster", resources::cluster(environment, region));
    root = root.block(r#"module "cluster""#, cluster);
    if let Some(backup) = resources::backup(environment, region) {
        root = root.block(r#"module "backup""#, call("fdb-backup", backup));
    }
    for (name, store) in resources::other_backups(environment, region) {
        root = root.block(&format!(r#"module "{name}""#), call("fdb-backup", store));
    }
    let home = environment.home();
    let mut outputs = outputs(environment, region);
    if let Some(services) =
        home.and_then(|home| home.api().services(environment.name(), settings, region))
    {
        let arguments = call(services.module, services.arguments);
        root = root.block(r#"module "services""#, arguments);
        outputs = outputs.gap().append(services.outputs);
    }
    providers::root(providers, root.gap().append(outputs))
}

fn module(environment: &Environment, region: &Region, name: &str) -> Body {
    providers::module(environment.release(region), "../../../modules", name)
}

/// Variables are only for what cannot be in the file: the choices of one destroy, and a secret.
fn variables(environment: &Environment, region: &Region) -> Body {
    let mut root = Body::new();
    let variable = |description: &str, kind: &str, rest: Json| {
        Body::of(&json!({ "description": description }))
            .expression("type", kind)
            .values(&rest)
    };
    let is_disposable = region.force_destroy || region.drill || !environment.profile().is_full();
    let force_destroy = variable(
        "Whether a destroy deletes volumes and backups. Apply it first.",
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
            environment.profile().is_on_cloud()
                && (!environment.keeps_app_volumes(region) || environment.has_backups()),
        ),
        ("keep_backups", keep_backups, environment.has_backups()),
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
        "pod_encryption": (!region.pod_encryption).then_some(false),
        "registry_mirrors": registries::mirror_urls(environment, region),
        "ca_certificates": environment.settings().ca_certificates,
        "directory": format!("../../../../patches/{}/talos", environment.name()),
    }))
}

/// Two routers in different zones. They also relay the replication, for which they need public
/// addresses (docs/architecture-decisions/database.md).
fn routers(environment: &Environment, region: &Region, network: PrivateNetwork) -> Body {
    let subnets = network.router_subnets;
    let mut subnet_ids = Body::new();
    for zone in region.zones.iter().take(2) {
        subnet_ids = subnet_ids.expression(zone, &format!("module.region.{subnets}[\"{zone}\"]"));
    }
    let is_on_aws = region.cloud == ProviderType::Aws;
    let boundary = environment
        .settings()
        .permissions_boundary(environment.name());
    let values = json!({
        "name": format!("{}-{}", environment.name(), region.name),
        "provider_region": region.aws_region().filter(|_| is_on_aws),
        "routes": [region.cidr_block],
        "advertised_tags": [format!("tag:subnet-router-{}", environment.name())],
        "oauth_secret": oauth_secret(environment),
        "instance_type": network.other_router_type(region).filter(|_| is_on_aws),
        "permissions_boundary": boundary.filter(|_| is_on_aws),
    });
    let call = module(environment, region, network.router_module)
        .values(&values)
        .expression("network_id", "module.region.network_id")
        .expression("subnet_ids", &subnet_ids.into_object());
    if !has_key_on_aws(region) {
        return call;
    }
    let aws = Body::of(&json!({ "region": region.aws_region() }))
        .expression("role_arn", "module.router_role.arn");
    call.expression("aws", &aws.into_object())
}

fn oauth_secret(environment: &Environment) -> Option<String> {
    let prefix = environment.home()?.secret_prefix(environment.name());
    Some(format!("{prefix}tailscale-router"))
}

/// Whether routers on Google Cloud read their OAuth client from AWS.
fn has_key_on_aws(region: &Region) -> bool {
    region.cloud == ProviderType::Gcp && region.aws_region().is_some()
}

fn router_role(environment: &Environment, region: &Region) -> Body {
    let values = json!({
        "name": format!("{}-{}", environment.name(), region.name),
        "aws_region": region.aws_region(),
        "oauth_secret": oauth_secret(environment),
        "permissions_boundary": environment.settings().permissions_boundary(environment.name()),
    });
    module(environment, region, "gcp-subnet-router-role")
        .values(&values)
        .expression("service_account_id", "module.routers.service_account_id")
}

fn outputs(environment: &Environment, region: &Region) -> Body {
    let nodes = "{ for name, node in module.cluster.nodes : \
                 name => { pool = node.pool, zone = node.zone, instance_id = node.instance_id } }";
    let backup_url = if environment.has_backups() {
        "module.backup.url"
    } else {
        "null"
    };
    let summary = Body::new()
        .expression("region_id", "module.region.id")
        .expression("cluster_id", "module.cluster.id")
        .expression("endpoint", "module.cluster.endpoint")
        .expression("talos_endpoint", "module.cluster.talos_endpoint")
        .expression("ingress_address", "module.region.ingress_address")
        .expression("nat_addresses", "module.region.nat_addresses")
        .expression("fqdn", "module.region.fqdn")
        .expression("backup_url", backup_url)
        .expression("nodes", nodes);
    let mut outputs = Body::new().output(
        "region",
        "IDs, addresses and nodes.",
        &summary.into_object(),
    );
    if region.options.oidc_issuer_url.is_some() {
        outputs = outputs.output(
            "oidc_documents",
            "Documents that you must publish at `oidc_issuer_url`, by path.",
            "module.cluster.oidc_documents",
        );
    }
    if environment.settings().zone().is_some() {
        return outputs;
    }
    outputs.output(
        "cluster_address",
        "Data of the ConfigMap `cluster-address`: the name of the ingress load balancer.",
        cluster_address(region),
    )
}

/// Returns the expression for the public name of a cluster without a domain. Routes and
/// certificates need a name, but only AWS gives a load balancer one. Elsewhere, sslip.io resolves a
/// name to the IP address in it.
fn cluster_address(region: &Region) -> &'static str {
    match region.cloud {
        ProviderType::Aws => {
            r#"regex("^(?P<DNS_RECORD>[^.]+)\\.(?P<DNS_ZONE>.+)$", lower(module.region.ingress_address))"#
        }
        ProviderType::DigitalOcean
        | ProviderType::Docker
        | ProviderType::Gcp
        | ProviderType::Metal => {
            r#"{ DNS_RECORD = replace(module.region.ingress_address, ".", "-"), DNS_ZONE = "sslip.io" }"#
        }
    }
}
