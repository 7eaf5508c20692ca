//! The parts of a structural schema that defaults, list types, and CEL rules need.

use std::collections::BTreeMap;

use serde_json::Value;

/// A node of a schema.
#[derive(Debug, Default)]
pub struct Schema {
    pub(super) kind: Kind,
    pub(super) format: String,
    pub(super) nullable: bool,
    pub(super) default: Option<Value>,
    pub(super) properties: BTreeMap<String, Schema>,
    pub(super) items: Option<Box<Schema>>,
    pub(super) additional_properties: Option<Box<Schema>>,
    /// `x-kubernetes-embedded-resource`.
    pub(super) embedded: bool,
    pub(super) list_type: ListType,
    pub(super) rules: Vec<Rule>,
    /// Whether this node or one below it has rules.
    pub(super) has_rules: bool,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) enum Kind {
    Object,
    Array,
    Text,
    Integer,
    Number,
    Boolean,
    IntOrString,
    /// Data without a schema.
    #[default]
    Any,
}

/// `x-kubernetes-list-type`.
#[derive(Debug, Default, PartialEq, Eq)]
pub(super) enum ListType {
    #[default]
    Atomic,
    Set,
    /// With `x-kubernetes-list-map-keys`.
    Map(Vec<String>),
}

/// An item of `x-kubernetes-validations`.
#[derive(Debug)]
pub(super) struct Rule {
    pub(super) expression: String,
    pub(super) message: String,
    pub(super) message_expression: Option<String>,
    /// The segments of `fieldPath`.
    pub(super) field: Vec<String>,
    pub(super) optional_old_self: bool,
}

impl Schema {
    /// Parses an `openAPIV3Schema`.
    pub(super) fn parse(raw: &Value) -> Self {
        let is = |key: &str| raw[key].as_bool() == Some(true);
        let kind = match raw["type"].as_str() {
            _ if is("x-kubernetes-int-or-string") => Kind::IntOrString,
            Some("object") => Kind::Object,
            Some("array") => Kind::Array,
            Some("string") => Kind::Text,
            Some("integer") => Kind::Integer,
            Some("number") => Kind::Number,
            Some("boolean") => Kind::Boolean,
            _ => Kind::Any,
        };
        let nested = |value: &Value| value.is_object().then(|| Box::new(Schema::parse(value)));
        let properties = raw["properties"].as_object().into_iter().flatten();
        let list_type = match raw["x-kubernetes-list-type"].as_str() {
            Some("set") => ListType::Set,
            Some("map") => ListType::Map(strings(&raw["x-kubernetes-list-map-keys"])),
            _ => ListType::Atomic,
        };
        let mut schema = Schema {
            kind,
            format: raw["format"].as_str().unwrap_or_default().to_owned(),
            nullable: is("nullable"),
            default: raw.get("default").filter(|value| !value.is_null()).cloned(),
            properties: properties
                .map(|(name, property)| (name.clone(), Schema::parse(property)))
                .collect(),
            items: nested(&raw["items"]),
            additional_properties: nested(&raw["additionalProperties"]),
            embedded: is("x-kubernetes-embedded-resource"),
            list_type,
            rules: Vec::new(),
            has_rules: false,
        };
        schema.add_rules(raw);
        schema
    }

    /// Adds the rules of a node, including those in `allOf`, which may be for nodes below it.
    fn add_rules(&mut self, raw: &Value) {
        let rules = raw["x-kubernetes-validations"]
            .as_array()
            .into_iter()
            .flatten();
        self.rules.extend(rules.map(Rule::parse));
        for part in raw["allOf"].as_array().into_iter().flatten() {
            self.add_rules(part);
            for (name, raw) in part["properties"].as_object().into_iter().flatten() {
                if let Some(property) = self.properties.get_mut(name) {
                    property.add_rules(raw);
                }
            }
            for (child, key) in [
                (&mut self.items, "items"),
                (&mut self.additional_properties, "additionalProperties"),
            ] {
                if let Some(child) = child {
                    child.add_rules(&part[key]);
                }
            }
        }
        self.has_rules = !self.rules.is_empty() || self.children().any(|child| child.has_rules);
    }

    fn children(&self) -> impl Iterator<Item = &Schema> {
        self.properties
            .values()
            .chain(self.items.as_deref())
            .chain(self.additional_properties.as_deref())
    }

    /// Calls `visit` for each rule of this node and those below it.
    pub(super) fn visit_rules(&self, visit: &mut impl FnMut(&Rule)) {
        self.rules.iter().for_each(&mut *visit);
        self.children().for_each(|child| child.visit_rules(visit));
    }

    /// Whether this node, or one below it, has CEL rules.
    pub fn has_rules(&self) -> bool {
        self.has_rules
    }

    /// Returns the schema of a field.
    pub(super) fn field(&self, name: &str) -> Option<&Schema> {
        self.properties
            .get(name)
            .or(self.additional_properties.as_deref())
    }

    /// Returns whether rules can access the value. They cannot access data without a schema.
    pub(super) fn is_accessible(&self) -> bool {
        match self.kind {
            Kind::Any => false,
            Kind::Array => self
                .items
                .as_ref()
                .is_some_and(|items| items.is_accessible()),
            Kind::Object => self
                .additional_properties
                .as_ref()
                .is_none_or(|values| values.is_accessible()),
            _ => true,
        }
    }
}

impl Rule {
    fn parse(raw: &Value) -> Self {
        let text = |key: &str| raw[key].as_str().unwrap_or_default().to_owned();
        let field = text("fieldPath");
        Rule {
            expression: text("rule"),
            message: text("message"),
            message_expression: raw["messageExpression"].as_str().map(str::to_owned),
            field: field
                .split(['.', '[', ']', '\''])
                .filter(|part| !part.is_empty())
                .map(str::to_owned)
                .collect(),
            optional_old_self: raw["optionalOldSelf"].as_bool() == Some(true),
        }
    }

    /// Returns the message for a violation.
    pub(super) fn message(&self) -> String {
        if self.message.is_empty() {
            format!("failed rule: {}", self.expression.trim())
        } else {
            self.message.trim().to_owned()
        }
    }
}

fn strings(list: &Value) -> Vec<String> {
    list.as_array()
        .into_iter()
        .flatten()
        .filter_map(Value::as_str)
        .map(str::to_owned)
        .collect()
}
