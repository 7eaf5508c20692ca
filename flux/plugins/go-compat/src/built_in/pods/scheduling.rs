//! Where pods may run: selectors, affinities, tolerations and topology spread constraints.

use crate::built_in::field::Field;
use crate::built_in::formats::Format;
use crate::built_in::metadata;

const REQUIRED: &str = "requiredDuringSchedulingIgnoredDuringExecution";
const PREFERRED: &str = "preferredDuringSchedulingIgnoredDuringExecution";

pub(super) fn constraints(pod: &Field<'_>) {
    metadata::labels(&pod.get("nodeSelector"));
    for gate in pod.each("schedulingGates") {
        gate.get("name").format(Format::QualifiedName);
    }
    node_affinity(&pod.get("affinity.nodeAffinity"));
    for affinity in ["affinity.podAffinity", "affinity.podAntiAffinity"].map(|path| pod.get(path)) {
        affinity.each(REQUIRED).iter().for_each(pod_term);
        for preference in affinity.each(PREFERRED) {
            preference.get("weight").within(1..=100);
            pod_term(&preference.get("podAffinityTerm"));
        }
    }
    pod.each("tolerations").iter().for_each(toleration);
    for constraint in pod.each("topologySpreadConstraints") {
        constraint.get("maxSkew").at_least(1);
        constraint.get("minDomains").at_least(1);
        let action = constraint.get("whenUnsatisfiable");
        if action.is("ScheduleAnyway") {
            constraint
                .get("minDomains")
                .forbid_with(&action, "with `ScheduleAnyway`");
        }
        pod_selection(&constraint);
    }
}

fn node_affinity(affinity: &Field<'_>) {
    for term in affinity.get(REQUIRED).each("nodeSelectorTerms") {
        node_term(&term);
        for requirement in term
            .each("matchExpressions")
            .iter()
            .filter(|_| term.is_since(33))
        {
            for value in requirement.each("values") {
                value.format(Format::LabelValue);
            }
        }
    }
    for preference in affinity.each(PREFERRED) {
        preference.get("weight").within(1..=100);
        node_term(&preference.get("preference"));
    }
}

fn node_term(term: &Field<'_>) {
    term.each("matchExpressions")
        .iter()
        .for_each(metadata::key_and_operator);
    for requirement in term.each("matchFields") {
        requirement.get("key").one_of(&["metadata.name"]);
        requirement.get("operator").one_of(&["In", "NotIn"]);
        let values = requirement.get("values");
        match &values.items()[..] {
            [node] => node.format_even_if_empty(Format::DnsSubdomain),
            _ => values.refuse("must have one item"),
        }
    }
}

fn pod_term(term: &Field<'_>) {
    pod_selection(term);
    metadata::selector(&term.get("namespaceSelector"));
    term.get("topologyKey").format(Format::QualifiedName);
    for namespace in term.each("namespaces") {
        namespace.format_even_if_empty(Format::DnsLabel);
    }
}

/// Checks the fields that select other pods.
fn pod_selection(term: &Field<'_>) {
    let selector = term.get("labelSelector");
    metadata::selector(&selector);
    for keys in ["matchLabelKeys", "mismatchLabelKeys"].map(|key| term.get(key)) {
        if !selector.is_set() {
            keys.forbid_with(&selector, "without `labelSelector`");
        }
        for key in keys.items() {
            key.format_even_if_empty(Format::QualifiedName);
        }
    }
}

fn toleration(toleration: &Field<'_>) {
    let [key, operator, value, effect] =
        ["key", "operator", "value", "effect"].map(|key| toleration.get(key));
    key.format(Format::QualifiedName);
    if operator.is("Exists") {
        value.forbid_with(&operator, "with `Exists`");
    } else {
        key.require_with(&operator, "unless `operator` is `Exists`");
    }
    if operator.text_or("Equal") == "Equal" {
        value.format(Format::LabelValue);
    }
    if !effect.is("NoExecute") {
        toleration
            .get("tolerationSeconds")
            .forbid_with(&effect, "unless `effect` is `NoExecute`");
    }
}
