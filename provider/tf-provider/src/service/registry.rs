//! The types and functions of a provider, and their schemas.

use std::collections::{BTreeMap, HashMap};
use std::sync::Arc;

use tf_provider_protocol::tfplugin5::{self, get_metadata, get_provider_schema};

use super::convert::encode_schema;
use super::functions::encode_function;
use crate::definition::{self, OF_PROVIDERS, Place, forbid_meta_arguments};
use crate::diagnostics::{Diagnostic, Diagnostics};
use crate::erased::function::ErasedFunction;
use crate::erased::{
    ErasedDataSource, ErasedEphemeralResource, ErasedListResource, ErasedResource,
};
use crate::model::{BlockValue, Model};
use crate::provider::Provider;
use crate::schema::Block;

/// Types by their names with the provider's prefix, and functions by their names.
pub(super) struct Registry<D> {
    /// Schema of the `provider` block.
    pub(super) block: Block,
    pub(super) resources: BTreeMap<String, Arc<dyn ErasedResource<D>>>,
    pub(super) data_sources: BTreeMap<String, Box<dyn ErasedDataSource<D>>>,
    pub(super) ephemeral_resources: BTreeMap<String, Box<dyn ErasedEphemeralResource<D>>>,
    pub(super) list_resources: BTreeMap<String, Box<dyn ErasedListResource<D>>>,
    pub(super) functions: BTreeMap<String, ErasedFunction>,
    name_problems: Vec<String>,
}

impl<D> Registry<D> {
    pub(super) fn of<P: Provider<ProviderData = D>>() -> Self {
        const { forbid_meta_arguments(P::Config::FIELDS, OF_PROVIDERS) };
        let mut names = Names {
            prefix: format!("{}_", P::NAME),
            problems: Vec::new(),
        };
        let resources = P::resources().into_iter().map(Arc::from).collect();
        let resources = names.index("resources", resources, |it: &Arc<dyn ErasedResource<D>>| {
            it.name()
        });
        let data_sources = names.index("data sources", P::data_sources(), |it| it.name());
        let ephemeral_resources =
            names.index("ephemeral resources", P::ephemeral_resources(), |it| {
                it.name()
            });
        let list_resources = names.index("list resources", P::list_resources(), |it| it.name());
        names.prefix.clear();
        Self {
            block: P::Config::schema(),
            resources,
            data_sources,
            ephemeral_resources,
            list_resources,
            functions: names.index("functions", P::functions(), |it| it.name),
            name_problems: names.problems,
        }
    }

    /// Returns an error for each bug in the schemas. Terraform then does not use the provider.
    pub(super) fn check(&self) -> Diagnostics {
        let mut problems = self.name_problems.clone();
        let mut check = |name: &str, block: &Block, place: Place| {
            problems.extend(definition::check_block(name, block, place));
        };
        check("provider", &self.block, Place::default());
        for (name, resource) in &self.resources {
            check(name, resource.block(), Place::resource());
        }
        for (name, source) in &self.data_sources {
            check(name, source.block(), Place::default());
        }
        for (name, resource) in &self.ephemeral_resources {
            check(name, resource.block(), Place::default());
        }
        for (name, list) in &self.list_resources {
            check(name, list.block(), Place::default());
        }
        for name in self.list_resources.keys() {
            if self.identity_of(name).is_none() {
                problems.push(format!(
                    "The list resource `{name}` needs a resource of that name with an identity."
                ));
            }
        }
        for (name, function) in &self.functions {
            problems.extend(definition::check_signature(name, &function.signature));
        }
        let error = |problem: String| {
            Diagnostic::error("Invalid provider schema")
                .detail(problem)
                .bug()
        };
        problems.into_iter().map(error).collect()
    }

    /// Returns the schema of a resource's identity, if it has one.
    pub(super) fn identity_of(&self, type_name: &str) -> Option<Block> {
        let identity = self.resources.get(type_name)?.block().identity();
        (!identity.attributes.is_empty()).then_some(identity)
    }

    pub(super) fn metadata(&self) -> get_metadata::Response {
        fn each<T, M>(types: &BTreeMap<String, T>, metadata: fn(String) -> M) -> Vec<M> {
            types.keys().cloned().map(metadata).collect()
        }
        get_metadata::Response {
            server_capabilities: Some(server_capabilities()),
            resources: each(&self.resources, |type_name| {
                get_metadata::ResourceMetadata { type_name }
            }),
            data_sources: each(&self.data_sources, |type_name| {
                get_metadata::DataSourceMetadata { type_name }
            }),
            ephemeral_resources: each(&self.ephemeral_resources, |type_name| {
                get_metadata::EphemeralMetadata { type_name }
            }),
            list_resources: each(&self.list_resources, |type_name| {
                get_metadata::ListResourceMetadata { type_name }
            }),
            functions: each(&self.functions, |name| get_metadata::FunctionMetadata {
                name,
            }),
            diagnostics: Vec::new(),
        }
    }

    pub(super) fn schemas(&self) -> get_provider_schema::Response {
        get_provider_schema::Response {
            provider: Some(encode_schema(&self.block, 0)),
            resource_schemas: encode_all(&self.resources, |it| {
                encode_schema(it.block(), it.schema_version())
            }),
            data_source_schemas: encode_all(&self.data_sources, |it| encode_schema(it.block(), 0)),
            ephemeral_resource_schemas: encode_all(&self.ephemeral_resources, |it| {
                encode_schema(it.block(), 0)
            }),
            list_resource_schemas: encode_all(&self.list_resources, |it| {
                encode_schema(it.block(), 0)
            }),
            functions: self.function_schemas(),
            server_capabilities: Some(server_capabilities()),
            ..Default::default()
        }
    }

    pub(super) fn function_schemas(&self) -> HashMap<String, tfplugin5::Function> {
        encode_all(&self.functions, encode_function)
    }
}

/// Collects the problems with the names of types.
struct Names {
    prefix: String,
    problems: Vec<String>,
}

impl Names {
    fn index<T>(
        &mut self,
        kind: &str,
        types: Vec<T>,
        name_of: fn(&T) -> &'static str,
    ) -> BTreeMap<String, T> {
        let mut by_name = BTreeMap::new();
        for entry in types {
            self.problems
                .extend(definition::check_name(name_of(&entry)));
            let name = format!("{}{}", self.prefix, name_of(&entry));
            if by_name.insert(name.clone(), entry).is_some() {
                self.problems
                    .push(format!("Two {kind} have the name `{name}`."));
            }
        }
        by_name
    }
}

fn encode_all<T, S>(types: &BTreeMap<String, T>, encode: impl Fn(&T) -> S) -> HashMap<String, S> {
    types
        .iter()
        .map(|(name, entry)| (name.clone(), encode(entry)))
        .collect()
}

fn server_capabilities() -> tfplugin5::ServerCapabilities {
    tfplugin5::ServerCapabilities {
        plan_destroy: true,
        get_provider_schema_optional: true,
        ..Default::default()
    }
}
