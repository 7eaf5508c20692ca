//! The fields of machine configs by Talos version, from the embedded file `schema/fields.json`. Its
//! type expressions are documented in `schema/main.go`.

use std::collections::HashMap;
use std::sync::LazyLock;

use serde::Deserialize;

/// Marks kinds of which a config can have several documents with different names.
const NAMED: char = '&';

/// The prefix of type names of certificates and keys. Talos treats these as single values.
pub(crate) const PEM_TYPE_PREFIX: &str = "x509.";

/// A field of a struct, or a kind of document. In the file it is an array.
#[derive(Deserialize)]
struct Field {
    name: String,
    expression: String,
    first_minor: u16,
    last_minor: u16,
}

#[derive(Deserialize, Default)]
struct Table {
    documents: Vec<Field>,
    types: HashMap<String, Vec<Field>>,
    values: HashMap<String, Vec<String>>,
}

static TABLE: LazyLock<Table> = LazyLock::new(|| {
    // A test parses the embedded file, so the default is never used.
    serde_json::from_str(include_str!("../../schema/fields.json")).unwrap_or_default()
});

/// The schema of one Talos minor version.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct Schema {
    minor: u16,
}

/// The type of a field. Type names are those of Talos' Go library.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum FieldType<'t> {
    Text,
    Bool,
    Integer,
    Unsigned,
    Float,
    Any,
    Pointer(&'t str),
    List(&'t str),
    Map(&'t str),
    Struct(&'t str),
    /// A string in a special format, such as a duration. See [`super::formats`].
    Format(&'t str),
    /// A list or map with its own merge rule: the name of the rule and the type.
    CustomMerge(&'t str, &'t str),
    /// A patch replaces the whole value.
    Replaced(&'t str),
    /// A patch of the parent replaces the value, or removes it if the patch does not contain it.
    AlwaysReplaced(&'t str),
}

/// A kind of document.
#[derive(Clone, Copy)]
pub(crate) struct Kind {
    /// The name of its struct.
    pub(crate) type_name: &'static str,
    /// Whether a config can have several documents of this kind with different names.
    pub(crate) named: bool,
}

impl Schema {
    pub(crate) fn new(minor: u16) -> Self {
        Self { minor }
    }

    /// Returns whether this is the given minor version or a later one.
    pub(crate) fn at_least(self, minor: u16) -> bool {
        self.minor >= minor
    }

    fn has(self, field: &Field) -> bool {
        (field.first_minor..=field.last_minor).contains(&self.minor)
    }

    /// Returns the kind with this name. The main document has an empty kind.
    pub(crate) fn kind(self, kind: &str) -> Option<Kind> {
        let field = TABLE
            .documents
            .iter()
            .find(|field| field.name == kind && self.has(field))?;
        let type_name = field.expression.trim_start_matches([NAMED, '@']);
        Some(Kind {
            type_name,
            named: field.expression.starts_with(NAMED),
        })
    }

    /// Returns the names of all kinds.
    pub(crate) fn kinds(self) -> impl Iterator<Item = &'static str> {
        TABLE
            .documents
            .iter()
            .filter(move |field| self.has(field) && !field.name.is_empty())
            .map(|field| field.name.as_str())
    }

    /// Returns the first and last minor version that have a kind, or a field of a struct.
    pub(crate) fn supported_minors(type_name: Option<&str>, name: &str) -> Option<(u16, u16)> {
        let fields = match type_name {
            Some(type_name) => TABLE.types.get(type_name)?,
            None => &TABLE.documents,
        };
        let fields = fields.iter().filter(|field| field.name == name);
        let first = fields.clone().map(|field| field.first_minor).min()?;
        let last = fields.map(|field| field.last_minor).max()?;
        Some((first, last))
    }

    /// Returns the fields of a struct with their type expressions.
    pub(crate) fn fields(
        self,
        type_name: &str,
    ) -> impl Iterator<Item = (&'static str, &'static str)> {
        TABLE
            .types
            .get(type_name)
            .map_or_default(Vec::as_slice)
            .iter()
            .filter(move |field| self.has(field))
            .map(|field| (field.name.as_str(), field.expression.as_str()))
    }

    /// Returns the type expression of a field.
    pub(crate) fn field(self, type_name: &str, name: &str) -> Option<&'static str> {
        self.fields(type_name)
            .find(|(field, _)| *field == name)
            .map(|(_, expression)| expression)
    }

    /// Returns the values of an enumeration.
    pub(crate) fn values(type_name: &str) -> Option<&'static [String]> {
        TABLE.values.get(type_name).map(Vec::as_slice)
    }
}

impl<'t> FieldType<'t> {
    /// Parses a type expression.
    pub(crate) fn parse(expression: &'t str) -> Self {
        if let Some(rest) = expression.strip_prefix("[]") {
            return Self::List(rest);
        }
        if let Some(rest) = expression.strip_prefix("{}") {
            return Self::Map(rest);
        }
        let rest = expression.get(1..).unwrap_or_default();
        match expression.chars().next() {
            Some('*') => return Self::Pointer(rest),
            Some('@') => return Self::Struct(rest),
            Some('#') => return Self::Format(rest),
            Some('=') => return Self::Replaced(rest),
            Some('!') => return Self::AlwaysReplaced(rest),
            _ => {}
        }
        if let Some((rule, rest)) = expression
            .strip_prefix('%')
            .and_then(|rest| rest.split_once(':'))
        {
            return Self::CustomMerge(rule, rest);
        }
        match expression {
            "s" => Self::Text,
            "b" => Self::Bool,
            "i" => Self::Integer,
            "u" => Self::Unsigned,
            "f" => Self::Float,
            _ => Self::Any,
        }
    }

    /// Parses a type expression without its pointers and merge rules.
    pub(crate) fn base(expression: &'t str) -> Self {
        match Self::parse(expression) {
            Self::Pointer(rest)
            | Self::CustomMerge(_, rest)
            | Self::Replaced(rest)
            | Self::AlwaysReplaced(rest) => Self::base(rest),
            field_type => field_type,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_referenced_type_exists() {
        let expressions = TABLE
            .types
            .values()
            .flatten()
            .chain(&TABLE.documents)
            .map(|field| field.expression.trim_start_matches(NAMED));
        let mut structs = 0;
        for expression in expressions {
            let mut rest = expression;
            loop {
                match FieldType::base(rest) {
                    FieldType::List(inner) | FieldType::Map(inner) => rest = inner,
                    FieldType::Struct(name) => {
                        assert!(TABLE.types.contains_key(name), "{expression}");
                        structs += 1;
                        break;
                    }
                    FieldType::Any => {
                        assert_eq!(
                            rest.trim_start_matches(['*', '=', '!']),
                            "any",
                            "{expression}"
                        );
                        break;
                    }
                    _ => break,
                }
            }
        }
        assert!(structs > 100);
    }

    #[test]
    fn fields_depend_on_the_minor_version() {
        assert!(Schema::new(8).kind("HostnameConfig").is_none());
        assert!(Schema::new(12).kind("HostnameConfig").is_some());
        assert_eq!(
            Schema::new(8).field("v1alpha1.KubeletConfig", "extraArgs"),
            Some("{}s")
        );
        assert_eq!(
            Schema::new(13)
                .field("v1alpha1.KubeletConfig", "extraArgs")
                .map(FieldType::base),
            Some(FieldType::Map("#arg"))
        );
        assert_eq!(
            Schema::supported_minors(None, "HostnameConfig"),
            Some((12, 14))
        );
    }
}
