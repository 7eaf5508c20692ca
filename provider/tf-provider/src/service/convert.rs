//! Translates between the protocol's messages and the crate's types.

use tf_provider_protocol::tfplugin5;

use crate::cty::{Cty, Type, json, msgpack};
use crate::diagnostics::{Diagnostic, Diagnostics, Severity};
use crate::path::{Path, PathStep};
use crate::provider::Provider;
use crate::schema::{Attribute, Block, NestedBlock, Nesting};

/// Decodes the value of a block.
pub fn decode_value(
    value: Option<tfplugin5::DynamicValue>,
    block: &Block,
) -> Result<Cty, Diagnostics> {
    let Some(value) = value else {
        return Ok(Cty::Null);
    };
    let ty = block.ty();
    if !value.msgpack.is_empty() {
        return msgpack::decode(&value.msgpack, &ty).map_err(|error| invalid_value(&error));
    }
    if value.json.is_empty() {
        return Ok(Cty::Null);
    }
    decode_json(&value.json, block)
}

/// Decodes an argument of a function.
pub(super) fn decode_argument(
    value: &tfplugin5::DynamicValue,
    ty: &Type,
) -> Result<Cty, Diagnostics> {
    // OpenTofu sends no bytes for null.
    if value.msgpack.is_empty() {
        return Ok(Cty::Null);
    }
    msgpack::decode(&value.msgpack, ty).map_err(|error| invalid_value(&error))
}

/// Decodes the value of a block from JSON. Ignores attributes that are not in the schema, and fills
/// in missing ones.
pub(super) fn decode_json(bytes: &[u8], block: &Block) -> Result<Cty, Diagnostics> {
    let json = json::parse(bytes).map_err(|error| invalid_value(&error))?;
    let value = json::decode(json, &block.ty()).map_err(|error| invalid_value(&error))?;
    Ok(block.fill_missing(value))
}

/// Encodes a value of type `ty`.
pub fn encode_value(value: &Cty, ty: &Type) -> Result<tfplugin5::DynamicValue, Diagnostics> {
    match msgpack::encode(value, ty) {
        Ok(msgpack) => Ok(tfplugin5::DynamicValue {
            msgpack,
            json: Vec::new(),
        }),
        Err(error) => Err(Diagnostic::error("Provider returned an invalid value")
            .detail(format!(
                "The value does not match the provider's schema: {error}."
            ))
            .bug()
            .into()),
    }
}

fn invalid_value(error: &dyn std::error::Error) -> Diagnostics {
    Diagnostic::error("Cannot read a value")
        .detail(format!(
            "Terraform sent a value that does not match the provider's schema: {error}. If the \
             provider was upgraded during the run, start the run again. If a newer version of the \
             provider wrote the state, use that version."
        ))
        .into()
}

/// Encodes diagnostics. Those about bugs in the provider end with a request to report them, at
/// its `ISSUES_URL` if there is one.
pub(super) fn encode_diagnostics<P: Provider>(
    diagnostics: impl Into<Diagnostics>,
) -> Vec<tfplugin5::Diagnostic> {
    let diagnostics: Diagnostics = diagnostics.into();
    diagnostics
        .into_iter()
        .map(|diagnostic| tfplugin5::Diagnostic {
            severity: match diagnostic.severity {
                Severity::Error => tfplugin5::diagnostic::Severity::Error,
                Severity::Warning => tfplugin5::diagnostic::Severity::Warning,
            }
            .into(),
            attribute: (!diagnostic.path.is_root()).then(|| encode_path(&diagnostic.path)),
            detail: if diagnostic.is_bug {
                bug_detail(&diagnostic.detail, P::ISSUES_URL)
            } else {
                diagnostic.detail
            },
            summary: diagnostic.summary,
        })
        .collect()
}

fn bug_detail(detail: &str, issues_url: Option<&str>) -> String {
    let location = issues_url.map_or_default(|url| format!(" at {url}"));
    format!("{detail}\n\nThis is a bug in the provider. Please report it{location}.")
        .trim_start()
        .to_owned()
}

/// Encodes a path.
pub(super) fn encode_path(path: &Path) -> tfplugin5::AttributePath {
    use tfplugin5::attribute_path::step::Selector;
    let steps = path.steps().iter().map(|step| {
        let selector = match step {
            PathStep::Attribute(name) => Selector::AttributeName(name.clone()),
            PathStep::Key(key) => Selector::ElementKeyString(key.clone()),
            PathStep::Index(index) => Selector::ElementKeyInt(*index),
        };
        tfplugin5::attribute_path::Step {
            selector: Some(selector),
        }
    });
    tfplugin5::AttributePath {
        steps: steps.collect(),
    }
}

/// Encodes the schema of a provider, resource or data source.
pub(super) fn encode_schema(block: &Block, version: i64) -> tfplugin5::Schema {
    tfplugin5::Schema {
        version,
        block: Some(encode_block(block)),
    }
}

fn encode_block(block: &Block) -> tfplugin5::schema::Block {
    tfplugin5::schema::Block {
        attributes: block
            .attributes
            .iter()
            .map(|(name, attribute)| encode_attribute(name, attribute))
            .collect(),
        block_types: block
            .blocks
            .iter()
            .map(|(name, nested)| encode_nested_block(name, nested))
            .collect(),
        description: block.description.clone(),
        description_kind: tfplugin5::StringKind::Markdown.into(),
        ..tfplugin5::schema::Block::default()
    }
}

fn encode_attribute(name: &str, attribute: &Attribute) -> tfplugin5::schema::Attribute {
    tfplugin5::schema::Attribute {
        name: name.to_owned(),
        r#type: attribute.ty.to_json().to_string().into_bytes(),
        description: attribute.description.clone(),
        description_kind: tfplugin5::StringKind::Markdown.into(),
        required: attribute.required,
        optional: attribute.optional,
        computed: attribute.computed,
        sensitive: attribute.sensitive,
        deprecated: attribute.deprecated.is_some(),
        deprecation_message: attribute.deprecated.clone().unwrap_or_default(),
        write_only: attribute.write_only,
    }
}

fn encode_nested_block(name: &str, nested: &NestedBlock) -> tfplugin5::schema::NestedBlock {
    use tfplugin5::schema::nested_block::NestingMode;
    tfplugin5::schema::NestedBlock {
        type_name: name.to_owned(),
        block: Some(encode_block(&nested.block)),
        nesting: match nested.nesting {
            Nesting::Single => NestingMode::Single,
            Nesting::Group => NestingMode::Group,
            Nesting::List => NestingMode::List,
            Nesting::Set => NestingMode::Set,
            Nesting::Map => NestingMode::Map,
        }
        .into(),
        min_items: nested.min_items,
        max_items: nested.max_items,
    }
}
