#![doc = include_str!("../README.md")]
//!
//! # How a request is handled
//!
//! A request passes through these private modules:
//!
//! 1. `serve` accepts Terraform's connection.
//! 2. `service` has the methods of the protocol. It finds the resource and decodes the values into
//!    `cty`, which has Terraform's types.
//! 3. `erased` converts them to the resource's structs, and calls the resource with a timeout
//!    (`runner`).
//! 4. `transform` restores the user's spelling of values, and removes write-only ones.
//! 5. `consistency` checks plans and results against Terraform's rules.

// For the code that the derive macros generate.
extern crate self as tf_provider;

mod consistency;
mod context;
mod cty;
mod data_source;
mod definition;
mod diagnostics;
mod dry_run;
mod ephemeral_resource;
mod erased;
mod function;
mod lifetime;
mod list_resource;
mod model;
mod pairing;
mod panics;
mod path;
mod plan;
mod private;
mod provider;
mod resource;
mod runner;
mod schema;
mod serve;
mod service;
mod set;
mod terraform_command;
#[cfg(test)]
mod test_models;
mod timeouts;
mod transform;
mod validation;
mod value;

pub use context::{ConfigureContext, PlanContext, ReadContext};
pub use cty::number::Number;
pub use cty::refinement::{Bound, Refinement};
pub use data_source::DataSource;
pub use diagnostics::{Diagnostic, Diagnostics, OrDiagnostic, Severity};
pub use dry_run::dry_run;
pub use ephemeral_resource::{EphemeralResource, Lease, OpenResult};
pub use erased::data_source::data_source;
pub use erased::ephemeral_resource::ephemeral_resource;
pub use erased::function::{ErasedFunction, function};
pub use erased::list_resource::list_resource;
pub use erased::resource::resource;
pub use erased::{ErasedDataSource, ErasedEphemeralResource, ErasedListResource, ErasedResource};
pub use function::Function;
pub use list_resource::ListResource;
pub use model::Model;
pub use model::arguments::{Arguments, Variadic};
pub use model::blocks::GroupBlock;
pub use model::custom::CustomType;
pub use model::dynamic::Dynamic;
pub use path::{ElementKey, Path, PathStep};
pub use provider::Provider;
pub use resource::{ApplyContext, ReadResult, Resource};
pub use serve::serve;
pub use set::Set;
pub use tf_provider_derive::{Arguments, Model, Object};
pub use timeouts::{DefaultTimeouts, Timeouts, format_duration, parse_duration, validate_duration};
pub use tokio_util::sync::CancellationToken;
pub use value::Value;

/// Used by the code that the derive macros generate, and by fuzz targets.
#[doc(hidden)]
pub mod __private {
    pub use tf_provider_protocol::tfplugin5::DynamicValue;

    pub use crate::cty::{Cty, Type};
    pub use crate::diagnostics::{Diagnostic, Diagnostics};
    pub use crate::model::arguments::ParameterField;
    pub use crate::model::{
        AttributeField, AttributeValue, BlockField, BlockValue, ObjectReader, run_validator,
    };
    pub use crate::path::Path;
    pub use crate::schema::{Attribute, Block, NestedBlock, Nesting, Signature, description};
    pub use crate::service::convert::{decode_value, encode_value};
}
