//! Containers, with their ports, probes and hooks.

use std::collections::HashSet;

use super::{environment, resources, security};
use crate::built_in::field::{Field, unique};
use crate::built_in::formats::Format;

const PROBES: [&str; 3] = ["livenessProbe", "readinessProbe", "startupProbe"];

pub(super) fn container(container: &Field<'_>, pod: &Field<'_>) {
    container.get("name").format(Format::DnsLabel);
    container.get("image").require();
    container
        .get("restartPolicy")
        .one_of(&["Always", "OnFailure", "Never"]);
    let ports = container.each("ports");
    unique(ports.iter().map(|port| port.get("name")));
    for port in &ports {
        port.get("name").port();
        port.get("containerPort").port();
        port.get("hostPort").optional_port();
    }
    for key in PROBES {
        if let Some(field) = container.find(key) {
            probe(&field, key == "readinessProbe");
        }
    }
    let grace_period = pod.get("terminationGracePeriodSeconds");
    for hook in ["lifecycle.postStart", "lifecycle.preStop"]
        .iter()
        .filter_map(|path| container.find(path))
    {
        handler(&hook, "sleep");
        let seconds = hook.get("sleep.seconds");
        seconds.at_least(0);
        if seconds
            .integer()
            .is_some_and(|seconds| seconds > grace_period.integer().unwrap_or(30))
        {
            let message = "must be at most `terminationGracePeriodSeconds`, which defaults to 30";
            seconds.refuse_with(&grace_period, message);
        }
    }
    let policies = container.each("resizePolicy");
    unique(policies.iter().map(|policy| policy.get("resourceName")));
    for policy in policies {
        policy.get("resourceName").one_of(&["cpu", "memory"]);
        policy
            .get("restartPolicy")
            .one_of(if pod.get("restartPolicy").is("Never") {
                &["NotRequired"]
            } else {
                &["NotRequired", "RestartContainer"]
            });
    }
    if let Some(rules) = container.find("restartPolicyRules") {
        container
            .get("restartPolicy")
            .require_with(&rules, "with `restartPolicyRules`");
        for rule in rules.items() {
            rule.get("action")
                .one_of(&["Restart", "RestartAllContainers"]);
            rule.get("exitCodes")
                .require()
                .get("operator")
                .one_of(&["In", "NotIn"]);
        }
    }
    environment::variables(container);
    resources::requirements(&container.get("resources"), pod);
    security::container(&container.get("securityContext"), pod);
}

/// Checks what only init containers must follow.
pub(super) fn init_container(container: &Field<'_>) {
    let policy = container.get("restartPolicy");
    if !policy.is("Always") {
        for key in PROBES.into_iter().chain(["lifecycle"]) {
            container.get(key).forbid_with(
                &policy,
                "in an init container, unless its `restartPolicy` is `Always`",
            );
        }
    }
}

pub(super) fn host_ports(pod: &Field<'_>) {
    let mut used = HashSet::new();
    for port in pod
        .each("containers")
        .iter()
        .flat_map(|container| container.each("ports"))
    {
        let host_port = port.get("hostPort");
        let Some(number) = host_port.integer().filter(|number| *number != 0) else {
            continue;
        };
        let id = (
            number,
            port.get("protocol").text_or("TCP"),
            port.get("hostIP").text(),
        );
        host_port.refuse_if(!used.insert(id), "must be unique");
        if pod.get("hostNetwork").is_true() && port.get("containerPort").value != host_port.value {
            host_port.refuse_with(&port, "must equal `containerPort` with `hostNetwork`");
        }
    }
}

fn probe(probe: &Field<'_>, is_for_readiness: bool) {
    handler(probe, "grpc");
    probe.not_negative(&[
        "initialDelaySeconds",
        "timeoutSeconds",
        "periodSeconds",
        "successThreshold",
        "failureThreshold",
    ]);
    let grace_period = probe.get("terminationGracePeriodSeconds");
    if is_for_readiness {
        grace_period.refuse_if(
            grace_period.is_set(),
            "must not be set in a readiness probe",
        );
    } else {
        grace_period.at_least(1);
        let threshold = probe.get("successThreshold");
        threshold.refuse_if(
            threshold.integer() > Some(1),
            "must be 1 in liveness and startup probes",
        );
    }
}

/// Checks the action of a probe or hook. `own_action` is the one that only probes, or only hooks,
/// support.
fn handler(handler: &Field<'_>, own_action: &str) {
    handler.exactly_one_of(&["exec", "httpGet", "tcpSocket", own_action]);
    if let Some(exec) = handler.find("exec") {
        exec.get("command").require();
    }
    for path in ["httpGet.port", "tcpSocket.port", "grpc.port"] {
        handler.get(path).port();
    }
    for header in handler.each("httpGet.httpHeaders") {
        header.get("name").format(Format::HeaderName);
    }
}
