//! What is known about DigitalOcean without connecting to it.

use serde_json::json;

use crate::capabilities::{Capabilities, Support};
use crate::cloud_region::ProviderType;
use crate::descriptor::{AccountIdFormat, ConfigPatchInput, Descriptor, TalosInstaller};

/// DigitalOcean.
pub(crate) static DESCRIPTOR: Descriptor = Descriptor {
    provider_type: ProviderType::DigitalOcean,
    // `region_slug` in digitalocean/openapi, without the legacy regions `ams1`, `ams2` and `sfo1`.
    regions: &["ams3", "blr1", "fra1", "lon1", "nyc1", "nyc2", "nyc3", "sfo2", "sfo3", "sgp1", "syd1", "tor1"],
    region_aliases: &[("sfo1", "sfo3")],
    machine_type_aliases: &[("small", "s-2vcpu-4gb"), ("medium", "s-4vcpu-8gb"), ("large", "s-8vcpu-16gb")],
    capabilities: Capabilities {
        dns: Support::Supported,
        dns_failover: Support::Unsupported(
            "DigitalOcean's DNS has no failover. For failover, point records of another DNS service to `ingress_address`.",
        ),
        firewall: Support::Supported,
        separate_api_firewalls: Support::Unsupported("A load balancer on DigitalOcean has one allow list for all its ports."),
        durable_backups: Support::Supported,
        backup_archive: Support::Unsupported("Spaces cannot move objects to another storage class."),
        backup_replicas: Support::Unsupported(
            "Spaces cannot replicate buckets. For a second copy, run another backup to a backup store in another region.",
        ),
        bucket_security: Support::Unsupported("Spaces has no KMS keys, and the provider uses only the buckets of your team."),
        existing_networks: Support::Unsupported("On DigitalOcean, the provider creates a VPC for each region from `cidr_block`."),
        private_topology: Support::Unsupported(
            "Talos needs the public interface of a Droplet. To limit access, set the attributes that end in `_allowed_cidrs`.",
        ),
        published_ports: Support::Unsupported(
            "Load balancers on DigitalOcean have their own addresses and listen on ports 80 and 443.",
        ),
        proxy_protocol: Support::Unsupported("DigitalOcean's API cannot select version 2 of the PROXY protocol."),
        extensions: Support::Supported,
        groups: Support::Unsupported(
            "DigitalOcean has no spot Droplets, and the cluster autoscaler cannot resize its pools. Scale with `count`.",
        ),
        root_disks: Support::Unsupported("The size of a Droplet includes its disk. For more space, change `machine_type`."),
        cloud_integration: Support::Unsupported(
            "DigitalOcean has no roles for nodes or pods, and the provider does not install its cloud controller manager.",
        ),
        rebuilds_machines: false,
    },
    config_patches,
    // `SpacesRegions` in digitalocean/terraform-provider-digitalocean.
    bucket_region: |region| if matches!(region, "nyc1" | "nyc2") { "nyc3" } else { region },
    list_command: |bucket, folder| format!("s3cmd ls --recursive s3://{bucket}/{folder}"),
    tag_rules: None,
    account_id_format: AccountIdFormat {
        description: "the UUID of a DigitalOcean team",
        is_valid: |id| id.len() >= 32 && id.bytes().all(|c| c.is_ascii_hexdigit() || c == b'-'),
    },
    ingress_ports: &[],
    firewall: None,
    ingress: None,
    health_checks: None,
    nat_address_quota: None,
    default_group_role: None,
    archive: None,
    talos_installer: Some(TalosInstaller {
        platform: "digital-ocean",
        image_format: "raw.gz",
        has_published_images: false,
        // The schematic without customizations.
        official_schematic: "376567988ad370138ad8b2698212367b8edcb69b5fd68c80be1f2ec7d603b4ba",
        official_extensions: &[],
    }),
    cloud_controller: None,
};

/// A Droplet has a public and a private interface, and the kubelet and etcd would take the first address that they find
/// (`k8s/nodeip.go` and `etcd/spec.go` in Talos' controllers).
fn config_patches(input: ConfigPatchInput<'_>) -> Vec<String> {
    let node_ip = json!({ "validSubnets": [input.node_cidr] });
    let kubelet = if input.contract_minor >= 14 {
        json!({ "apiVersion": "v1alpha1", "kind": "KubeNodeConfig", "nodeIP": node_ip })
    } else {
        json!({ "machine": { "kubelet": { "nodeIP": node_ip } } })
    };
    let etcd = input.is_control_plane.then(|| json!({ "cluster": { "etcd": { "advertisedSubnets": [input.node_cidr] } } }));
    std::iter::once(kubelet).chain(etcd).map(|patch| patch.to_string()).collect()
}
