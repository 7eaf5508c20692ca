//! Makes a recorded call and compares the answers.

use std::time::Duration;

use super::nodes::{Nodes, TIMEOUT};
use super::recording::{Scenario, Step};
use super::{content, differences, request};
use crate::talos_client::Credentials;

/// Timeout for calls that the real node did not answer.
const HANGS: Duration = Duration::from_millis(300);
/// How a node refuses a client certificate.
const CLIENT_ALERTS: [&str; 3] = [
    "certificate required",
    "unknown certificate authority",
    "bad certificate",
];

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
    let mut limit = if hangs { HANGS } else { TIMEOUT };
    let path = format!("/{}/{}", step.service, step.method);
    if scenario.path() == "maintenance/apply-good" && step.method != "ApplyConfiguration" {
        nodes.wait_until_reachable("g1").await;
        nodes.wait_for_status("g1", "stage").await;
    }
    if ["bootstrap/answers", "recovery/from-a-snapshot"].contains(&scenario.path().as_str())
        && step.code() == "AlreadyExists"
    {
        // Recorded when etcd had started.
        nodes.wait_for_member("g1").await;
    }
    let answer = loop {
        let message = message.clone();
        let endpoint = &step.endpoint;
        let call = nodes.call_at(endpoint, &credentials, &path, &metadata, message, limit);
        let answer = call.await;
        // On a busy machine, the first message of a stream can take longer.
        let is_early = cut && answer.code == "DeadlineExceeded" && answer.messages.is_empty();
        if !is_early || limit >= TIMEOUT {
            break answer;
        }
        limit *= 2;
    };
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
    if code == "OK" && recorded && !differences::is_in_between(scenario) {
        content::compare(nodes, step, &answer)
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
    // The recorder was writing when the node refused its certificate, and missed the alert.
    if recorded.contains("write: broken pipe") {
        return CLIENT_ALERTS.iter().any(|alert| message.contains(alert));
    }
    normal(recorded) == normal(message)
}

fn normal(message: &str) -> String {
    let others = [
        "failed to verify certificate",
        "protocol version not supported",
    ];
    for alert in CLIENT_ALERTS.into_iter().chain(others) {
        if message.contains(alert) {
            return alert.to_owned();
        }
    }
    // The node noticed the end of the deadline before the recorder did.
    if message == "stream terminated by RST_STREAM with error code: CANCEL" {
        return "context deadline exceeded".to_owned();
    }
    // Go's client also says what it was doing.
    if let Some(before) = message.strip_suffix(" while waiting for connections to become ready") {
        return before.to_owned();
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
