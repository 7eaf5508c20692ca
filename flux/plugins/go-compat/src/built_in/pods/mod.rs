//! Pods and their templates.

mod containers;
mod environment;
mod resources;
mod scheduling;
mod security;
mod volumes;

use super::field::{Field, unique};
use super::formats::Format;
use super::{Condition, addresses, metadata};
pub(super) use resources::resource_name;

/// What a controller adds to the pods that it creates from a template.
#[derive(Default)]
pub(super) struct Owner<'f> {
    /// The names of volumes.
    pub(super) volumes: Vec<Field<'f>>,
    pub(super) sets_host_name: bool,
}

pub(super) fn pod(pod: &Field<'_>) {
    spec(&pod.get("spec"), &Owner::default());
    for image in all_containers(&pod.get("spec"))
        .iter()
        .map(|container| container.get("image"))
    {
        image.refuse_if(
            image.text().trim() != image.text(),
            "must not start or end with a space",
        );
    }
}

pub(super) fn template<'f>(template: &Field<'f>, owner: &Owner<'f>) {
    if template.require().is_set() {
        metadata::labels_and_annotations(&template.get("metadata"));
        spec(&template.get("spec"), owner);
    }
}

/// Returns the containers and the init containers.
pub(super) fn all_containers<'f>(spec: &Field<'f>) -> Vec<Field<'f>> {
    [spec.each("containers"), spec.each("initContainers")].concat()
}

/// Checks that a field has one of the names, unless it is empty.
pub(super) fn refers_to(field: &Field<'_>, names: &[Field<'_>], what: &str) {
    if field.is_set() && names.iter().all(|name| name.value != field.value) {
        let is_known = field.is_known() && names.iter().all(Field::is_known);
        field.record(
            is_known,
            Condition::Always,
            &format!("must be the name of {what}"),
        );
    }
}

fn spec<'f>(spec: &Field<'f>, owner: &Owner<'f>) {
    if !spec.require().is_set() {
        return;
    }
    for key in ["serviceAccountName", "nodeName", "priorityClassName"] {
        spec.get(key).format(Format::DnsSubdomain);
    }
    if !spec.get("serviceAccountName").is_set() {
        spec.get("serviceAccount").format(Format::DnsSubdomain);
    }
    spec.get("runtimeClassName")
        .format_even_if_empty(Format::DnsSubdomain);
    if !owner.sets_host_name {
        spec.get("hostname").format(Format::DnsLabel);
        spec.get("subdomain").format(Format::DnsLabel);
    }
    spec.get("hostnameOverride")
        .format_even_if_empty(Format::DnsSubdomain);
    spec.get("activeDeadlineSeconds")
        .within(1..=i32::MAX.into());
    spec.get("os.name").one_of(&["linux", "windows"]);
    let debuggers = spec.get("ephemeralContainers");
    debuggers.refuse_if(debuggers.is_set(), "must not be set. Use `kubectl debug`");
    for gate in spec.each("readinessGates") {
        gate.get("conditionType").format(Format::QualifiedName);
    }
    for claim in spec.each("resourceClaims") {
        let sources = ["resourceClaimName", "resourceClaimTemplateName"];
        claim.get("name").format(Format::DnsLabel);
        claim.exactly_one_of(&sources);
        for key in sources {
            claim.get(key).format(Format::DnsSubdomain);
        }
    }
    let mut volumes = spec.each("volumes");
    // A volume that the owner adds replaces the template's volume of the same name.
    volumes.retain(|volume| {
        owner
            .volumes
            .iter()
            .all(|name| name.value != volume.get("name").value)
    });
    volumes.iter().for_each(volumes::volume);
    let names = volumes.iter().map(|volume| volume.get("name"));
    let names: Vec<Field<'_>> = names.chain(owner.volumes.iter().cloned()).collect();
    let containers = all_containers(spec);
    unique(containers.iter().map(|container| container.get("name")));
    for container in &containers {
        containers::container(container, spec);
        volumes::mounts(container, &names);
    }
    spec.each("initContainers")
        .iter()
        .for_each(containers::init_container);
    containers::host_ports(spec);
    resources::quantities(&spec.get("overhead"));
    resources::requirements(&spec.get("resources"), spec);
    scheduling::constraints(spec);
    security::pod(spec);
    name_resolution(spec);
}

fn name_resolution(spec: &Field<'_>) {
    let policy = spec.get("dnsPolicy");
    let servers = spec.get("dnsConfig.nameservers");
    if policy.is("None") {
        servers.require_with(&policy, "if `dnsPolicy` is `None`");
    }
    servers.refuse_if(servers.items().len() > 3, "must have at most three items");
    servers.items().iter().for_each(addresses::ip);
    for search in spec
        .each("dnsConfig.searches")
        .iter()
        .filter(|search| !search.is("."))
    {
        let domain = search.text().strip_suffix('.').unwrap_or(search.text());
        search.refuse_if(
            !Format::DnsSubdomain.matches(&domain.replace('_', "a")),
            "must be a DNS name in lower case",
        );
    }
    for option in spec.each("dnsConfig.options") {
        option.get("name").require();
    }
    for alias in spec.each("hostAliases") {
        addresses::ip(&alias.get("ip"));
        for name in alias.each("hostnames") {
            name.format_even_if_empty(Format::DnsSubdomain);
        }
    }
}
