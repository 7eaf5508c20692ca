//! Strategic merge of documents.
//!
//! Structs and maps are merged key by key, lists are appended, and other values are replaced. Go's
//! zero values (an empty string, 0) change nothing, except behind a pointer. Booleans differ: one
//! that is not behind a pointer becomes false if the patch does not mention it.
//!
//! Source: `pkg/machinery/config/merge` of Talos and the `Merge` methods of its config types.

use crate::schema::{FieldType, PEM_TYPE_PREFIX, Schema};
use crate::value::{ConfigValue, Map};

use super::ApplyError;

/// Since this minor version, a zero value behind a pointer replaces the existing value.
const ZERO_BEHIND_POINTER: u16 = 12;

/// Merges the document `right` into `left`.
pub(super) fn document(
    left: &mut ConfigValue,
    right: &ConfigValue,
    type_name: &str,
    schema: Schema,
) -> Result<(), ApplyError> {
    let merge = Merge { schema };
    match (left.as_map_mut(), right.as_map()) {
        (Some(left), Some(right)) => merge.structure(left, right, type_name, ""),
        _ => Ok(()),
    }
}

/// Merges a single value.
pub(super) fn value(
    left: &mut ConfigValue,
    right: &ConfigValue,
    expression: &str,
    schema: Schema,
) -> Result<(), ApplyError> {
    Merge { schema }.value(left, right, expression, false, "")
}

struct Merge {
    schema: Schema,
}

impl Merge {
    fn structure(
        &self,
        left: &mut Map,
        right: &Map,
        type_name: &str,
        path: &str,
    ) -> Result<(), ApplyError> {
        for (key, expression) in self.schema.fields(type_name) {
            let path = join(path, key);
            match (right.get(key), left.get_mut(key)) {
                (Some(value), Some(existing)) => {
                    self.value(existing, value, expression, false, &path)?;
                }
                (Some(value), None) => {
                    let mut new = unset_value(expression);
                    self.value(&mut new, value, expression, false, &path)?;
                    left.insert(key, new);
                }
                (None, Some(existing)) => match FieldType::parse(expression) {
                    FieldType::AlwaysReplaced(_) => {
                        left.remove(key);
                    }
                    // In Go, an unset boolean that is not a pointer is false.
                    FieldType::Bool => *existing = ConfigValue::Bool(false),
                    FieldType::Struct(name) => {
                        if let Some(existing) = existing.as_map_mut() {
                            self.structure(existing, &Map::new(), name, &path)?;
                        }
                    }
                    _ => {}
                },
                (None, None) => {}
            }
        }
        Ok(())
    }

    /// Merges `right` into `left`, which can be an [`unset_value`].
    fn value(
        &self,
        left: &mut ConfigValue,
        right: &ConfigValue,
        expression: &str,
        behind_pointer: bool,
        path: &str,
    ) -> Result<(), ApplyError> {
        match FieldType::parse(expression) {
            FieldType::Pointer(inner) => {
                if *left == ConfigValue::Null {
                    *left = unset_value(inner);
                    if *left == ConfigValue::Null {
                        *left = right.clone();
                        return Ok(());
                    }
                }
                self.value(
                    left,
                    right,
                    inner,
                    self.schema.at_least(ZERO_BEHIND_POINTER),
                    path,
                )
            }
            FieldType::Replaced(inner) => {
                let empty_structure =
                    matches!(right, ConfigValue::Map(map) if map.is_empty()) && !is_pem(inner);
                if !empty_structure || *left == ConfigValue::Null {
                    *left = with_all_fields(right, inner, self.schema);
                }
                Ok(())
            }
            FieldType::AlwaysReplaced(_) => {
                *left = right.clone();
                Ok(())
            }
            FieldType::CustomMerge(rule, inner) => self.custom(left, right, rule, inner, path),
            FieldType::Struct(name) => match (left, right) {
                (ConfigValue::Map(left), ConfigValue::Map(right)) => {
                    self.structure(left, right, name, path)
                }
                (left, right) => {
                    *left = right.clone();
                    Ok(())
                }
            },
            FieldType::Map(inner) => self.map(left, right, inner, path),
            FieldType::List(_) => {
                append(left, right);
                Ok(())
            }
            FieldType::Any => self.any(left, right, path),
            FieldType::Format("url") => {
                if let (Some(old), Some(new)) = (left.as_text(), right.as_text()) {
                    *left = ConfigValue::text(merge_urls(old, new));
                } else {
                    *left = right.clone();
                }
                Ok(())
            }
            field_type => {
                if behind_pointer || *left == ConfigValue::Null || !is_zero(right, field_type) {
                    *left = right.clone();
                }
                Ok(())
            }
        }
    }

    fn map(
        &self,
        left: &mut ConfigValue,
        right: &ConfigValue,
        inner: &str,
        path: &str,
    ) -> Result<(), ApplyError> {
        let (ConfigValue::Map(left), ConfigValue::Map(right)) = (&mut *left, right) else {
            *left = right.clone();
            return Ok(());
        };
        for (key, value) in right.iter() {
            match left.get_mut(key) {
                Some(existing) if *existing != ConfigValue::Null => {
                    self.value(existing, value, inner, false, &join(path, key))?;
                }
                _ => left.insert(key, value.clone()),
            }
        }
        Ok(())
    }

    /// Merges free-form values, which must have the same type.
    fn any(
        &self,
        left: &mut ConfigValue,
        right: &ConfigValue,
        path: &str,
    ) -> Result<(), ApplyError> {
        let same_type = value_type(left) == value_type(right);
        match (&*left, right) {
            (ConfigValue::Null, _)
            | (_, ConfigValue::Null)
            | (ConfigValue::Bool(_), ConfigValue::Bool(_)) => {
                *left = right.clone();
                Ok(())
            }
            (ConfigValue::Map(_), ConfigValue::Map(_)) => self.map(left, right, "any", path),
            (ConfigValue::List(_), ConfigValue::List(_)) => {
                append(left, right);
                Ok(())
            }
            (ConfigValue::Text(_), ConfigValue::Text(_))
            | (ConfigValue::Number(_), ConfigValue::Number(_))
                if same_type =>
            {
                let field_type = if matches!(right, ConfigValue::Text(_)) {
                    FieldType::Text
                } else {
                    FieldType::Float
                };
                if !is_zero(right, field_type) {
                    *left = right.clone();
                }
                Ok(())
            }
            (left, right) => Err(ApplyError::Mismatch {
                path: path.to_owned(),
                patch: value_type(right),
                config: value_type(left),
            }),
        }
    }

    /// Merges a list or map that has its own rule.
    fn custom(
        &self,
        left: &mut ConfigValue,
        right: &ConfigValue,
        rule: &str,
        inner: &str,
        path: &str,
    ) -> Result<(), ApplyError> {
        // Each argument is replaced, not merged.
        if rule == "Args" {
            if let (ConfigValue::Map(left), ConfigValue::Map(right)) = (left, right) {
                for (key, value) in right.iter() {
                    left.insert(key, value.clone());
                }
            }
            return Ok(());
        }
        let (ConfigValue::List(left), ConfigValue::List(right)) = (left, right) else {
            return Ok(());
        };
        let FieldType::List(item) = FieldType::parse(inner) else {
            return Ok(());
        };
        for value in right {
            match left
                .iter_mut()
                .find(|existing| is_same_item(rule, existing, value))
            {
                Some(existing) if rule == "ImageVerificationRules" => *existing = value.clone(),
                Some(existing) => {
                    self.value(existing, value, item.trim_start_matches('*'), false, path)?;
                }
                None => left.push(value.clone()),
            }
        }
        Ok(())
    }
}

/// Returns whether two list items have the same key, so that they are merged.
fn is_same_item(rule: &str, existing: &ConfigValue, value: &ConfigValue) -> bool {
    let same = |key: &str| {
        let field = |item: &ConfigValue| item.at(&[key]).cloned().unwrap_or_default();
        field(existing) == field(value)
    };
    let has = |key: &str| value.text_at(&[key]).is_some_and(|text| !text.is_empty());
    match rule {
        "NetworkDeviceList" if has("interface") => same("interface"),
        "NetworkDeviceList" => match (
            existing.at(&["deviceSelector"]),
            value.at(&["deviceSelector"]),
        ) {
            // Talos compares Go structs: `physical` is a pointer, and two pointers are never equal.
            (Some(a), Some(b)) => a.is_equivalent(b) && a.at(&["physical"]).is_none(),
            _ => false,
        },
        "VlanList" => same("vlanId"),
        "AdmissionPluginConfigList" => same("name"),
        "ConfigFileList" => same("mountPath"),
        "ImageVerificationRules" => same("image"),
        _ => false,
    }
}

fn append(left: &mut ConfigValue, right: &ConfigValue) {
    match (&mut *left, right) {
        (ConfigValue::List(left), ConfigValue::List(right)) => left.extend(right.iter().cloned()),
        _ => *left = right.clone(),
    }
}

/// Returns whether the type is a certificate or key. Even an empty one replaces the existing value.
fn is_pem(expression: &str) -> bool {
    matches!(FieldType::base(expression), FieldType::Struct(name) if name.starts_with(PEM_TYPE_PREFIX))
}

/// Adds missing fields of a certificate or key as empty strings.
fn with_all_fields(right: &ConfigValue, expression: &str, schema: Schema) -> ConfigValue {
    let mut value = right.clone();
    if let (FieldType::Struct(name), ConfigValue::Map(map), true) =
        (FieldType::base(expression), &mut value, is_pem(expression))
    {
        for (key, _) in schema.fields(name) {
            if map.get(key).is_none() {
                map.insert(key, ConfigValue::text(""));
            }
        }
    }
    value
}

/// Returns the value of an unset field, into which a patch is merged.
pub(super) fn unset_value(expression: &str) -> ConfigValue {
    match FieldType::parse(expression) {
        FieldType::Struct(_) | FieldType::Map(_) => ConfigValue::Map(Map::new()),
        FieldType::CustomMerge(_, inner) => unset_value(inner),
        FieldType::List(_) => ConfigValue::List(Vec::new()),
        _ => ConfigValue::Null,
    }
}

/// Returns whether Go cannot distinguish the value from an unset one.
fn is_zero(value: &ConfigValue, field_type: FieldType<'_>) -> bool {
    match (value, field_type) {
        (ConfigValue::Text(text), FieldType::Format("duration")) => {
            text.chars().all(|c| !c.is_ascii_digit() || c == '0')
        }
        (ConfigValue::Text(text), FieldType::Format(name)) => {
            let zero = Schema::values(name).and_then(<[String]>::first);
            text.is_empty() || zero.is_some_and(|zero| zero.eq_ignore_ascii_case(text))
        }
        (ConfigValue::Text(text), _) => text.is_empty(),
        (ConfigValue::Number(number), _) => {
            !number.contains(|c: char| matches!(c, '1'..='9' | 'a'..='f' | 'A'..='F'))
        }
        _ => false,
    }
}

/// Returns the type of a value for messages.
fn value_type(value: &ConfigValue) -> &'static str {
    match value {
        ConfigValue::Null => "null",
        ConfigValue::Bool(_) => "a boolean",
        ConfigValue::Number(number) if crate::yaml::is_integer(number) => "an integer",
        ConfigValue::Number(_) => "a floating-point number",
        ConfigValue::Text(_) => "a string",
        ConfigValue::List(_) => "a list",
        ConfigValue::Map(_) => "a mapping",
    }
}

/// Merges URLs part by part, as Go does with structs: if the patch has no path, the existing path
/// stays.
fn merge_urls(old: &str, new: &str) -> String {
    let old = Url::parse(old);
    let new = Url::parse(new);
    let pick = |new: &str, old: &str| {
        if new.is_empty() {
            old.to_owned()
        } else {
            new.to_owned()
        }
    };
    let scheme = pick(new.scheme, old.scheme);
    let authority = pick(new.authority, old.authority);
    let mut text = if scheme.is_empty() && authority.is_empty() {
        String::new()
    } else if scheme.is_empty() {
        format!("//{authority}")
    } else {
        format!("{scheme}://{authority}")
    };
    text.push_str(&pick(new.path, old.path));
    for (mark, part) in [
        ('?', pick(new.query, old.query)),
        ('#', pick(new.fragment, old.fragment)),
    ] {
        if !part.is_empty() {
            text.push(mark);
            text.push_str(&part);
        }
    }
    text
}

struct Url<'t> {
    scheme: &'t str,
    authority: &'t str,
    path: &'t str,
    query: &'t str,
    fragment: &'t str,
}

impl<'t> Url<'t> {
    fn parse(text: &'t str) -> Self {
        let (rest, fragment) = text.split_once('#').unwrap_or((text, ""));
        let (rest, query) = rest.split_once('?').unwrap_or((rest, ""));
        let (scheme, rest) = rest.split_once("://").unwrap_or(("", rest));
        let (authority, path) = if scheme.is_empty() {
            ("", rest)
        } else {
            rest.split_at(rest.find('/').unwrap_or(rest.len()))
        };
        Self {
            scheme,
            authority,
            path,
            query,
            fragment,
        }
    }
}

fn join(path: &str, key: &str) -> String {
    if path.is_empty() {
        key.to_owned()
    } else {
        format!("{path}.{key}")
    }
}
