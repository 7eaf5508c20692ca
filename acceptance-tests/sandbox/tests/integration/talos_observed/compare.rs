//! Makes a recorded call and compares the answers.

use std::time::Duration;

use prost::Message;
use proto::cosi::resource as cosi;
use proto::talos::machine;
use serde_json::Value;

use super::differences;
use super::nodes::Nodes;
use super::recording::{Scenario, Step};
use super::request;
use crate::talos_client::{Answer, Credentials};

/// Timeout for calls that the real node did not answer.
const HANGS: Duration = Duration::from_millis(300);
/// Timeout for all other calls.
const TIMEOUT: Duration = Duration::from_secs(10);

/// Makes the call. Returns the difference, if any.
pub(crate) async fn step(nodes: &Nodes, scenario: &Scenario, step: &Step) -> Option<String> {
    let Some(credentials) = Credentials::read(&step.credentials) else {
        return Some("credentials that are not known".to_owned());
    };
    let members = recorded_members(scenario);
    let message = request::encode(nodes, step, &members).await;
    let metadata: Vec<(String, String)> = step
        .metadata
        .iter()
        .map(|(name, value)| (name.clone(), nodes.to_simulated(value)))
        .collect();
    // The recorder ended this stream. Otherwise, it never ends.
    let cut = step.answer["stream_end"]
        .as_str()
        .is_some_and(|terminate| terminate.starts_with("cut by the recorder"));
    let hangs = step.code() == "DeadlineExceeded" || cut;
    let limit = if hangs { HANGS } else { TIMEOUT };
    let path = format!("/{}/{}", step.service, step.method);
    if scenario.path() == "maintenance/apply-good" && step.method != "ApplyConfiguration" {
        nodes.wait_until_reachable("g1").await;
        nodes.wait_for_status("g1", "stage").await;
    }
    if scenario.path() == "bootstrap/answers" && step.code() == "AlreadyExists" {
        // Recorded two seconds after the first call.
        nodes.wait_for_member("g1").await;
    }
    let answer = nodes
        .call_at(
            &step.endpoint,
            &credentials,
            &path,
            &metadata,
            message,
            limit,
        )
        .await;
    let code = if cut && answer.code == "DeadlineExceeded" && !answer.messages.is_empty() {
        "OK"
    } else {
        answer.code.as_str()
    };
    if code != step.code() {
        return Some(format!(
            "{code} `{}` instead of {} `{}`",
            answer.message,
            step.code(),
            step.message()
        ));
    }
    let message = if cut {
        String::new()
    } else {
        nodes.to_recorded(&answer.message)
    };
    if !is_equivalent(step.message(), &message) {
        return Some(format!(
            "{code} `{message}` instead of `{}`",
            step.message()
        ));
    }
    // Recordings do not contain long answers.
    let recorded = step.answer["response"].is_object() || step.answer["stream"].is_array();
    if code == "OK" && recorded && !differences::is_in_between(&scenario.path()) {
        compare_content(nodes, step, &answer)
    } else {
        None
    }
}

fn recorded_members(scenario: &Scenario) -> Vec<(u64, String)> {
    let mut members = Vec::new();
    for step in &scenario.calls {
        for message in step.answer["response"]["messages"]
            .as_array()
            .into_iter()
            .flatten()
        {
            for member in message["members"].as_array().into_iter().flatten() {
                let id = member["id"]
                    .as_str()
                    .and_then(|id| id.parse().ok())
                    .unwrap_or_default();
                members.push((
                    id,
                    member["hostname"].as_str().unwrap_or_default().to_owned(),
                ));
            }
        }
    }
    members
}

/// Whether two messages only differ in random values and in the wording of libraries.
pub(crate) fn is_equivalent(recorded: &str, message: &str) -> bool {
    normal(recorded) == normal(message)
}

fn normal(message: &str) -> String {
    for alert in [
        "certificate required",
        "unknown certificate authority",
        "bad certificate",
        "failed to verify certificate",
    ] {
        if message.contains(alert) {
            return alert.to_owned();
        }
    }
    // The same error during a write instead of a read.
    if message.contains("write: broken pipe") {
        return "certificate required".to_owned();
    }
    // YAML libraries have different messages.
    if let Some((before, _)) = message.split_once("decode error: yaml:") {
        return format!("{before}decode error: yaml");
    }
    // Depends on the network.
    if message.contains("Error while dialing") || message.starts_with("dial: ") {
        return "connection error: dial".to_owned();
    }
    // Certificates and IDs differ between clusters.
    let mut words: Vec<String> = message.split_whitespace().map(str::to_owned).collect();
    for word in &mut words {
        if word.len() > 60
            || word.parse::<u64>().is_ok_and(|number| number > 1_000_000)
            || word == "REDACTED"
        {
            "…".clone_into(word);
        }
    }
    words.join(" ")
}

/// Compares the content of the most important answers.
fn compare_content(nodes: &Nodes, step: &Step, answer: &Answer) -> Option<String> {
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
