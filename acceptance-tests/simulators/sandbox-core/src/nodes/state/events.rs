//! Events that a node sends to clients of its event stream.

use bytes::Bytes;
use prost::Message;
use proto::talos::machine::machine_status_event::MachineStatus;
use proto::talos::machine::machine_status_event::machine_status::UnmetCondition;
use proto::talos::machine::service_state_event::Action;
use proto::talos::machine::{Event, MachineStatusEvent, ServiceHealth, ServiceStateEvent};

use super::node::Node;
use super::status::{Health, Service};

/// Returns an ID in Talos' format: 20 digits of base 32.
fn random_id() -> String {
    const DIGITS: &[u8; 32] = b"0123456789abcdefghijklmnopqrstuv";
    let bytes: [u8; 20] = rand::random();
    bytes
        .iter()
        .map(|byte| char::from(DIGITS[usize::from(byte % 32)]))
        .collect()
}

fn encode(payload: prost_types::Any) -> Bytes {
    Event {
        metadata: None,
        data: Some(payload),
        id: random_id(),
        actor_id: String::new(),
    }
    .encode_to_vec()
    .into()
}

fn event(name: &str, payload: &impl Message) -> Bytes {
    encode(prost_types::Any {
        type_url: format!("talos/runtime/machine.{name}"),
        value: payload.encode_to_vec(),
    })
}

/// Returns the health of a service as a message.
pub(crate) fn service_health(service: &Service) -> ServiceHealth {
    let since = (service.health_since != std::time::SystemTime::UNIX_EPOCH)
        .then(|| service.health_since.into());
    // Go's zero time.
    let last_change = Some(since.unwrap_or(prost_types::Timestamp {
        seconds: -62_135_596_800,
        nanos: 0,
    }));
    let last_message = match &service.health {
        Health::Unhealthy(message) => message.clone(),
        _ => String::new(),
    };
    ServiceHealth {
        unknown: service.health == Health::Unknown,
        healthy: service.health == Health::Healthy,
        last_message,
        last_change,
    }
}

impl Node {
    /// Returns the empty event at the start of every stream.
    pub(crate) fn first_event() -> Bytes {
        encode(prost_types::Any::default())
    }

    pub(super) fn record_service_event(&mut self, id: &str) {
        let Some(service) = self.service(id) else {
            return;
        };
        let action = match service.state {
            "Preparing" => Action::Preparing,
            "Waiting" => Action::Waiting,
            "Running" => Action::Running,
            "Stopping" => Action::Stopping,
            "Finished" => Action::Finished,
            "Failed" => Action::Failed,
            "Starting" => Action::Starting,
            _ => Action::Initialized,
        };
        let payload = ServiceStateEvent {
            service: id.to_owned(),
            action: action.into(),
            message: service
                .events
                .last()
                .map_or_default(|(_, message, _)| message.clone()),
            health: Some(service_health(service)),
        };
        self.events.push(event("ServiceStateEvent", &payload));
    }

    pub(super) fn record_status_event(&mut self) {
        let unmet = self.unmet_conditions();
        let payload = MachineStatusEvent {
            stage: self.stage.number(),
            status: Some(MachineStatus {
                ready: unmet.is_empty(),
                unmet_conditions: unmet
                    .into_iter()
                    .map(|(name, reason)| UnmetCondition {
                        name: name.to_owned(),
                        reason,
                    })
                    .collect(),
            }),
        };
        self.events.push(event("MachineStatusEvent", &payload));
    }
}
