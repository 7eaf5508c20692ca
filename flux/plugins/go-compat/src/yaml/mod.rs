//! Reads and writes YAML like `sigs.k8s.io/yaml`, the library of Flux and Kubernetes. Scalars
//! follow YAML 1.1, so `yes` is a boolean. Nodes know their line, so that findings can point at it.

mod emit;
mod json;
mod node;
mod parse;
mod scalar;

pub use emit::emit;
pub use json::emit_json;
pub use node::{Entry, Kind, Node};
pub use parse::{YamlError, comments, duplicate_key, parse, parse_one, parse_strict};
pub use scalar::number_from_float;
