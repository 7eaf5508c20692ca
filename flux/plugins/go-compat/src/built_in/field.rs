//! A field of an object, with the checks that many rules share.
//!
//! As in Go, an empty string is the same as none. A value of the wrong type passes all checks here,
//! because `structure` reports it.

use std::cell::{Cell, RefCell};
use std::collections::HashSet;
use std::ops::RangeInclusive;

use serde_json::Value;

use super::formats::Format;
use super::quantity::parse_quantity;
use super::{Condition, Refusal};
use crate::field_path::PathSegment;

/// The state of the validation of one object.
pub(super) struct Validation<'v> {
    minor: u32,
    is_unknown: &'v dyn Fn(&Value) -> bool,
    refusals: RefCell<Vec<Refusal>>,
    /// Whether a whole list or mapping is not known, which any rule may depend on.
    has_unknown_part: Cell<bool>,
    /// Whether a value has the wrong type, so that the server fails before its validation.
    is_malformed: Cell<bool>,
    /// The fields of 32 bits that have a larger number. The server drops its highest bits.
    truncated: RefCell<Vec<Vec<PathSegment>>>,
}

impl<'v> Validation<'v> {
    pub(super) fn new(minor: u32, is_unknown: &'v dyn Fn(&Value) -> bool) -> Self {
        Validation {
            minor,
            is_unknown,
            refusals: RefCell::default(),
            has_unknown_part: Cell::new(false),
            is_malformed: Cell::new(false),
            truncated: RefCell::default(),
        }
    }

    pub(super) fn root<'f>(&'f self, value: &'f Value) -> Field<'f> {
        Field {
            validation: self,
            path: Vec::new(),
            value,
        }
    }

    pub(super) fn into_refusals(self) -> Vec<Refusal> {
        let mut refusals = self.refusals.into_inner();
        let is_for_apply = |refusal: &Refusal| refusal.condition == Condition::ServerSideApply;
        let is_decoded = !self.is_malformed.get() && !refusals.iter().any(is_for_apply);
        for refusal in &mut refusals {
            refusal.is_invalid = is_decoded;
            if self.has_unknown_part.get() {
                refusal.condition = Condition::Unknown;
            }
        }
        refusals
    }
}

/// A field, which may be missing.
#[derive(Clone)]
pub(super) struct Field<'f> {
    validation: &'f Validation<'f>,
    path: Vec<PathSegment>,
    pub(super) value: &'f Value,
}

impl<'f> Field<'f> {
    fn child(&self, segment: PathSegment, value: &'f Value) -> Self {
        let mut path = self.path.clone();
        path.push(segment);
        Field {
            validation: self.validation,
            path,
            value,
        }
    }

    /// Returns the value of a key, which may contain dots.
    pub(super) fn key(&self, key: &str) -> Self {
        self.child(PathSegment::Key(key.to_owned()), &self.value[key])
    }

    /// Returns the field at a path of keys, separated by dots.
    pub(super) fn get(&self, path: &str) -> Self {
        path.split('.')
            .fold(self.clone(), |field, key| field.key(key))
    }

    /// Returns the field at a path if it is set.
    pub(super) fn find(&self, path: &str) -> Option<Self> {
        Some(self.get(path)).filter(Field::is_set)
    }

    /// Returns the items of a list.
    pub(super) fn items(&self) -> Vec<Self> {
        let items = self.value.as_array().into_iter().flatten().enumerate();
        items
            .map(|(index, item)| self.child(PathSegment::Index(index), item))
            .collect()
    }

    /// Returns the items of the list at a path.
    pub(super) fn each(&self, path: &str) -> Vec<Self> {
        self.get(path).items()
    }

    /// Returns the keys and values of a mapping.
    pub(super) fn entries(&self) -> Vec<(&'f str, Self)> {
        let keys = self.value.as_object().into_iter().flatten();
        keys.map(|(key, _)| (key.as_str(), self.key(key))).collect()
    }

    /// Whether the cluster has at least this minor version of Kubernetes 1.
    pub(super) fn is_since(&self, minor: u32) -> bool {
        self.validation.minor >= minor
    }

    /// Whether it is neither null, nor an empty string or list.
    pub(super) fn is_set(&self) -> bool {
        match self.value {
            Value::Null => false,
            Value::String(text) => !text.is_empty(),
            Value::Array(items) => !items.is_empty(),
            _ => true,
        }
    }

    /// Whether it contains nothing that only the cluster knows, in keys or values.
    pub(super) fn is_known(&self) -> bool {
        let keys = self.value.as_object().into_iter().flatten();
        !(self.validation.is_unknown)(self.value)
            && keys.into_iter().all(|(key, _)| self.is_known_text(key))
    }

    pub(super) fn is_known_text(&self, text: &str) -> bool {
        !(self.validation.is_unknown)(&text.into())
    }

    pub(super) fn is(&self, text: &str) -> bool {
        self.value == text
    }

    pub(super) fn is_true(&self) -> bool {
        self.value == &Value::Bool(true)
    }

    /// Returns the string, which is empty if there is none.
    pub(super) fn text(&self) -> &'f str {
        self.value.as_str().unwrap_or_default()
    }

    /// Returns the string, or its default.
    pub(super) fn text_or(&self, default: &'static str) -> &'f str {
        if self.is_set() { self.text() } else { default }
    }

    /// Returns the integer as the server reads it.
    pub(super) fn integer(&self) -> Option<i64> {
        let unused_bits = if self.is_truncated() { 32 } else { 0 };
        Some((self.value.as_i64()? << unused_bits) >> unused_bits)
    }

    /// Declares that an integer has 32 bits.
    pub(super) fn truncate(&self) {
        if self
            .integer()
            .is_some_and(|number| i32::try_from(number).is_err())
        {
            self.validation
                .truncated
                .borrow_mut()
                .push(self.path.clone());
        }
    }

    fn is_truncated(&self) -> bool {
        self.validation.truncated.borrow().contains(&self.path)
    }

    pub(super) fn quantity(&self) -> Option<f64> {
        parse_quantity(self.value)
    }

    /// Records a refusal that depends on `is_known`, unless the field, or one that contains it,
    /// already has one.
    pub(super) fn record(&self, is_known: bool, condition: Condition, message: &str) {
        let message = if self.is_truncated() {
            "must be an integer of 32 bits"
        } else {
            message
        };
        let mut refusals = self.validation.refusals.borrow_mut();
        if refusals
            .iter()
            .all(|refusal| !self.path.starts_with(&refusal.path))
        {
            refusals.push(Refusal {
                path: self.path.clone(),
                message: message.to_owned(),
                condition: if is_known {
                    condition
                } else {
                    Condition::Unknown
                },
                is_invalid: true,
            });
        }
    }

    pub(super) fn refuse(&self, message: &str) {
        self.refuse_with(self, message);
    }

    pub(super) fn refuse_if(&self, is_refused: bool, message: &str) {
        if is_refused {
            self.refuse(message);
        }
    }

    /// Refuses the field because of the value of another one.
    pub(super) fn refuse_with(&self, other: &Field<'_>, message: &str) {
        self.record(
            self.is_known() && other.is_known(),
            Condition::Always,
            message,
        );
    }

    /// Refuses a value that the server cannot decode.
    pub(super) fn refuse_type(&self, message: &str) {
        if self.is_known() {
            self.validation.is_malformed.set(true);
        }
        self.refuse(message);
    }

    /// Refuses a value that is not the expected list or mapping.
    pub(super) fn refuse_shape(&self, message: &str) {
        if self.value.is_string() && !self.is_known() {
            self.validation.has_unknown_part.set(true);
        }
        self.refuse_type(message);
    }

    pub(super) fn require(&self) -> &Self {
        self.refuse_if(!self.is_set(), "is required");
        self
    }

    /// Requires the field because of the value of another one, which `reason` describes.
    pub(super) fn require_with(&self, other: &Field<'_>, reason: &str) {
        if !self.is_set() {
            self.refuse_with(other, &format!("is required {reason}"));
        }
    }

    /// Forbids the field because of the value of another one, which `reason` describes.
    pub(super) fn forbid_with(&self, other: &Field<'_>, reason: &str) {
        if self.is_set() {
            self.record(
                other.is_known(),
                Condition::Always,
                &format!("must not be set {reason}"),
            );
        }
    }

    /// Checks a string, unless it is empty.
    pub(super) fn format(&self, format: Format) {
        if self.is_set() {
            self.format_even_if_empty(format);
        }
    }

    /// Checks a string that Go keeps in a pointer or a list.
    pub(super) fn format_even_if_empty(&self, format: Format) {
        let is_null_item =
            self.value.is_null() && matches!(self.path.last(), Some(PathSegment::Index(_)));
        if (self.value.is_string() || is_null_item) && !format.matches(self.text()) {
            self.refuse(&format!("must be {}", format.description()));
        }
    }

    /// Checks the keys of a mapping.
    pub(super) fn keys(&self, format: Format) {
        for (key, field) in self.entries() {
            if !format.matches(key) {
                let message = format!("the key must be {}", format.description());
                field.record(self.is_known_text(key), Condition::Always, &message);
            }
        }
    }

    /// Checks a string against the allowed values, unless it is empty.
    pub(super) fn one_of(&self, allowed: &[&str]) {
        if !self.text().is_empty() && !allowed.contains(&self.text()) {
            self.refuse(&format!("must be {}", alternatives(allowed)));
        }
    }

    pub(super) fn within(&self, range: RangeInclusive<i64>) {
        if self
            .integer()
            .is_some_and(|number| !range.contains(&number))
        {
            self.refuse(&format!(
                "must be between {} and {}",
                range.start(),
                range.end()
            ));
        }
    }

    pub(super) fn at_least(&self, minimum: i64) {
        if self.integer().is_some_and(|number| number < minimum) {
            self.refuse(&format!("must be at least {minimum}"));
        }
    }

    /// Checks that none of the fields at these paths is negative.
    pub(super) fn not_negative(&self, paths: &[&str]) {
        for path in paths {
            self.get(path).at_least(0);
        }
    }

    /// Checks the number or name of a port.
    pub(super) fn port(&self) {
        self.within(1..=65535);
        self.format(Format::PortName);
    }

    /// Like `port`, for a field in which 0 stands for the default.
    pub(super) fn optional_port(&self) {
        if self.integer() != Some(0) {
            self.port();
        }
    }

    pub(super) fn at_most_one_of(&self, keys: &[&str]) {
        let set: Vec<&str> = keys
            .iter()
            .copied()
            .filter(|key| self.key(key).is_set())
            .collect();
        if let [first, second, ..] = set[..] {
            let message = format!("must not be set together with `{first}`");
            self.key(second).record(true, Condition::Always, &message);
        }
    }

    pub(super) fn at_least_one_of(&self, keys: &[&str]) {
        if !keys.iter().any(|key| self.key(key).is_set()) {
            self.record(
                true,
                Condition::Always,
                &format!("must have {}", alternatives(keys)),
            );
        }
    }

    pub(super) fn exactly_one_of(&self, keys: &[&str]) {
        self.at_least_one_of(keys);
        self.at_most_one_of(keys);
    }
}

/// Refuses each field that is set, and has the value of an earlier one.
pub(super) fn unique<'f>(fields: impl IntoIterator<Item = Field<'f>>) {
    let mut seen = HashSet::new();
    for field in fields.into_iter().filter(Field::is_set) {
        field.refuse_if(!seen.insert(field.value), "must be unique");
    }
}

/// Formats names as "`a`, `b` or `c`".
pub(super) fn alternatives(names: &[&str]) -> String {
    match names {
        [others @ .., last] if !others.is_empty() => {
            format!("`{}` or `{last}`", others.join("`, `"))
        }
        _ => format!("`{}`", names.concat()),
    }
}
