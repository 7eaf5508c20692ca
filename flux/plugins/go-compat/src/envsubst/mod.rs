//! Substitutes variables such as `${NAME:=default}`, exactly like `fluxcd/pkg/envsubst` in the
//! controller. That includes its deviations from Bash, and the texts that it rejects.

mod error;
mod eval;
mod glob;
mod syntax;

pub use error::EnvsubstError;
pub use eval::expand;
use syntax::{Part, parse};

/// Returns the names of the variables in a text, or none if its syntax is invalid.
pub fn variable_names(text: &str) -> Vec<String> {
    fn collect(parts: &[Part], names: &mut Vec<String>) {
        for part in parts {
            if let Part::Substitution(substitution) = part {
                names.push(substitution.name.clone());
                collect(&substitution.arguments, names);
            }
        }
    }
    let mut names = Vec::new();
    collect(&parse(text).unwrap_or_default(), &mut names);
    names
}
