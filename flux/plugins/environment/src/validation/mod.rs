//! Reads an environment's file. `parse` checks it against the schema, and then against the rules in
//! `checks` and in its home.

mod apps;
mod checks;
mod components;
mod memory;
mod parse;
mod spelling;

pub(crate) use checks::{check_name, missing_keys, overlap};
pub(crate) use parse::{check_value, parse, parse_values};
pub use spelling::read_values;
pub(crate) use spelling::respell_at;
