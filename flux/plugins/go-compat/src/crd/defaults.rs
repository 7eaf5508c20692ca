//! Applies the defaults of a schema like an API server.

use serde_json::Value;

use super::schema::Schema;

/// Returns the object with defaults, and without nulls where the schema does not allow them.
pub(super) fn apply(mut object: Value, schema: &Schema) -> Value {
    remove_nulls(&mut object, Some(schema));
    add_defaults(&mut object, schema);
    object
}

/// Removes nulls from fields that are not nullable and have no default.
fn remove_nulls(value: &mut Value, schema: Option<&Schema>) {
    match value {
        Value::Object(map) => {
            let field = |key: &str| schema.and_then(|schema| schema.field(key));
            map.retain(|key, value| {
                !value.is_null()
                    || field(key).is_none_or(|one| one.nullable || one.default.is_some())
            });
            for (key, value) in map {
                remove_nulls(value, field(key));
            }
        }
        Value::Array(items) => {
            for item in items {
                remove_nulls(item, schema.and_then(|schema| schema.items.as_deref()));
            }
        }
        _ => {}
    }
}

fn add_defaults(value: &mut Value, schema: &Schema) {
    match value {
        Value::Object(map) => {
            for (name, property) in &schema.properties {
                if let Some(default) = &property.default
                    && map
                        .get(name)
                        .is_none_or(|value| value.is_null() && !property.nullable)
                {
                    map.insert(name.clone(), default.clone());
                }
            }
            for (name, value) in map {
                if let Some(property) = schema.properties.get(name) {
                    add_defaults(value, property);
                } else if let Some(schema) = &schema.additional_properties {
                    add_item_defaults(value, schema);
                }
            }
        }
        Value::Array(items) => {
            for item in items {
                if let Some(schema) = &schema.items {
                    add_item_defaults(item, schema);
                }
            }
        }
        _ => {}
    }
}

/// Adds the defaults of a list item or map value. Null becomes the default.
fn add_item_defaults(value: &mut Value, schema: &Schema) {
    if value.is_null()
        && !schema.nullable
        && let Some(default) = &schema.default
    {
        *value = default.clone();
    }
    add_defaults(value, schema);
}
