//! Generates the changes of an object from its fields.

use std::collections::BTreeSet;
use std::fmt;

use serde_json::{Value as Json, json};

use super::objects::Object;

/// Fields whose entries can be added and removed, like those of a list.
const MAPS: [&str; 4] = ["Tags", "annotations", "labels", "providerTags"];
/// Fields that must differ between the items of a list.
const NAMES: [&str; 3] = ["ID", "PolicyName", "Sid"];
/// Of longer and of nested lists, only one item is removed.
const SHORT_LIST: usize = 12;

/// Words that an API accepts in place of each other.
const OPPOSITES: [(&str, &str); 18] = [
    ("0.0.0.0/0", "198.51.100.0/24"),
    ("Allow", "Deny"),
    ("BucketOwnerEnforced", "ObjectWriter"),
    ("Enabled", "Disabled"),
    ("GOVERNANCE", "COMPLIANCE"),
    ("NONE", "PROXY_V1"),
    ("OPPORTUNISTIC", "PROACTIVE"),
    ("PRIMARY", "SECONDARY"),
    ("RUNNING", "TERMINATED"),
    ("TCP", "HTTP"),
    ("active", "off"),
    ("allow", "deny"),
    ("enabled", "disabled"),
    ("required", "optional"),
    ("tcp", "udp"),
    ("traffic-port", "1234"),
    ("true", "false"),
    ("worker", "control-plane"),
];

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Operation {
    Change,
    Add,
    Remove,
    Delete,
}

#[derive(Clone)]
pub(super) struct Mutation {
    pub(super) operation: Operation,
    /// Names of fields with dots in between, without the indexes of lists.
    pub(super) path: String,
    /// JSON pointer of the value that `value` replaces.
    pub(super) pointer: String,
    value: Json,
}

impl Mutation {
    pub(super) fn of(&self, object: &Object) -> Object {
        let mut changed = object.clone();
        *changed.fields.pointer_mut(&self.pointer).unwrap() = self.value.clone();
        changed
    }
}

impl fmt::Display for Mutation {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:?} {}", self.operation, self.path)
    }
}

pub(super) fn child_path(path: &str, name: &str) -> String {
    if path.is_empty() {
        name.to_owned()
    } else {
        format!("{path}.{name}")
    }
}

/// Returns another valid value, if the type of this one is clear.
fn another_valid(value: &Json) -> Option<Json> {
    let text = match value {
        Json::Bool(flag) => return Some(json!(!flag)),
        Json::Number(number) => {
            return Some(json!(number.as_i64().map_or(0, |it| it + 1)));
        }
        other => other.as_str()?,
    };
    // As in `cidr:10.0.0.0/8`, and in the tags of Droplets.
    let (start, end) = text.split_at(text.rfind(':').map_or(0, |colon| colon + 1));
    let mut opposites = OPPOSITES
        .iter()
        .flat_map(|&(one, other)| [(one, other), (other, one)]);
    let end = if let Some((_, opposite)) = opposites.find(|(word, _)| *word == end) {
        opposite.to_owned()
    } else if end.parse::<ipnet::Ipv4Net>().is_ok() {
        "0.0.0.0/0".to_owned()
    } else {
        (end.parse::<u32>().ok()? + 1).to_string()
    };
    Some(json!(format!("{start}{end}")))
}

fn another(value: &Json) -> Json {
    another_valid(value).unwrap_or_else(|| json!(format!("{}x", value.as_str().unwrap())))
}

/// Returns an item for a list that has this one.
fn sibling(item: &Json) -> Json {
    let field = |name: &str, value: &Json| match value {
        Json::Array(_) | Json::Object(_) => sibling(value),
        _ if NAMES.contains(&name) => another(value),
        _ if ["Protocol", "Status"].contains(&name) => value.clone(),
        _ => another_valid(value).unwrap_or_else(|| value.clone()),
    };
    match item {
        Json::Object(fields) => fields
            .iter()
            .map(|(name, value)| (name, field(name, value)))
            .collect(),
        Json::Array(items) => items.iter().map(|value| field("", value)).collect(),
        other => another(other),
    }
}

/// Returns harmful values for fields that the provider leaves empty, so that no object shows them.
fn foreign_values(kind: &str) -> Json {
    let binding = json!({ "role": "roles/owner", "members": ["user:stranger@example.com"] });
    let grant = json!({ "Effect": "Allow", "Principal": "*", "Action": "s3:GetObject" });
    let expiry = json!({ "ID": "tidy", "Status": "Enabled", "Expiration": { "Days": "1" } });
    match kind {
        "bucket" | "internal-bucket" => {
            json!({ "policy": { "Statement": [grant] }, "lifecycle": [expiry] })
        }
        "buckets" => json!({ "iamBindings": [binding] }),
        "firewalls" => {
            json!({ "sourceRanges": ["203.0.113.0/24"], "destinationRanges": ["10.0.0.0/8"] })
        }
        "providers" => json!({ "attributeCondition": "false" }),
        "role" => json!({ "AttachedManagedPolicies": ["new"], "PermissionsBoundary": "new" }),
        "security-group" => json!({ "IpPermissions": [
            { "IpProtocol": "-1", "IpRanges": [{ "CidrIp": "0.0.0.0/0" }] },
            { "IpProtocol": "-1", "Ipv6Ranges": [{ "CidrIpv6": "::/0" }] },
        ] }),
        "serviceAccounts" => json!({ "disabled": true, "iamBindings": [binding] }),
        _ => json!({}),
    }
}

#[derive(Default)]
struct Generator {
    mutations: Vec<Mutation>,
    /// The items of a list have the same fields, so each is changed in one of them.
    seen: BTreeSet<(Operation, String)>,
}

impl Generator {
    fn push(&mut self, operation: Operation, path: &str, pointer: &str, value: Json) {
        self.mutations.push(Mutation {
            operation,
            path: path.to_owned(),
            pointer: pointer.to_owned(),
            value,
        });
    }

    fn push_once(&mut self, operation: Operation, path: &str, pointer: &str, value: Json) {
        if self.seen.insert((operation, path.to_owned())) {
            self.push(operation, path, pointer, value);
        }
    }

    fn visit(&mut self, path: &str, pointer: &str, value: &Json) {
        match value {
            Json::Null => {}
            Json::Array(items) => self.visit_list(path, pointer, items),
            Json::Object(fields) => {
                if MAPS.contains(&path) {
                    let mut more = value.clone();
                    more["foreign"] = json!("foreign");
                    self.push(Operation::Add, path, pointer, more);
                }
                for (name, field) in fields {
                    let child = child_path(path, name);
                    if MAPS.contains(&path) {
                        let mut fewer = fields.clone();
                        fewer.remove(name);
                        self.push(Operation::Remove, &child, pointer, fewer.into());
                    }
                    self.visit(
                        &child,
                        &format!("{pointer}/{}", name.replace('/', "~1")),
                        field,
                    );
                }
            }
            leaf => self.push_once(Operation::Change, path, pointer, another(leaf)),
        }
    }

    fn visit_list(&mut self, path: &str, pointer: &str, items: &[Json]) {
        for (index, item) in items.iter().enumerate().rev() {
            // Of Cloud Armor's default rule, only the action can change.
            if item["priority"] == i32::MAX {
                let action = another(&item["action"]);
                self.push(
                    Operation::Change,
                    &child_path(path, "action"),
                    &format!("{pointer}/{index}/action"),
                    action,
                );
                continue;
            }
            let new = sibling(item);
            if !items.contains(&new) {
                self.push_once(
                    Operation::Add,
                    path,
                    pointer,
                    [items, &[new]].concat().into(),
                );
            }
            let mut fewer = items.to_vec();
            fewer.remove(index);
            if items.len() <= SHORT_LIST && !path.contains('.') {
                self.push(Operation::Remove, path, pointer, fewer.into());
            } else {
                self.push_once(Operation::Remove, path, pointer, fewer.into());
            }
            self.visit(path, &format!("{pointer}/{index}"), item);
        }
    }
}

/// Changes each field, and adds to and removes from each list.
pub(super) fn mutations(object: &Object) -> Vec<Mutation> {
    let mut generator = Generator::default();
    generator.visit("", "", &object.fields);
    // The buckets of S3 always have a policy, from which grants are generated.
    if object.fields["Policy"].is_object() {
        return generator.mutations;
    }
    for (name, value) in foreign_values(&object.kind).as_object().unwrap() {
        let existing = object.fields[name].as_array().into_iter().flatten();
        let values = match value {
            Json::Array(items) => items
                .iter()
                .map(|item| existing.clone().chain([item]).cloned().collect())
                .collect(),
            single => vec![single.clone()],
        };
        for value in values {
            let mut fields = object.fields.clone();
            fields[name] = value;
            generator.push(Operation::Add, name, "", fields);
        }
    }
    generator.mutations
}
