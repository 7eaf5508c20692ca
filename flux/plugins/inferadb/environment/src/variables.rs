//! Reads and writes Terraform variables.

use std::collections::BTreeSet;
use std::fmt::Write as _;

use hcl_edit::Span as _;
use hcl_edit::expr::{Expression, ObjectKey};
use hcl_edit::structure::Body;
use inferadb_fleet::error::{Error, Result};
use inferadb_fleet::repository::tree::Tree;
use serde_json::{Map, Value as Json};

pub(crate) fn parse(tree: &Tree, path: &str) -> Result<Body> {
    hcl_edit::parser::parse_body(&tree.text(path)?).map_err(|error| {
        Error::Usage(format!(
            "{path}:{}: invalid HCL: {}",
            error.location().line(),
            error.message()
        ))
    })
}

/// Returns the names of the variables of a configuration.
pub(crate) fn declared(tree: &Tree, folder: &str) -> Result<BTreeSet<String>> {
    let body = parse(tree, &format!("{folder}/variables.tf"))?;
    Ok(body
        .get_blocks("variable")
        .filter_map(|block| Some(block.labels.first()?.as_str().to_owned()))
        .collect())
}

/// Returns the values in a `.tfvars` file.
pub(crate) fn read(tree: &Tree, path: &str) -> Result<Map<String, Json>> {
    let body = parse(tree, path)?;
    let values = body.attributes().map(|attribute| {
        let name = attribute.key.as_str();
        let value = literal(&attribute.value).ok_or_else(|| {
            Error::Usage(format!(
                "{path}: `{name}` contains an expression. Write it as a literal value."
            ))
        })?;
        Ok((name.to_owned(), value))
    });
    values.collect()
}

/// Returns a `.tfvars` file in which one variable is set. Everything else stays as it is.
pub(crate) fn with_string(tree: &Tree, path: &str, name: &str, value: &str) -> Result<String> {
    let mut text = tree.text(path)?;
    let value = Json::from(value).to_string();
    match parse(tree, path)?
        .get_attribute(name)
        .and_then(|attribute| attribute.value.span())
    {
        Some(span) => text.replace_range(span, &value),
        None => text = format!("{}\n\n{name} = {value}\n", text.trim_end()),
    }
    Ok(text)
}

fn literal(expression: &Expression) -> Option<Json> {
    Some(match expression {
        Expression::Null(_) => Json::Null,
        Expression::Bool(value) => Json::from(*value.value()),
        Expression::Number(number) => number
            .as_i64()
            .map(Json::from)
            .or_else(|| number.as_f64().map(Json::from))?,
        Expression::String(text) => Json::from(text.as_str()),
        Expression::HeredocTemplate(heredoc) => {
            Json::from(heredoc.template.as_single_element()?.as_literal()?.as_str())
        }
        Expression::Array(items) => items.iter().map(literal).collect::<Option<_>>()?,
        Expression::Object(entries) => {
            let entries = entries.iter().map(|(key, value)| {
                let key = match key {
                    ObjectKey::Ident(name) => name.as_str(),
                    ObjectKey::Expression(key) => key.as_str()?,
                };
                Some((key.to_owned(), literal(value.expr())?))
            });
            Json::Object(entries.collect::<Option<_>>()?)
        }
        _ => return None,
    })
}

/// Returns attributes as `terraform fmt` writes them. No string may contain a template.
pub(crate) fn write(attributes: &[(&str, Json)], indent: &str) -> String {
    let width = attributes
        .iter()
        .map(|(name, _)| name.len())
        .max()
        .unwrap_or_default();
    let mut text = String::new();
    for (name, value) in attributes {
        let _ = writeln!(text, "{indent}{name:<width$} = {}", expression(value));
    }
    text
}

fn expression(value: &Json) -> String {
    match value {
        Json::Array(items) => format!(
            "[{}]",
            items.iter().map(expression).collect::<Vec<_>>().join(", ")
        ),
        Json::Object(entries) if !entries.is_empty() => {
            let entries = entries.iter().map(|(key, value)| {
                let is_name = key.chars().all(|c| c.is_ascii_lowercase() || c == '_');
                format!(
                    "{} = {}",
                    if is_name {
                        key.clone()
                    } else {
                        Json::from(key.as_str()).to_string()
                    },
                    expression(value)
                )
            });
            format!("{{ {} }}", entries.collect::<Vec<_>>().join(", "))
        }
        scalar => scalar.to_string(),
    }
}
