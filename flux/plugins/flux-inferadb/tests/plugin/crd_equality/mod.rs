//! Compares `validate` with the code of an API server (`k8s.io/apiextensions-apiserver`), which
//! `crd-oracle` runs. Both must reject the same generated objects. For objects that match their
//! schema, both must report the same violations of CEL rules.

mod real_definitions;
mod samples;
mod texts;
