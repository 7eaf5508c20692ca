//! Validators of single attributes. Terraform runs them in every plan, once the value is known.

use std::collections::BTreeMap;

use clouds::{ProviderType, Topology};
use tf_provider::Value;

use crate::cidr;
use crate::ids::MAX_SCOPE_NAME;
use crate::names::check_dns_label;

/// Maximum number of zones in a region.
const MAX_ZONES: usize = 8;

type Validation = Result<(), String>;

pub(super) fn name(name: &str) -> Validation {
    check_dns_label(name, MAX_SCOPE_NAME)
}

pub(super) fn provider_type(name: &str) -> Validation {
    name.parse::<ProviderType>().map(drop)
}

/// For a network that the provider creates.
pub(super) fn network_size(text: &str) -> Validation {
    let block = cidr::parse(text)?;
    if block.prefix_len() > 23 {
        return Err(format!(
            "`{text}` is too small. The region needs room for eight `/26` subnets. Use a `/23` \
             or larger."
        ));
    }
    if block.prefix_len() < 16 {
        return Err(format!("`{text}` is too large. Use a `/16` or smaller."));
    }
    Ok(())
}

pub(super) fn cidr_block(text: &str) -> Validation {
    let block = cidr::parse(text)?;
    for (purpose, default) in [
        ("pods", cidr::DEFAULT_POD_CIDR),
        ("services", cidr::DEFAULT_SERVICE_CIDR),
    ] {
        if cidr::parse(default).is_ok_and(|default| cidr::overlap(block, default)) {
            return Err(format!(
                "`{text}` overlaps `{default}`, the default CIDR block for {purpose}. Choose \
                 another one."
            ));
        }
    }
    Ok(())
}

pub(super) fn zones(zones: &[Value<String>]) -> Validation {
    let known: Vec<&String> = zones.iter().filter_map(Value::known).collect();
    if zones.is_empty() {
        return Err("The list is empty. Add a zone, or remove the attribute.".to_owned());
    }
    if zones.len() > MAX_ZONES {
        return Err(format!(
            "There are {} zones. Use at most {MAX_ZONES}.",
            zones.len()
        ));
    }
    for (index, zone) in known.iter().enumerate() {
        if zone.is_empty() {
            return Err("The name of a zone is empty.".to_owned());
        }
        if known[..index].contains(zone) {
            return Err(format!("Zone `{zone}` is in the list twice."));
        }
    }
    Ok(())
}

pub(super) fn network_id(id: &str) -> Validation {
    if id.is_empty() {
        Err("The ID is empty. Use the ID of an existing network.".to_owned())
    } else {
        Ok(())
    }
}

pub(super) fn subnet_ids(subnet_ids: &BTreeMap<String, Value<String>>) -> Validation {
    if subnet_ids.is_empty() {
        return Err("The map is empty. Add a subnet for each availability zone.".to_owned());
    }
    if subnet_ids.len() > MAX_ZONES {
        return Err(format!(
            "There are {} subnets. Use at most {MAX_ZONES}.",
            subnet_ids.len()
        ));
    }
    Ok(())
}

pub(super) fn topology(name: &str) -> Validation {
    match Topology::from_name(name) {
        Some(_) => Ok(()),
        None => Err(format!(
            "`{name}` is not a topology. Use `public` or `private`."
        )),
    }
}

pub(super) fn ports(ports: &BTreeMap<String, Value<i64>>) -> Validation {
    for (port, host_port) in ports {
        if !["80", "443"].contains(&port.as_str()) {
            return Err(format!(
                "The ingress load balancer has no port `{port}`. Use `80` or `443`."
            ));
        }
        if let Some(host_port) = host_port.known()
            && !(1..=65_535).contains(host_port)
        {
            return Err(format!("{host_port} is not a port. Use 1 to 65535."));
        }
    }
    let mut host_ports: Vec<&i64> = ports.values().filter_map(Value::known).collect();
    host_ports.sort_unstable();
    if let Some((duplicate, _)) = host_ports
        .iter()
        .zip(host_ports.iter().skip(1))
        .find(|(one, next)| one == next)
    {
        return Err(format!("Port {duplicate} of the host is used twice."));
    }
    Ok(())
}

pub(super) fn allowed_cidrs(cidrs: &[Value<String>]) -> Validation {
    cidrs
        .iter()
        .filter_map(Value::known)
        .try_for_each(|text| cidr::parse(text).map(drop))
}

pub(super) fn dns_zone(zone: &str) -> Validation {
    if zone.ends_with('.') {
        return Err(format!(
            "`{zone}` ends with a dot. Use `{}`.",
            zone.trim_end_matches('.')
        ));
    }
    if !zone.contains('.') {
        return Err(format!(
            "`{zone}` is not a domain. Use a form such as `inferadb.com`."
        ));
    }
    domain(zone)
}

/// The `record` of a zone's apex. An empty one means the same.
pub(super) const APEX: &str = "@";

pub(super) fn dns_record(record: &str) -> Validation {
    if ["", APEX, "*"].contains(&record) {
        return Ok(());
    }
    if record.ends_with('.') {
        return Err(format!(
            "`{record}` ends with a dot. Use the name in the zone, such as `api`."
        ));
    }
    domain(record.trim_prefix("*."))
}

fn domain(name: &str) -> Validation {
    let is_label = |label: &str| {
        (1..=63).contains(&label.len())
            && label
                .chars()
                .all(|c| c.is_ascii_lowercase() || c.is_ascii_digit() || matches!(c, '-' | '_'))
            && !label.starts_with('-')
            && !label.ends_with('-')
    };
    if name.len() <= 253 && name.split('.').all(is_label) {
        Ok(())
    } else {
        Err(format!(
            "`{name}` is not a valid DNS name. Use lower-case letters, digits and hyphens."
        ))
    }
}

pub(super) fn failover(failover: &str) -> Validation {
    match failover {
        "PRIMARY" | "SECONDARY" => Ok(()),
        other => Err(format!(
            "`{other}` is not a failover role. Use `PRIMARY` or `SECONDARY`."
        )),
    }
}

pub(super) fn health_check_path(path: &str) -> Validation {
    if !path.starts_with('/') {
        return Err(format!(
            "`{path}` is not a path. Use a form such as `/healthz`."
        ));
    }
    if path.len() > 255 || path.chars().any(|c| c.is_whitespace() || c.is_control()) {
        return Err(format!(
            "`{path}` is not a valid path. Use at most 255 characters without spaces."
        ));
    }
    Ok(())
}

#[allow(
    clippy::trivially_copy_pass_by_ref,
    reason = "the derive passes attributes by reference"
)]
pub(super) fn failure_threshold(failures: &i64) -> Validation {
    if (1..=10).contains(failures) {
        Ok(())
    } else {
        Err(format!("Use 1 to 10 failures, not {failures}."))
    }
}

#[allow(
    clippy::trivially_copy_pass_by_ref,
    reason = "the derive passes attributes by reference"
)]
pub(super) fn request_interval(seconds: &i64) -> Validation {
    if matches!(seconds, 10 | 30) {
        Ok(())
    } else {
        Err(format!("Use 10 or 30 seconds, not {seconds}."))
    }
}

#[allow(
    clippy::trivially_copy_pass_by_ref,
    reason = "the derive passes attributes by reference"
)]
pub(super) fn size_unit(nodes: &i64) -> Result<(), String> {
    if (1..=100).contains(nodes) {
        return Ok(());
    }
    Err(format!("Use 1 to 100 nodes, not {nodes}."))
}

#[allow(
    clippy::trivially_copy_pass_by_ref,
    reason = "the derive passes attributes by reference"
)]
pub(super) fn idle_timeout(seconds: &i64) -> Result<(), String> {
    if (30..=600).contains(seconds) {
        return Ok(());
    }
    Err(format!("Use 30 to 600 seconds, not {seconds}."))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn list(items: &[&str]) -> Vec<Value<String>> {
        items
            .iter()
            .map(|item| Value::from((*item).to_owned()))
            .collect()
    }

    #[test]
    fn refuses_cidr_blocks_of_the_wrong_size_or_for_pods_and_services() {
        assert_eq!(cidr_block("10.10.0.0/16"), Ok(()));
        assert_eq!(cidr_block("127.10.0.0/23"), Ok(()));
        insta::assert_snapshot!(network_size("10.10.0.0/24").unwrap_err(), @"`10.10.0.0/24` is too small. The region needs room for eight `/26` subnets. Use a `/23` or larger.");
        insta::assert_snapshot!(network_size("10.0.0.0/8").unwrap_err(), @"`10.0.0.0/8` is too large. Use a `/16` or smaller.");
        insta::assert_snapshot!(cidr_block("10.100.0.0/16").unwrap_err(), @"`10.100.0.0/16` overlaps `10.96.0.0/12`, the default CIDR block for services. Choose another one.");
        insta::assert_snapshot!(cidr_block("10.244.0.0/20").unwrap_err(), @"`10.244.0.0/20` overlaps `10.244.0.0/16`, the default CIDR block for pods. Choose another one.");
        insta::assert_snapshot!(cidr_block("ten").unwrap_err(), @"`ten` is not an IPv4 CIDR block. Use a form such as `10.10.0.0/16`.");
    }

    #[test]
    fn refuses_duplicate_zones() {
        assert_eq!(zones(&list(&["us-east-1a", "us-east-1b"])), Ok(()));
        assert_eq!(zones(&[Value::unknown(), Value::unknown()]), Ok(()));
        assert_eq!(
            zones(&list(&["us-east-1a", "us-east-1a"])).unwrap_err(),
            "Zone `us-east-1a` is in the list twice."
        );
        assert!(zones(&[]).is_err());
    }

    #[test]
    fn refuses_invalid_dns_names() {
        for right in ["", "@", "api", "api.eu", "*", "*.eu", "_probe"] {
            assert_eq!(dns_record(right), Ok(()), "{right}");
        }
        for wrong in [
            "api.", "Api", "a..b", "-a", "a b", "a.*", "*a", "*.*", "*.@", "a.@",
        ] {
            assert!(dns_record(wrong).is_err(), "{wrong}");
        }
        assert_eq!(
            dns_zone("inferadb.com.").unwrap_err(),
            "`inferadb.com.` ends with a dot. Use `inferadb.com`."
        );
        assert!(dns_zone("inferadb").is_err());
    }

    #[test]
    fn refuses_health_checks_that_route_53_does_not_support() {
        assert_eq!(request_interval(&10), Ok(()));
        assert_eq!(request_interval(&30), Ok(()));
        assert_eq!(
            request_interval(&20).unwrap_err(),
            "Use 10 or 30 seconds, not 20."
        );
        assert!(failure_threshold(&0).is_err() && failure_threshold(&11).is_err());
        assert!(health_check_path("healthz").is_err());
        assert!(failover("primary").is_err());
    }
}
