//! The keys that only pass through to an attribute of the provider.
//!
//! Each takes its type, its description and its default from `attributes.json`, which `make docs`
//! derives from the provider. The lists here say which attributes are keys, and how each may
//! change. An attribute that is not listed is an unknown key
//! (docs/architecture-decisions/environments.md).

use std::sync::LazyLock;

use schemars::{Schema, json_schema};
use serde_json::{Map, Value as Json, json};

use super::change::Change::{self, Free, Never, Upwards};
use super::change::Way;
use super::formats;
use super::scope::Scope;

/// The values of such keys in one mapping of the file.
pub type Attributes = Map<String, Json>;

pub(crate) const CLUSTER: &str = "inferadb_cluster";
pub(crate) const REGION: &str = "inferadb_region";

/// The keys at the top of the file.
pub(crate) fn shared() -> Vec<Key> {
    let cluster = |name, change| Key::new(CLUSTER, name, change);
    let rule = json!({
        "protocol": { "enum": ["tcp", "udp"] },
        "cidr_blocks": { "items": { "pattern": formats::CIDR }, "examples": [["203.0.113.7/32"]] },
    });
    vec![
        cluster("extensions", Free).only(&[Scope::Cloud]),
        cluster("schematic_id", Free).only(&[Scope::Cloud]),
        cluster("firewall_rules", Free)
            .only(&[Scope::Cloud])
            .with(&json!({ "items": { "properties": rule } })),
        cluster("max_disruption", Free).with(&json!({ "enum": ["none", "reboot", "replace"] })),
        cluster("accept_config_loss", Free),
        cluster("accept_image_loss", Free).only(&[Scope::Cloud]),
        cluster("accept_volume_loss", Free),
        cluster("unchecked_disruption_budgets", Free),
        cluster("health_check", Free),
        cluster("drain_timeout", Free).with(&format(formats::DURATION, "30m")),
        cluster("timeouts", Free).with(&durations()),
        Key::new(REGION, "timeouts", Free)
            .named("region_timeouts")
            .with(&durations()),
    ]
}

/// The keys of an entry of `regions`.
pub(crate) fn region() -> Vec<Key> {
    let cluster = |name, change| Key::new(CLUSTER, name, change);
    let region = |name, change| Key::new(REGION, name, change);
    let owner = format(formats::ACCOUNT, "123456789012");
    let snapshot = json!({
        "bucket": { "pattern": formats::BUCKET },
        "aws": { "properties": { "expected_bucket_owner": owner } },
    });
    vec![
        cluster("node_generations", Free),
        cluster("ca_generation", Upwards(Way::Keep)),
        cluster("cert_sans", Free),
        cluster("api_hostname", Free)
            .only(&[Scope::Cloud])
            .with(&format(formats::DOMAIN, "k8s.example.com")),
        cluster("disk_encryption", Never(Way::NewRegion)).only(&[Scope::Cloud]),
        cluster("registry_credentials", Free).only(&[Scope::Cloud]),
        cluster("restore_from", Free)
            .only(&[Scope::Full])
            .with(&json!({ "properties": snapshot }))
            .without("cloud_region"),
        cluster("aws", Free)
            .only(&[Scope::Aws])
            .without("permissions_boundary"),
        cluster("gcp", Free).only(&[Scope::Gcp]),
        region("ingress_size_unit", Free).only(&[Scope::DigitalOcean]),
        region("ingress_idle_timeout_seconds", Free).only(&[Scope::DigitalOcean]),
    ]
}

/// The keys of `control_plane`.
pub(super) fn control_plane() -> Vec<Key> {
    let nodes = |name, change| Key::new("inferadb_cluster.control_plane", name, change);
    vec![nodes("disk_type", Free)]
}

/// The keys of an entry of `worker_pools`.
pub(super) fn worker_pool() -> Vec<Key> {
    let pool = |name, change| Key::new("inferadb_cluster.worker_pool", name, change);
    vec![
        pool("disk_type", Free),
        pool("labels", Free),
        pool("annotations", Free),
        pool("config_patches", Free),
        pool("max_surge", Free),
        pool("max_unavailable", Free),
        pool("extensions", Free),
        pool("spot", Free),
    ]
}

/// The keys of `backup`.
pub(super) fn backup() -> Vec<Key> {
    let backup = |name, change| Key::new("inferadb_fdb_backup", name, change);
    vec![
        backup("lock_mode", Free)
            .only(&[Scope::HomeAws])
            .with(&json!({ "enum": ["compliance", "governance"] })),
        backup("archive_after_days", Free).only(&[Scope::HomeAwsOrGcp]),
        backup("abort_incomplete_days", Free),
        backup("timeouts", Free).with(&durations()),
    ]
}

fn format(pattern: &str, example: &str) -> Json {
    json!({ "pattern": pattern, "examples": [example] })
}

fn durations() -> Json {
    let operations = ["create", "read", "update", "delete"];
    let durations = operations.map(|name| (name, format(formats::DURATION, "4h")));
    json!({ "properties": Json::from_iter(durations) })
}

/// A key, and the attribute that it sets.
pub(crate) struct Key {
    name: &'static str,
    /// The resource type, or the path of one of its blocks.
    block: &'static str,
    attribute: &'static str,
    schema: Json,
}

impl Key {
    /// The keys inside of a block change like the block.
    fn new(block: &'static str, attribute: &'static str, change: Change) -> Self {
        // A test fails if the file is invalid, or lacks an attribute.
        static RESOURCES: LazyLock<Json> = LazyLock::new(|| {
            let resources = serde_json::from_str::<Json>(include_str!("attributes.json"));
            json!({ "properties": resources.ok() })
        });
        let path = block.split('.').chain([attribute]);
        let mut schema = path
            .fold(&*RESOURCES, |schema, name| {
                &schema.get("items").unwrap_or(schema)["properties"][name]
            })
            .clone();
        declare(&mut schema, change);
        schema["x-attribute"] = json!(format!("{block}.{attribute}"));
        Self {
            name: attribute,
            block,
            attribute,
            schema,
        }
    }

    fn named(self, name: &'static str) -> Self {
        Self { name, ..self }
    }

    /// Refuses the key where it has no effect.
    fn only(self, scopes: &[Scope]) -> Self {
        self.with(&json!({ "x-scope": scopes }))
    }

    /// Withholds an attribute of a block, because the generator sets it.
    fn without(self, attribute: &str) -> Self {
        self.with(&json!({ "properties": { attribute: null } }))
    }

    /// Adds keywords, so that editors and `init` refuse a value before the provider does.
    fn with(mut self, keywords: &Json) -> Self {
        json_patch::merge(&mut self.schema, keywords);
        self
    }
}

fn declare(schema: &mut Json, change: Change) {
    schema["x-change"] = json!(change);
    if let Some(Json::Object(properties)) = schema.get_mut("properties") {
        for inner in properties.values_mut() {
            declare(inner, change);
        }
    }
}

/// Returns the schema of a flattened field of the type [`Attributes`].
pub(super) fn schema(keys: Vec<Key>) -> Schema {
    let properties: Json = keys.into_iter().map(|key| (key.name, key.schema)).collect();
    json_schema!({ "type": "object", "properties": properties })
}

/// Returns the values for the module of one resource, by the names of its variables.
pub(crate) fn arguments(
    keys: Vec<Key>,
    values: &Attributes,
    resource: &str,
) -> impl Iterator<Item = (&'static str, Json)> {
    let keys = keys.into_iter().filter(move |key| key.block == resource);
    keys.filter_map(|key| Some((key.attribute, values.get(key.name)?.clone())))
}
