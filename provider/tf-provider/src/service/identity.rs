//! Resource identities. An identity repeats the `identity` attributes of the state, so it has the
//! version of the state's schema, and each refresh replaces it.

use std::collections::HashMap;

use tf_provider_protocol::tfplugin5::resource_identity_schema::IdentityAttribute;
use tf_provider_protocol::tfplugin5::{
    ResourceIdentityData, ResourceIdentitySchema, upgrade_resource_identity,
};

use super::{Service, convert, unknown_type};
use crate::cty::Cty;
use crate::diagnostics::Diagnostics;
use crate::provider::Provider;
use crate::schema::Attribute;

impl<P: Provider> Service<P> {
    pub(super) fn identity_schemas(&self) -> HashMap<String, ResourceIdentitySchema> {
        let resources = self.types.resources.iter();
        let schemas = resources.filter_map(|(name, resource)| {
            let attributes = self.types.identity_of(name)?.attributes;
            let schema = ResourceIdentitySchema {
                version: resource.schema_version(),
                identity_attributes: attributes.into_iter().map(encode_attribute).collect(),
            };
            Some((name.clone(), schema))
        });
        schemas.collect()
    }

    /// Returns the identity in a state or plan, unless a part is unknown or all of it is null.
    pub(super) fn identity(&self, type_name: &str, state: &Cty) -> Option<ResourceIdentityData> {
        let block = self.types.identity_of(type_name)?;
        let attribute = |name: &String| (name.clone(), state.get(name).clone());
        let identity = Cty::Map(block.attributes.keys().map(attribute).collect());
        if !identity.is_wholly_known() || identity == block.empty() {
            return None;
        }
        // An encoding error is ignored here, because encoding the state reports the same value.
        let identity_data = Some(convert::encode_value(&identity, &block.ty()).ok()?);
        Some(ResourceIdentityData { identity_data })
    }

    /// Keeps the attributes that the identity still has. The refresh sets the others.
    pub(super) fn upgrade_identity(
        &self,
        request: upgrade_resource_identity::Request,
    ) -> Result<ResourceIdentityData, Diagnostics> {
        let block = self.types.identity_of(&request.type_name);
        let block = block.ok_or_else(|| unknown_type("identity", &request.type_name))?;
        let stored = request.raw_identity.unwrap_or_default().json;
        let identity = convert::decode_json(&stored, &block).unwrap_or_else(|_| block.empty());
        let identity_data = Some(convert::encode_value(&identity, &block.ty())?);
        Ok(ResourceIdentityData { identity_data })
    }
}

fn encode_attribute((name, attribute): (String, Attribute)) -> IdentityAttribute {
    IdentityAttribute {
        name,
        r#type: attribute.ty.to_json().to_string().into_bytes(),
        required_for_import: !attribute.optional,
        optional_for_import: attribute.optional,
        description: attribute.description,
    }
}
