//! The JSON Schema of the file, for editors and for `parse`.

use std::sync::LazyLock;

use schemars::Schema;
use schemars::generate::SchemaSettings;
use schemars::transform::RecursiveTransform;
use serde_json::{Value as Json, json};

use super::environment::Settings;

/// Returns the JSON Schema of an environment's file. It has no references and no alternatives.
pub fn schema() -> &'static Json {
    static SCHEMA: LazyLock<Json> = LazyLock::new(|| {
        SchemaSettings::draft07()
            .with(|settings| settings.inline_subschemas = true)
            .with_transform(RecursiveTransform(simplify))
            .into_generator()
            .into_root_schema_for::<Settings>()
            .to_value()
    });
    &SCHEMA
}

/// Returns the schema of the value at a path of keys, or null for an unknown key. An item of a list
/// of strings has the schema of the list, which has the description.
pub(crate) fn schema_at(path: &[&str]) -> &'static Json {
    path.iter().fold(schema(), |schema, key| {
        if schema["items"]["type"] == "object" {
            &schema["items"]
        } else if schema["type"] == "array" {
            schema
        } else if schema["additionalProperties"].is_object() {
            &schema["additionalProperties"]
        } else {
            &schema["properties"][*key]
        }
    })
}

/// Removes what only Rust needs. Null is not allowed, because a key without a value is a mistake.
fn simplify(schema: &mut Schema) {
    let Some(schema) = schema.as_object_mut() else {
        return;
    };
    schema.shift_remove("format");
    let is_empty = |value: &Json| [json!(null), json!([]), json!({})].contains(value);
    if schema.get("default").is_some_and(is_empty) {
        schema.shift_remove("default");
    }
    // An optional enum.
    if let Some(options) = schema.shift_remove("anyOf") {
        for (keyword, value) in options[0].as_object().into_iter().flatten() {
            schema.entry(keyword).or_insert_with(|| value.clone());
        }
    }
    if let Some(Json::Array(variants)) = schema.shift_remove("oneOf") {
        let names = variants.iter().map(|variant| variant["const"].clone());
        schema.insert("type".to_owned(), json!("string"));
        schema.insert("enum".to_owned(), names.collect());
    }
    if let Some(Json::Array(types)) = schema.get_mut("type") {
        types.retain(|name| name != "null");
        if let [only] = types.as_slice() {
            let only = only.clone();
            schema.insert("type".to_owned(), only);
        }
    }
    if schema.get("type").is_some_and(|name| name == "integer") {
        schema.entry("maximum").or_insert(json!(u32::MAX));
    }
    if let Some(Json::String(description)) = schema.get_mut("description") {
        *description = description.replace('\n', " ");
    }
}
