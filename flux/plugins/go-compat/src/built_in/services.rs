//! Services.

use std::collections::HashSet;

use super::field::{Field, unique};
use super::formats::{Format, parse_ip};
use super::{addresses, metadata};

pub(super) fn service(service: &Field<'_>) {
    let spec = service.get("spec");
    name(&service.get("metadata.name"));
    metadata::labels(&spec.get("selector"));
    if spec.get("sessionAffinity").is("ClientIP") {
        spec.get("sessionAffinityConfig.clientIP.timeoutSeconds")
            .within(1..=86400);
    }
    spec.get("trafficDistribution")
        .one_of(&["PreferClose", "PreferSameZone", "PreferSameNode"]);
    for address in spec.each("externalIPs") {
        addresses::ip(&address);
        let parsed = parse_ip(address.text());
        address.refuse_if(
            parsed.is_some_and(|address| address.is_loopback() || address.is_unspecified()),
            "must be an address of another host",
        );
    }
    ports(&spec);
    fields_of_type(&spec);
}

/// Checks the name of a Service.
pub(super) fn name(name: &Field<'_>) {
    name.format(Format::DnsLabel);
    name.refuse_if(
        !name.is_since(36) && name.text().starts_with(|c: char| c.is_ascii_digit()),
        "must start with a letter before Kubernetes 1.36",
    );
}

fn ports(spec: &Field<'_>) {
    let ports = spec.each("ports");
    unique(ports.iter().map(|port| port.get("name")));
    let mut node_ports = HashSet::new();
    for port in &ports {
        let name = port.get("name");
        name.refuse_if(
            ports.len() > 1 && !name.is_set(),
            "is required if there are several ports",
        );
        name.format(Format::DnsLabel);
        port.get("port").port();
        port.get("targetPort").optional_port();
        port.get("appProtocol")
            .format_even_if_empty(Format::QualifiedName);
        let node_port = port.get("nodePort");
        node_port.optional_port();
        if let Some(number) = node_port.integer().filter(|number| *number != 0) {
            let protocol = port.get("protocol").text_or("TCP");
            node_port.refuse_if(!node_ports.insert((number, protocol)), "must be unique");
            if spec.get("type").text_or("ClusterIP") == "ClusterIP" {
                node_port.forbid_with(&spec.get("type"), "if `type` is `ClusterIP`");
            }
        }
    }
}

/// Checks the fields that only some types of Services have.
fn fields_of_type(spec: &Field<'_>) {
    let service_type = spec.get("type");
    let name = service_type.text_or("ClusterIP");
    let reason = format!("if `type` is `{name}`");
    let forbid = |keys: &[&str]| {
        for key in keys {
            spec.get(key).forbid_with(&service_type, &reason);
        }
    };
    let address = spec.get("clusterIP");
    let is_headless = address.is("None");
    match name {
        "ClusterIP" if !spec.get("externalIPs").is_set() => forbid(&["externalTrafficPolicy"]),
        "ClusterIP" => {}
        "NodePort" | "LoadBalancer" => {
            address.refuse_if(is_headless, &format!("must not be `None` {reason}"));
        }
        "ExternalName" => {
            forbid(&[
                "clusterIP",
                "clusterIPs",
                "ipFamilies",
                "ipFamilyPolicy",
                "externalTrafficPolicy",
            ]);
            let host = spec.get("externalName");
            host.require_with(&service_type, &reason);
            if !Format::DnsSubdomain.matches(host.text().strip_suffix('.').unwrap_or_default()) {
                host.format(Format::DnsSubdomain);
            }
        }
        _ => return,
    }
    if name != "ExternalName" && !is_headless {
        spec.get("ports")
            .require_with(&address, "unless `clusterIP` is `None`");
        if address.is_set() {
            addresses::ip(&address);
        }
    }
    if let Some(first) = spec
        .each("clusterIPs")
        .first()
        .filter(|first| first.value != address.value)
    {
        first.refuse_with(&address, "must equal `clusterIP`");
    }
    let families = spec.each("ipFamilies");
    for family in &families {
        family.require();
    }
    unique(families);
    if name == "LoadBalancer" {
        spec.get("loadBalancerClass")
            .format_even_if_empty(Format::QualifiedName);
        for range in spec.each("loadBalancerSourceRanges") {
            addresses::cidr(&range, range.text().trim());
        }
    } else {
        forbid(&[
            "loadBalancerSourceRanges",
            "loadBalancerClass",
            "allocateLoadBalancerNodePorts",
        ]);
    }
    let health_port = spec.get("healthCheckNodePort");
    health_port.optional_port();
    let policy = spec.get("externalTrafficPolicy");
    if health_port.integer() != Some(0) && !(name == "LoadBalancer" && policy.is("Local")) {
        health_port.forbid_with(
            &policy,
            "unless `type` is `LoadBalancer` and `externalTrafficPolicy` is `Local`",
        );
    }
}
