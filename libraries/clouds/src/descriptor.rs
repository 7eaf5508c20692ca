//! Facts about a cloud that need no connection: names, capabilities and limits.
//!
//! Each cloud's module has one [`Descriptor`]; [`ProviderType::descriptor`] returns it.

use serde_json::json;

use crate::capabilities::Capabilities;
use crate::{CloudController, ProviderType, Scope};

/// A name that means the same on every cloud, and the cloud's name for it: `nyc1` and `us-east-1`.
pub type Alias = (&'static str, &'static str);

/// Returns the location of a bucket in two regions, or why they cannot share one.
pub type DualRegion = fn(first: &str, second: &str) -> Result<&'static str, String>;

/// Returns the name of a pool's group in a zone. `zone` is only its letter.
pub type GroupName = fn(scope: &Scope, cluster: &str, pool: &str, zone: &str) -> String;

/// What is known about a cloud without connecting to it.
#[derive(Debug)]
pub struct Descriptor {
    /// The cloud.
    pub provider_type: ProviderType,
    /// The cloud's region names, sorted.
    pub regions: &'static [&'static str],
    /// Aliases of regions.
    pub region_aliases: &'static [Alias],
    /// Aliases of machine types.
    pub machine_type_aliases: &'static [Alias],
    /// Families of machine types, each with the regions that do not offer it. Covers only the
    /// families that defaults use.
    pub missing_families: &'static [(&'static str, &'static [&'static str])],
    /// Types of root disks. The first is the default.
    pub disk_types: &'static [&'static str],
    /// Returns whether a machine type can boot from a type of disk.
    pub boots_from: fn(machine_type: &str, disk_type: &str) -> bool,
    /// Returns the region in the ID of an encryption key, if the key works only there.
    pub key_region: fn(&str) -> Option<&str>,
    /// Region through which its DNS service is called, if regions on other clouds can have their
    /// records and buckets here.
    pub dns_region: Option<&'static str>,
    /// Which features the cloud supports.
    pub capabilities: Capabilities,
    /// Returns the machine config patches that every node needs on this cloud. They come before
    /// those of the user.
    pub config_patches: fn(ConfigPatchInput<'_>) -> Vec<String>,
    /// Whether nodes can have other addresses than the one in `node_cidr` on their interfaces.
    pub has_several_addresses: bool,
    /// Whether the provider must encrypt secrets for a bucket, because no key of the cloud keeps
    /// them from those who can read its objects.
    pub needs_own_encryption: bool,
    /// Whether roles that only view an account can read the user data of its machines. Such a cloud
    /// supports [`crate::MachineSpec::temporary_config`], and deletes a cluster's secrets together
    /// with the cluster, after its machines.
    pub shows_user_data: bool,
    /// Returns the region that has the buckets of a region.
    pub bucket_region: fn(&str) -> &str,
    /// Returns the location of a bucket in two regions, for clouds that have such buckets.
    pub dual_region: Option<DualRegion>,
    /// Returns the shell command that lists the objects in a folder of a bucket, for messages.
    pub list_command: fn(bucket: &str, folder: &str) -> String,
    /// Limits on the user's tags. `None` if there are none.
    pub tag_rules: Option<TagRules>,
    /// Format of account IDs.
    pub account_id_format: AccountIdFormat,
    /// Default host ports by port of the ingress load balancer, for clouds that publish ports on a
    /// host.
    pub ingress_ports: &'static [(u16, u16)],
    /// Limits of firewalls, for clouds that have them.
    pub firewall: Option<FirewallLimits>,
    /// Limits of the ingress load balancer, for clouds that have them.
    pub ingress: Option<IngressLimits>,
    /// Limits of DNS health checks, for clouds that have them.
    pub health_checks: Option<HealthCheckLimits>,
    /// CIDR blocks that no network may overlap, each with its region unless all regions reserve it.
    pub reserved_cidrs: &'static [(&'static str, Option<&'static str>)],
    /// How long a new public load balancer can refuse connections although it reports healthy
    /// targets.
    pub balancer_delay: std::time::Duration,
    /// ID suffix of the default role that groups use to launch machines, for clouds that have one.
    pub default_group_role: Option<&'static str>,
    /// Names of groups, for clouds whose autoscaler finds them by name and not by tag.
    pub group_name: Option<GroupName>,
    /// Archive storage class of buckets, for clouds that have one.
    pub archive: Option<ArchiveClass>,
    /// Installers of Talos, for clouds whose machines upgrade it in place.
    pub talos_installer: Option<TalosInstaller>,
    /// Cloud controller manager, for clouds with [`Capabilities::cloud_integration`].
    pub cloud_controller: Option<CloudController>,
}

/// Installers of Talos for a cloud. The Image Factory builds them.
#[derive(Debug)]
pub struct TalosInstaller {
    /// Talos' name of the cloud.
    pub platform: &'static str,
    /// File extension of the disk images for the cloud, such as `raw.xz`.
    pub image_format: &'static str,
    /// Whether Sidero Labs publishes images in the cloud. If not, every cluster gets its own from
    /// the Image Factory.
    pub has_published_images: bool,
    /// ID of the schematic that the official images were built with. It lists their extensions.
    pub official_schematic: &'static str,
    /// The extensions in that schematic.
    pub official_extensions: &'static [&'static str],
}

/// What the config patches of a cloud depend on.
#[derive(Clone, Copy, Debug)]
pub struct ConfigPatchInput<'a> {
    /// Whether the node runs etcd.
    pub is_control_plane: bool,
    /// Minor version of the config contract, such as 14.
    pub contract_minor: u16,
    /// [`crate::ClusterState::node_cidr`].
    pub node_cidr: &'a str,
    /// CIDR block of the pods.
    pub pod_cidr: &'a str,
    /// The node's machine type, or an alias.
    pub machine_type: &'a str,
    /// [`crate::ClusterState::host_memory_mib`].
    pub host_memory_mib: Option<u64>,
}

impl ConfigPatchInput<'_> {
    /// Returns the patches that make the kubelet and etcd use the address in `node_cidr`, for
    /// machines that have others too.
    pub(crate) fn select_addresses(self) -> Vec<String> {
        let node_ip = json!({ "validSubnets": [self.node_cidr] });
        let kubelet = if self.contract_minor >= 14 {
            json!({ "apiVersion": "v1alpha1", "kind": "KubeNodeConfig", "nodeIP": node_ip })
        } else {
            json!({ "machine": { "kubelet": { "nodeIP": node_ip } } })
        };
        let etcd = self
            .is_control_plane
            .then(|| json!({ "cluster": { "etcd": { "advertisedSubnets": [self.node_cidr] } } }));
        std::iter::once(kubelet)
            .chain(etcd)
            .map(|patch| patch.to_string())
            .collect()
    }

    /// Returns the patch that keeps pods from the metadata service, which has the machine config,
    /// for clouds without a hop limit.
    ///
    /// Linux routes a packet before it masquerades it, so the rule sees the pod's address. Talos
    /// has such rules since v1.13.
    pub(crate) fn deny_metadata_to_pods(self) -> Option<String> {
        let rule = json!({
            "apiVersion": "v1alpha1",
            "kind": "RoutingRuleConfig",
            // The name is the rule's priority: before the rules of Cilium, which start at 9.
            "name": "5",
            "src": self.pod_cidr,
            "dst": "169.254.169.254/32",
            "action": "prohibit",
        });
        (self.contract_minor >= 13).then(|| rule.to_string())
    }
}

/// Limits on the user's tags.
#[derive(Debug)]
pub struct TagRules {
    /// Maximum number of tags.
    pub max_count: usize,
    /// Maximum number of characters in a key.
    pub max_key_length: usize,
    /// Maximum number of characters in a value.
    pub max_value_length: usize,
    /// Keys that the provider sets itself.
    pub reserved_keys: &'static [&'static str],
    /// Key prefixes that the cloud reserves.
    pub reserved_prefixes: &'static [&'static str],
    /// Characters that are allowed besides letters, digits and spaces. `None` if all are.
    pub symbols: Option<&'static str>,
    /// Whether upper case and spaces are refused, and keys must start with a letter.
    pub lower_case: bool,
}

/// Format of account IDs.
#[derive(Debug)]
pub struct AccountIdFormat {
    /// Describes a valid ID, for error messages.
    pub description: &'static str,
    /// Returns whether an ID is valid.
    pub is_valid: fn(&str) -> bool,
}

/// Limits of firewalls.
#[derive(Debug)]
pub struct FirewallLimits {
    /// Maximum number of rules for a load balancer, and for the nodes of a cluster. Each port needs
    /// a rule for each CIDR block.
    pub max_rules: usize,
    /// Number of rules for the nodes of a cluster besides those for CIDR blocks.
    pub node_rules: usize,
    /// The cloud's name of this quota.
    pub quota: &'static str,
    /// Maximum number of nodes that can reach an API that is restricted to CIDR blocks.
    pub max_nodes: usize,
}

/// Limits of the ingress load balancer.
#[derive(Debug)]
pub struct IngressLimits {
    /// Maximum number of targets.
    pub max_targets: usize,
    /// Number of targets that each worker counts as: one for each port.
    pub targets_per_worker: usize,
    /// The cloud's name of this quota.
    pub quota: &'static str,
}

/// Limits of DNS health checks.
#[derive(Debug)]
pub struct HealthCheckLimits {
    /// Maximum number of the user's tags on a health check, and a sentence that explains it. `None`
    /// if health checks have no tags.
    pub tag_limit: Option<(usize, &'static str)>,
    /// Tells the user in a sentence which addresses a firewall must allow.
    pub firewall_hint: &'static str,
    /// Shortest time between two checks.
    pub min_interval_seconds: u8,
    /// Whether a record has either both failover and a health check, or neither.
    pub is_part_of_failover: bool,
}

/// Archive storage class of buckets.
#[derive(Debug)]
pub struct ArchiveClass {
    /// The cloud's name.
    pub name: &'static str,
    /// Minimum storage duration in days. The cloud charges for it even if an object is deleted
    /// earlier.
    pub minimum_days: i64,
}

impl Descriptor {
    /// Returns the cloud's region for an alias or for the cloud's own name.
    ///
    /// # Errors
    ///
    /// A sentence that lists the valid names.
    pub fn region(&self, name: &str) -> Result<&'static str, String> {
        let alias = self
            .region_aliases
            .iter()
            .find(|(alias, _)| *alias == name)
            .map(|(_, region)| *region);
        alias
            .or_else(|| self.regions.iter().copied().find(|region| *region == name))
            .ok_or_else(|| {
                if let Some(only) = self.only_region() {
                    return format!(
                        "`{name}` is not a region of `{}`. Use `{only}`.",
                        self.provider_type
                    );
                }
                let example = self.regions.first().copied().unwrap_or_default();
                let aliases = match self.region_aliases {
                    [] => String::new(),
                    aliases => format!(", or an alias: {}", list(aliases)),
                };
                format!(
                    "`{name}` is not a known region of `{}`. Use a region such as \
                     `{example}`{aliases}.",
                    self.provider_type
                )
            })
    }

    /// Returns the CIDR blocks that no network in a region may overlap. Without a region, returns
    /// those that all regions reserve.
    pub fn reserved_in(&self, region: Option<&str>) -> Vec<&'static str> {
        self.reserved_cidrs
            .iter()
            .filter(|(_, only_in)| only_in.is_none() || *only_in == region)
            .map(|(block, _)| *block)
            .collect()
    }

    /// Returns whether a region is known not to offer a machine type or its alias.
    pub fn lacks(&self, region: &str, machine_type: &str) -> bool {
        let family = self.machine_type(machine_type).split(['.', '-']).next();
        self.missing_families
            .iter()
            .any(|(missing, regions)| family == Some(missing) && regions.contains(&region))
    }

    /// Returns the schematic of the official images if the cloud has to import them.
    pub fn imported_schematic(&self) -> Option<&'static str> {
        self.talos_installer
            .as_ref()
            .filter(|installer| !installer.has_published_images)
            .map(|installer| installer.official_schematic)
    }

    /// Returns whether regions on other clouds can have their DNS records and buckets here.
    pub const fn serves_other_clouds(&self) -> bool {
        self.dns_region.is_some()
    }

    /// Returns the cloud's region if it has only one.
    pub const fn only_region(&self) -> Option<&'static str> {
        match self.regions {
            [region] => Some(region),
            _ => None,
        }
    }

    /// Returns the cloud's machine type for an alias. Any other name is returned as it is.
    pub fn machine_type<'n>(&self, name: &'n str) -> &'n str {
        self.machine_type_aliases
            .iter()
            .find(|(alias, _)| *alias == name)
            .map_or(name, |(_, machine_type)| machine_type)
    }

    /// Returns the alias of the cloud's machine type. A type without an alias is returned as it is.
    pub fn machine_type_alias<'n>(&self, name: &'n str) -> &'n str {
        self.machine_type_aliases
            .iter()
            .find(|(_, machine_type)| *machine_type == name)
            .map_or(name, |(alias, _)| alias)
    }
}

fn list(aliases: &[Alias]) -> String {
    aliases
        .iter()
        .map(|(alias, name)| format!("`{alias}` ({name})"))
        .collect::<Vec<_>>()
        .join(", ")
}

impl TagRules {
    /// Checks the number of tags.
    ///
    /// # Errors
    ///
    /// A sentence that says what is wrong.
    pub fn check_count(&self, count: usize) -> Result<(), String> {
        if count <= self.max_count {
            return Ok(());
        }
        Err(format!(
            "There are {count} tags, including `default_tags`. Use at most {}.",
            self.max_count
        ))
    }

    /// Checks a tag.
    ///
    /// # Errors
    ///
    /// A sentence that says what is wrong.
    pub fn check(&self, key: &str, value: &str) -> Result<(), String> {
        if self.reserved_keys.contains(&key) {
            return Err(format!(
                "Tag `{key}` is reserved for the provider. Choose another key."
            ));
        }
        if let Some(prefix) = self
            .reserved_prefixes
            .iter()
            .find(|prefix| key.starts_with(**prefix))
        {
            return Err(format!(
                "Tag `{key}` starts with the reserved prefix `{prefix}`. Choose another key."
            ));
        }
        let length = key.chars().count();
        let max = self.max_key_length;
        if length == 0 || length > max {
            return Err(format!(
                "The key of tag `{key}` has {length} characters. Use 1 to {max}."
            ));
        }
        let length = value.chars().count();
        let max = self.max_value_length;
        if length > max {
            return Err(format!(
                "The value of tag `{key}` has {length} characters. Use at most {max}."
            ));
        }
        if self.lower_case && !key.starts_with(char::is_alphabetic) {
            return Err(format!(
                "The key of tag `{key}` does not start with a letter. Choose another key."
            ));
        }
        let Some(symbols) = self.symbols else {
            return Ok(());
        };
        let is_text = |c: char| c.is_alphanumeric() || (c.is_whitespace() && !c.is_control());
        let is_allowed = |c: char| {
            symbols.contains(c)
                || (is_text(c) && !(self.lower_case && (c.is_uppercase() || c.is_whitespace())))
        };
        let allowed = if self.lower_case {
            "lower-case letters, digits"
        } else {
            "letters, digits, spaces"
        };
        for (part, text) in [("key", key), ("value", value)] {
            if let Some(character) = text.chars().find(|c| !is_allowed(*c)) {
                return Err(format!(
                    "The {part} of tag `{key}` contains {character:?}. Use {allowed} and \
                     `{symbols}`."
                ));
            }
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn aws() -> &'static Descriptor {
        ProviderType::Aws.descriptor()
    }

    #[test]
    fn accepts_aliases_and_cloud_names() {
        for (alias, region) in [
            ("nyc1", "us-east-1"),
            ("sfo1", "us-west-1"),
            ("lon1", "eu-west-2"),
        ] {
            assert_eq!(aws().region(alias), Ok(region));
            assert_eq!(aws().region(region), Ok(region));
        }
        for (alias, machine_type) in [
            ("small", "t3.medium"),
            ("medium", "t3.xlarge"),
            ("large", "t3.2xlarge"),
        ] {
            assert_eq!(aws().machine_type(alias), machine_type);
            assert_eq!(aws().machine_type(machine_type), machine_type);
            assert_eq!(aws().machine_type_alias(machine_type), alias);
        }
        assert_eq!(aws().machine_type("m7i.large"), "m7i.large");
        assert_eq!(aws().machine_type_alias("m7i.large"), "m7i.large");
    }

    #[test]
    fn region_aliases_point_to_existing_regions() {
        for cloud in ProviderType::ALL {
            let cloud = cloud.descriptor();
            for (alias, region) in cloud.region_aliases {
                assert!(cloud.regions.contains(region), "{alias} -> {region}");
            }
        }
    }

    #[test]
    fn lists_valid_names_for_an_unknown_region() {
        insta::assert_snapshot!(
            aws().region("nyc2").unwrap_err(),
            @"`nyc2` is not a known region of `aws`. Use a region such as `af-south-1`, or an alias: `nyc1` (us-east-1), `sfo1` (us-west-1), `lon1` (eu-west-2)."
        );
        assert_eq!(
            ProviderType::Docker
                .descriptor()
                .region("nyc1")
                .unwrap_err(),
            "`nyc1` is not a region of `docker`. Use `local`."
        );
    }

    #[test]
    fn documentation_lists_every_alias() {
        let page =
            std::fs::read_to_string(test_support::repository().join("docs/index.md")).unwrap();
        for (alias, name) in aws()
            .region_aliases
            .iter()
            .chain(aws().machine_type_aliases)
        {
            assert!(
                page.contains(&format!("| `{alias}` | `{name}` |")),
                "`{alias}` is not in docs/index.md as `{name}`"
            );
        }
    }

    #[test]
    fn refuses_tags_that_the_cloud_rejects() {
        let rules = aws().tag_rules.as_ref().unwrap();
        for value in ["a:b/c=d+e-f@g_h.i", "Zürich 2", "東京", ""] {
            assert_eq!(rules.check("k", value), Ok(()), "{value}");
        }
        for text in ["a,b", "a#b", "a\tb", "(x)", "😀", "a*"] {
            assert!(rules.check("k", text).is_err(), "{text:?}");
            assert!(rules.check(text, "v").is_err(), "{text:?}");
        }
        for key in ["Name", "aws:created", "", &"k".repeat(128)] {
            assert!(rules.check(key, "x").is_err(), "{key}");
        }
        assert!(rules.check("long", &"x".repeat(257)).is_err());
        assert_eq!(rules.check_count(33), Ok(()));
        assert!(rules.check_count(34).unwrap_err().contains("34 tags"));
    }

    #[test]
    fn recognizes_account_ids() {
        let is_valid = |id: &str| {
            ProviderType::ALL
                .iter()
                .any(|cloud| (cloud.descriptor().account_id_format.is_valid)(id))
        };
        for id in ["123456789012", "0f5e0a4f-7d0e-4a6c-9b0e-0d7c4b5a6f10"] {
            assert!(is_valid(id), "{id}");
        }
        for id in ["", "abc", "1234-5678-9012"] {
            assert!(!is_valid(id), "{id}");
        }
    }
}
