//! Rules for the fields of a document, as data.
//!
//! A path names fields, separated by dots. `NAME[]` stands for each item of a list, and the empty
//! path for the value itself. Messages never contain values, which can be secret.

use std::collections::HashSet;

use crate::value::{ConfigValue, Map};

use super::{Violation, list};

/// The rules of each kind of document.
pub(super) type RulesByKind = &'static [(&'static str, &'static [Rule])];

/// Something that a valid document satisfies.
pub(super) enum Rule {
    /// The field is set, and is not an empty mapping.
    Required(&'static str),
    /// Nothing is set in the field. The second string says why.
    Forbidden(&'static str, &'static str),
    /// The field has a format, unless it is missing or empty.
    Valid(&'static str, Format),
    /// The field has one of these values, unless it is missing or empty. Case does not matter.
    OneOf(&'static str, &'static [&'static str]),
    /// Like `OneOf`, but case matters.
    Exactly(&'static str, &'static [&'static str]),
    /// No two fields at the path have the same value, unless it is empty.
    Unique(&'static str),
    /// The mapping has only these fields, with these types. It is for free-form settings, whose
    /// fields are not in Talos' schema.
    Fields(&'static [(&'static str, Type)]),
    /// The field is a number from a minimum to a maximum, unless it is missing.
    Between(&'static str, i64, i64),
    /// All keys of a mapping have a format.
    Keys(&'static str, Format),
    /// At least one of the fields is set.
    AtLeastOne(&'static [&'static str]),
    /// At most one of the fields is set.
    AtMostOne(&'static [&'static str]),
    /// A function accepts the field, unless it is missing.
    Satisfies(&'static str, fn(&ConfigValue) -> Result<(), String>),
    /// Rules for the field, unless it is missing. Their paths are relative to it.
    In(&'static str, &'static [Rule]),
    /// Rules that apply under a condition.
    When(Condition, &'static [Rule]),
}

/// The type of a field in free-form settings.
#[derive(Clone, Copy)]
pub(super) enum Type {
    Text,
    Texts,
    Bool,
    Mapping,
    Mappings,
}

impl Type {
    /// Go reads `null` as the zero value of any type.
    fn accepts(self, value: &ConfigValue) -> bool {
        match (self, value) {
            (_, ConfigValue::Null)
            | (Self::Text, ConfigValue::Text(_))
            | (Self::Bool, ConfigValue::Bool(_))
            | (Self::Mapping, ConfigValue::Map(_)) => true,
            (Self::Texts, ConfigValue::List(items)) => {
                items.iter().all(|item| Self::Text.accepts(item))
            }
            (Self::Mappings, ConfigValue::List(items)) => {
                items.iter().all(|item| Self::Mapping.accepts(item))
            }
            _ => false,
        }
    }

    fn description(self) -> &'static str {
        match self {
            Self::Text => "a string",
            Self::Texts => "a list of strings",
            Self::Bool => "`true` or `false`",
            Self::Mapping => "a mapping",
            Self::Mappings => "a list of mappings",
        }
    }
}

/// When rules apply.
pub(super) enum Condition {
    /// The field is set.
    IsSet(&'static str),
    /// Something is set in the value itself.
    IsNotEmpty,
    /// The field is not set.
    IsUnset(&'static str),
    /// The field has one of these values. The empty string also stands for a missing field.
    Is(&'static str, &'static [&'static str]),
    /// The field has none of these values.
    IsNot(&'static str, &'static [&'static str]),
    /// Talos has this minor version or a later one.
    Since(u16),
}

/// A format of strings.
#[derive(Clone, Copy)]
pub(super) struct Format {
    /// Completes the sentence "the value must be …".
    pub(super) expected: &'static str,
    pub(super) is_valid: fn(&str) -> bool,
}

/// Returns what violates rules in a document. All paths start with `prefix`.
pub(super) fn violations(
    rules: &[Rule],
    document: &ConfigValue,
    prefix: &str,
    minor: u16,
) -> Vec<Violation> {
    let mut checker = Checker {
        prefix,
        minor,
        violations: Vec::new(),
    };
    let root = Field {
        path: String::new(),
        value: document,
    };
    checker.check_all(rules, &root);
    checker.violations
}

/// Returns the scalar at a path as a string. A missing one is empty.
pub(super) fn scalar<'v>(value: &'v ConfigValue, path: &str) -> &'v str {
    match at(value, path) {
        Some(ConfigValue::Text(text)) => text,
        Some(ConfigValue::Number(number)) => number,
        Some(ConfigValue::Bool(true)) => "true",
        Some(ConfigValue::Bool(false)) => "false",
        _ => "",
    }
}

fn at<'v>(value: &'v ConfigValue, path: &str) -> Option<&'v ConfigValue> {
    value.at(&path.split_terminator('.').collect::<Vec<_>>())
}

/// Returns whether a field differs from its zero value in Go. An empty mapping does, because Talos
/// uses those to select alternatives, as in `nodeID: {}`.
fn is_set(value: &ConfigValue) -> bool {
    match value {
        ConfigValue::Null => false,
        ConfigValue::Bool(value) => *value,
        ConfigValue::Number(number) => number != "0",
        ConfigValue::Text(text) => !text.is_empty(),
        ConfigValue::List(list) => !list.is_empty(),
        ConfigValue::Map(_) => true,
    }
}

/// Returns whether a value is set, or is a mapping in which something is set.
fn has_content(value: &ConfigValue) -> bool {
    match value {
        ConfigValue::Map(map) => map.iter().any(|(_, value)| has_content(value)),
        other => is_set(other),
    }
}

/// A value and its location.
struct Field<'v> {
    path: String,
    value: &'v ConfigValue,
}

impl Field<'_> {
    fn path_of(&self, relative: &str) -> String {
        let separator = if self.path.is_empty() || relative.is_empty() {
            ""
        } else {
            "."
        };
        format!("{}{separator}{relative}", self.path)
    }

    fn is_set(&self, path: &str) -> bool {
        at(self.value, path).is_some_and(is_set)
    }

    /// Returns the fields at a path that are not missing.
    fn find(&self, path: &str) -> Vec<Self> {
        if let Some((name, rest)) = path.split_once("[]") {
            let items = list(at(self.value, name)).iter().enumerate();
            let items = items.map(|(index, value)| Field {
                path: format!("{}[{index}]", self.path_of(name)),
                value,
            });
            let rest = rest.trim_start_matches('.');
            return items.flat_map(|item| item.find(rest)).collect();
        }
        let value = at(self.value, path).filter(|value| **value != ConfigValue::Null);
        let path = self.path_of(path);
        Vec::from_iter(value.map(|value| Field { path, value }))
    }
}

struct Checker<'p> {
    prefix: &'p str,
    minor: u16,
    violations: Vec<Violation>,
}

impl Checker<'_> {
    fn add(&mut self, path: &str, message: String) {
        let path = format!("{}{path}", self.prefix);
        self.violations.push(Violation {
            path: path.trim_end_matches([':', ' ']).to_owned(),
            message,
        });
    }

    fn check_all(&mut self, rules: &[Rule], parent: &Field<'_>) {
        for rule in rules {
            self.check(rule, parent);
        }
    }

    fn check(&mut self, rule: &Rule, parent: &Field<'_>) {
        let count = |paths: &[&str]| paths.iter().filter(|path| parent.is_set(path)).count();
        match *rule {
            Rule::Required(path) => {
                let map = at(parent.value, path).and_then(ConfigValue::as_map);
                if !parent.is_set(path) || map.is_some_and(Map::is_empty) {
                    self.add(&parent.path_of(path), "the field is required".to_owned());
                }
            }
            Rule::Forbidden(path, reason) => self.check_each(parent, path, |value| {
                has_content(value).then(|| format!("the field cannot be set {reason}"))
            }),
            Rule::Valid(path, format) => self.check_each(parent, path, |value| {
                let text = scalar(value, "");
                (!text.is_empty() && !(format.is_valid)(text))
                    .then(|| format!("the value must be {}", format.expected))
            }),
            Rule::OneOf(path, values) => self.check_choice(parent, path, values, is_one_of),
            Rule::Exactly(path, values) => {
                self.check_choice(parent, path, values, |text, values| values.contains(&text));
            }
            Rule::Unique(path) => {
                let mut seen = HashSet::new();
                for field in parent.find(path) {
                    let text = scalar(field.value, "");
                    if !text.is_empty() && !seen.insert(text) {
                        self.add(&field.path, "an earlier item has the same value".to_owned());
                    }
                }
            }
            Rule::Fields(known) => self.check_fields(parent, known),
            Rule::Between(path, min, max) => self.check_each(parent, path, |value| {
                let number = scalar(value, "").parse::<i64>().ok()?;
                (number < min || number > max).then(|| match max {
                    i64::MAX => format!("the value must be at least {min}"),
                    _ => format!("the value must be from {min} to {max}"),
                })
            }),
            Rule::Keys(path, format) => self.check_each(parent, path, |value| {
                let is_valid = value.as_map()?.iter().all(|it| (format.is_valid)(it.0));
                (!is_valid).then(|| format!("each key must be {}", format.expected))
            }),
            Rule::AtLeastOne(paths) if count(paths) == 0 => {
                self.add(&parent.path, format!("set one of `{}`", paths.join("`, `")));
            }
            Rule::AtMostOne(paths) if count(paths) > 1 => {
                let message = format!("set only one of `{}`", paths.join("`, `"));
                self.add(&parent.path, message);
            }
            Rule::AtLeastOne(_) | Rule::AtMostOne(_) => {}
            Rule::Satisfies(path, check) => {
                self.check_each(parent, path, |value| check(value).err());
            }
            Rule::In(path, rules) => {
                for field in parent.find(path) {
                    self.check_all(rules, &field);
                }
            }
            Rule::When(ref condition, rules) => {
                if self.holds(condition, parent) {
                    self.check_all(rules, parent);
                }
            }
        }
    }

    fn check_choice(
        &mut self,
        parent: &Field<'_>,
        path: &str,
        values: &[&str],
        is_valid: fn(&str, &[&str]) -> bool,
    ) {
        self.check_each(parent, path, |value| {
            let text = scalar(value, "");
            (!text.is_empty() && !is_valid(text, values))
                .then(|| format!("the value is not one of `{}`", values.join("`, `")))
        });
    }

    fn check_fields(&mut self, parent: &Field<'_>, known: &[(&str, Type)]) {
        for (key, value) in parent.value.as_map().into_iter().flat_map(Map::iter) {
            let message = match known.iter().find(|(name, _)| *name == key) {
                Some((_, expected)) if expected.accepts(value) => continue,
                Some((_, expected)) => format!("the value must be {}", expected.description()),
                None => {
                    let names: Vec<&str> = known.iter().map(|(name, _)| *name).collect();
                    format!("the field is not one of `{}`", names.join("`, `"))
                }
            };
            self.add(&parent.path_of(key), message);
        }
    }

    /// Adds the problem of each field at a path that has one.
    fn check_each(
        &mut self,
        parent: &Field<'_>,
        path: &str,
        problem: impl Fn(&ConfigValue) -> Option<String>,
    ) {
        for field in parent.find(path) {
            if let Some(message) = problem(field.value) {
                self.add(&field.path, message);
            }
        }
    }

    fn holds(&self, condition: &Condition, parent: &Field<'_>) -> bool {
        match *condition {
            Condition::IsSet(path) => parent.is_set(path),
            Condition::IsNotEmpty => has_content(parent.value),
            Condition::IsUnset(path) => !parent.is_set(path),
            Condition::Is(path, values) => is_one_of(scalar(parent.value, path), values),
            Condition::IsNot(path, values) => !is_one_of(scalar(parent.value, path), values),
            Condition::Since(minor) => self.minor >= minor,
        }
    }
}

fn is_one_of(text: &str, values: &[&str]) -> bool {
    values.iter().any(|value| value.eq_ignore_ascii_case(text))
}
