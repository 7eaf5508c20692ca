//! Gives values that Talos reads alike the same spelling.

use super::decode::decode_again;
use super::fields::{FieldType, Schema};
use super::formats::nanoseconds;
use crate::value::ConfigValue;
use crate::version::TalosVersion;

/// Returns a document for comparisons: integers and durations are decimal, and fields that have
/// Go's zero value are missing.
pub(crate) fn by_meaning(document: &ConfigValue, version: &TalosVersion) -> ConfigValue {
    let schema = Schema::new(version.minor());
    let kind = schema.kind(document.text_at(&["kind"]).unwrap_or_default());
    match (decode_again(document, version), kind) {
        (Ok(decoded), Some(kind)) => structure(schema, &decoded, kind.type_name),
        _ => document.clone(),
    }
}

fn structure(schema: Schema, value: &ConfigValue, type_name: &str) -> ConfigValue {
    let Some(fields) = value.as_map() else {
        return value.clone();
    };
    let field = |(name, value): (&str, &ConfigValue)| {
        let Some(expression) = schema.field(type_name, name) else {
            return Some((name.to_owned(), value.clone()));
        };
        let value = typed(schema, value, expression);
        (!is_default(expression, &value)).then(|| (name.to_owned(), value))
    };
    ConfigValue::Map(fields.iter().filter_map(field).collect())
}

/// A pointer tells a zero from a missing value, and so does not count.
fn is_default(expression: &str, value: &ConfigValue) -> bool {
    match (FieldType::parse(expression), value) {
        (FieldType::Integer | FieldType::Unsigned, ConfigValue::Number(number)) => number == "0",
        (FieldType::Bool, ConfigValue::Bool(flag)) => !flag,
        (FieldType::Text, ConfigValue::Text(text)) => text.is_empty(),
        (FieldType::List(_), ConfigValue::List(items)) => items.is_empty(),
        (FieldType::Map(_), ConfigValue::Map(entries)) => entries.is_empty(),
        _ => false,
    }
}

fn typed(schema: Schema, value: &ConfigValue, expression: &str) -> ConfigValue {
    let number = |number: Option<i64>| {
        number.map_or_else(|| value.clone(), |it| ConfigValue::Number(it.to_string()))
    };
    match (FieldType::base(expression), value) {
        (FieldType::Struct(type_name), _) => structure(schema, value, type_name),
        (FieldType::List(inner), ConfigValue::List(items)) => {
            ConfigValue::List(items.iter().map(|it| typed(schema, it, inner)).collect())
        }
        (FieldType::Map(inner), ConfigValue::Map(entries)) => {
            let entries = entries.iter();
            let entries = entries.map(|(key, it)| (key.to_owned(), typed(schema, it, inner)));
            ConfigValue::Map(entries.collect())
        }
        (FieldType::Integer | FieldType::Unsigned, ConfigValue::Number(text)) => {
            number(integer(text))
        }
        (FieldType::Format("duration"), ConfigValue::Text(text)) => number(nanoseconds(text)),
        _ => value.clone(),
    }
}

/// Like Go, takes a leading zero for an octal number.
fn integer(text: &str) -> Option<i64> {
    let text = text.replace('_', "");
    let prefixes = [("0x", 16), ("0o", 8), ("0b", 2), ("0", 8)];
    let prefixed = prefixes
        .into_iter()
        .find_map(|(prefix, radix)| i64::from_str_radix(text.strip_prefix(prefix)?, radix).ok());
    prefixed.or_else(|| text.parse().ok())
}

#[cfg(test)]
mod tests {
    use crate::config::MachineConfig;
    use crate::reboot::requires_reboot;
    use crate::version::TalosVersion;

    /// Returns the changed paths, after checking that all comparisons agree.
    fn changes(one: &str, other: &str) -> Vec<String> {
        let version = &TalosVersion::parse("v1.12.0").unwrap();
        let parse = |text| MachineConfig::parse(&format!("machine: {text}"), version).unwrap();
        let (one, other) = (parse(one), parse(other));
        let changes = one.changes_to(&other, version);
        assert_eq!(one.is_equivalent(&other, version), changes.is_empty());
        assert!(!changes.is_empty() || !requires_reboot(&one, &other, version));
        changes.into_iter().map(|it| it.path).collect()
    }

    fn file(fields: &str) -> String {
        format!("{{files: [{{op: create, path: /var/a, content: b, {fields}}}]}}")
    }

    #[test]
    fn values_that_talos_reads_alike_are_equal() {
        for (one, other) in [
            (file("permissions: 0o0"), file("")),
            (file("permissions: 0o0"), file("permissions: 0")),
            (file("permissions: 0o644"), file("permissions: 420")),
            (file("permissions: 0o644"), file("permissions: 0644")),
            (
                "{network: {interfaces: [{interface: a, bond: {mode: b}}]}}".to_owned(),
                "{network: {interfaces: [{interface: a, bond: {mode: b, interfaces: []}}]}}"
                    .to_owned(),
            ),
            (
                "{time: {bootTimeout: 1h}}".to_owned(),
                "{time: {bootTimeout: 60m0s}}".to_owned(),
            ),
        ] {
            assert_eq!(changes(&one, &other), [""; 0], "{one} {other}");
        }
    }

    #[test]
    fn a_difference_names_its_field() {
        assert_eq!(
            changes(&file("permissions: 0o644"), &file("permissions: 644")),
            ["machine.files[/var/a].permissions"]
        );
        // Without the field, Talos has a default of its own.
        assert_eq!(
            changes("{install: {disk: a, wipe: false}}", "{install: {disk: a}}"),
            ["machine.install.wipe"]
        );
    }
}
