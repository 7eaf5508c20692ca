//! Decodes documents with the types that Talos gives to their fields, and collects problems.

use std::fmt::Write;

use zeroize::Zeroizing;

use crate::value::{ConfigValue, Map};
use crate::version::TalosVersion;
use crate::yaml::{
    Entry, Node, Scalar, Value, infer_type, is_integer, is_number, parse_bool_field,
};

use super::fields::{FieldType, Schema};
use super::formats;
use super::suggestions::closest_match;

/// Something in a document that Talos rejects.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Problem {
    /// The line, from 1.
    pub line: usize,
    /// The location in the document, like `machine.network.interfaces[0].mtu`.
    pub path: String,
    /// What is wrong. Never contains values of the config, which can be secret.
    pub message: String,
}

/// The `apiVersion` and `kind` of a document.
#[derive(Clone, Copy)]
pub(crate) struct TypeMeta<'n> {
    pub(crate) api_version: &'n str,
    /// Empty for the main document.
    pub(crate) kind: &'n str,
}

/// Decodes a whole document. Leaves out what has problems.
pub(crate) fn decode_document(
    node: &Node,
    version: &TalosVersion,
    problems: &mut Vec<Problem>,
) -> ConfigValue {
    let mut decoder = Decoder::new(version, problems);
    let Value::Map(entries) = &node.value else {
        decoder.problem(
            node.line,
            "",
            format!("expected a mapping, found {}", node.value_type()),
        );
        return ConfigValue::Null;
    };
    match decoder.document_type(node) {
        Some(type_name) => decoder.structure(entries, type_name, "", true),
        None => ConfigValue::Null,
    }
}

/// Collects the problems of a single value.
pub(crate) fn check_value(
    node: &Node,
    expression: &str,
    path: &str,
    version: &TalosVersion,
    problems: &mut Vec<Problem>,
) {
    if !node.is_null() {
        Decoder::new(version, problems).value(node, expression, path);
    }
}

/// Returns the message for a field that a struct does not have.
pub(crate) fn unknown_field(version: &TalosVersion, type_name: &str, name: &str) -> String {
    Decoder::new(version, &mut Vec::new()).unknown_field(type_name, name, "")
}

/// Decodes a document again after a change that did not check types.
pub(crate) fn decode_again(
    document: &ConfigValue,
    version: &TalosVersion,
) -> Result<ConfigValue, Problem> {
    let mut problems = Vec::new();
    let document = decode_document(&to_node(document), version, &mut problems);
    match problems.into_iter().next() {
        None => Ok(document),
        Some(problem) => Err(problem),
    }
}

fn to_node(value: &ConfigValue) -> Node {
    let scalar = |text: &str, plain| {
        Value::Scalar(Scalar {
            text: Zeroizing::new(text.to_owned()),
            plain,
        })
    };
    let value = match value {
        ConfigValue::Null => scalar("null", true),
        ConfigValue::Bool(value) => scalar(if *value { "true" } else { "false" }, true),
        ConfigValue::Number(number) => scalar(number, true),
        ConfigValue::Text(text) => scalar(text, false),
        ConfigValue::List(list) => Value::List(list.iter().map(to_node).collect()),
        ConfigValue::Map(map) => Value::Map(
            map.iter()
                .map(|(key, value)| Entry {
                    key: key.to_owned(),
                    line: 0,
                    value: to_node(value),
                })
                .collect(),
        ),
    };
    Node { line: 0, value }
}

/// Decodes a value that can have any type.
pub(crate) fn decode_any(node: &Node) -> ConfigValue {
    match &node.value {
        Value::Scalar(scalar) => infer_type(scalar),
        Value::List(items) => ConfigValue::List(items.iter().map(decode_any).collect()),
        Value::Map(entries) => ConfigValue::Map(
            entries
                .iter()
                .map(|entry| (entry.key.clone(), decode_any(&entry.value)))
                .collect(),
        ),
    }
}

struct Decoder<'p> {
    schema: Schema,
    minor: u16,
    problems: &'p mut Vec<Problem>,
}

impl<'p> Decoder<'p> {
    fn new(version: &TalosVersion, problems: &'p mut Vec<Problem>) -> Self {
        Self {
            schema: Schema::new(version.minor()),
            minor: version.minor(),
            problems,
        }
    }

    fn problem(&mut self, line: usize, path: &str, message: impl Into<String>) {
        self.problems.push(Problem {
            line,
            path: path.to_owned(),
            message: message.into(),
        });
    }

    /// Returns the name of the struct that describes a document.
    fn document_type(&mut self, node: &Node) -> Option<&'static str> {
        let type_meta = type_meta(node);
        let line = |key| node.get(key).map_or(node.line, |value| value.line);
        if type_meta.kind.is_empty() {
            if type_meta.api_version.is_empty() {
                return self.schema.kind("").map(|kind| kind.type_name);
            }
            self.problem(
                line("apiVersion"),
                "kind",
                "the document has an `apiVersion` but no `kind`",
            );
            return None;
        }
        let Some(kind) = self.schema.kind(type_meta.kind) else {
            let message = self.unknown_kind(type_meta.kind);
            self.problem(line("kind"), "kind", message);
            return None;
        };
        if type_meta.api_version != "v1alpha1" {
            let message = if type_meta.api_version.is_empty() {
                format!(
                    "the `{}` document has no `apiVersion`. Add `apiVersion: v1alpha1`.",
                    type_meta.kind
                )
            } else {
                format!(
                    "`{}` has no version `{}`. Use `v1alpha1`.",
                    type_meta.kind, type_meta.api_version
                )
            };
            self.problem(line("apiVersion"), "apiVersion", message);
            return None;
        }
        Some(kind.type_name)
    }

    fn unknown_kind(&self, kind: &str) -> String {
        let mut message = format!("Talos v1.{} has no document kind `{kind}`", self.minor);
        if let Some(range) = Schema::supported_minors(None, kind) {
            message.push_str(&availability(range, self.minor));
        } else if let Some(similar) = closest_match(kind, self.schema.kinds()) {
            let _ = write!(message, ". Did you mean `{similar}`?");
        }
        message
    }

    fn unknown_field(&self, type_name: &str, name: &str, parent: &str) -> String {
        let location = if parent.is_empty() {
            String::new()
        } else {
            format!(" in `{parent}`")
        };
        let mut message = format!("Talos v1.{} has no field `{name}`{location}", self.minor);
        let fields = || self.schema.fields(type_name).map(|(name, _)| name);
        if let Some(range) = Schema::supported_minors(Some(type_name), name) {
            message.push_str(&availability(range, self.minor));
        } else if let Some(similar) = closest_match(name, fields()) {
            let _ = write!(message, ". Did you mean `{similar}`?");
        } else if type_name == "v1alpha1.Config"
            && self
                .schema
                .fields("v1alpha1.MachineConfig")
                .any(|f| f.0 == name)
        {
            let _ = write!(message, ". Did you mean `machine.{name}`?");
        } else if type_name == "v1alpha1.Config"
            && self
                .schema
                .fields("v1alpha1.ClusterConfig")
                .any(|f| f.0 == name)
        {
            let _ = write!(message, ". Did you mean `cluster.{name}`?");
        } else {
            let mut names: Vec<_> = fields().collect();
            names.sort_unstable();
            if names.len() <= 12 {
                let _ = write!(message, ". Available fields: `{}`", names.join("`, `"));
            }
        }
        message
    }

    fn structure(
        &mut self,
        entries: &[Entry],
        type_name: &str,
        path: &str,
        is_document: bool,
    ) -> ConfigValue {
        let mut map = Map::new();
        for entry in entries {
            let here = join(path, &entry.key);
            if is_document && matches!(entry.key.as_str(), "apiVersion" | "kind") {
                map.insert(entry.key.as_str(), decode_any(&entry.value));
                continue;
            }
            let Some(expression) = self.schema.field(type_name, &entry.key) else {
                let message = self.unknown_field(type_name, &entry.key, path);
                self.problem(entry.line, &here, message);
                continue;
            };
            // A field that is null counts as missing.
            if entry.value.is_null() {
                continue;
            }
            if let Some(value) = self.value(&entry.value, expression, &here) {
                map.insert(entry.key.as_str(), value);
            }
        }
        ConfigValue::Map(map)
    }

    fn value(&mut self, node: &Node, expression: &str, path: &str) -> Option<ConfigValue> {
        match (FieldType::base(expression), &node.value) {
            (FieldType::Any, _) => Some(decode_any(node)),
            (FieldType::Struct(type_name), Value::Map(entries)) => {
                Some(self.structure(entries, type_name, path, false))
            }
            (FieldType::Map(inner), Value::Map(entries)) => {
                let mut map = Map::new();
                for entry in entries {
                    let here = join(path, &entry.key);
                    // In a map, a key without a value exists and has the zero value.
                    let value = if entry.value.is_null() {
                        Some(zero(inner))
                    } else {
                        self.value(&entry.value, inner, &here)
                    };
                    if let Some(value) = value {
                        map.insert(entry.key.as_str(), value);
                    }
                }
                Some(ConfigValue::Map(map))
            }
            (FieldType::List(inner), Value::List(items)) => {
                let mut list = Vec::with_capacity(items.len());
                for (index, item) in items.iter().enumerate() {
                    let here = format!("{path}[{index}]");
                    if item.is_null() && !matches!(FieldType::base(inner), FieldType::Any) {
                        self.problem(item.line, &here, "the list item is empty");
                    } else if let Some(value) = self.value(item, inner, &here) {
                        list.push(value);
                    }
                }
                Some(ConfigValue::List(list))
            }
            (FieldType::Format("arg"), Value::List(_)) => self.value(node, "[]s", path),
            (field_type, Value::Scalar(scalar)) => {
                // `Err(Some(_))` says what is wrong with the format. `Err(None)` means that the
                // value has the wrong type.
                let result = match field_type {
                    FieldType::Text => Ok(ConfigValue::Text(scalar.text.clone())),
                    FieldType::Bool => parse_bool_field(scalar).map(ConfigValue::Bool).ok_or(None),
                    FieldType::Integer if scalar.plain && is_go_integer(&scalar.text) => {
                        Ok(ConfigValue::Number(scalar.text.to_string()))
                    }
                    FieldType::Unsigned
                        if scalar.plain
                            && is_go_integer(&scalar.text)
                            && !scalar.text.starts_with('-') =>
                    {
                        Ok(ConfigValue::Number(scalar.text.to_string()))
                    }
                    FieldType::Float if scalar.plain && is_number(&scalar.text) => {
                        Ok(ConfigValue::Number(scalar.text.to_string()))
                    }
                    // Go also accepts numbers here: nanoseconds and single ports.
                    FieldType::Format("duration" | "network.PortRange")
                        if scalar.plain && is_integer(&scalar.text) =>
                    {
                        Ok(ConfigValue::Number(scalar.text.to_string()))
                    }
                    FieldType::Format(type_name) => match formats::check(type_name, &scalar.text) {
                        Ok(()) => Ok(ConfigValue::Text(scalar.text.clone())),
                        Err(message) => Err(Some(message)),
                    },
                    _ => Err(None),
                };
                match result {
                    Ok(value) => Some(value),
                    Err(None) => {
                        self.wrong_type(node, field_type, path);
                        None
                    }
                    Err(Some(message)) => {
                        self.problem(node.line, path, format!("the value {message}"));
                        None
                    }
                }
            }
            (field_type, _) => {
                self.wrong_type(node, field_type, path);
                None
            }
        }
    }

    fn wrong_type(&mut self, node: &Node, field_type: FieldType<'_>, path: &str) {
        let expected = match field_type {
            FieldType::Bool => "a boolean (`true` or `false`)",
            FieldType::Integer => "an integer",
            FieldType::Unsigned => "a non-negative integer",
            FieldType::Float => "a number",
            FieldType::List(_) => "a list",
            FieldType::Struct(_) | FieldType::Map(_) => "a mapping",
            FieldType::Format("arg") => "a string or a list of strings",
            _ => "a string",
        };
        self.problem(
            node.line,
            path,
            format!("expected {expected}, found {}", node.value_type()),
        );
    }
}

/// Returns the `apiVersion` and `kind` of a document. Missing ones are empty.
pub(crate) fn type_meta(node: &Node) -> TypeMeta<'_> {
    let text = |key| node.get(key).and_then(Node::scalar).unwrap_or_default();
    TypeMeta {
        api_version: text("apiVersion"),
        kind: text("kind"),
    }
}

fn availability((first, last): (u16, u16), minor: u16) -> String {
    if minor < first {
        format!(". It requires v1.{first} or later.")
    } else {
        format!(". It was removed after v1.{last}.")
    }
}

/// Returns whether Go decodes the text into an integer field: unlike [`is_integer`], also `1.0` and
/// `1e3`.
fn is_go_integer(text: &str) -> bool {
    is_integer(text)
        || (is_number(text)
            && text
                .parse::<f64>()
                .is_ok_and(|number| number.fract() == 0.0 && number.abs() < 9e15))
}

/// Returns the zero value of a type.
fn zero(expression: &str) -> ConfigValue {
    match FieldType::base(expression) {
        FieldType::Text | FieldType::Format(_) => ConfigValue::text(""),
        FieldType::Bool => ConfigValue::Bool(false),
        FieldType::Integer | FieldType::Unsigned | FieldType::Float => {
            ConfigValue::Number("0".to_owned())
        }
        FieldType::List(_) => ConfigValue::List(Vec::new()),
        FieldType::Map(_) | FieldType::Struct(_) => ConfigValue::Map(Map::new()),
        _ => ConfigValue::Null,
    }
}

fn join(path: &str, key: &str) -> String {
    let key = if key.contains(['.', '[', ']']) || key.is_empty() {
        format!("\"{key}\"")
    } else {
        key.to_owned()
    };
    if path.is_empty() {
        key
    } else {
        format!("{path}.{key}")
    }
}
