//! Reads and writes YAML like `sigs.k8s.io/yaml`, the library of Flux and Kubernetes. Scalars
//! follow YAML 1.1, so `yes` is a boolean. Nodes know their line, so that findings can point at it.

mod emit;
mod json;
mod node;
mod parse;
mod scalar;

pub(crate) use emit::emit;
pub(crate) use json::emit_json;
pub(crate) use node::{Kind, Node};
pub(crate) use parse::{YamlError, duplicate_key, parse, parse_one};
pub(crate) use scalar::number_from_float;
