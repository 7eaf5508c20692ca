//! Ingresses and NetworkPolicies.

use super::addresses::cidr;
use super::field::Field;
use super::formats::{Format, parse_ip};
use super::{metadata, services};

pub(super) fn network_policy(policy: &Field<'_>) {
    let spec = policy.get("spec");
    metadata::selector(&spec.get("podSelector"));
    let types = spec.get("policyTypes");
    types.refuse_if(types.items().len() > 2, "must have at most two items");
    for policy_type in types.items() {
        policy_type.require();
    }
    for (direction, peers) in [("ingress", "from"), ("egress", "to")] {
        for rule in spec.each(direction) {
            rule.each("ports").iter().for_each(port_range);
            rule.each(peers).iter().for_each(peer);
        }
    }
}

fn port_range(range: &Field<'_>) {
    let (first, last) = (range.get("port"), range.get("endPort"));
    first.port();
    first.format_even_if_empty(Format::PortName);
    match first.integer() {
        Some(first) => last.within(first..=65535),
        None => last.forbid_with(&first, "unless `port` is a number"),
    }
}

fn peer(peer: &Field<'_>) {
    peer.at_least_one_of(&["podSelector", "namespaceSelector", "ipBlock"]);
    for key in ["podSelector", "namespaceSelector"] {
        peer.at_most_one_of(&[key, "ipBlock"]);
        metadata::selector(&peer.get(key));
    }
    let whole = peer.get("ipBlock.cidr");
    let block = cidr(&whole, whole.text());
    for exception in peer.each("ipBlock.except") {
        let blocks = block.zip(cidr(&exception, exception.text()));
        exception.refuse_if(
            blocks.is_some_and(|(block, exception)| !block.strictly_contains(exception)),
            "must be a part of `cidr`",
        );
    }
}

pub(super) fn ingress(ingress: &Field<'_>) {
    let spec = ingress.get("spec");
    spec.at_least_one_of(&["rules", "defaultBackend"]);
    let class = spec.get("ingressClassName");
    class.format_even_if_empty(Format::DnsSubdomain);
    let annotation = ingress
        .get("metadata.annotations")
        .key("kubernetes.io/ingress.class");
    if class.is_set() && annotation.value.is_string() && annotation.value != class.value {
        annotation.refuse_with(&class, "must equal `spec.ingressClassName`");
    }
    backend(&spec.get("defaultBackend"));
    for tls in spec.each("tls") {
        tls.get("secretName").format(Format::DnsSubdomain);
        for host in tls.each("hosts") {
            host.format_even_if_empty(Format::Host);
        }
    }
    for rule in spec.each("rules") {
        let host = rule.get("host");
        host.refuse_if(
            parse_ip(host.text()).is_some(),
            "must be a DNS name, not an IP address",
        );
        host.format(Format::Host);
        for route in rule.each("http.paths") {
            path(&route);
            backend(&route.get("backend"));
        }
    }
}

fn path(route: &Field<'_>) {
    let path = route.get("path");
    path.format(Format::AbsolutePath);
    let path_type = route.get("pathType");
    if matches!(path_type.text(), "Exact" | "Prefix") {
        path.require_with(&path_type, "with `Exact` and `Prefix`");
        let text = path.text();
        let has_detour = text.contains("//")
            || text.to_ascii_lowercase().contains("%2f")
            || text.split('/').any(|part| matches!(part, "." | ".."));
        path.refuse_if(
            has_detour,
            "must not contain `//`, `%2f`, or the segments `.` and `..`",
        );
    }
}

fn backend(backend: &Field<'_>) {
    if !backend.is_set() {
        return;
    }
    backend.exactly_one_of(&["service", "resource"]);
    backend
        .get("resource.apiGroup")
        .format_even_if_empty(Format::DnsSubdomain);
    backend.get("resource.kind").format(Format::PathSegment);
    backend.get("resource.name").format(Format::PathSegment);
    if let Some(service) = backend.find("service") {
        services::name(&service.get("name"));
        let port = service.get("port");
        port.get("name").port();
        if port.get("number").integer() != Some(0) || !port.get("name").is_set() {
            port.get("number").port();
            port.exactly_one_of(&["name", "number"]);
        }
    }
}
