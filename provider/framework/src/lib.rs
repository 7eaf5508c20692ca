//! Write Terraform and OpenTofu providers in Rust.
//!
//! The crate implements version 5 of Terraform's plugin protocol: the process and its handshake,
//! schemas, plans, state, timeouts and diagnostics. A provider implements these traits:
//!
//! - [`Provider`]: the `provider` block, and the lists of resources, data sources and ephemeral
//!   resources
//! - [`Resource`]: a type of `resource` block, with its plan, create, read, update, delete and
//!   import
//! - [`DataSource`]: a type of `data` block
//! - [`EphemeralResource`]: a type of `ephemeral` block, whose data is not stored
//!
//! # Write a provider
//!
//! `examples/terraform-provider-files.rs` is a complete provider with a resource, a data source and
//! an ephemeral resource. Copy it to start your own.
//!
//! **Blocks are structs** with `#[derive(Model)]`. Doc comments are the descriptions that users
//! see. Each field is a [`Value`], which is known, null, or unknown until apply:
//!
//! ```
//! use tf_provider::{Model, Timeouts, Value};
//!
//! /// A text file.
//! #[derive(Model, Clone, Debug, PartialEq)]
//! struct File {
//!     /// Name of the file.
//!     #[attr(required, requires_replace, validate = validate_name)]
//!     name: Value<String>,
//!     /// Content of the file.
//!     #[attr(default = "")]
//!     content: Value<String>,
//!     /// Size of the file in bytes.
//!     #[attr(computed)]
//!     size: Value<i64>,
//!     /// Timeouts of the resource's operations.
//!     #[block]
//!     timeouts: Value<Timeouts>,
//! }
//!
//! fn validate_name(name: &str) -> Result<(), String> {
//!     if name.contains('/') { Err(format!("`{name}` contains a slash.")) } else { Ok(()) }
//! }
//! ```
//!
//! **Operations are async methods** that receive and return these structs. Terraform first plans a
//! change: the crate combines configuration, defaults and prior state, and
//! [`Resource::plan_create`] or [`Resource::plan_update`] can modify the result. Then it applies
//! the plan: [`Resource::create`] returns the planned struct with all unknown values set.
//!
//! **Errors are [`Diagnostics`]**. Add the path of an attribute, and Terraform shows its line in
//! the configuration:
//!
//! ```
//! use tf_provider::{Diagnostic, path};
//!
//! Diagnostic::error("The file already exists").detail("Choose a different `name`.").at(path!("name"));
//! ```
//!
//! **`main` calls [`serve()`]**, which runs until Terraform no longer needs the provider.
//!
//! # Try it with Terraform
//!
//! 1. Build the example. Terraform expects a program with the name `terraform-provider-NAME`.
//!
//!    ```console
//!    $ cargo build -p tf-provider --example terraform-provider-files
//!    ```
//!
//! 2. Create `dev.tfrc`, which tells Terraform to use your build instead of a release:
//!
//!    ```hcl
//!    provider_installation {
//!      dev_overrides {
//!        "example/files" = "/path/to/target/debug/examples"
//!      }
//!      direct {}
//!    }
//!    ```
//!
//! 3. Create `main.tf`:
//!
//!    ```hcl
//!    terraform {
//!      required_providers {
//!        files = { source = "example/files" }
//!      }
//!    }
//!
//!    provider "files" {
//!      directory = "/tmp"
//!    }
//!
//!    resource "files_file" "hello" {
//!      name    = "hello.txt"
//!      content = "Hello!"
//!    }
//!    ```
//!
//! 4. Apply it. Skip `terraform init`, which would look for a release.
//!
//!    ```console
//!    $ TF_CLI_CONFIG_FILE=dev.tfrc terraform apply
//!    ```
//!
//! To see the provider's log, set `TF_LOG_PROVIDER=DEBUG`. To run the provider in a debugger, start
//! it with `--debug=registry.terraform.io/example/files`; see [`serve()`].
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
//! 4. `consistency` checks plans and results against Terraform's rules.

// For the code that the derive macros generate.
extern crate self as tf_provider;

mod consistency;
mod context;
mod cty;
mod data_source;
mod diagnostics;
mod ephemeral_resource;
mod erased;
mod lifetime;
mod model;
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
mod validation;
mod value;

pub use context::{ConfigureContext, PlanContext, ReadContext};
pub use cty::number::Number;
pub use cty::refinement::{Bound, Refinement};
pub use data_source::DataSource;
pub use diagnostics::{Diagnostic, Diagnostics, Severity};
pub use ephemeral_resource::{EphemeralResource, Lease, OpenResult};
pub use erased::data_source::data_source;
pub use erased::ephemeral_resource::ephemeral_resource;
pub use erased::resource::resource;
pub use erased::{ErasedDataSource, ErasedEphemeralResource, ErasedResource};
pub use model::Model;
pub use model::blocks::GroupBlock;
pub use path::{ElementKey, Path, PathStep};
pub use provider::Provider;
pub use resource::{ApplyContext, ReadResult, Resource};
pub use serve::serve;
pub use set::Set;
pub use tf_provider_derive::{Model, Object};
pub use timeouts::{DefaultTimeouts, Timeouts, format_duration, parse_duration, validate_duration};
pub use tokio_util::sync::CancellationToken;
pub use value::Value;

/// Used by the code that the derive macros generate.
#[doc(hidden)]
pub mod __private {
    pub use crate::cty::{Cty, Type};
    pub use crate::diagnostics::{Diagnostic, Diagnostics};
    pub use crate::model::{
        AttributeField, AttributeValue, BlockField, BlockValue, ObjectReader, run_validator,
    };
    pub use crate::path::Path;
    pub use crate::schema::{Attribute, Block, NestedBlock, Nesting, description};
}
