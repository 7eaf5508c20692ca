//! Validates custom resources like an API server: against the schema of their
//! CustomResourceDefinition, and against the CEL rules in it (`x-kubernetes-validations`).
//!
//! Start with `version`, which parses a definition. `validator` checks the schema, `list_types` the
//! keys of lists, and `rules` the CEL rules.

mod cel_value;
mod conversions;
mod cost;
mod defaults;
mod engine;
mod formats;
mod list_types;
mod rules;
mod schema;
mod syntax;
mod uri;
mod validator;
mod version;

pub use list_types::find_duplicate_items;
pub use rules::{evaluate_rules, evaluate_update};
pub use schema::Schema;
pub use syntax::find_syntax_errors;
pub use version::Version;
