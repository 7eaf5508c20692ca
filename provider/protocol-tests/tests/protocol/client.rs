//! A client that behaves like Terraform: it starts the provider `notes` and sends requests.

use std::path::Path;
use std::process::ExitStatus;

use protocol_tests::{Handshake, Identity, TIMEOUT, command_of, connect};
use rmpv::Value as Raw;
use serde_json::{Value as Json, json};
use tempfile::TempDir;
use tf_provider_protocol::tfplugin5;
use tf_provider_protocol::tfplugin5::provider_client::ProviderClient;
use tokio::process::{Child, Command};
use tonic::transport::Channel;

/// Path of the provider.
pub(crate) const NOTES: &str = env!("CARGO_BIN_EXE_notes");

/// A running provider and a connection to it.
pub(crate) struct Client {
    pub(crate) child: Child,
    pub(crate) handshake: Handshake,
    pub(crate) identity: Identity,
    pub(crate) channel: Channel,
    pub(crate) provider: ProviderClient<Channel>,
    /// The directory of the notes.
    pub(crate) directory: TempDir,
    /// The directory of the socket.
    pub(crate) socket_directory: TempDir,
}

/// Returns the command with which Terraform starts the provider `notes`.
pub(crate) fn command(identity: &Identity, socket_directory: &Path) -> Command {
    command_of(NOTES, identity, socket_directory)
}

impl Client {
    /// Starts the provider and connects to it.
    pub(crate) async fn start() -> Self {
        Self::start_with(|_| {}).await
    }

    /// Starts the provider with a modified command.
    pub(crate) async fn start_with(change: impl FnOnce(&mut Command)) -> Self {
        let identity = Identity::generate();
        let socket_directory = TempDir::new().unwrap();
        let mut command = command(&identity, socket_directory.path());
        change(&mut command);
        let mut child = command.spawn().unwrap();
        let handshake = Handshake::read(child.stdout.take().unwrap()).await;
        let channel = connect(&handshake, Some(&identity)).await.unwrap();
        let provider = ProviderClient::new(channel.clone()).max_decoding_message_size(usize::MAX);
        Self {
            child,
            handshake,
            identity,
            channel,
            provider,
            directory: TempDir::new().unwrap(),
            socket_directory,
        }
    }

    /// Starts and configures the provider.
    pub(crate) async fn start_configured() -> Self {
        let mut client = Self::start().await;
        client.configure().await;
        client
    }

    pub(crate) async fn configure(&mut self) {
        let config = json!({ "directory": self.directory.path() });
        let request = tfplugin5::configure::Request {
            terraform_version: "1.11.4".into(),
            config: Some(encode(&config)),
            client_capabilities: None,
        };
        let response = self.provider.configure(request).await.unwrap().into_inner();
        assert_eq!(format_diagnostics(&response.diagnostics), "");
    }

    /// Plans a change. A null configuration plans a destroy.
    pub(crate) async fn plan(&mut self, prior: &Json, config: &Json, private: &[u8]) -> Planned {
        let request = tfplugin5::plan_resource_change::Request {
            type_name: "notes_note".into(),
            prior_state: Some(encode(prior)),
            proposed_new_state: Some(encode(config)),
            config: Some(encode(config)),
            prior_private: private.to_vec(),
            ..Default::default()
        };
        let response = self
            .provider
            .plan_resource_change(request)
            .await
            .unwrap()
            .into_inner();
        Planned {
            diagnostics: format_diagnostics(&response.diagnostics),
            state: response.planned_state.as_ref().map_or(Json::Null, decode),
            private: response.planned_private,
            requires_replace: response.requires_replace.iter().map(format_path).collect(),
        }
    }

    /// Applies a plan.
    pub(crate) async fn apply(&mut self, prior: &Json, planned: &Planned) -> State {
        let response = self
            .provider
            .apply_resource_change(apply_request(prior, planned))
            .await
            .unwrap()
            .into_inner();
        State::new(response)
    }

    /// Creates a note without errors or warnings.
    pub(crate) async fn create(&mut self, config: &Json) -> State {
        let planned = self.plan(&Json::Null, config, &[]).await;
        assert_eq!(planned.diagnostics, "");
        let state = self.apply(&Json::Null, &planned).await;
        assert_eq!(state.diagnostics, "");
        state
    }

    pub(crate) async fn read(&mut self, state: &Json, private: &[u8]) -> (Json, Vec<u8>) {
        let request = tfplugin5::read_resource::Request {
            type_name: "notes_note".into(),
            current_state: Some(encode(state)),
            private: private.to_vec(),
            ..Default::default()
        };
        let response = self
            .provider
            .read_resource(request)
            .await
            .unwrap()
            .into_inner();
        assert_eq!(format_diagnostics(&response.diagnostics), "");
        (
            response.new_state.as_ref().map_or(Json::Null, decode),
            response.private,
        )
    }

    /// Waits for the process to exit.
    pub(crate) async fn wait_for_exit(&mut self) -> ExitStatus {
        tokio::time::timeout(TIMEOUT, self.child.wait())
            .await
            .expect("the provider keeps running")
            .unwrap()
    }
}

pub(crate) fn apply_request(
    prior: &Json,
    planned: &Planned,
) -> tfplugin5::apply_resource_change::Request {
    tfplugin5::apply_resource_change::Request {
        type_name: "notes_note".into(),
        prior_state: Some(encode(prior)),
        planned_state: Some(encode(&planned.state)),
        config: None,
        planned_private: planned.private.clone(),
        ..Default::default()
    }
}

#[derive(Debug, Clone)]
pub(crate) struct Planned {
    pub(crate) diagnostics: String,
    pub(crate) state: Json,
    pub(crate) private: Vec<u8>,
    pub(crate) requires_replace: Vec<String>,
}

#[derive(Debug, Clone)]
pub(crate) struct State {
    pub(crate) diagnostics: String,
    pub(crate) state: Json,
    pub(crate) private: Vec<u8>,
}

impl State {
    pub(crate) fn new(response: tfplugin5::apply_resource_change::Response) -> Self {
        Self {
            diagnostics: format_diagnostics(&response.diagnostics),
            state: response.new_state.as_ref().map_or(Json::Null, decode),
            private: response.private,
        }
    }
}

/// Returns the configuration of a note with the name `alpha` and the given attributes.
pub(crate) fn note(attributes: &Json) -> Json {
    let mut note = json!({
        "name": "alpha", "text": null, "copies": null, "tags": null, "price": null,
        "keywords": null, "related": null, "password": null, "id": null, "revision": null,
        "lines": null, "reader": {}, "footnote": [], "highlight": [],
        "layout": { "width": null, "rotated": null }, "subject": null, "timeouts": null,
    });
    for (name, value) in attributes.as_object().unwrap() {
        note[name] = value.clone();
    }
    note
}

/// Represents an unknown value in JSON.
pub(crate) const UNKNOWN: &str = "\u{0}unknown";

pub(crate) fn encode(json: &Json) -> tfplugin5::DynamicValue {
    let mut msgpack = Vec::new();
    rmpv::encode::write_value(&mut msgpack, &to_raw(json)).unwrap();
    tfplugin5::DynamicValue {
        msgpack,
        json: Vec::new(),
    }
}

fn to_raw(json: &Json) -> Raw {
    match json {
        Json::Null => Raw::Nil,
        Json::Bool(value) => Raw::from(*value),
        Json::Number(number) => Raw::from(number.as_i64().unwrap()),
        Json::String(text) if text == UNKNOWN => Raw::Ext(0, vec![0]),
        Json::String(text) => Raw::from(text.as_str()),
        Json::Array(elements) => Raw::Array(elements.iter().map(to_raw).collect()),
        Json::Object(entries) => Raw::Map(
            entries
                .iter()
                .map(|(key, value)| (Raw::from(key.as_str()), to_raw(value)))
                .collect(),
        ),
    }
}

pub(crate) fn decode(value: &tfplugin5::DynamicValue) -> Json {
    from_raw(&rmpv::decode::read_value(&mut value.msgpack.as_slice()).unwrap())
}

fn from_raw(raw: &Raw) -> Json {
    match raw {
        Raw::Nil => Json::Null,
        Raw::Boolean(value) => json!(value),
        Raw::Integer(number) => json!(number.as_i64().unwrap()),
        Raw::String(text) => json!(text.as_str().unwrap()),
        Raw::Ext(..) => json!(UNKNOWN),
        Raw::Array(elements) => elements.iter().map(from_raw).collect(),
        Raw::Map(entries) => entries
            .iter()
            .map(|(key, value)| (key.as_str().unwrap().to_owned(), from_raw(value)))
            .collect(),
        other => panic!("{other}"),
    }
}

/// Formats diagnostics, one per line.
pub(crate) fn format_diagnostics(diagnostics: &[tfplugin5::Diagnostic]) -> String {
    let lines = diagnostics.iter().map(|diagnostic| {
        let severity = diagnostic.severity().as_str_name().to_lowercase();
        let location = diagnostic
            .attribute
            .as_ref()
            .map_or_default(|path| format!(" at {}", format_path(path)));
        format!(
            "{severity}{location}: {}. {}",
            diagnostic.summary, diagnostic.detail
        )
        .trim_end()
        .to_owned()
    });
    lines.collect::<Vec<_>>().join("\n")
}

fn format_path(path: &tfplugin5::AttributePath) -> String {
    use tfplugin5::attribute_path::step::Selector;
    let steps = path
        .steps
        .iter()
        .map(|step| match step.selector.as_ref().unwrap() {
            Selector::AttributeName(name) => format!(".{name}"),
            Selector::ElementKeyString(key) => format!("[{key}]"),
            Selector::ElementKeyInt(index) => format!("[{index}]"),
        });
    steps.collect::<String>().trim_start_matches('.').to_owned()
}
