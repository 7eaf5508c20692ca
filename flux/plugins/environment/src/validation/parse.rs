//! Reads the file. Each error has the line of its key.

use inferadb_go_compat::yaml::{Kind, Node};
use ipnet::Ipv4Net;
use jsonschema::error::{TypeKind, ValidationErrorKind};
use jsonschema::{JsonType, ValidationError};
use serde::Deserialize as _;
use serde_json::Value as Json;

use super::{checks, spelling};
use crate::error::{EnvironmentError, Result};
use crate::settings::{Problem, Settings, formats, schema, schema_at, unmet_scope};
use crate::yaml_edit;

/// Returns the settings in the values of an environment's file. Errors have the lines of its text.
pub(crate) fn parse(name: &str, file: &str, text: &str, values: &Json) -> Result<Settings> {
    let document = yaml_edit::parse_strict(file, text)?;
    let invalid = |line, message| EnvironmentError::Invalid {
        file: file.to_owned(),
        line,
        message,
    };
    read(name, values)
        .map_err(|problem| invalid(line_of(&document, &problem.path), problem.message))
}

/// Returns the settings in values that have no lines of their own, or the problem with the next step.
pub(crate) fn parse_values(name: &str, values: &Json) -> Result<Settings, String> {
    read(name, values).map_err(|problem| problem.message)
}

fn read(name: &str, file: &Json) -> Result<Settings, Problem> {
    check_at(&[], file)?;
    check_scopes(file)?;
    if let Some(key) = checks::missing_keys(file).first() {
        return Err(missing(&[key]));
    }
    let settings = Settings::deserialize(file)
        .map_err(|error| Problem::new(&[], format!("{error}. Correct that value.")))?;
    checks::check(name, &settings)?;
    Ok(settings)
}

/// Checks the value for a path of keys, and returns its problem with the next step.
pub(crate) fn check_value(path: &[&str], value: &Json) -> Result<(), String> {
    let result = match (1..=path.len()).find(|end| schema_at(&path[..*end]).is_null()) {
        Some(end) => Err(unknown(&path[..end])),
        None => check_at(path, value),
    };
    result.map_err(|problem| problem.message)
}

fn check_at(path: &[&str], value: &Json) -> Result<(), Problem> {
    let validator =
        jsonschema::draft7::new(&used_part(schema_at(path), value)).map_err(|error| {
            Problem::new(
                path,
                format!("invalid schema: {error}. This is a bug in the plugin."),
            )
        })?;
    // A misspelled key is reported both as unknown and as missing. Only the error about the unknown
    // key has the right line.
    let first = validator.iter_errors(value).min_by_key(|error| {
        !matches!(
            error.kind(),
            ValidationErrorKind::AdditionalProperties { .. }
        )
    });
    match first {
        Some(error) => Err(describe(path, &error)),
        None => check_cidr_blocks(path, schema_at(path), value),
    }
}

/// Returns a schema without the keys that a value does not have. Every command reads the file, and
/// compiling all patterns would take most of that time.
fn used_part(schema: &Json, value: &Json) -> Json {
    let mut schema = schema.clone();
    if let Some(Json::Object(properties)) = schema.get_mut("properties") {
        for (key, property) in properties {
            *property = match value.get(key) {
                Some(value) => used_part(property, value),
                None => Json::Bool(true),
            };
        }
    }
    schema
}

fn describe(start: &[&str], error: &ValidationError<'_>) -> Problem {
    let pointer = error.instance_path().to_string();
    let mut path = start.to_vec();
    path.extend(pointer.split('/').skip(1));
    match error.kind() {
        ValidationErrorKind::AdditionalProperties { unexpected } => {
            path.extend(unexpected.first().map(String::as_str));
            unknown(&path)
        }
        ValidationErrorKind::Required { property } => {
            path.extend(property.as_str());
            missing(&path)
        }
        ValidationErrorKind::PropertyNames { error } => {
            let message = format!(
                "`{}` has an invalid key: {error}. Rename it.",
                path.join(".")
            );
            path.extend(error.instance().as_str());
            Problem::new(&path, message)
        }
        _ if path.is_empty() => Problem::new(
            &[],
            "expected a mapping. Write one `KEY: VALUE` on each line.",
        ),
        // No message has the value: a URL can contain a token.
        ValidationErrorKind::Pattern { pattern } => {
            let why = spelling::cause(pattern, error.instance().as_str().unwrap_or_default());
            let message = format!("`{}` is invalid: {why}.{}", path.join("."), advice(&path));
            Problem::new(&path, message)
        }
        ValidationErrorKind::Enum { .. } => Problem::new(
            &path,
            format!("`{}` is invalid.{}", path.join("."), advice(&path)),
        ),
        ValidationErrorKind::Type {
            kind: TypeKind::Single(JsonType::String),
        } if error.instance().is_number() || error.instance().is_boolean() => {
            let message = format!(
                "`{}` is invalid: YAML reads it as a number or a boolean, and not as text. Put it \
                 in quotes.{}",
                path.join("."),
                advice(&path)
            );
            Problem::new(&path, message)
        }
        _ => {
            let why = error.masked_with("it");
            let message = format!("`{}` is invalid: {why}.{}", path.join("."), advice(&path));
            Problem::new(&path, message)
        }
    }
}

fn missing(path: &[&str]) -> Problem {
    Problem::new(
        path,
        format!("`{}` is missing.{}", path.join("."), advice(path)),
    )
}

fn unknown(path: &[&str]) -> Problem {
    let (key, parent) = path.split_last().unwrap_or((&"", &[]));
    let known = keys_of(schema_at(parent));
    let distance = |other: &str| strsim::damerau_levenshtein(key, other);
    let has_key =
        |inner: &&&str| schema_at(parent)["properties"][**inner]["properties"][*key].is_object();
    let advice = match known.iter().min_by_key(|other| distance(other)) {
        Some(similar) if distance(similar) <= 2 => format!("Did you mean `{similar}`?"),
        Some(_) => match known.iter().filter(has_key).collect::<Vec<_>>()[..] {
            [inner] => format!("Did you mean `{inner}.{key}`?"),
            _ => format!("Use one of: {}.", known.join(", ")),
        },
        None => "Remove it.".to_owned(),
    };
    Problem::new(path, format!("unknown key `{}`. {advice}", path.join(".")))
}

fn keys_of(schema: &Json) -> Vec<&str> {
    let properties = schema["properties"].as_object().into_iter().flatten();
    properties.map(|(key, _)| key.as_str()).collect()
}

/// Says what a key is, and what its values look like. Each sentence starts with a space.
fn advice(path: &[&str]) -> String {
    let schema = schema_at(path);
    let list = |items: &[Json]| {
        items
            .iter()
            .map(|item| {
                item.as_str()
                    .map_or_else(|| item.to_string(), str::to_owned)
            })
            .collect::<Vec<_>>()
            .join(", ")
    };
    let values = if let Some(options) = schema["enum"]
        .as_array()
        .or(schema["items"]["enum"].as_array())
    {
        Some(format!("Use one of: {}.", list(options)))
    } else if let Some(keys) = schema["required"].as_array() {
        Some(format!("Use a mapping with: {}.", list(keys)))
    } else {
        let example = schema["examples"].get(0);
        example.map(|example| format!("Use a value such as `{}`.", yaml_edit::inline(example)))
    };
    let sentences = schema["description"]
        .as_str()
        .into_iter()
        .chain(values.as_deref());
    sentences.map(|sentence| format!(" {sentence}")).collect()
}

/// Checks what a pattern cannot. With host bits, a block admits more than its author meant.
fn check_cidr_blocks(path: &[&str], schema: &Json, value: &Json) -> Result<(), Problem> {
    match value {
        Json::Object(entries) => entries.iter().try_for_each(|(key, value)| {
            let schema = schema["properties"]
                .get(key)
                .unwrap_or(&schema["additionalProperties"]);
            check_cidr_blocks(&[path, &[key]].concat(), schema, value)
        }),
        Json::Array(items) => items
            .iter()
            .try_for_each(|item| check_cidr_blocks(path, &schema["items"], item)),
        Json::String(text) if schema["pattern"] == formats::CIDR => {
            let why = match text.parse::<Ipv4Net>() {
                Ok(block) if block == block.trunc() => return Ok(()),
                Ok(block) => format!(
                    "has host bits. Use `{}/32` for that address, or `{}` for its network",
                    block.addr(),
                    block.trunc()
                ),
                Err(_) => "is not a CIDR block. Use one such as `203.0.113.0/24`".to_owned(),
            };
            Err(Problem::new(
                path,
                format!("`{}` is invalid: `{text}` {why}.", path.join(".")),
            ))
        }
        _ => Ok(()),
    }
}

fn check_scopes(file: &Json) -> Result<(), Problem> {
    let check = |parent: &[&str], schema: &Json, entries: &Json| {
        for (key, _) in entries.as_object().into_iter().flatten() {
            if let Some(scope) = unmet_scope(&schema["properties"][key], file, entries) {
                let message = format!("`{key}` only has an effect {scope}. Remove it.");
                return Err(Problem::new(&[parent, &[key]].concat(), message));
            }
        }
        Ok(())
    };
    check(&[], schema(), file)?;
    for key in ["backup", "costs", "observability_retention_days"] {
        check(&[key], schema_at(&[key]), &file[key])?;
    }
    for (name, region) in file["regions"].as_object().into_iter().flatten() {
        let path = ["regions", name];
        check(&path, schema_at(&path), region)?;
    }
    Ok(())
}

/// Returns the line of the last key of a path that exists.
fn line_of(document: &Node, path: &[String]) -> usize {
    let mut line = 1;
    let mut node = document;
    for key in path {
        let child = match &node.kind {
            Kind::List(items) => {
                let item = key.parse().ok().and_then(|index: usize| items.get(index));
                item.map(|item| (item.line, item))
            }
            _ => node.entry(key).map(|entry| (entry.line, &entry.value)),
        };
        let Some(child) = child else { break };
        (line, node) = child;
    }
    line
}
