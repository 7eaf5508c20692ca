//! Validates custom resources like an API server: against the schema of their
//! CustomResourceDefinition, and against the CEL rules in it (`x-kubernetes-validations`).
//!
//! `definitions` finds the definition of an object. `validator` checks the schema, `list_types` the
//! keys of lists, and `rules` the CEL rules.

mod cel_value;
mod conversions;
mod cost;
mod defaults;
mod definitions;
mod engine;
mod formats;
mod list_types;
mod rules;
mod schema;
mod uri;
mod validator;

pub(crate) use definitions::{Definition, Definitions, Version};
pub(crate) use list_types::find_duplicate_items;
pub(crate) use rules::{evaluate_rules, evaluate_update};
pub(crate) use schema::Schema;
