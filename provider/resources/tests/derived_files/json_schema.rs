//! The JSON Schema of the resources, from which an environment's file takes its keys.

use serde_json::{Map, Value as Json, json};
use tf_provider::__private::{Attribute, Block, Cty, NestedBlock, Nesting, Type};

use crate::{arguments, assert_up_to_date, schema_of};

const FILE: &str = "flux/plugins/environment/src/settings/attributes.json";

#[test]
fn each_key_matches_its_attribute() {
    let schemas: Map<String, Json> = ["inferadb_cluster", "inferadb_fdb_backup", "inferadb_region"]
        .into_iter()
        .map(|name| (name.to_owned(), of_block(&arguments(schema_of(name)))))
        .collect();
    assert_up_to_date(FILE, &format!("{:#}\n", json!(schemas)));
}

/// Leaves out secrets, because an environment's file is in Git.
fn of_block(block: &Block) -> Json {
    let attributes = block.attributes.iter().filter(|(_, it)| !it.sensitive);
    let required = attributes.clone().filter(|(_, it)| it.required);
    let attributes = attributes.map(|(name, it)| (name.clone(), of_attribute(it)));
    let blocks = block.blocks.iter();
    let blocks = blocks.map(|(name, it)| (name.clone(), of_nested_block(it)));
    object(
        attributes.chain(blocks).collect(),
        &required.map(|(name, _)| name).collect::<Vec<_>>(),
    )
}

fn of_nested_block(nested: &NestedBlock) -> Json {
    let mut schema = match nested.nesting {
        Nesting::Single => of_block(&nested.block),
        Nesting::List => json!({ "type": "array", "items": of_block(&nested.block) }),
        other => panic!("no key has the nesting {other:?} yet"),
    };
    schema["description"] = json!(nested.block.description);
    schema
}

fn of_attribute(attribute: &Attribute) -> Json {
    let mut schema = of_type(&attribute.ty);
    schema["description"] = json!(attribute.description);
    match &attribute.default {
        None => {}
        Some(Cty::Bool(value)) => schema["default"] = json!(value),
        Some(Cty::Number(value)) => schema["default"] = json!(value.as_i64().unwrap()),
        Some(Cty::String(value)) => schema["default"] = json!(value),
        Some(other) => panic!("no key has a default like {other:?} yet"),
    }
    schema
}

fn of_type(ty: &Type) -> Json {
    match ty {
        Type::Bool => json!({ "type": "boolean" }),
        // Each number of the resources is a count, a size or a port.
        Type::Number => json!({ "type": "integer", "minimum": 0 }),
        Type::String => json!({ "type": "string" }),
        Type::List(item) | Type::Set(item) => json!({ "type": "array", "items": of_type(item) }),
        Type::Map(value) => json!({ "type": "object", "additionalProperties": of_type(value) }),
        Type::Object(fields) => {
            let properties = fields.iter().map(|(name, ty)| (name.clone(), of_type(ty)));
            object(properties.collect(), &fields.keys().collect::<Vec<_>>())
        }
        Type::Dynamic | Type::Tuple(_) => panic!("no key has the type {ty:?} yet"),
    }
}

fn object(properties: Map<String, Json>, required: &[&String]) -> Json {
    let mut schema = json!({ "type": "object", "additionalProperties": false });
    schema["properties"] = properties.into();
    if !required.is_empty() {
        schema["required"] = json!(required);
    }
    schema
}
