//! A served version of a CustomResourceDefinition.

use serde_json::Value;

use super::defaults;
use super::schema::Schema;
use super::validator::SchemaValidator;

/// A served version of a CustomResourceDefinition.
pub struct Version {
    /// Its defaults, list types and CEL rules.
    pub schema: Schema,
    /// Checks everything else in its schema.
    pub validator: SchemaValidator,
}

impl Version {
    /// Parses an item of `spec.versions`.
    pub fn parse(raw: &Value) -> Result<Self, String> {
        let schema = &raw["schema"]["openAPIV3Schema"];
        if !schema.is_object() {
            return Err("`openAPIV3Schema` is missing".to_owned());
        }
        let validator = SchemaValidator::new(schema, raw["subresources"]["status"].is_object())?;
        Ok(Version {
            schema: Schema::parse(schema),
            validator,
        })
    }

    /// Returns an object with defaults, as an API server validates it.
    pub fn with_defaults(&self, object: &Value) -> Value {
        defaults::apply(object.clone(), &self.schema)
    }
}
