//! Roles and their bindings.

use super::field::Field;
use super::formats::Format;
use super::metadata;

const GROUP: &str = "rbac.authorization.k8s.io";
pub(super) const V1: &str = "rbac.authorization.k8s.io/v1";

pub(super) fn role(role: &Field<'_>) {
    let kind = role.get("kind");
    for rule in role.each("rules") {
        let urls = rule.get("nonResourceURLs");
        if !urls.is_set() {
            rule.get("apiGroups").require();
            rule.get("resources").require();
        } else if kind.is("Role") {
            urls.forbid_with(&kind, "in a Role. Use a ClusterRole");
        } else {
            for key in ["apiGroups", "resources", "resourceNames"] {
                rule.at_most_one_of(&["nonResourceURLs", key]);
            }
        }
    }
    if let Some(aggregation) = role.find("aggregationRule") {
        let selectors = aggregation.get("clusterRoleSelectors");
        selectors
            .require()
            .items()
            .iter()
            .for_each(metadata::selector);
    }
}

pub(super) fn binding(binding: &Field<'_>) {
    let is_namespaced = binding.get("kind").is("RoleBinding");
    let role = binding.get("roleRef");
    role.get("apiGroup").one_of(&[GROUP]);
    role.get("kind").one_of(if is_namespaced {
        &["Role", "ClusterRole"]
    } else {
        &["ClusterRole"]
    });
    role.get("name").format(Format::PathSegment);
    for subject in binding.each("subjects") {
        let kind = subject.get("kind");
        kind.one_of(&["ServiceAccount", "User", "Group"]);
        if kind.is("ServiceAccount") {
            subject.get("name").format(Format::DnsSubdomain);
            subject
                .get("apiGroup")
                .forbid_with(&kind, "for a ServiceAccount");
            if !is_namespaced {
                subject
                    .get("namespace")
                    .require_with(&kind, "for a ServiceAccount");
            }
        } else {
            subject.get("apiGroup").one_of(&[GROUP]);
        }
    }
}
