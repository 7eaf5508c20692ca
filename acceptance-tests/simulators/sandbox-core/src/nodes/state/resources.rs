//! COSI resources of a node, with their versions and the events about their changes.

use std::collections::{BTreeMap, HashMap};
use std::net::Ipv4Addr;
use std::time::SystemTime;

use proto::cosi::resource::{Event, EventType, Metadata, Resource, Spec as WireSpec};

/// A resource that a controller publishes.
pub(super) struct Output {
    pub(super) namespace: &'static str,
    pub(super) kind: &'static str,
    pub(super) id: String,
    /// The controller.
    pub(super) owner: &'static str,
    pub(super) yaml: String,
    pub(super) proto: Vec<u8>,
    /// Defaults to the number of changes.
    pub(super) version: Option<u64>,
}

#[derive(Clone)]
struct Stored {
    version: u64,
    created: SystemTime,
    updated: SystemTime,
    owner: &'static str,
    yaml: String,
    proto: Vec<u8>,
}

/// Namespace, type and ID.
type Key = (String, String, String);

/// The resources of a node.
#[derive(Default)]
pub(crate) struct Resources {
    stored: BTreeMap<Key, Stored>,
    /// All events since the boot.
    pub(crate) events: Vec<Event>,
}

fn encode(key: &Key, stored: &Stored) -> Resource {
    Resource {
        metadata: Some(Metadata {
            namespace: key.0.clone(),
            r#type: key.1.clone(),
            id: key.2.clone(),
            version: stored.version.to_string(),
            owner: stored.owner.to_owned(),
            phase: "running".to_owned(),
            created: Some(stored.created.into()),
            updated: Some(stored.updated.into()),
            finalizers: Vec::new(),
            labels: HashMap::new(),
            annotations: HashMap::new(),
        }),
        spec: Some(WireSpec {
            proto_spec: stored.proto.clone(),
            yaml_spec: stored.yaml.clone(),
        }),
    }
}

impl Resources {
    /// Returns the current version of a resource.
    pub(super) fn version(&self, namespace: &str, kind: &str, id: &str) -> Option<u64> {
        self.stored
            .get(&(namespace.to_owned(), kind.to_owned(), id.to_owned()))
            .map(|stored| stored.version)
    }

    pub(crate) fn get(&self, namespace: &str, kind: &str, id: &str) -> Option<Resource> {
        let key = (namespace.to_owned(), kind.to_owned(), id.to_owned());
        self.stored.get(&key).map(|stored| encode(&key, stored))
    }

    pub(crate) fn list(&self, namespace: &str, kind: &str) -> Vec<Resource> {
        self.stored
            .iter()
            .filter(|(key, _)| key.0 == namespace && key.1.eq_ignore_ascii_case(kind))
            .map(|(key, stored)| encode(key, stored))
            .collect()
    }

    /// Replaces all resources. Records an event for each difference.
    pub(super) fn update(&mut self, outputs: Vec<Output>) {
        let now = SystemTime::now();
        let mut previous: BTreeMap<Key, Stored> = std::mem::take(&mut self.stored);
        for output in outputs {
            let key = (
                output.namespace.to_owned(),
                output.kind.to_owned(),
                output.id,
            );
            let new = |version, created| Stored {
                version: output.version.unwrap_or(version),
                created,
                updated: now,
                owner: output.owner,
                yaml: output.yaml.clone(),
                proto: output.proto.clone(),
            };
            let stored = match previous.remove(&key) {
                None => {
                    let stored = new(1, now);
                    self.record(EventType::Created, encode(&key, &stored), None);
                    stored
                }
                Some(old)
                    if old.yaml == output.yaml
                        && output.version.is_none_or(|version| version == old.version) =>
                {
                    old
                }
                Some(old) => {
                    let stored = new(old.version + 1, old.created);
                    self.record(
                        EventType::Updated,
                        encode(&key, &stored),
                        Some(encode(&key, &old)),
                    );
                    stored
                }
            };
            self.stored.insert(key, stored);
        }
        for (key, stored) in previous {
            self.record(EventType::Destroyed, encode(&key, &stored), None);
        }
    }

    fn record(&mut self, kind: EventType, resource: Resource, old: Option<Resource>) {
        self.events.push(Event {
            resource: Some(resource),
            event_type: kind.into(),
            old,
            error: None,
            bookmark: None,
        });
    }
}

/// Builds the protobuf form of a spec from the fields that clients read.
#[derive(Default)]
pub(super) struct Spec(Vec<u8>);

impl Spec {
    pub(super) fn text(mut self, field: u32, value: &str) -> Self {
        if !value.is_empty() {
            prost::encoding::string::encode(field, &value.to_owned(), &mut self.0);
        }
        self
    }

    pub(super) fn number(mut self, field: u32, value: i64) -> Self {
        if value != 0 {
            prost::encoding::int64::encode(field, &value, &mut self.0);
        }
        self
    }

    pub(super) fn flag(self, field: u32, value: bool) -> Self {
        self.number(field, i64::from(value))
    }

    pub(super) fn nested(mut self, field: u32, nested: &Self) -> Self {
        prost::encoding::bytes::encode(field, &nested.0, &mut self.0);
        self
    }

    pub(super) fn address(self, field: u32, address: Ipv4Addr) -> Self {
        let mut nested = Self::default();
        prost::encoding::bytes::encode(1, &address.octets().to_vec(), &mut nested.0);
        self.nested(field, &nested)
    }

    pub(super) fn into_bytes(self) -> Vec<u8> {
        self.0
    }
}
