//! Compares the content of the most important answers.

use prost::Message;
use proto::cosi::resource as cosi;
use proto::talos::machine;
use serde_json::Value;

use super::nodes::Nodes;
use super::recording::Step;
use crate::talos_client::Answer;

/// Returns the difference, if any.
pub(crate) fn compare(nodes: &Nodes, step: &Step, answer: &Answer) -> Option<String> {
    let recorded = &step.answer["response"];
    let first = answer.messages.first().cloned().unwrap_or_default();
    let messages = || recorded["messages"].as_array().cloned().unwrap_or_default();
    match (step.service.as_str(), step.method.as_str()) {
        ("machine.MachineService", "ApplyConfiguration") => {
            let simulated = machine::ApplyConfigurationResponse::decode(first).ok()?;
            let recorded: Vec<(i32, String)> = messages()
                .iter()
                .map(|message| (mode(&message["mode"]), details(&message["mode_details"])))
                .collect();
            let simulated: Vec<(i32, String)> = simulated
                .messages
                .iter()
                .map(|message| (message.mode, details(&message.mode_details.as_str().into())))
                .collect();
            difference(&recorded, &simulated)
        }
        ("machine.LifecycleService", "Upgrade") => {
            let last = answer.messages.last()?.clone();
            let simulated = machine::LifecycleServiceUpgradeResponse::decode(last).ok()?;
            let last = step.answer["stream"].as_array()?.last()?;
            let recorded = serde_json::from_value(last["progress"]["exit_code"].clone()).ok();
            difference(
                &recorded.map(machine::lifecycle_service_install_progress::Response::ExitCode),
                &simulated.progress.and_then(|progress| progress.response),
            )
        }
        ("machine.MachineService", "Hostname") => {
            let simulated = machine::HostnameResponse::decode(first).ok()?;
            let mut recorded: Vec<(String, String, i64)> = messages()
                .iter()
                .map(|message| {
                    let metadata = &message["metadata"];
                    (
                        text(&message["hostname"]),
                        text(&metadata["hostname"]),
                        metadata["status"]["code"].as_i64().unwrap_or_default(),
                    )
                })
                .collect();
            let mut simulated: Vec<(String, String, i64)> = simulated
                .messages
                .into_iter()
                .map(|message| {
                    let metadata = message.metadata.unwrap_or_default();
                    (
                        message.hostname,
                        nodes.to_recorded(&metadata.hostname),
                        metadata.status.map_or(0, |status| i64::from(status.code)),
                    )
                })
                .collect();
            recorded.sort();
            simulated.sort();
            difference(&recorded, &simulated)
        }
        ("machine.MachineService", "EtcdMemberList") => {
            let simulated = machine::EtcdMemberListResponse::decode(first).ok()?;
            let mut recorded: Vec<(String, bool)> = messages()
                .iter()
                .flat_map(|message| message["members"].as_array().cloned().unwrap_or_default())
                .map(|member| (text(&member["hostname"]), member["is_learner"] == true))
                .collect();
            let mut simulated: Vec<(String, bool)> = simulated
                .messages
                .into_iter()
                .flat_map(|message| message.members)
                .map(|member| (member.hostname, member.is_learner))
                .collect();
            recorded.sort();
            simulated.sort();
            difference(&recorded, &simulated)
        }
        ("machine.MachineService", "EtcdStatus") => etcd_status(
            &messages(),
            machine::EtcdStatusResponse::decode(first).ok()?,
        ),
        ("machine.MachineService", "ServiceList") => etcd_service(
            &messages(),
            machine::ServiceListResponse::decode(first).ok()?,
        ),
        ("machine.MachineService", "ServiceRestart" | "ServiceStart") => {
            let simulated = machine::ServiceRestartResponse::decode(first).ok()?;
            let recorded: Vec<String> = messages()
                .iter()
                .map(|message| text(&message["resp"]))
                .collect();
            let simulated: Vec<String> = simulated
                .messages
                .into_iter()
                .map(|message| message.resp)
                .collect();
            difference(&recorded, &simulated)
        }
        ("cosi.resource.State", "Get") => resource(
            nodes,
            recorded,
            &cosi::GetResponse::decode(first).ok()?.resource?,
        ),
        ("cosi.resource.State", "List") if step.code() == "OK" => {
            // Recordings do not contain long lists.
            let recorded = step.answer["stream"]
                .as_array()
                .filter(|stream| !stream.is_empty())?;
            let kind = step.request["type"].as_str().unwrap_or_default();
            COMPLETE
                .contains(&kind)
                .then(|| difference(&recorded.len(), &answer.messages.len()))?
        }
        _ => None,
    }
}

/// What the statuses of two etcd members in the same state have in common.
#[derive(Debug, PartialEq)]
struct EtcdStatus {
    version: String,
    storage_version: String,
    has_leader: bool,
    is_learner: bool,
    errors: Value,
}

fn etcd_status(recorded: &[Value], simulated: machine::EtcdStatusResponse) -> Option<String> {
    let recorded: Vec<EtcdStatus> = recorded
        .iter()
        .map(|message| &message["member_status"])
        .map(|status| EtcdStatus {
            version: text(&status["protocol_version"]),
            storage_version: text(&status["storage_version"]),
            has_leader: !status["leader"].is_null(),
            is_learner: status["is_learner"] == true,
            errors: Value::from(status["errors"].as_array().cloned().unwrap_or_default()),
        })
        .collect();
    let simulated: Vec<EtcdStatus> = simulated
        .messages
        .into_iter()
        .filter_map(|message| message.member_status)
        .map(|status| EtcdStatus {
            version: status.protocol_version,
            storage_version: status.storage_version,
            has_leader: status.leader != 0,
            is_learner: status.is_learner,
            errors: status.errors.into(),
        })
        .collect();
    difference(&recorded, &simulated)
}

/// Compares the state and the health of the service `etcd`.
fn etcd_service(recorded: &[Value], simulated: machine::ServiceListResponse) -> Option<String> {
    let recorded = recorded
        .iter()
        .filter_map(|message| message["services"].as_array())
        .flatten()
        .find(|service| service["id"] == "etcd")
        .map(|etcd| (text(&etcd["state"]), etcd["health"]["healthy"] == true));
    let simulated = simulated
        .messages
        .into_iter()
        .flat_map(|message| message.services)
        .find(|service| service.id == "etcd")
        .map(|etcd| (etcd.state, etcd.health.is_some_and(|health| health.healthy)));
    difference(&recorded, &simulated)
}

/// Types of which simulated nodes have as many resources as real ones.
const COMPLETE: &[&str] = &[
    "Members.cluster.talos.dev",
    "Nodenames.kubernetes.talos.dev",
    "EtcdMembers.etcd.talos.dev",
    "MachineTypes.config.talos.dev",
];

/// Types whose content is always the same.
const COMPARED: &[&str] = &[
    "MachineTypes.config.talos.dev",
    "Nodenames.kubernetes.talos.dev",
    "HostnameStatuses.net.talos.dev",
    "MachineStatuses.runtime.talos.dev",
    "Services.v1alpha1.talos.dev",
    "SecurityStates.talos.dev",
    "NodeIPs.kubernetes.talos.dev",
];

fn resource(nodes: &Nodes, recorded: &Value, simulated: &cosi::Resource) -> Option<String> {
    let metadata = simulated.metadata.clone().unwrap_or_default();
    let recorded = &recorded["resource"];
    if recorded.is_null() {
        return None;
    }
    let identity = |id: &str, namespace: &str, owner: &str, phase: &str| {
        format!("{namespace}/{id} of {owner:?} {phase}")
    };
    let expected = &recorded["metadata"];
    let expected = identity(
        &text(&expected["id"]),
        &text(&expected["namespace"]),
        &text(&expected["owner"]),
        &text(&expected["phase"]),
    );
    let actual = identity(
        &metadata.id,
        &metadata.namespace,
        &metadata.owner,
        &metadata.phase,
    );
    if expected != actual {
        return difference(&expected, &actual);
    }
    if !COMPARED.contains(&metadata.r#type.as_str()) {
        return None;
    }
    let yaml = nodes.to_recorded(&simulated.spec.clone().unwrap_or_default().yaml_spec);
    difference(&text(&recorded["spec"]["yaml_spec"]), &yaml)
}

fn text(value: &Value) -> String {
    value.as_str().unwrap_or_default().to_owned()
}

fn mode(value: &Value) -> i32 {
    match value {
        Value::String(name) => machine::apply_configuration_request::Mode::from_str_name(name)
            .map_or(-1, |mode| mode as i32),
        other => i32::try_from(other.as_i64().unwrap_or_default()).unwrap_or(-1),
    }
}

/// Replaces the diff of a config, which depends on comments, by whether there is one.
fn details(value: &Value) -> String {
    let all = text(value);
    match all.split_once("Config diff:\n\n") {
        Some((before, "No changes.")) => format!("{before}the same"),
        Some((before, _)) => format!("{before}another"),
        None => all,
    }
}

fn difference<T: PartialEq + std::fmt::Debug>(recorded: &T, simulated: &T) -> Option<String> {
    (recorded != simulated).then(|| format!("{simulated:?} instead of {recorded:?}"))
}
